//! Links the commits of a command that needs several, such as a deletion or a move.
//!
//! Each later commit stores the first commit's CIB version in its author's `client` field, which every release
//! preserves. `rota history` shows and reverts the linked commits as one entry.

use rota_cib::change::{Author, Change};
use rota_edit::error::Error;

use super::Client;

const CONTINUATION_PREFIX: &str = "rota, continuing ";

impl Client {
    /// Commits a change, linked to this command's earlier commits so that they form one history entry.
    pub fn commit_step(&mut self, mut change: Change) -> Result<(), Error> {
        let mut is_edit = false;
        if let Change::Configure(configure) = &mut change {
            is_edit = !configure.edits.is_empty();
            configure.author.client = match self.first_commit_version {
                Some(first) => {
                    format!("{CONTINUATION_PREFIX}{}.{}", first.admin_epoch, first.epoch).into()
                }
                None => "rota".into(),
            };
        }
        let version = self.commit_change(&change)?;
        self.first_commit_version = self.first_commit_version.or(is_edit.then_some(version));
        Ok(())
    }
}

/// The `admin_epoch` and `epoch` of a command's first commit, if `author` is from one of its later commits.
pub fn first_step_epochs(author: &Author) -> Option<(u64, u64)> {
    let (admin_epoch, epoch) = author.client.strip_prefix(CONTINUATION_PREFIX)?.split_once('.')?;
    Some((admin_epoch.parse().ok()?, epoch.parse().ok()?))
}
