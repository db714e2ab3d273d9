//! Determines this node's incarnation: its boot id, and the daemon's start number within that boot.
//!
//! A new boot id tells the cluster that nothing runs here any more, so only a real reboot may
//! produce one. The id is kept in the run directory, but that can be emptied without a reboot, and
//! the state directory can be deleted or restored. So it is recorded in both and in the
//! configuration directory, each time with the kernel's boot id and the start time of PID 1. The
//! latter distinguishes boots of a container.

use std::path::{Path, PathBuf};
use std::{fs, io};

use anyhow::{Context, Result, bail};
use rota_types::{BootId, Incarnation, StartId};
// The boot id marker file has the same name in the run and state directories.
use rota_settings::markers::{BOOT_MARKER as MARKER, HOST_BOOT_MARKER, KERNEL_BOOT_ID_PATH};

use crate::files::{replace, replace_durably};
use crate::machine_id::machine_id;

/// The name of the file that records the boot id in the configuration directory.
const CONFIG_MARKER: &str = "last-boot";

/// Identifies a boot of the host or container.
#[derive(Clone, Debug, PartialEq, Eq)]
struct HostBoot {
    kernel_boot_id: String,
    /// The start time of PID 1, in clock ticks since the kernel booted.
    init_start_ticks: u64,
}

/// The stored record of the latest incarnation.
#[derive(Clone, Debug, PartialEq, Eq)]
struct IncarnationRecord {
    boot: BootId,
    start_number: u32,
    host_boot: HostBoot,
}

/// Counts this start of the daemon. Fails if it cannot tell whether the host has rebooted: a wrong
/// guess would let other nodes start resources that still run here.
pub fn register_start(run_dir: &Path, state_dir: &Path, config_dir: &Path) -> Result<DaemonStart> {
    register_start_in(run_dir, state_dir, &config_dir.join(CONFIG_MARKER), read_host_boot()?)
}

/// The incarnation of the daemon that ran last, in this boot or an earlier one; `None` if there was none.
pub fn read_last(state_dir: &Path) -> Result<Option<Incarnation>> {
    let path = state_dir.join(MARKER);
    let record = read_optional(&path)?.map(|text| parse(&path, &text)).transpose()?;
    Ok(record.map(|it| Incarnation { boot: it.boot, start: StartId(it.start_number) }))
}

/// A registered start of the daemon, which may not have been saved to disk yet.
#[derive(Debug)]
pub struct DaemonStart {
    /// The boot id and start number of this daemon process.
    pub incarnation: Incarnation,
    /// The disk writes that are still to be done.
    pending: Option<PendingWrite>,
}

#[derive(Debug)]
struct PendingWrite {
    line: String,
    state_marker: PathBuf,
    config_marker: PathBuf,
}

impl DaemonStart {
    /// Saves the incarnation to disk. Call it after heartbeats have started, so that a slow disk cannot get the node
    /// fenced. A failure is only logged, because the run directory holds the same data.
    pub fn persist_or_log(&mut self) {
        if let Err(error) = self.persist() {
            tracing::error!(
                "could not save the daemon's boot id and start counter in the state directory: {error:#}"
            );
        }
    }

    fn persist(&mut self) -> Result<()> {
        match self.pending.take() {
            Some(PendingWrite { line, state_marker, config_marker }) => {
                // The configuration directory's copy needs no sync, because it is read only within this boot.
                if let Err(error) = replace(&config_marker, line.as_bytes()) {
                    tracing::warn!(
                        "could not save this host's boot id, which rotad uses to detect reboots, in the \
                         configuration directory: {error:#}"
                    );
                }
                replace_durably(&state_marker, line.as_bytes())
                    .or_else(|error| overwrite(&state_marker, &line).map_err(|_| error))
            }
            None => Ok(()),
        }
    }
}

/// Overwrites the boot marker file in place, so that a host with a full disk can rejoin after a reboot.
fn overwrite(path: &Path, line: &str) -> io::Result<()> {
    let mut file = fs::File::options().write(true).open(path)?;
    // Pad the line instead of truncating the file, so that one single-sector write replaces the content.
    let width = usize::try_from(file.metadata()?.len()).unwrap_or(0).min(512);
    io::Write::write_all(&mut file, format!("{line:width$}").as_bytes())
}

