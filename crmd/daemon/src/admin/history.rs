//! Streams the event history to clients.

use std::sync::{Arc, OnceLock};
use std::time::{Duration, Instant};

use rota_cib::access::{redact_json, redaction};
use rota_events::history::{HistoryEvent, Record, RecordPosition};
use rota_monitoring::{HistoryQuery, HistoryStore};
use rota_rpc::admin::{HistoryRecord, HistoryRequest};
use tokio::sync::broadcast::error::RecvError;
use tokio::sync::mpsc::{Sender, channel};
use tokio_stream::wrappers::ReceiverStream;
use tonic::Status;

use super::node_ids::ShownIds;
use crate::access::UserAccess;

/// The gRPC stream of history records that is sent to a client.
pub type RecordStream = ReceiverStream<Result<HistoryRecord, Status>>;

/// How many history records are buffered for a slow client.
const READ_AHEAD: usize = 64;

/// How long a request waits for the history database, which opens in the background after startup.
const OPEN_TIMEOUT: Duration = Duration::from_secs(10);

/// Streams the requested records, and new ones if the client follows.
pub async fn stream_history(
    history: &OnceLock<HistoryStore>,
    request: HistoryRequest,
    access: &UserAccess,
    ids: ShownIds,
) -> Result<RecordStream, Status> {
    let deadline = Instant::now() + OPEN_TIMEOUT;
    while history.get().is_none() && Instant::now() < deadline {
        tokio::time::sleep(Duration::from_millis(20)).await;
    }
    let history = history.get().cloned();
    let history = history.ok_or_else(|| {
        Status::unavailable("the history database is still being opened; try again")
    })?;
    let query = HistoryQuery {
        from: RecordPosition { entry: request.from_entry, part: request.from_part },
        newest: request.newest.and_then(|newest| usize::try_from(newest).ok()),
    };
    // Subscribe first, so that no record is missed.
    let live = request.follow.then(|| history.subscribe());
    let read = tokio::task::spawn_blocking(move || history.read(query)).await;
    let found =
        read.map_err(|error| Status::internal(error.to_string()))?.map_err(Status::unavailable)?;
    let (records, reader) = channel(READ_AHEAD);
    let mut records = HistorySubscriber {
        records,
        ids,
        may_read_passwords: access.may_read_passwords(),
        is_read_only: access.is_read_only(),
    };
    tokio::spawn(async move {
        let mut last = None;
        for (position, record) in found {
            last = Some(position);
            if !records.send(position, record).await {
                return;
            }
        }
        let Some(mut live) = live else { return };
        loop {
            match live.recv().await {
                Ok((position, _)) if last.is_some_and(|last| position <= last) => {}
                Ok((position, record)) => {
                    if !records.send(position, Arc::as_ref(&record).to_vec()).await {
                        return;
                    }
                }
                // A client that reads too slowly misses records.
                Err(RecvError::Lagged(_)) => {}
                Err(RecvError::Closed) => return,
            }
        }
    });
    Ok(ReceiverStream::new(reader))
}

struct HistorySubscriber {
    records: Sender<Result<HistoryRecord, Status>>,
    ids: ShownIds,
    may_read_passwords: bool,
    is_read_only: bool,
}

impl HistorySubscriber {
    /// Sends a history record, redacted if necessary. Returns false if the client has disconnected.
    async fn send(&mut self, position: RecordPosition, record: Vec<u8>) -> bool {
        let RecordPosition { entry, part } = position;
        let Some(record) = self.for_client(record) else { return true };
        self.records.send(Ok(HistoryRecord { entry, part, record })).await.is_ok()
    }

    fn for_client(&mut self, encoded: Vec<u8>) -> Option<Vec<u8>> {
        // A record that cannot be decoded may contain a password.
        let Some(mut record) = Record::decode(&encoded) else {
            return self.may_read_passwords.then_some(encoded);
        };
        // A command was redacted when it was recorded.
        if self.is_read_only && record.what.as_command().is_none() {
            let mut json = serde_json::to_value(&record.what).ok()?;
            redact_json(&mut json);
            record.what = serde_json::from_value(json).ok()?;
        }
        let HistoryEvent::Configured(change) = &mut record.what else {
            return if self.is_read_only { record.encode() } else { Some(encoded) };
        };
        self.ids.apply_to_history([&mut change.edits, &mut change.back]);
        if !self.may_read_passwords {
            redaction::redact_edits(&mut change.edits);
            redaction::redact_edits(&mut change.back);
        }
        record.encode()
    }
}
