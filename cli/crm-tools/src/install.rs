//! `rota compat install DIR [pcs]`: creates symlinks for the compatibility tools.

use std::io::ErrorKind;
use std::path::Path;

use rota_client::out;

use super::failure::{EXIT_ERROR, EXIT_EXISTS, EXIT_USAGE, Failure, ToolResult};

/// Symlinks every tool name to this program. The `pcs` link is optional, because the real pcs works with these tools.
/// Other programs' files are never replaced, and all names are checked before the first link is created.
pub fn run(argv: &[String]) -> ToolResult {
    let (directory, extra_name) = match argv {
        // Do not take an option for a directory.
        [directory, ..] if directory.starts_with('-') => return Err(usage_failure()),
        [directory] => (directory, None),
        [directory, name] if name == super::PCS_PROGRAM => (directory, Some(super::PCS_PROGRAM)),
        _ => return Err(usage_failure()),
    };
    let created = create_symlinks(Path::new(directory), extra_name)?;
    out!("{created} links created in {directory}");
    Ok(())
}

fn usage_failure() -> Failure {
    Failure::new(EXIT_USAGE, "rota compat install TARGET_DIRECTORY [pcs]")
}

/// Creates the missing links, and returns their number.
pub fn create_symlinks(
    directory: &Path,
    extra_name: Option<&'static str>,
) -> Result<usize, Failure> {
    let program = rota_system::version::program_path().map_err(|error| {
        Failure::new(EXIT_ERROR, format!("could not find the path of this program: {error}"))
    })?;
    std::fs::create_dir_all(directory)
        .map_err(|error| Failure::new(EXIT_ERROR, format!("{}: {error}", directory.display())))?;
    let mut missing = Vec::new();
    for name in super::tool_names().chain(extra_name) {
        let link = directory.join(name);
        match std::fs::read_link(&link) {
            Ok(_) if link.canonicalize().is_ok_and(|target| target == program) => {}
            Ok(target) if is_rota_link(&link, &target) => missing.push((link, true)),
            Err(error) if error.kind() == ErrorKind::NotFound => missing.push((link, false)),
            Ok(_) | Err(_) => {
                let message = format!(
                    "{} exists and is not Rota's; nothing was changed. Remove it, or give another directory and put \
                     it first in PATH",
                    link.display()
                );
                return Err(Failure::new(EXIT_EXISTS, message));
            }
        }
    }
    for (link, is_stale) in &missing {
        let cleared = if *is_stale { std::fs::remove_file(link) } else { Ok(()) };
        cleared
            .and_then(|()| std::os::unix::fs::symlink(&program, link))
            .map_err(|error| Failure::new(EXIT_ERROR, format!("{}: {error}", link.display())))?;
    }
    Ok(missing.len())
}

/// Whether a link leads to a `rota` executable, possibly of an earlier installation that no longer exists.
fn is_rota_link(link: &Path, target: &Path) -> bool {
    let resolved = link.canonicalize();
    resolved.as_deref().unwrap_or(target).file_name().is_some_and(|name| name == "rota")
}
