//! `rota sandbox up`: creates and starts the cluster.

use std::collections::BTreeMap;
use std::fs;
use std::io::{BufRead, BufReader, Write};
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::time::{Duration, Instant};

use rota_settings::{Directory, LinkKey};

use super::place::{Crew, Host, LINKS, Place, check_ours, file, own_program};
use super::processes::{MARK, Whose, find};
use super::{agents, down, power, service, show};
use crate::client::Client;
use crate::commands::cluster::sibling;
use crate::error::Error;

/// The process mark for components that belong to no host.
const CABINET: &str = "cabinet";

/// How long each step may take on a slow and busy machine.
const PATIENCE: Duration = Duration::from_secs(60);

const LOOK_AGAIN: Duration = Duration::from_millis(20);

/// Starts a sandbox, or shows the running one.
///
/// # Errors
/// When the start fails. Components that did start are kept for inspection.
pub fn up((crew, remotes): (Crew, u8)) -> Result<(), Error> {
    let dir = Place::directory();
    if check_ours(&dir)? {
        if !find(Whose::Below(&dir)).is_empty() {
            out!("The sandbox is up already; 'rota sandbox down' ends it.\n");
            return show::status(&Place::existing()?);
        }
        // Its processes are gone, perhaps after a reboot, so its files are stale.
        down::down()?;
    }
    for program in ["rotad", "rota-bmc"].into_iter().chain((remotes > 0).then_some("rota-remoted"))
    {
        if !found(&sibling(program)) {
            return Err(Error::Refused(format!(
                "the sandbox needs the program {program}, which was not found in the same \
                 directory as 'rota'. In the repository's top directory, run 'cargo build -p \
                 rotad -p rota-remoted -p rota-fencing-devices', or run ./sandbox, which builds \
                 the programs itself"
            )));
        }
    }
    let began = Instant::now();
    let (place, _claim) = Place::create(remotes)?;
    build(&place, crew).map_err(|error| {
        Error::Refused(format!(
            "the sandbox failed to start: {error}\n'rota sandbox log' shows the daemon logs, and 'rota sandbox down' \
             removes it"
        ))
    })?;
    out!("Up after {:.1} s.\n", began.elapsed().as_secs_f64());
    show::status(&place)?;
    out!("\n{}", what_next(&place, crew));
    Ok(())
}

fn found(program: &Path) -> bool {
    let is_program = |path: &Path| {
        fs::metadata(path).is_ok_and(|m| m.is_file() && m.permissions().mode() & 0o111 != 0)
    };
    if program.components().count() > 1 {
        return is_program(program);
    }
    let path = std::env::var_os("PATH").unwrap_or_default();
    std::env::split_paths(&path).any(|dir| is_program(&dir.join(program)))
}

fn build(place: &Place, crew: Crew) -> Result<(), Error> {
    agents::install(place)?;
    let password = password()?;
    start_part(place, "wires", Command::new(own_program()?).args(["sandbox", "wires"]), "ready")?;
    let accounts = format!("{}:{password}:operator\n", agents::BMC_USER);
    place.write("bmc-accounts", &accounts)?;
    let path = place.dir().join("bmc-accounts");
    fs::set_permissions(&path, fs::Permissions::from_mode(0o600))
        .map_err(|error| file("protecting", &path, &error))?;
    for host in place.hosts() {
        start_bmc(place, host, &path)?;
    }
    for host in Host::MEMBERS {
        step(&if host == Host(1) {
            "n1 creates the cluster".to_owned()
        } else {
            let witness = if crew.is_witness(host) { " as a witness" } else { "" };
            format!("{} joins{witness}", host.name())
        });
        enroll(place, host, crew)?;
        adapt(place, host)?;
        power::on(place, host)?;
        let name = host.name();
        until(&format!("{name} is a voting member"), || is_member(place, &name))?;
    }
    step("fencing and services are configured");
    let mut client = Client::connect_to(&place.socket(Host(1)))?;
    agents::configure(&mut client, place, crew, &password)?;
    for host in place.hosts().filter(|host| host.is_remote()) {
        step(&format!("{} joins as a remote node", host.name()));
        enroll_remote(place, host)?;
        power::on(place, host)?;
    }
    until("the remote nodes are online", || {
        show::report_of(place, Host(1))
            .is_some_and(|(report, _)| report.remotes.iter().all(|it| it.node.is_well()))
    })?;
    until("the service answers", || {
        service::ask(place.service(), Duration::from_secs(1)).is_some()
    })?;
    // What is left, such as the devices' first checks, is soon done; nothing depends on it.
    let _ = client.wait_idle(Duration::from_secs(10));
    Ok(())
}

