//! Writes the generated files: exports those of all hosts to a directory, or installs this host's own.

use std::collections::BTreeSet;
use std::fs::{self, Permissions};
use std::io::{self, ErrorKind};
use std::os::unix::fs::PermissionsExt as _;
use std::path::{Path, PathBuf};
use std::process::Command;

use nix::unistd::Group;
use rota_client::host::files::write_private;
use rota_client::out;
use rota_edit::args::CommandArgs;
use rota_edit::error::Error;
use rota_system::atomic_file::AtomicFile;
use rota_topology::{DeploymentPlan, GeneratedFile, is_generated, migrations};

use super::{SpecFile, masks, render_script};

/// The suffix for backups of replaced files. No service reads files with this suffix.
const BACKUP_SUFFIX: &str = "before-rota";

/// A generated file whose destination is missing or has other content.
struct FileUpdate<'a> {
    file: &'a GeneratedFile,
    path: PathBuf,
    old_content: Option<String>,
}

fn file_error(path: &Path) -> impl Fn(io::Error) -> Error {
    move |error| Error::File(format!("{}: {error}", path.display()))
}

/// The files that must be written below `root`. Prints the migrations that they need.
fn pending_updates<'a>(
    files: impl IntoIterator<Item = &'a GeneratedFile>,
    root: impl Fn(&GeneratedFile) -> PathBuf,
) -> Result<Vec<FileUpdate<'a>>, Error> {
    let (mut updates, mut needed) = (Vec::new(), BTreeSet::new());
    for file in files {
        let path = root(file).join(file.path.trim_start_matches('/'));
        let old_content = match fs::read(&path) {
            Ok(bytes) => Some(String::from_utf8_lossy(&bytes).into_owned()),
            Err(error) if error.kind() == ErrorKind::NotFound => None,
            Err(error) => return Err(file_error(&path)(error)),
        };
        if old_content.as_ref() != Some(&file.text) {
            needed.extend(old_content.iter().flat_map(|old| migrations(old, file)));
            updates.push(FileUpdate { file, path, old_content });
        }
    }
    needed.iter().for_each(|migration| eprintln!("migration: {migration}"));
    Ok(updates)
}

/// `--output`: writes `DIR/CLUSTER.sh` and `DIR/HOST/etc/…`. Unchanged files are not touched.
pub fn write_tree(directory: &Path, plan: &DeploymentPlan, dry_run: bool) -> Result<(), Error> {
    let scripts = plan
        .clusters
        .iter()
        .map(|one| (directory.join(format!("{}.sh", one.name)), render_script(one), false));
    let scripts =
        scripts.filter(|(path, text, _)| !fs::read(path).is_ok_and(|old| old == text.as_bytes()));
    let files = pending_updates(&plan.files, |file| directory.join(&file.host))?.into_iter();
    let files = files.map(|FileUpdate { file, path, .. }| {
        (path, file.text.clone(), file.reader_group().is_some())
    });
    let changed: Vec<(PathBuf, String, bool)> = scripts.chain(files).collect();
    for (path, text, is_private) in &changed {
        if dry_run {
            out!("would write {}", path.display());
            continue;
        }
        fs::create_dir_all(path.parent().unwrap_or(directory)).map_err(file_error(path))?;
        let written =
            if *is_private { write_private(path, text.as_bytes()) } else { fs::write(path, text) };
        written.map_err(file_error(path))?;
    }
    let directory = directory.display();
    match changed.len() {
        0 => out!("{directory} is up to date"),
        _ if dry_run => {}
        count if plan.files.iter().any(|file| file.reader_group().is_some()) => out!(
            "{count} files written. Those with passwords have mode 0600, and their \
                 service's group must be able to read them: 'rota topology install' on each \
                 host sets the group"
        ),
        count => out!(
            "{count} files written. To install those of a host: rsync -rt {directory}/HOST/ \
             root@HOST:/ && ssh root@HOST 'sysctl --system; systemctl daemon-reload'"
        ),
    }
    Ok(())
}

