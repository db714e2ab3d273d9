//! The history, for the command line.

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

/// What a client is given, one by one.
pub type Records = ReceiverStream<Result<HistoryRecord, Status>>;

/// Records that are read ahead of a slow client.
const AHEAD: usize = 64;

/// How long a client waits for the history of a daemon that has just begun, and answers all else already.
const OPENS_WITHIN: Duration = Duration::from_secs(10);

/// Reads what a client asks for.
///
/// # Errors
/// When there is no history now.
pub async fn read(
    past: &OnceLock<Past>,
    request: HistoryRequest,
    access: &Access,
) -> Result<Records, Status> {
    let deadline = Instant::now() + OPENS_WITHIN;
    while past.get().is_none() && Instant::now() < deadline {
        tokio::time::sleep(Duration::from_millis(20)).await;
    }
    let past = past.get().cloned();
    let past = past.ok_or_else(|| Status::unavailable("the history is still being opened"))?;
    let wanted = Wanted {
        from: Place { entry: request.from_entry, part: request.from_part },
        newest: request.newest.and_then(|newest| usize::try_from(newest).ok()),
    };
    // Before the past is read: nothing may be missing between.
    let news = request.follow.then(|| past.follow());
    let read = tokio::task::spawn_blocking(move || past.read(wanted)).await;
    let found =
        read.map_err(|error| Status::internal(error.to_string()))?.map_err(Status::unavailable)?;
    let (records, reader) = channel(AHEAD);
    let records = Client { records, sees_passwords: access.sees_passwords() };
    tokio::spawn(async move {
        let mut last = None;
        for (place, record) in found {
            last = Some(place);
            if !records.give(place, record).await {
                return;
            }
        }
        let Some(mut news) = news else { return };
        loop {
            match news.recv().await {
                Ok((place, _)) if last.is_some_and(|last| place <= last) => {}
                Ok((place, record)) => {
                    if !records.give(place, Arc::as_ref(&record).to_vec()).await {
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

/// Whoever reads.
struct Client {
    records: Sender<Result<HistoryRecord, Status>>,
    sees_passwords: bool,
}

impl Client {
    /// Whether the client is still there.
    async fn give(&self, at: Place, record: Vec<u8>) -> bool {
        let Place { entry, part } = at;
        let record = if self.sees_passwords { Some(record) } else { veiled(&record) };
        // What cannot be read may hold a password.
        let Some(record) = record else { return true };
        self.records.send(Ok(HistoryRecord { entry, part, record })).await.is_ok()
    }
}

/// The record without passwords of fence devices.
fn veiled(record: &[u8]) -> Option<Vec<u8>> {
    let mut record = Record::decode(record)?;
    if let What::Configured(configured) = &mut record.what {
        veil::hide_in_edits(&mut configured.edits);
        veil::hide_in_edits(&mut configured.back);
    }
    record.encode()
}
