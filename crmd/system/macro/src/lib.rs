//! Macros that compile a version string into their caller.
//!
//! A build script would make a whole package depend on the Git commit. A macro affects only the
//! target that calls it.

use std::path::{Path, PathBuf};
use std::process::Command;

use proc_macro::TokenStream;

const SOURCE_DIR: &str = env!("CARGO_MANIFEST_DIR");

/// The version string, with the commit from `ROTA_COMMIT` or else from Git.
///
/// Every commit recompiles the caller, so use this only in a program's main file.
#[proc_macro]
pub fn from_git(_: TokenStream) -> TokenStream {
    // An unpacked archive may lie inside an unrelated repository.
    if git(&["ls-files", "--error-unmatch", "Cargo.toml"]).is_none() {
        return expand(None, &[]);
    }
    let watched: Vec<PathBuf> = ["HEAD", "logs/HEAD"].into_iter().filter_map(git_file).collect();
    expand(git(&["rev-parse", "--short=8", "HEAD"]), &watched)
}

/// The version string, with the commit from `ROTA_COMMIT` only.
#[proc_macro]
pub fn from_environment(_: TokenStream) -> TokenStream {
    expand(None, &[])
}

fn git(args: &[&str]) -> Option<String> {
    let output = Command::new("git").args(args).current_dir(SOURCE_DIR).output().ok()?;
    output.status.success().then(|| String::from_utf8_lossy(&output.stdout).trim().to_owned())
}

fn git_file(name: &str) -> Option<PathBuf> {
    Path::new(SOURCE_DIR).join(git(&["rev-parse", "--git-path", name])?).canonicalize().ok()
}

fn expand(checked_out: Option<String>, watched: &[PathBuf]) -> TokenStream {
    let commit = std::env::var("ROTA_COMMIT").ok().or(checked_out);
    let commit = commit.as_deref().unwrap_or("unknown commit");
    let version = format!("{} ({commit})", env!("CARGO_PKG_VERSION"));
    // The unused constants tell Cargo when to recompile the caller.
    let mut inputs = r#"const _: Option<&str> = option_env!("ROTA_COMMIT");"#.to_owned();
    inputs.extend(watched.iter().map(|file| format!("const _: &[u8] = include_bytes!({file:?});")));
    format!("{{ {inputs} {version:?} }}").parse().expect("the expansion is valid Rust")
}
