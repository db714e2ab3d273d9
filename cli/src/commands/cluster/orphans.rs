//! Finds resources that a crashed daemon left running, from its runtime state.

use std::collections::{BTreeMap, BTreeSet};
use std::io::ErrorKind;
use std::path::Path;

use rota_ids::leaf;
use rota_settings::marks;
use serde::Deserialize;
use serde::de::IgnoredAny;

/// The fields of `rota_node::local::Memory` that are needed here.
#[derive(Deserialize)]
struct Memory {
    /// The resources or instances that were started and are not known to have stopped.
    #[serde(default)]
    running: BTreeMap<String, IgnoredAny>,
    /// Whether `running` may be incomplete.
    #[serde(default)]
    is_in_doubt: bool,
}

/// Describes the resources that a crashed daemon may have left running in this boot, if any.
pub(super) fn left_by_daemon(run: &Path) -> Option<String> {
    if marks::is_idle(run) {
        return None;
    }
    let memory = match std::fs::read(run.join("memory")) {
        // The file is written before any resource starts.
        Err(error) if error.kind() == ErrorKind::NotFound => return None,
        read => read.ok().and_then(|bytes| rmp_serde::from_slice::<Memory>(&bytes).ok()),
    };
    let unknown = || "services missing from the configuration".to_owned();
    let Some(Memory { running, is_in_doubt }) = memory else { return Some(unknown()) };
    let names: BTreeSet<&str> = running.keys().map(|name| leaf(name)).collect();
    match names.is_empty() {
        true => is_in_doubt.then(unknown),
        false => Some(names.into_iter().collect::<Vec<_>>().join(", ")),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn resources_of_a_crashed_daemon_are_listed() {
        let run = tempfile::tempdir().expect("a directory");
        let write = |name: &str, text: &[u8]| {
            std::fs::write(run.path().join(name), text).expect("a file");
        };
        write("boot", b"7");
        assert_eq!(left_by_daemon(run.path()), None, "nothing was begun");
        let memory = rota_node::local::Memory::default();
        write("memory", &rmp_serde::to_vec_named(&memory).expect("bytes"));
        assert_eq!(left_by_daemon(run.path()), None, "nothing runs any more");
        let running =
            serde_json::json!({"running": {"db:0": {"class": "ocf"}, "db:1": {}, "vip": {}}});
        write("memory", &rmp_serde::to_vec_named(&running).expect("bytes"));
        assert_eq!(left_by_daemon(run.path()).as_deref(), Some("db, vip"));
        write("memory", b"?");
        assert!(left_by_daemon(run.path()).is_some_and(|what| what.contains("missing from")));
        write("left", b"");
        assert_eq!(left_by_daemon(run.path()), None, "it has left in order");
    }
}