fn step(what: &str) {
    out!("  {what}");
    let _ = std::io::stdout().flush();
}

fn password() -> Result<String, Error> {
    let key = LinkKey::random()?;
    Ok(key.0.iter().take(8).map(|byte| format!("{byte:02x}")).collect())
}

fn start_bmc(place: &Place, host: Host, accounts: &Path) -> Result<(), Error> {
    let mut command = Command::new(sibling("rota-bmc"));
    command.arg("--listen").arg(place.bmc(host).to_string()).arg("--accounts").arg(accounts);
    command.arg("--").arg(own_program()?).args(["sandbox", "power", &host.name()]);
    start_part(place, &format!("bmc-{}", host.name()), &mut command, "listening")
}

/// Starts a component that belongs to no host, and waits for its readiness line.
fn start_part(
    place: &Place,
    name: &str,
    command: &mut Command,
    first_word: &str,
) -> Result<(), Error> {
    use std::os::unix::process::CommandExt;
    let odd = |error: std::io::Error| Error::File(format!("could not start {name}: {error}"));
    let log = place.dir().join(format!("{name}.log"));
    let log = fs::File::create(&log).map_err(odd)?;
    power::part_of(command, place, CABINET);
    if name != "wires" {
        // The relay starts its own session; a BMC only leaves the terminal's process group.
        command.process_group(0);
    }
    let mut child =
        command.stdin(Stdio::null()).stdout(Stdio::piped()).stderr(log).spawn().map_err(odd)?;
    let mut line = String::new();
    if let Some(stdout) = child.stdout.take() {
        BufReader::new(stdout).read_line(&mut line).map_err(odd)?;
    }
    if line.starts_with(first_word) {
        return Ok(());
    }
    Err(Error::File(format!(
        "{name} failed to start; see {}",
        place.dir().join(format!("{name}.log")).display()
    )))
}

/// Adds a host with the ordinary `cluster init` or `cluster join` command.
fn enroll(place: &Place, host: Host, crew: Crew) -> Result<(), Error> {
    let mut words: Vec<String> = vec!["cluster".into()];
    if host == Host(1) {
        words.extend(["init".into(), "sandbox".into()]);
    } else {
        words.extend(["join".into(), token(place, &["cluster", "token"])?]);
    }
    words.extend(["--config".into(), place.host_dir(host).to_string_lossy().into_owned()]);
    words.extend(["--node".into(), host.name(), "--no-start".into()]);
    words.extend(crew.is_witness(host).then(|| "--witness".into()));
    for link in 0..LINKS {
        words.extend(["--link".into(), place.known(host, link).to_string()]);
    }
    rota(place, host, &words).map(drop)
}

/// The members check both of a remote node's cables.
fn enroll_remote(place: &Place, host: Host) -> Result<(), Error> {
    let (name, first) = (host.name(), place.known(host, 0));
    let (address, port) = (first.ip().to_string(), format!("port={}", first.port()));
    let networks = format!("networks=second:{}", place.known(host, 1).ip());
    let token =
        token(place, &["cluster", "node", "add-remote", &name, &address, &port, &networks])?;
    // A JSON string is also a TOML string.
    let line = |name: &str, value: &str| format!("{name} = {}\n", serde_json::Value::from(value));
    let mut settings = line("bind", &place.own(host, 0).ip().to_string());
    settings += &line("ocf_root", &place.ocf_root().to_string_lossy());
    settings += &line("tools_dir", &place.tools().to_string_lossy());
    settings += "[agent_env]\n";
    settings.extend(agent_env(place, host)?.iter().map(|(name, value)| line(name, value)));
    place.write(&format!("{name}/rota-remoted.toml"), &settings)?;
    let mut join = Command::new(sibling(host.daemon()));
    output(join.args(["join", &token, "--no-start", "--config"]).arg(place.host_dir(host)))
        .map(drop)
}

/// The token that a command prints on n1.
fn token(place: &Place, command: &[&str]) -> Result<String, Error> {
    let told =
        rota(place, Host(1), &command.iter().map(|word| (*word).to_owned()).collect::<Vec<_>>())?;
    told.split_whitespace()
        .find(|word| word.starts_with("rota1-"))
        .map(str::to_owned)
        .ok_or_else(|| Error::Refused(format!("'rota cluster token' printed no token: {told}")))
}

/// Runs `rota WORDS` and gives back what it printed.
fn rota(place: &Place, host: Host, words: &[String]) -> Result<String, Error> {
    output(Command::new(own_program()?).args(words).env("ROTA_SOCKET", place.socket(host)))
}

