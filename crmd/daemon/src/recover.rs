//! `rotad recover`: when most hosts of a cluster are gone for good, one that is left goes on alone with
//! all that its copy of the log holds. Others join it anew.

use std::fs::File;
use std::io::ErrorKind;
use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::time::Duration;

use anyhow::{Context, Result, anyhow, bail};
use nix::errno::Errno;
use nix::fcntl::{AT_FDCWD, RenameFlags, renameat2};
use rota_ids::Term;
use rota_node::report::said;
use rota_node::state::{ClusterState, Gone};
use rota_replica::{LogIndex, Replica};
use rota_settings::{Directory, Member, Roster, Seen, Settings};
use rota_store::Opened;

use crate::gone_on;
use crate::node_loop::now;
use crate::start::open_store;

/// A daemon that is being started again is missed by one look, and found by the next.
const LOOKS: u32 = 3;
/// Between two of them.
const LOOK_AGAIN: Duration = Duration::from_millis(500);

/// How sure somebody is.
#[derive(Clone, Copy, Debug)]
pub struct Word {
    /// Do it, instead of saying what would be lost.
    pub yes: bool,
    /// Also when others run.
    pub force: bool,
}

/// Says what would be lost; does it when somebody says yes.
///
/// # Errors
/// When the daemon runs, here or on another host, or the copy here cannot be read. A damaged one is kept
/// beside its place, as at every start.
pub fn run(config: &Path, word: Word) -> Result<ExitCode> {
    let directory = Directory::at(config);
    let settings = directory.settings()?;
    end_what_was_interrupted(&settings.state_dir)?;
    let opened = open_store(&directory, &settings).map_err(|error| match error.downcast_ref() {
        Some(rota_store::Error::InUse) => {
            anyhow!("the daemon runs here, and has the log: 'rota cluster stop' first")
        }
        _ => error,
    });
    let Opened::Ready(store) = opened? else {
        bail!("there is no good copy of the log here; try another host that is left");
    };
    let found = rota_replica::salvage(&store).context("reading the log")?;
    drop(store);
    let (me, at) = (settings.node_id, now().wall);
    let (state, gone) = ClusterState::survivor(&found.snapshot, &found.entries, me, at)?;
    if !word.force {
        refuse_if_any_runs(&gone)?;
    }
    if state.is_witness(me) {
        println!(
            "{} is a witness: no service runs until another host has joined.\n",
            settings.node
        );
    }
    if !word.yes {
        // To take the others out is a change, too: whichever host was asked last looked the newest.
        let as_it_is = ClusterState::of_log(&found.snapshot, &found.entries)?;
        println!("{}", what_would_be(&settings.node, &as_it_is, &gone));
        return Ok(ExitCode::FAILURE);
    }
    let kept = begin_log(&directory, &settings, state.encode()?, (found.last, found.term))?;
    let members = state.roster.values().map(of_roster);
    directory.write_roster(&Roster { members: members.collect() })?;
    gone_on::forget(&settings.state_dir)?;
    println!(
        "{} is the cluster's only node now. The old log is kept in {}.\nStart it with 'rota cluster \
         start'; 'rota cluster token' lets others in.",
        settings.node,
        kept.display()
    );
    if let Some(lost) = what_was_said_of(&gone) {
        println!("\n{lost}");
    }
    Ok(ExitCode::SUCCESS)
}

fn of_roster(member: &rota_node::entry::Member) -> Member {
    Member { node_id: member.id, name: member.name.to_string(), links: member.links.clone() }
}

fn what_would_be(me: &str, state: &ClusterState, gone: &[Gone]) -> String {
    let names: Vec<&str> = gone.iter().map(|gone| gone.member.name.as_str()).collect();
    let header = &state.cib.header;
    let version = header.version;
    let written = header.other.iter().find(|(name, _)| name == "cib-last-written");
    let written = written.map(|(_, date)| format!(" (last changed {date})")).unwrap_or_default();
    let lost = what_was_said_of(gone).map(|lost| format!("{lost}\n\n")).unwrap_or_default();
    format!(
        "{me} would go on alone, with configuration {}.{}.{}{written}. No nodes any more: {}.\n\n\
         Of several hosts that are left take the one with the highest configuration. The others \
         must be switched off and stay so: two of them that meet would take the services for \
         their own, and fence this host. Before one of them comes back, 'rota cluster destroy' \
         there, then 'rota cluster join'.\n\n\
         {lost}If that is so: rota cluster recover --yes",
        version.admin_epoch,
        version.epoch,
        version.num_updates,
        if names.is_empty() { "nobody".to_owned() } else { names.join(", ") },
    )
}

