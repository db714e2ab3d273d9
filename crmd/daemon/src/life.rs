//! Which life of the node this is: the host's boot and the daemon's start within it.
//!
//! A new boot proves to the others that whatever ran here is gone. So nothing but a boot may look like
//! one. The mark lies in the run directory, which a boot empties; but a unit's `RuntimeDirectory=`, a
//! container or a person may empty it, too, while everything goes on running. Therefore the mark is
//! kept in the state directory as well, with what tells boots apart: the kernel's boot id, and the
//! start of process 1 (hosts made of namespaces share one kernel). Both may be emptied at once by someone who
//! wants a fresh start, or the state directory put back from a backup; so the boot is noted beside the settings,
//! too, without which no daemon starts. A run directory on a disk outlives a boot: it says itself of which one
//! it is.

use std::fs::{self, File};
use std::io::{self, Write};
use std::os::unix::fs::OpenOptionsExt;
use std::path::{Path, PathBuf};

use anyhow::{Context, Result, bail};
use rota_ids::{BootId, Incarnation, StartId};
pub use rota_settings::marks::is_idle;
// The mark has the same name in both directories.
use rota_settings::marks::{BOOT as MARK, KERNEL_BOOT, LEFT, OF_BOOT};

use crate::machine::machine;

/// The name of the mark beside the settings.
const BESIDE_SETTINGS: &str = "last-boot";

/// What this kernel and its process 1 say.
#[derive(Clone, Debug, PartialEq, Eq)]
struct Here {
    kernel: String,
    /// In clock ticks since the kernel's boot.
    init_start: u64,
}

/// What the state directory keeps of the latest life.
#[derive(Clone, Debug, PartialEq, Eq)]
struct Kept {
    boot: BootId,
    start: u32,
    here: Here,
}

/// Counts this start of the daemon.
///
/// # Errors
/// When a mark is there and cannot be read, or none can be written: it is not known then whether the
/// host was booted, and to guess so would let others run what runs here.
pub fn begin(run_dir: &Path, state_dir: &Path, config_dir: &Path) -> Result<Begun> {
    begin_here(run_dir, state_dir, &config_dir.join(BESIDE_SETTINGS), here()?)
}

/// Notes that this daemon has left in order.
pub fn has_left(run_dir: &Path) {
    if let Err(error) = replace(&run_dir.join(LEFT), b"") {
        tracing::warn!("that this node has left is not noted: {error:#}");
    }
}

/// From now on services may run here.
pub fn comes_back(run_dir: &Path) {
    // Often there is none.
    let _ = fs::remove_file(run_dir.join(LEFT));
}

/// A life that has begun.
#[derive(Debug)]
pub struct Begun {
    /// Which.
    pub life: Incarnation,
    /// What the state directory and the place beside the settings have still to be told.
    owed: Option<Owed>,
}

#[derive(Debug)]
struct Owed {
    line: String,
    state: PathBuf,
    beside: PathBuf,
}

impl Begun {
    /// Writes down what can wait until the others hear that this node is back: a slow disk would cost the
    /// host. So would a full one: the run directory knows the same.
    pub fn keep_if_possible(&mut self) {
        if let Err(error) = self.keep() {
            tracing::error!("this start is not noted on the disk: {error:#}");
        }
    }

    fn keep(&mut self) -> Result<()> {
        match self.owed.take() {
            Some(Owed { line, state, beside }) => {
                // Only this boot asks for it, and only if the other two are lost.
                if let Err(error) = replace(&beside, line.as_bytes()) {
                    tracing::warn!("this boot is not noted beside the settings: {error:#}");
                }
                replace_on_disk(&state, line.as_bytes())
            }
            None => Ok(()),
        }
    }
}

fn begin_here(run_dir: &Path, state_dir: &Path, beside: &Path, here: Here) -> Result<Begun> {
    let (mark, counter) = (run_dir.join(MARK), run_dir.join("starts"));
    let of_boot = run_dir.join(OF_BOOT);
    let this_boot = format!("{} {}\n", here.kernel, here.init_start);
    let is_of_this = read(&of_boot)?.is_none_or(|known| known == this_boot);
    if !is_of_this {
        forget_boot(run_dir)?;
    }
    let kept = match kept_in(&state_dir.join(MARK), &here)? {
        Some(kept) => Some(kept),
        // A power-cut may have left half of it: then it is of an earlier boot.
        None => kept_in(beside, &here).unwrap_or_default(),
    };
    let boot = match (boot_mark(&mark)?, &kept) {
        (Some(boot), _) => boot,
        (None, Some(kept)) => {
            tracing::error!(
                "{} was emptied, and this host was not booted: what an earlier life of this boot \
                 began is known no more, and is looked for",
                run_dir.display()
            );
            kept.boot
        }
        (None, None) => new_boot()?,
    };
    let earlier = kept.filter(|kept| kept.boot == boot).map_or(0, |kept| kept.start);
    let is_first = earlier == 0;
    let start = starts(&counter)?.unwrap_or(0).max(earlier).saturating_add(1);
    let life = Incarnation { boot, start: StartId(start) };
    fs::create_dir_all(state_dir).with_context(|| format!("creating {}", state_dir.display()))?;
    let line = format!("{:016x} {start} {} {}\n", boot.0, here.kernel, here.init_start);
    let owed = Owed { line, state: state_dir.join(MARK), beside: beside.to_owned() };
    let mut begun = Begun { life, owed: Some(owed) };
    if is_first {
        begun.keep()?;
    }
    // The state directory knows the same: a full /run must not keep the daemon from coming back.
    let marked = replace(&mark, format!("{:016x}", boot.0).as_bytes())
        .and_then(|()| replace(&counter, start.to_string().as_bytes()));
    match marked.and_then(|()| replace(&of_boot, this_boot.as_bytes())) {
        // Else the next start would take itself for another boot.
        Err(error) if !is_of_this => return Err(error),
        Err(error) => tracing::error!("this start is not noted in the run directory: {error:#}"),
        Ok(()) => {}
    }
    Ok(begun)
}

