//! Fault injection.

use nix::sys::signal::Signal;
use rota_client::out;
use rota_edit::error::Error;

use super::layout::{Host, LINK_COUNT, Sandbox};
use super::processes::{ProcessFilter, find_processes, process_state, program_name, signal_all};
use super::recovery_observer::{ExpectedOutcome, RecoveryObserver};
use super::relay::{self, LinkCut};
use super::up::command_name;
use super::{power, show};

/// Cuts a host's power, and shows the recovery.
///
/// # Errors
/// When the host cannot be switched off.
pub fn cut_power(sandbox: &Sandbox, host: Host) -> Result<(), Error> {
    if power::is_off(sandbox, host) {
        return Err(Error::Refused(format!(
            "{} is already off; '{} power {} on' powers it on",
            host.name(),
            command_name(),
            host.name()
        )));
    }
    let expected = expected_after_loss(sandbox, host);
    let observer = RecoveryObserver::start(sandbox);
    out!("The power of {} is cut.", host.name());
    power::power_off(sandbox, host)?;
    observer.wait_for(&expected)?;
    match expected {
        ExpectedOutcome::Fenced(_) => print_rejoin_notice(),
        _ => out!(
            "A witness, or a node that had not rejoined, is not fenced; '{} power {} on' powers it on.",
            command_name(),
            host.name()
        ),
    }
    Ok(())
}

/// The expected result of losing a host. Witnesses and hosts that have not rejoined are not fenced.
fn expected_after_loss(sandbox: &Sandbox, host: Host) -> ExpectedOutcome {
    if show::would_be_fenced(sandbox, host) {
        ExpectedOutcome::Fenced(host)
    } else {
        ExpectedOutcome::NoReaction
    }
}

fn print_rejoin_notice() {
    out!("The host is powered on again now and rejoins; '{} status' shows it.", command_name());
}

/// Stops all processes of a host, as when its kernel hangs.
///
/// # Errors
/// When the host is powered off, and so has no processes.
pub fn freeze(sandbox: &Sandbox, host: Host) -> Result<(), Error> {
    let expected = expected_after_loss(sandbox, host);
    let observer = RecoveryObserver::start(sandbox);
    out!("{} freezes: all its processes stop.", host.name());
    loop {
        let all = find_processes(ProcessFilter::ExactDir(&sandbox.host_dir(host)));
        if all.is_empty() {
            return Err(Error::Refused(format!("{} is off", host.name())));
        }
        let running: Vec<_> =
            all.into_iter().filter(|pid| process_state(*pid) != Some('T')).collect();
        if running.is_empty() {
            break;
        }
        signal_all(&running, Signal::SIGSTOP);
        std::thread::yield_now();
    }
    observer.wait_for(&expected)?;
    match expected {
        ExpectedOutcome::Fenced(_) => print_rejoin_notice(),
        _ => out!(
            "A witness, or a node that had not rejoined, is not fenced; '{} thaw {}' resumes it.",
            command_name(),
            host.name()
        ),
    }
    Ok(())
}

/// Resumes a frozen host.
///
/// # Errors
/// This function never fails.
pub fn thaw(sandbox: &Sandbox, host: Host) -> Result<(), Error> {
    signal_all(&find_processes(ProcessFilter::ExactDir(&sandbox.host_dir(host))), Signal::SIGCONT);
    out!("{} resumes, unless it was fenced meanwhile.", host.name());
    Ok(())
}

/// Cuts simulated links of a host (`n2`) or between two hosts (`n1-n2`). `rest` may select one link number.
///
/// # Errors
/// When there is no such host or link.
pub fn cut_links(sandbox: &Sandbox, target: &str, rest: &[&str]) -> Result<(), Error> {
    let links = parse_links(rest)?;
    let observer = RecoveryObserver::start(sandbox);
    let all_links = links.len() == usize::from(LINK_COUNT);
    if let Some((a, b)) = target.split_once('-') {
        let (a, b) = (sandbox.host(a)?, sandbox.host(b)?);
        let both = [a, b]
            .into_iter()
            .all(|host| !host.is_remote() && show::would_be_fenced(sandbox, host));
        let pair: Vec<LinkCut> = links.iter().map(|link| relay::cut_between(a, b, *link)).collect();
        relay::set_cuts(sandbox, true, &pair)?;
        out!("{} and {} can no longer reach each other.", a.name(), b.name());
        let expected = if all_links && both {
            ExpectedOutcome::FencedAny
        } else {
            ExpectedOutcome::NoReaction
        };
        return observer.wait_for(&expected);
    }
    let host = sandbox.host(target)?;
    let expected = expected_after_loss(sandbox, host);
    relay::set_cuts(sandbox, true, &relay::isolating_cuts(host, &links))?;
    if !all_links {
        out!("A cable of {} is pulled; it has another.", host.name());
        return observer.wait_for(&ExpectedOutcome::NoReaction);
    }
    out!(
        "The cables of {} are pulled. (Clients use another network, and still reach it.)",
        host.name()
    );
    observer.wait_for(&expected)?;
    out!(
        "'{} mend {}' reconnects the cables, so that the node can rejoin.",
        command_name(),
        host.name()
    );
    Ok(())
}