fn register_start_in(
    run_dir: &Path,
    state_dir: &Path,
    config_marker: &Path,
    host_boot: HostBoot,
) -> Result<DaemonStart> {
    let (marker, counter) = (run_dir.join(MARKER), run_dir.join("starts"));
    let host_boot_file = run_dir.join(HOST_BOOT_MARKER);
    let this_boot = format!("{} {}\n", host_boot.kernel_boot_id, host_boot.init_start_ticks);
    let is_same_boot = read_optional(&host_boot_file)?.is_none_or(|known| known == this_boot);
    if !is_same_boot {
        clear_run_dir(run_dir)?;
    }
    let record = match read_record(&state_dir.join(MARKER), &host_boot)? {
        Some(record) => Some(record),
        // Ignore a damaged file: only a power cut leaves one, so it belongs to an earlier boot.
        None => read_record(config_marker, &host_boot).unwrap_or_default(),
    };
    let boot = match (read_boot_id(&marker)?, &record) {
        (Some(boot), _) => boot,
        (None, Some(record)) => {
            tracing::error!(
                "runtime state in {} was lost without a reboot; probing all resources again",
                run_dir.display()
            );
            record.boot
        }
        (None, None) => generate_boot_id()?,
    };
    let earlier =
        record.filter(|record| record.boot == boot).map_or(0, |record| record.start_number);
    let is_first = earlier == 0;
    let start = read_start_count(&counter)?.unwrap_or(0).max(earlier).saturating_add(1);
    let incarnation = Incarnation { boot, start: StartId(start) };
    fs::create_dir_all(state_dir)
        .with_context(|| format!("could not create {}", state_dir.display()))?;
    let line = format!(
        "{:016x} {start} {} {}\n",
        boot.0, host_boot.kernel_boot_id, host_boot.init_start_ticks
    );
    let pending = PendingWrite {
        line,
        state_marker: state_dir.join(MARKER),
        config_marker: config_marker.to_owned(),
    };
    let mut started = DaemonStart { incarnation, pending: Some(pending) };
    if is_first {
        started.persist()?;
    }
    // The state directory holds the same data, so a full /run need not prevent a restart.
    let marked = replace(&marker, format!("{:016x}", boot.0).as_bytes())
        .and_then(|()| replace(&counter, start.to_string().as_bytes()));
    match marked.and_then(|()| replace(&host_boot_file, this_boot.as_bytes())) {
        // After a reboot the error is fatal, or the next daemon start would count as another reboot.
        Err(error) if !is_same_boot => return Err(error),
        Err(error) => {
            tracing::error!(
                "could not save the daemon's boot id and start counter in its runtime directory: {error:#}"
            )
        }
        Ok(()) => {}
    }
    Ok(started)
}

/// Removes what an earlier boot left in a run directory that is on a disk.
fn clear_run_dir(run_dir: &Path) -> Result<()> {
    let remove = |name: &str| {
        let path = run_dir.join(name);
        let removed =
            if path.is_dir() { fs::remove_dir_all(&path) } else { fs::remove_file(&path) };
        match removed {
            Err(error) if error.kind() != io::ErrorKind::NotFound => {
                Err(error).context(format!("could not remove {}", path.display()))
            }
            _ => Ok(()),
        }
    };
    ["memory", "journal", "starts", MARKER].into_iter().try_for_each(remove)
}

fn read_host_boot() -> Result<HostBoot> {
    let kernel = fs::read_to_string(KERNEL_BOOT_ID_PATH)
        .with_context(|| format!("could not read {KERNEL_BOOT_ID_PATH}"))?;
    let stat = fs::read_to_string("/proc/1/stat").context("could not read /proc/1/stat")?;
    let init_start_ticks = parse_start_time(&stat).context("could not parse /proc/1/stat")?;
    Ok(HostBoot { kernel_boot_id: kernel.trim().to_owned(), init_start_ticks })
}

/// Parses the start time, field 22 of `/proc/PID/stat`. Field 2, the name in parentheses, may contain anything.
fn parse_start_time(stat: &str) -> Option<u64> {
    let (_, rest) = stat.rsplit_once(')')?;
    rest.split_whitespace().nth(19)?.parse().ok()
}

fn read_optional(path: &Path) -> Result<Option<String>> {
    match fs::read_to_string(path) {
        Ok(text) => Ok(Some(text)),
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(None),
        Err(error) => Err(error).context(format!("could not read {}", path.display())),
    }
}

fn damaged_marker_error<T>(path: &Path) -> Result<T> {
    bail!(
        "{} is damaged, so rotad cannot tell whether this host has rebooted since the daemon last ran. Reboot the \
         host, or remove the file if you know that the host has rebooted",
        path.display()
    )
}

fn read_boot_id(path: &Path) -> Result<Option<BootId>> {
    let Some(text) = read_optional(path)? else { return Ok(None) };
    match u64::from_str_radix(text.trim(), 16) {
        Ok(boot) => Ok(Some(BootId(boot))),
        Err(_) => damaged_marker_error(path),
    }
}

fn read_start_count(path: &Path) -> Result<Option<u32>> {
    let Some(text) = read_optional(path)? else { return Ok(None) };
    text.trim()
        .parse()
        .map_or_else(|_| damaged_marker_error(path), |start_count| Ok(Some(start_count)))
}

/// Reads the incarnation stored at `path`; `None` if the file is missing or from another boot.
fn read_record(path: &Path, host_boot: &HostBoot) -> Result<Option<IncarnationRecord>> {
    let record = read_optional(path)?.map(|text| parse(path, &text)).transpose()?;
    Ok(record.filter(|record| record.host_boot == *host_boot))
}

fn parse(path: &Path, text: &str) -> Result<IncarnationRecord> {
    let words: Vec<&str> = text.split_whitespace().collect();
    if let [boot, start, kernel, init_start] = words[..]
        && let Ok(boot) = u64::from_str_radix(boot, 16)
        && let (Ok(start_number), Ok(init_start_ticks)) = (start.parse(), init_start.parse())
    {
        let host_boot = HostBoot { kernel_boot_id: kernel.to_owned(), init_start_ticks };
        return Ok(IncarnationRecord { boot: BootId(boot), start_number, host_boot });
    }
    damaged_marker_error(path)
}

fn generate_boot_id() -> Result<BootId> {
    let mut bytes = [0; 8];
    getrandom::fill(&mut bytes).context(
        "could not generate the random id by which other nodes recognise a reboot of this host",
    )?;
    Ok(BootId::new(machine_id(Path::new("/sys")), u64::from_be_bytes(bytes)))
}

#[cfg(test)]
mod tests;
