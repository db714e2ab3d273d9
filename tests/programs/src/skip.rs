//! The only way for a test to skip itself. `tests/skip` does the same for scripts.
//!
//! A skip is printed, and appended to the file that `ROTA_SKIP_LOG` names as `REASON<tab>TEST`.
//! `./check` prints its summary from that file.

use std::io::Write as _;
use std::path::{Path, PathBuf};

/// Records that the test lacks something that `./check` provides when run as root: a tool, an
/// agent, a built program, or root itself. The caller returns afterwards.
///
/// # Panics
/// If `CI` is set and not empty.
#[track_caller]
pub fn missing(reason: &str) {
    let in_ci = std::env::var_os("CI").is_some_and(|value| !value.is_empty());
    assert!(!in_ci, "this test may not be skipped in CI: {reason}");
    record_skip(reason);
}

/// Records that the test lacks something that `./check` cannot provide on every host, such as a
/// kernel feature. This is permitted in CI. The caller returns afterwards.
pub fn unsupported(reason: &str) {
    record_skip(reason);
}

/// The path of reference data that is kept outside the repository, below `ROTA_SHARED` or
/// `../shared`. If it does not exist, records a skip that is permitted in CI and returns `None`.
pub fn reference_data(relative: &str) -> Option<PathBuf> {
    let default = || Path::new(env!("CARGO_MANIFEST_DIR")).join("../../../shared");
    let path = std::env::var_os("ROTA_SHARED").map_or_else(default, PathBuf::from).join(relative);
    if path.exists() {
        return Some(path);
    }
    record_skip(&format!("reference data {relative} is not in ROTA_SHARED or ../shared"));
    None
}

fn record_skip(reason: &str) {
    eprintln!("skipped: {reason}");
    let Some(log) = std::env::var_os("ROTA_SKIP_LOG") else { return };
    let package = std::env::var("CARGO_PKG_NAME").unwrap_or_default();
    let thread = std::thread::current();
    let test = thread.name().unwrap_or("(unnamed thread)");
    // A single append, so that the lines of concurrent tests do not mix.
    let line = format!("{}\t{package} {test}\n", reason.replace(['\t', '\n'], " "));
    let file = std::fs::File::options().create(true).append(true).open(log);
    file.and_then(|mut file| file.write_all(line.as_bytes())).expect("ROTA_SKIP_LOG is writable");
}