/// Removes what an earlier boot left in a run directory that is on a disk.
fn forget_boot(run_dir: &Path) -> Result<()> {
    let forget = |name: &str| {
        let path = run_dir.join(name);
        let gone = if path.is_dir() { fs::remove_dir_all(&path) } else { fs::remove_file(&path) };
        match gone {
            Err(error) if error.kind() != io::ErrorKind::NotFound => {
                Err(error).context(format!("removing {}", path.display()))
            }
            _ => Ok(()),
        }
    };
    ["memory", "journal", "starts", MARK].into_iter().try_for_each(forget)
}

/// What an earlier life of this boot left for this one.
///
/// # Errors
/// When it is there and cannot be read.
pub fn memory(run_dir: &Path) -> Result<Option<Vec<u8>>> {
    let path = run_dir.join("memory");
    match fs::read(&path) {
        Ok(bytes) => Ok(Some(bytes)),
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(None),
        Err(error) => Err(error).context(format!("reading {}", path.display())),
    }
}

fn here() -> Result<Here> {
    let kernel =
        fs::read_to_string(KERNEL_BOOT).with_context(|| format!("reading {KERNEL_BOOT}"))?;
    let stat = fs::read_to_string("/proc/1/stat").context("reading /proc/1/stat")?;
    let init_start = start_of(&stat).context("/proc/1/stat is odd")?;
    Ok(Here { kernel: kernel.trim().to_owned(), init_start })
}

/// The 22nd field (proc(5)); the second, a name in brackets, may hold anything.
fn start_of(stat: &str) -> Option<u64> {
    let (_, rest) = stat.rsplit_once(')')?;
    rest.split_whitespace().nth(19)?.parse().ok()
}

fn read(path: &Path) -> Result<Option<String>> {
    match fs::read_to_string(path) {
        Ok(text) => Ok(Some(text)),
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(None),
        Err(error) => Err(error).context(format!("reading {}", path.display())),
    }
}

fn odd<T>(path: &Path) -> Result<T> {
    bail!(
        "{} is damaged, so that nobody knows whether this host was booted since. Reboot it, or \
         remove the file if it was",
        path.display()
    )
}

fn boot_mark(path: &Path) -> Result<Option<BootId>> {
    let Some(text) = read(path)? else { return Ok(None) };
    match u64::from_str_radix(text.trim(), 16) {
        Ok(boot) => Ok(Some(BootId(boot))),
        Err(_) => odd(path),
    }
}

fn starts(path: &Path) -> Result<Option<u32>> {
    let Some(text) = read(path)? else { return Ok(None) };
    text.trim().parse().map_or_else(|_| odd(path), |starts| Ok(Some(starts)))
}

/// What a mark tells of this boot.
fn kept_in(path: &Path, here: &Here) -> Result<Option<Kept>> {
    let kept = read(path)?.map(|text| parse(path, &text)).transpose()?;
    Ok(kept.filter(|kept| kept.here == *here))
}

fn parse(path: &Path, text: &str) -> Result<Kept> {
    let words: Vec<&str> = text.split_whitespace().collect();
    if let [boot, start, kernel, init_start] = words[..]
        && let Ok(boot) = u64::from_str_radix(boot, 16)
        && let (Ok(start), Ok(init_start)) = (start.parse(), init_start.parse())
    {
        let here = Here { kernel: kernel.to_owned(), init_start };
        return Ok(Kept { boot: BootId(boot), start, here });
    }
    odd(path)
}

fn new_boot() -> Result<BootId> {
    let mut bytes = [0; 8];
    getrandom::fill(&mut bytes).context("no randomness for the boot's mark")?;
    Ok(BootId::of(machine(Path::new("/sys")), u64::from_be_bytes(bytes)))
}

/// Writes a file whole or not at all; nobody else may read it.
///
/// # Errors
/// When the directory cannot be written.
pub fn replace(path: &Path, content: &[u8]) -> Result<()> {
    let new = path.with_extension("new");
    let write = || -> io::Result<()> {
        private_file(&new)?.write_all(content)?;
        fs::rename(&new, path)
    };
    write().with_context(|| format!("writing {}", path.display()))
}

fn private_file(path: &Path) -> io::Result<File> {
    File::options().write(true).create(true).truncate(true).mode(0o600).open(path)
}

/// The same, and a power-cut leaves the old or the new one.
pub fn replace_on_disk(path: &Path, content: &[u8]) -> Result<()> {
    let new = path.with_extension("new");
    let write = || -> io::Result<()> {
        let mut file = private_file(&new)?;
        file.write_all(content)?;
        file.sync_all()?;
        fs::rename(&new, path)?;
        match path.parent() {
            Some(parent) => File::open(parent)?.sync_all(),
            None => Ok(()),
        }
    };
    write().with_context(|| format!("writing {}", path.display()))
}

#[cfg(test)]
mod tests;
