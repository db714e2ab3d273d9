//! Streams the event history to clients.

use std::sync::{Arc, OnceLock};
use std::time::{Duration, Instant};

use rota_access::veil;
use rota_eyes::history::{Place, Record, What};
use rota_lookout::{Past, Wanted};
use rota_wire::admin::{HistoryRecord, HistoryRequest};
use tokio::sync::broadcast::error::RecvError;
use tokio::sync::mpsc::{Sender, channel};
use tokio_stream::wrappers::ReceiverStream;
use tonic::Status;

use crate::access::Access;

/// The response stream.
pub type Records = ReceiverStream<Result<HistoryRecord, Status>>;

/// Records that are read ahead of a slow client.
const READ_AHEAD: usize = 64;

/// The history opens in the background while the daemon already serves other requests.
const OPEN_TIMEOUT: Duration = Duration::from_secs(10);

/// Streams the requested records, and new ones if the client follows.
pub async fn read(
    history: &OnceLock<Past>,
    request: HistoryRequest,
    access: &Access,
) -> Result<Records, Status> {
    let deadline = Instant::now() + OPEN_TIMEOUT;
    while history.get().is_none() && Instant::now() < deadline {
        tokio::time::sleep(Duration::from_millis(20)).await;
    }
    let history = history.get().cloned();
    let history = history.ok_or_else(|| {
        Status::unavailable("the history database is still being opened; try again")
    })?;
    let wanted = Wanted {
        from: Place { entry: request.from_entry, part: request.from_part },
        newest: request.newest.and_then(|newest| usize::try_from(newest).ok()),
    };
    // Subscribe first, so that no record is missed.
    let live = request.follow.then(|| history.follow());
    let read = tokio::task::spawn_blocking(move || history.read(wanted)).await;
    let found =
        read.map_err(|error| Status::internal(error.to_string()))?.map_err(Status::unavailable)?;
    let (records, reader) = channel(READ_AHEAD);
    let records = Client { records, sees_passwords: access.sees_passwords() };
    tokio::spawn(async move {
        let mut last = None;
        for (place, record) in found {
            last = Some(place);
            if !records.send(place, record).await {
                return;
            }
        }
        let Some(mut live) = live else { return };
        loop {
            match live.recv().await {
                Ok((place, _)) if last.is_some_and(|last| place <= last) => {}
                Ok((place, record)) => {
                    if !records.send(place, Arc::as_ref(&record).to_vec()).await {
                        return;
                    }
                }
                // A client that is too slow misses some.
                Err(RecvError::Lagged(_)) => {}
                Err(RecvError::Closed) => return,
            }
        }
    });
    Ok(ReceiverStream::new(reader))
}

struct Client {
    records: Sender<Result<HistoryRecord, Status>>,
    sees_passwords: bool,
}

impl Client {
    /// Returns false if the client has disconnected.
    async fn send(&self, at: Place, record: Vec<u8>) -> bool {
        let Place { entry, part } = at;
        let record = if self.sees_passwords { Some(record) } else { redact(&record) };
        // An undecodable record may contain a password.
        let Some(record) = record else { return true };
        self.records.send(Ok(HistoryRecord { entry, part, record })).await.is_ok()
    }
}

/// The record without passwords of fence devices.
fn redact(record: &[u8]) -> Option<Vec<u8>> {
    let mut record = Record::decode(record)?;
    if let What::Configured(configured) = &mut record.what {
        veil::hide_in_edits(&mut configured.edits);
        veil::hide_in_edits(&mut configured.back);
    }
    record.encode()
}