/// Restores the simulated links of one host, or of all hosts.
///
/// # Errors
/// When there is no such host.
pub fn restore_links(sandbox: &Sandbox, args: &[&str]) -> Result<(), Error> {
    let all: Vec<u8> = (0..LINK_COUNT).collect();
    let hosts = match args {
        [] => sandbox.hosts().collect(),
        [name] => vec![sandbox.host(name)?],
        _ => return Err(Error::Usage("rota sandbox mend [HOST]".to_owned())),
    };
    let cuts: Vec<LinkCut> =
        hosts.into_iter().flat_map(|host| relay::isolating_cuts(host, &all)).collect();
    let remaining = relay::set_cuts(sandbox, false, &cuts)?;
    out!(
        "{}",
        if remaining.is_empty() {
            "All cables are connected."
        } else {
            "Other cables are still disconnected."
        }
    );
    Ok(())
}

/// Kills only a host's daemon, which its supervisor then restarts.
///
/// # Errors
/// When the daemon is not running on the host.
pub fn crash_daemon(sandbox: &Sandbox, host: Host) -> Result<(), Error> {
    let daemons = daemon_pids(sandbox, host);
    if daemons.is_empty() {
        return Err(Error::Refused(format!(
            "cannot simulate a crash: rotad is not running on host {}",
            host.name()
        )));
    }
    let observer = RecoveryObserver::start(sandbox);
    out!("The daemon of {} is killed.", host.name());
    signal_all(&daemons, Signal::SIGKILL);
    observer.wait_for(&ExpectedOutcome::NoReaction)
}

/// The pids of a host's daemon, excluding its supervisor and its keepers (the helper processes that run agents).
fn daemon_pids(sandbox: &Sandbox, host: Host) -> Vec<nix::unistd::Pid> {
    find_processes(ProcessFilter::ExactDir(&sandbox.host_dir(host)))
        .into_iter()
        .filter(|pid| program_name(*pid).as_deref() == Some(host.daemon_name()))
        .filter(|pid| {
            let line = std::fs::read(format!("/proc/{pid}/cmdline")).unwrap_or_default();
            let mut words = line.split(|byte| *byte == 0);
            words.nth(1) == Some(b"--config")
        })
        .collect()
}

/// Kills a service's process on whichever host runs it. For a clone, only one instance is killed.
///
/// # Errors
/// When the service is not running.
pub fn kill_service(sandbox: &Sandbox, name: &str) -> Result<(), Error> {
    let pid_file = |host| sandbox.run_dir(host).join(format!("services/{name}.pid"));
    let running = sandbox.hosts().find_map(|host| {
        let pid: i32 = std::fs::read_to_string(pid_file(host)).ok()?.trim().parse().ok()?;
        let pid = nix::unistd::Pid::from_raw(pid);
        let alive = find_processes(ProcessFilter::ExactDir(&sandbox.host_dir(host))).contains(&pid);
        alive.then_some((host, pid))
    });
    let Some((host, pid)) = running else {
        return Err(Error::Refused(format!(
            "no sandbox service named '{name}' is running; the service names are 'address', 'web' and 'cache'"
        )));
    };
    let observer = RecoveryObserver::start(sandbox);
    out!("The process of {name} on {} is killed.", host.name());
    signal_all(&[pid], Signal::SIGKILL);
    let serves_clients = name != "cache" && show::serving_host(sandbox).is_none();
    observer.wait_for(if serves_clients {
        &ExpectedOutcome::ServiceRecovers
    } else {
        &ExpectedOutcome::NoReaction
    })
}

fn parse_links(args: &[&str]) -> Result<Vec<u8>, Error> {
    match args {
        [] => Ok((0..LINK_COUNT).collect()),
        [word] => match word.parse() {
            Ok(link) if link < LINK_COUNT => Ok(vec![link]),
            _ => Err(Error::Usage(format!("'{word}' is not a link; the links are 0 and 1"))),
        },
        _ => Err(Error::Usage("rota sandbox cut HOST [0|1]".to_owned())),
    }
}
