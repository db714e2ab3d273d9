//! Finds the commit being built. Outside a git checkout, set `ROTA_COMMIT`.

use std::path::Path;
use std::process::Command;

fn git(args: &[&str]) -> Option<String> {
    let output = Command::new("git").args(args).output().ok()?;
    output.status.success().then(|| String::from_utf8_lossy(&output.stdout).trim().to_owned())
}

fn checked_out() -> Option<String> {
    // An unpacked archive may lie inside an unrelated repository.
    git(&["ls-files", "--error-unmatch", "build.rs"])?;
    for file in ["HEAD", "logs/HEAD"] {
        let path = git(&["rev-parse", "--git-path", file])?;
        if Path::new(&path).exists() {
            println!("cargo::rerun-if-changed={path}");
        }
    }
    git(&["rev-parse", "--short=8", "HEAD"])
}

fn main() {
    println!("cargo::rerun-if-env-changed=ROTA_COMMIT");
    let commit = std::env::var("ROTA_COMMIT").ok().or_else(checked_out);
    println!(
        "cargo::rustc-env=ROTA_BUILT_COMMIT={}",
        commit.as_deref().unwrap_or("unknown commit")
    );
}
