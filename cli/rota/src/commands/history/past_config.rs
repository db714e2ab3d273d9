//! Reconstructs an earlier version of the configuration from this node's history.

use std::time::{Duration, Instant};

use rota_cib::{Cib, Config};
use rota_client::client::Client;
use rota_status::history::{ConfigChange, HistoryEvent, RecordPosition};

use super::read_records;
use super::undo::rewind_config;

/// An earlier configuration, and some of the changes since.
pub(in crate::commands) struct PastConfig {
    pub config: Config,
    /// The configuration before and after each selected change, oldest first.
    pub selected_changes: Vec<(Config, Config)>,
}

/// How long to wait for the history, which is written after the commit.
const HISTORY_DELAY_MAX: Duration = Duration::from_secs(3);

/// The configuration of this `admin_epoch` and `epoch`, whose `cib-last-written` was `date`. `None` if the history
/// cannot be read, does not reach back that far, or has another date, as for a version of another cluster.
pub(in crate::commands) fn config_at_version(
    current: &Cib,
    version: (u64, u64),
    date: &str,
    is_selected: impl Fn(&ConfigChange) -> bool,
) -> Option<PastConfig> {
    let latest = (current.header.version.admin_epoch, current.header.version.epoch);
    if version >= latest {
        return None;
    }
    let changes = read_changes_until(latest)?;
    let first = changes.iter().rposition(|(_, _, change)| change.from == version)?;
    // The history has this host's time of the commit, and the CIB the proposer's.
    let is_dated = |at_ms: i64| {
        (-2..=1).any(|skew| rota_cib::date::ctime(at_ms / 1000 + skew).as_deref() == Some(date))
    };
    if changes[..first].last().is_some_and(|(_, at_ms, _)| !is_dated(*at_ms)) {
        return None;
    }
    let later = changes.into_iter().skip(first).map(|(position, _, change)| (position, change));
    let (config, steps) = rewind_config(current, &Vec::from_iter(later), is_selected).ok()?;
    let selected_changes = steps.into_iter().rev().map(|step| (step.before, step.after)).collect();
    Some(PastConfig { config, selected_changes })
}

/// The changes up to the one that led to `version`, each with its position and time.
fn read_changes_until(version: (u64, u64)) -> Option<Vec<(RecordPosition, i64, ConfigChange)>> {
    let (mut client, started) = (Client::connect().ok()?, Instant::now());
    let (mut changes, mut from) = (Vec::new(), RecordPosition::default());
    while started.elapsed() < HISTORY_DELAY_MAX {
        for (position, record) in read_records(&mut client, from).ok()? {
            from = RecordPosition { part: position.part.saturating_add(1), ..position };
            if let HistoryEvent::Configured(change) = record.what {
                changes.push((position, record.at_ms, *change));
            }
        }
        if let Some(last) = changes.iter().rposition(|(_, _, change)| change.to == version) {
            changes.truncate(last + 1);
            return Some(changes);
        }
        std::thread::sleep(Duration::from_millis(50));
    }
    None
}
