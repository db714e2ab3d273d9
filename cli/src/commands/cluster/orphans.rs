//! What runs here although its daemon has died: only that daemon's memory knows of it.

use std::collections::{BTreeMap, BTreeSet};
use std::io::ErrorKind;
use std::path::Path;

use rota_ids::leaf;
use rota_settings::marks;
use serde::Deserialize;
use serde::de::IgnoredAny;

/// What is looked at of the daemon's memory (`rota_node::local::Memory`).
#[derive(Deserialize)]
struct Memory {
    /// What was begun here and is not known to have ended, by resource or instance.
    #[serde(default)]
    running: BTreeMap<String, IgnoredAny>,
    /// There may be more.
    #[serde(default)]
    is_in_doubt: bool,
}

/// What a daemon that has died in this boot may have left running, in words; none, if nothing.
pub(super) fn left_by_daemon(run: &Path) -> Option<String> {
    if marks::is_idle(run) {
        return None;
    }
    let memory = match std::fs::read(run.join("memory")) {
        // It is written before anything begins.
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
    fn what_a_dead_daemon_has_begun_is_named() {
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
