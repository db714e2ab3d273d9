//! Finds resources that a crashed daemon left running, from its runtime state.

use std::collections::{BTreeMap, BTreeSet};
use std::io::ErrorKind;
use std::path::Path;

use rota_settings::markers;
use rota_types::strip_instance_suffix;
use serde::Deserialize;
use serde::de::IgnoredAny;

/// The fields of `rota_engine::local::Memory` that are needed here.
#[derive(Deserialize)]
struct RuntimeState {
    /// The resources or instances that were started and are not known to have stopped.
    #[serde(default)]
    running: BTreeMap<String, IgnoredAny>,
    /// Whether `running` may be incomplete.
    #[serde(default)]
    #[serde(rename = "is_in_doubt")]
    may_be_incomplete: bool,
}

/// Describes the resources that a crashed daemon may have left running in this boot, if any.
pub(super) fn orphaned_resources(run_dir: &Path) -> Option<String> {
    if markers::is_host_idle(run_dir) {
        return None;
    }
    let state = match std::fs::read(run_dir.join("memory")) {
        // A missing file means that no resource ran: the daemon writes it before the first start.
        Err(error) if error.kind() == ErrorKind::NotFound => return None,
        read => read.ok().and_then(|bytes| rmp_serde::from_slice::<RuntimeState>(&bytes).ok()),
    };
    let unknown = || "services missing from the configuration".to_owned();
    let Some(RuntimeState { running, may_be_incomplete }) = state else { return Some(unknown()) };
    let names: BTreeSet<&str> = running.keys().map(|name| strip_instance_suffix(name)).collect();
    match names.is_empty() {
        true => may_be_incomplete.then(unknown),
        false => Some(names.into_iter().collect::<Vec<_>>().join(", ")),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn resources_of_a_crashed_daemon_are_listed() {
        let run_dir = tempfile::tempdir().expect("a directory");
        let write = |name: &str, text: &[u8]| {
            std::fs::write(run_dir.path().join(name), text).expect("a file");
        };
        write("boot", b"7");
        assert_eq!(orphaned_resources(run_dir.path()), None, "nothing was begun");
        let state = serde_json::json!({"running": {}, "is_in_doubt": false});
        write("memory", &rmp_serde::to_vec_named(&state).expect("bytes"));
        assert_eq!(orphaned_resources(run_dir.path()), None, "nothing runs any more");
        let running =
            serde_json::json!({"running": {"db:0": {"class": "ocf"}, "db:1": {}, "vip": {}}});
        write("memory", &rmp_serde::to_vec_named(&running).expect("bytes"));
        assert_eq!(orphaned_resources(run_dir.path()).as_deref(), Some("db, vip"));
        write("memory", b"?");
        assert!(
            orphaned_resources(run_dir.path()).is_some_and(|what| what.contains("missing from"))
        );
        write("left", b"");
        assert_eq!(orphaned_resources(run_dir.path()), None, "it has left in order");
    }
}