fn output(command: &mut Command) -> Result<String, Error> {
    let done = command
        .env_remove(MARK)
        .stdin(Stdio::null())
        .output()
        .map_err(|error| Error::File(format!("could not run rota: {error}")))?;
    if done.status.success() {
        return Ok(String::from_utf8_lossy(&done.stdout).into_owned());
    }
    Err(Error::Refused(String::from_utf8_lossy(&done.stderr).trim().to_owned()))
}

/// Sets a host's bind addresses, agent directories and agent environment for the sandbox.
fn adapt(place: &Place, host: Host) -> Result<(), Error> {
    let directory = Directory::at(place.host_dir(host));
    let mut settings = directory.settings()?;
    settings.bind = (0..LINKS).map(|link| place.own(host, link)).collect();
    settings.ocf_root = Some(place.ocf_root());
    settings.tools_dir = Some(place.tools());
    settings.metrics = Some(place.page(host));
    settings.agent_env = agent_env(place, host)?;
    Ok(directory.write_settings(&settings)?)
}

fn agent_env(place: &Place, host: Host) -> Result<BTreeMap<String, String>, Error> {
    let text = |path: PathBuf| path.to_string_lossy().into_owned();
    Ok([
        (MARK.to_owned(), text(place.host_dir(host))),
        // Per-host runtime directories for agents, because the hosts share /run.
        ("HA_RSCTMP".to_owned(), text(place.agents_dir(host))),
        ("HA_VARRUN".to_owned(), text(place.agents_dir(host))),
        ("ROTA_SANDBOX_IP".to_owned(), place.services_of(host).to_string()),
        ("ROTA_SANDBOX_PROGRAM".to_owned(), text(own_program()?)),
    ]
    .into())
}

fn is_member(place: &Place, name: &str) -> bool {
    show::report_of(place, Host(1)).is_some_and(|(report, _)| {
        let here = report.nodes.iter().find(|node| node.name.as_str() == name);
        let online = here.is_some_and(|node| node.is_well() && node.votes);
        report.quorum && report.dc.is_some() && online
    })
}

fn until(what: &str, is_so: impl Fn() -> bool) -> Result<(), Error> {
    let deadline = Instant::now() + PATIENCE;
    while !is_so() {
        if Instant::now() > deadline {
            return Err(Error::TimedOut(format!(
                "timed out after {} s waiting until {what}",
                PATIENCE.as_secs()
            )));
        }
        std::thread::sleep(LOOK_AGAIN);
    }
    Ok(())
}

fn what_next(place: &Place, crew: Crew) -> String {
    let at = show::holder(place).unwrap_or_else(|| "n1".to_owned());
    let me = called();
    let mut tries = vec![
        (format!("curl http://{}", place.service()), format!("{at} answers")),
        (format!("{me} kill {at}"), "cut its power: it is fenced, and its services move".into()),
        (
            format!("{me} freeze {at}"),
            "hang its kernel: it is fenced, and its services move".into(),
        ),
        (format!("{me} cut {at} 0"), "pull one of its two cables: nothing happens".into()),
        (format!("{me} cut {at}"), "pull both: it is isolated, and is fenced".into()),
        (format!("{me} mend"), "plug all cables in again".into()),
        (format!("{me} crash {at}"), "kill its daemon: the services do not notice".into()),
        (format!("{me} fail web"), "kill the service itself".into()),
        (format!("{me} exec n1 status"), "any 'rota' command, on n1".into()),
        (format!("{me} watch"), "in another terminal".into()),
        (format!("{me} down"), "stop and remove the sandbox".into()),
    ];
    if crew == Crew::TwoAndWitness {
        let lost = "cut the witness's power: nothing stops, and services still move";
        tries.insert(1, (format!("{me} kill n3"), lost.into()));
        tries.insert(
            2,
            (
                format!("{me} power n3 on"),
                "power it on again, which the cluster does not do".into(),
            ),
        );
    }
    if place.hosts().any(Host::is_remote) {
        tries
            .insert(2, (format!("{me} kill r1"), "cut a remote node's power: it is fenced".into()));
    }
    let width = tries.iter().map(|(command, _)| command.len()).max().unwrap_or(0);
    let mut out = "Three hosts, each with two cables and a BMC. What to try next:".to_owned();
    for (command, what) in &tries {
        out.push_str(&format!("\n  {command:width$}  # {what}"));
    }
    let page = place.page(Host(1));
    out.push_str(&format!(
        "\nIn a browser: http://{page}/ ('{me} exec n1 web' prints a sign-in link for making changes)"
    ));
    out
}

/// The command name for messages. The repository's `sandbox` script overrides it.
pub fn called() -> String {
    std::env::var("ROTA_SANDBOX_CALLED").unwrap_or_else(|_| "rota sandbox".to_owned())
}