/// Runs `rota topology install`, which writes this host's generated files and masks units. It stops and restarts nothing.
pub fn install(spec: &SpecFile<'_>, host: &str, args: &CommandArgs<'_>) -> Result<(), Error> {
    let plan = spec.generate_plan()?;
    let files: Vec<&GeneratedFile> = plan.files.iter().filter(|file| file.host == host).collect();
    if files.is_empty() {
        return Err(spec.unknown_host_error(host));
    }
    spec.check_passwords()?;
    let updates = pending_updates(files.iter().copied(), |_| PathBuf::from("/"))?;
    let mask_changes = masks::pending_changes(spec, host, args.has_option("--dry-run"))?;
    if args.has_option("--dry-run") {
        updates.iter().for_each(|update| out!("would write {}", update.path.display()));
        mask_changes.iter().for_each(|(verb, unit)| out!("would {verb} the unit {unit}"));
        return Ok(());
    }
    // Resolve all groups before writing, so that a missing package leaves the host unchanged.
    let groups: Vec<Option<u32>> =
        updates.iter().map(|update| reader_gid(update.file)).collect::<Result<_, _>>()?;
    for (update, group) in updates.iter().zip(groups) {
        replace_file(update, group).map_err(file_error(&update.path))?;
    }
    for (verb, unit) in &mask_changes {
        run_program("systemctl", &["--quiet", verb, unit])?;
        out!("{verb}ed the unit {unit}");
    }
    // Load the sysctl settings even if no file changed, because an earlier run may have failed at this step.
    for file in files.iter().filter(|file| file.path.starts_with("/etc/sysctl.d/")) {
        run_program("sysctl", &["--quiet", "--load", file.path])?;
    }
    if files.iter().any(|file| file.path.starts_with("/etc/systemd/")) {
        run_program("systemctl", &["daemon-reload"])?;
    }
    match updates.len() {
        0 => out!("the files of {host} are up to date"),
        count => out!("{count} files installed. Running services read them at their next start"),
    }
    Ok(())
}

/// The ID of the group that may read a private file.
fn reader_gid(file: &GeneratedFile) -> Result<Option<u32>, Error> {
    let Some(name) = file.reader_group() else { return Ok(None) };
    let group = Group::from_name(name).ok().flatten().ok_or_else(|| {
        Error::Refused(format!(
            "file {} needs the group '{name}', which does not exist on this host; first install \
             the package that creates the group",
            file.path
        ))
    })?;
    Ok(Some(group.gid.as_raw()))
}

/// Replaces a file atomically. If Rota did not generate the old file, that file is kept as a backup.
fn replace_file(
    FileUpdate { file, path, old_content }: &FileUpdate<'_>,
    group: Option<u32>,
) -> io::Result<()> {
    let with_suffix = |suffix: &str| PathBuf::from(format!("{}.{suffix}", path.display()));
    path.parent().map_or(Ok(()), create_directory)?;
    if old_content.as_ref().is_some_and(|old| !is_generated(old)) {
        let mut backup = with_suffix(BACKUP_SUFFIX);
        for number in 2.. {
            if backup.symlink_metadata().is_err() {
                break;
            }
            backup = with_suffix(&format!("{BACKUP_SUFFIX}-{number}"));
        }
        fs::hard_link(path, &backup)?;
        out!("kept the former {} as {}", path.display(), backup.display());
    }
    AtomicFile::new(path)
        .owner(None, group)
        .mode(group.map_or(0o644, |_| 0o640))
        .in_shared_directory()
        .replace_durably(file.text.as_bytes())?;
    out!("wrote {}", path.display());
    Ok(())
}

/// Creates missing directories so that services can read them, whatever the umask is.
fn create_directory(path: &Path) -> io::Result<()> {
    if path.is_dir() {
        return Ok(());
    }
    path.parent().map_or(Ok(()), create_directory)?;
    fs::create_dir(path)?;
    fs::set_permissions(path, Permissions::from_mode(0o755))
}

fn run_program(program: &str, arguments: &[&str]) -> Result<(), Error> {
    let failure = match Command::new(program).args(arguments).status() {
        Ok(status) if status.success() => return Ok(()),
        Ok(status) => status.to_string(),
        Err(error) => error.to_string(),
    };
    let command = format!("{program} {}", arguments.join(" "));
    Err(Error::File(format!("the files are installed, but '{command}' failed: {failure}")))
}

#[cfg(test)]
mod tests {
    use rota_topology::{Topology, example, generate};

    use super::*;

    #[test]
    fn installing_keeps_foreign_files_and_protects_passwords() {
        let root = tempfile::tempdir().unwrap();
        let plan = generate(Topology::Collapsed, example(Topology::Collapsed)).unwrap();
        let install = || {
            let host_files = plan.files.iter().filter(|file| file.host == "ctl1");
            let updates = pending_updates(host_files, |_| root.path().to_owned()).unwrap();
            for update in &updates {
                let group = update.file.reader_group().map(|_| nix::unistd::getgid().as_raw());
                replace_file(update, group).unwrap();
            }
            updates.len()
        };
        assert!(install() > 10);
        assert_eq!(install(), 0);
        let path = |name: &str| root.path().join("etc").join(name);
        for text in ["first", "second"] {
            fs::write(path("memcached.conf"), text).unwrap();
            assert_eq!(install(), 1);
        }
        let backups = ["", "-2"].map(|end| path(&format!("memcached.conf.before-rota{end}")));
        assert_eq!(backups.map(|path| fs::read_to_string(path).unwrap()), ["first", "second"]);
        let mode = |name| fs::metadata(path(name)).unwrap().permissions().mode() & 0o777;
        assert_eq!([mode("memcached.conf"), mode("nova/nova.conf.d/60-rota.conf")], [0o644, 0o640]);
    }
}
