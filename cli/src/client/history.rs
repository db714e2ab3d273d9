//! Reading and following the node's history.

use std::ops::ControlFlow;

use rota_status::history::{Place, Record};
use rota_wire::admin::HistoryRequest;

use super::calls::{RETRIES_MAX, RETRY_DELAY};
use super::{Client, answer, is_cut_short};
use crate::error::Error;

/// The range of history records to read.
#[derive(Clone, Copy, Debug, Default)]
pub struct Remembered {
    /// The first record.
    pub from: Place,
    /// Limits the result to this many of the newest records.
    pub newest: Option<u32>,
    /// Whether to keep streaming new records.
    pub follow: bool,
}

impl Client {
    /// Passes records to `take`, oldest first, until it breaks. After a reload of the daemon the stream resumes
    /// behind the last record received.
    ///
    /// # Errors
    /// When the daemon cannot answer.
    pub fn history(
        &mut self,
        mut wanted: Remembered,
        mut take: impl FnMut(Place, Record) -> ControlFlow<()>,
    ) -> Result<(), Error> {
        if wanted.follow && wanted.newest == Some(0) {
            // "From now on" needs a fixed position to resume from.
            let mut last = Remembered { newest: Some(1), follow: false, ..wanted };
            self.stream(&mut last, &mut |_, _| ControlFlow::Continue(()))?;
            wanted = Remembered { from: last.from, newest: None, follow: true };
        }
        self.stream(&mut wanted, &mut take)
    }

    /// Leaves `rest` describing the records that were not received.
    fn stream(
        &self,
        rest: &mut Remembered,
        take: &mut dyn FnMut(Place, Record) -> ControlFlow<()>,
    ) -> Result<(), Error> {
        let mut retries = 0;
        loop {
            let Remembered { from, newest, follow } = *rest;
            let request =
                HistoryRequest { from_entry: from.entry, from_part: from.part, newest, follow };
            let ended = self.runtime.block_on(async {
                let mut records = self.admin.clone().history(request).await?.into_inner();
                retries = 0;
                while let Some(found) = records.message().await? {
                    let place = Place { entry: found.entry, part: found.part };
                    // A new daemon announces again the records that it rebuilds from the Raft log.
                    if place < from {
                        continue;
                    }
                    rest.from = Place { part: place.part.saturating_add(1), ..place };
                    rest.newest = None;
                    // Records of a newer daemon may be unknown here.
                    let Some(record) = Record::decode(&found.record) else { continue };
                    if take(place, record).is_break() {
                        break;
                    }
                }
                Ok(())
            });
            match ended {
                Err(status) if is_cut_short(&status) && retries < RETRIES_MAX => retries += 1,
                ended => return ended.map_err(answer),
            }
            std::thread::sleep(RETRY_DELAY);
        }
    }
}