/// Who was removed or cut off sees the others as lost, and would found a second cluster beside theirs.
fn refuse_if_any_runs(gone: &[Gone]) -> Result<()> {
    let others: Vec<Member> = gone.iter().map(|gone| of_roster(&gone.member)).collect();
    let runs: Vec<&str> = std::thread::scope(|scope| {
        let looks: Vec<_> =
            others.iter().map(|other| (other, scope.spawn(|| runs(other)))).collect();
        let runs = looks.into_iter().filter_map(|(other, look)| {
            // One that could not look has seen nobody.
            look.join().unwrap_or(false).then_some(other.name.as_str())
        });
        runs.collect()
    });
    let Some(first) = runs.first() else { return Ok(()) };
    bail!(
        "the cluster lives: rotad answers on {}. Two clusters would run the same services twice. If this \
         host was removed, or does not find its way back: 'rota cluster destroy' here, 'rota cluster \
         token' on {first}, and join with that line. If {first} is to be given up, stop it first ('rota \
         cluster stop' there). Whoever answers there and is no node of this cluster is passed over with \
         --force",
        runs.join(", ")
    )
}

fn runs(other: &Member) -> bool {
    (0..LOOKS).any(|look| {
        if look > 0 {
            std::thread::sleep(LOOK_AGAIN);
        }
        other.look() == Seen::Runs
    })
}

/// What people had said of the nodes that go.
fn what_was_said_of(gone: &[Gone]) -> Option<String> {
    said::lost(gone.iter().filter_map(|gone| gone.entry.as_ref()))
}

/// The power went when the old log was aside and the new one not yet in its place, where both cannot be
/// swapped at once. To open what is not there would begin an empty one.
fn end_what_was_interrupted(state_dir: &Path) -> Result<()> {
    let (log, new) = (state_dir.join("log"), state_dir.join("recovering/log"));
    if !log.exists() && new.exists() {
        std::fs::rename(&new, &log)?;
    }
    if !log.exists() {
        bail!(
            "there is no log in {0}. Is a disk missing ('findmnt -T {0}')? Then mount it; else try another host \
             that is left",
            state_dir.display()
        );
    }
    Ok(())
}

/// Puts a log that begins with this state in the place of the old one; says where that is now. The old one
/// stays until the new one is whole: whoever is interrupted, or has no room left, can begin again.
fn begin_log(
    directory: &Directory,
    settings: &Settings,
    state: Vec<u8>,
    old: (LogIndex, Term),
) -> Result<PathBuf> {
    let beside = settings.state_dir.join("recovering");
    match std::fs::remove_dir_all(&beside) {
        Err(error) if error.kind() != ErrorKind::NotFound => return Err(error.into()),
        _ => {}
    }
    let store = open_store(directory, &Settings { state_dir: beside.clone(), ..settings.clone() })?;
    let config = rota_replica::Config::new(settings.node_id);
    drop(Replica::bootstrap_after(config, store.into_store(), state, old.0, old.1)?);
    let log = settings.state_dir.join("log");
    let kept = replace(&log, &beside.join("log"))?;
    std::fs::remove_dir(&beside)?;
    Ok(kept)
}

/// Puts a log in the place of another one, which is kept; says where. There is a log at each moment: a
/// daemon that starts after a power-cut in between would begin an empty one, and hide both.
fn replace(log: &Path, new: &Path) -> Result<PathBuf> {
    let kept = rota_store::place_aside(log, "before-recovery")?;
    std::fs::rename(new, &kept)?;
    match renameat2(AT_FDCWD, log, AT_FDCWD, &kept, RenameFlags::RENAME_EXCHANGE) {
        Ok(()) => {}
        // Some file systems cannot (ZFS before 2.2, NFS).
        Err(Errno::EINVAL | Errno::ENOSYS | Errno::EOPNOTSUPP) => {
            std::fs::rename(&kept, new)?;
            std::fs::rename(log, &kept)?;
            std::fs::rename(new, log)?;
        }
        Err(error) => return Err(error).context("putting the new log in the place of the old one"),
    }
    File::open(log.parent().unwrap_or(log))?.sync_all()?;
    Ok(kept)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn who_is_interrupted_goes_on_with_the_new_log() {
        let place = tempfile::tempdir().unwrap();
        let state = place.path();
        assert!(end_what_was_interrupted(state).is_err());
        assert!(!state.join("log").exists(), "no empty log is begun");
        std::fs::create_dir_all(state.join("recovering/log")).unwrap();
        std::fs::create_dir(state.join("log.before-recovery-1")).unwrap();
        end_what_was_interrupted(state).unwrap();
        assert!(state.join("log").exists());
    }

    #[test]
    fn there_is_a_log_at_each_moment() {
        let place = tempfile::tempdir().unwrap();
        let (log, new) = (place.path().join("log"), place.path().join("new"));
        std::fs::create_dir(&log).unwrap();
        let ended = std::sync::atomic::AtomicBool::new(false);
        let is_over = || ended.load(std::sync::atomic::Ordering::SeqCst);
        let missed = std::thread::scope(|scope| {
            let looks = scope.spawn(|| {
                std::iter::repeat(()).take_while(|()| !is_over()).any(|()| !log.exists())
            });
            for n in 1..=20 {
                std::fs::create_dir(&new).unwrap();
                std::fs::write(new.join(n.to_string()), "").unwrap();
                let kept = replace(&log, &new).unwrap();
                assert!(log.join(n.to_string()).exists() && !new.exists());
                std::fs::remove_dir_all(kept).unwrap();
            }
            ended.store(true, std::sync::atomic::Ordering::SeqCst);
            looks.join().unwrap()
        });
        assert!(!missed, "a daemon that starts now begins an empty one");
    }
}
