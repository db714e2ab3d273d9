//! Reading and following the node's history.

use std::ops::ControlFlow;

use rota_edit::error::Error;
use rota_rpc::admin::HistoryRequest;
use rota_status::history::{Record, RecordPosition};

use super::calls::{RETRIES_MAX, RETRY_DELAY};
use super::{Client, convert_rpc_error, is_connection_lost};

/// The range of history records to read.
#[derive(Clone, Copy, Debug, Default)]
pub struct HistoryRange {
    /// The position of the first record to read.
    pub from: RecordPosition,
    /// Limits the result to this many of the newest records.
    pub newest_count: Option<u32>,
    /// Whether to keep streaming new records.
    pub follow: bool,
}

impl Client {
    /// Passes records to `on_record`, oldest first, until it returns `Break`. After a daemon reload, the stream resumes
    /// after the last record received.
    ///
    /// # Errors
    /// When the daemon cannot answer.
    pub fn history(
        &mut self,
        mut range: HistoryRange,
        mut on_record: impl FnMut(RecordPosition, Record) -> ControlFlow<()>,
    ) -> Result<(), Error> {
        if range.follow && range.newest_count == Some(0) {
            // To follow only new records, first find the end of the history, so that a reconnect can resume there.
            let mut last = HistoryRange { newest_count: Some(1), follow: false, ..range };
            self.stream_history(&mut last, &mut |_, _| ControlFlow::Continue(()))?;
            range = HistoryRange { from: last.from, newest_count: None, follow: true };
        }
        self.stream_history(&mut range, &mut on_record)
    }

    /// Streams records to `on_record`, and advances `remaining` past each record received.
    fn stream_history(
        &self,
        remaining: &mut HistoryRange,
        on_record: &mut dyn FnMut(RecordPosition, Record) -> ControlFlow<()>,
    ) -> Result<(), Error> {
        let mut retries = 0;
        loop {
            let HistoryRange { from, newest_count, follow } = *remaining;
            let request = HistoryRequest {
                from_entry: from.entry,
                from_part: from.part,
                newest: newest_count,
                follow,
            };
            let result = self.runtime.block_on(async {
                let mut records = self.admin.clone().history(request).await?.into_inner();
                retries = 0;
                while let Some(found) = records.message().await? {
                    let position = RecordPosition { entry: found.entry, part: found.part };
                    // Skip duplicates: a restarted daemon resends the records that it rebuilds from the Raft log.
                    if position < from {
                        continue;
                    }
                    remaining.from =
                        RecordPosition { part: position.part.saturating_add(1), ..position };
                    remaining.newest_count = None;
                    // Skip records that cannot be decoded; they may come from a newer daemon.
                    let Some(record) = Record::decode(&found.record) else { continue };
                    if on_record(position, record).is_break() {
                        break;
                    }
                }
                Ok(())
            });
            match result {
                Err(status) if is_connection_lost(&status) && retries < RETRIES_MAX => retries += 1,
                result => return result.map_err(convert_rpc_error),
            }
            std::thread::sleep(RETRY_DELAY);
        }
    }
}
