//! `rota sandbox up`: creates and starts the cluster.

use std::collections::BTreeMap;
use std::fs;
use std::io::{BufRead, BufReader, Write};
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::time::{Duration, Instant};

use rota_client::client::Client;
use rota_client::out;
use rota_edit::error::Error;
use rota_settings::{ConfigDir, LinkKey};

use super::layout::{
    Host, LINK_COUNT, MemberRoles, Sandbox, check_owned_dir, current_executable, file_error,
};
use super::processes::{HOST_MARKER_VAR, ProcessFilter, find_processes};
use super::{agents, down, power, service, show};
use crate::commands::cluster::sibling_program;

/// The name used in the process marker of sandbox components that belong to no host, such as the BMCs.
const INFRASTRUCTURE_MARKER: &str = "cabinet";

/// How long each step may take on a slow and busy machine.
const STEP_TIMEOUT: Duration = Duration::from_secs(60);

const POLL_INTERVAL: Duration = Duration::from_millis(20);

/// Starts a sandbox, or shows the running one.
///
/// # Errors
/// When the start fails. Components that did start are kept for inspection.
pub fn start_sandbox((roles, remotes): (MemberRoles, u8)) -> Result<(), Error> {
    let dir = Sandbox::configured_dir();
    if check_owned_dir(&dir)? {
        if !find_processes(ProcessFilter::UnderDir(&dir)).is_empty() {
            out!("The sandbox is up already; 'rota sandbox down' ends it.\n");
            return show::print_status(&Sandbox::open()?);
        }
        // Delete the stale files of a sandbox whose processes are gone, perhaps after a reboot.
        down::destroy_sandbox()?;
    }
    for program in ["rotad", "rota-bmc"].into_iter().chain((remotes > 0).then_some("rota-remoted"))
    {
        if !is_installed(&sibling_program(program)) {
            return Err(Error::Refused(format!(
                "the sandbox needs the program {program}, which was not found in the same \
                 directory as 'rota'. In the repository's top directory, run 'cargo build -p \
                 rotad -p rota-remoted -p rota-fencing-devices', or run ./sandbox, which builds \
                 the programs itself"
            )));
        }
    }
    let started_at = Instant::now();
    let (sandbox, _reservation) = Sandbox::create(remotes)?;
    build_cluster(&sandbox, roles).map_err(|error| {
        Error::Refused(format!(
            "the sandbox failed to start: {error}\n'rota sandbox log' shows the daemon logs, and 'rota sandbox down' \
             removes it"
        ))
    })?;
    out!("Up after {:.1} s.\n", started_at.elapsed().as_secs_f64());
    show::print_status(&sandbox)?;
    out!("\n{}", usage_hints(&sandbox, roles));
    Ok(())
}

fn is_installed(program: &Path) -> bool {
    let is_program = |path: &Path| {
        fs::metadata(path).is_ok_and(|m| m.is_file() && m.permissions().mode() & 0o111 != 0)
    };
    if program.components().count() > 1 {
        return is_program(program);
    }
    let path = std::env::var_os("PATH").unwrap_or_default();
    std::env::split_paths(&path).any(|dir| is_program(&dir.join(program)))
}

fn build_cluster(sandbox: &Sandbox, roles: MemberRoles) -> Result<(), Error> {
    agents::install_agents(sandbox)?;
    let password = random_password()?;
    start_component(
        sandbox,
        "wires",
        Command::new(current_executable()?).args(["sandbox", "wires"]),
        "ready",
    )?;
    let accounts = format!("{}:{password}:operator\n", agents::BMC_USER);
    sandbox.write_file("bmc-accounts", &accounts)?;
    let path = sandbox.dir().join("bmc-accounts");
    fs::set_permissions(&path, fs::Permissions::from_mode(0o600))
        .map_err(|error| file_error("protecting", &path, &error))?;
    for host in sandbox.hosts() {
        start_bmc(sandbox, host, &path)?;
    }
    for host in Host::MEMBERS {
        print_step(&if host == Host(1) {
            "n1 creates the cluster".to_owned()
        } else {
            let witness = if roles.is_witness(host) { " as a witness" } else { "" };
            format!("{} joins{witness}", host.name())
        });
        enroll_member(sandbox, host, roles)?;
        write_sandbox_settings(sandbox, host)?;
        power::power_on(sandbox, host)?;
        let name = host.name();
        wait_until(&format!("{name} is a member"), || is_member(sandbox, &name))?;
    }
    print_step("fencing and services are configured");
    let mut client = Client::connect_to(&sandbox.socket_path(Host(1)))?;
    agents::configure_resources(&mut client, sandbox, roles, &password)?;
    for host in sandbox.hosts().filter(|host| host.is_remote()) {
        print_step(&format!("{} joins as a remote node", host.name()));
        enroll_remote(sandbox, host)?;
        power::power_on(sandbox, host)?;
    }
    wait_until("the remote nodes are online", || {
        show::host_status(sandbox, Host(1))
            .is_some_and(|report| report.remotes.iter().all(|it| it.node.is_healthy()))
    })?;
    wait_until("the service answers", || {
        service::http_get(sandbox.virtual_ip_addr(), Duration::from_secs(1)).is_some()
    })?;
    // Wait briefly for remaining actions, such as the first fence device checks. A timeout is harmless.
    let _ = client.wait_idle(Duration::from_secs(10));
    Ok(())
}

fn print_step(description: &str) {
    out!("  {description}");
    let _ = std::io::stdout().flush();
}

fn random_password() -> Result<String, Error> {
    let key = LinkKey::random()?;
    Ok(key.0.iter().take(8).map(|byte| format!("{byte:02x}")).collect())
}

fn start_bmc(sandbox: &Sandbox, host: Host, accounts: &Path) -> Result<(), Error> {
    let mut command = Command::new(sibling_program("rota-bmc"));
    command.arg("--listen").arg(sandbox.bmc_addr(host).to_string()).arg("--accounts").arg(accounts);
    command.arg("--").arg(current_executable()?).args(["sandbox", "power", &host.name()]);
    start_component(sandbox, &format!("bmc-{}", host.name()), &mut command, "listening")
}

/// Starts a component that belongs to no host, and waits for its readiness line.
fn start_component(
    sandbox: &Sandbox,
    name: &str,
    command: &mut Command,
    ready_prefix: &str,
) -> Result<(), Error> {
    use std::os::unix::process::CommandExt;
    let spawn_error =
        |error: std::io::Error| Error::File(format!("could not start {name}: {error}"));
    let log = sandbox.dir().join(format!("{name}.log"));
    let log = fs::File::create(&log).map_err(spawn_error)?;
    power::set_component_env(command, sandbox, INFRASTRUCTURE_MARKER);
    if name != "wires" {
        // The relay starts its own session; a BMC only leaves the terminal's process group.
        command.process_group(0);
    }
    let mut child = command
        .stdin(Stdio::null())
        .stdout(Stdio::piped())
        .stderr(log)
        .spawn()
        .map_err(spawn_error)?;
    let mut line = String::new();
    if let Some(stdout) = child.stdout.take() {
        BufReader::new(stdout).read_line(&mut line).map_err(spawn_error)?;
    }
    if line.starts_with(ready_prefix) {
        return Ok(());
    }
    Err(Error::File(format!(
        "{name} failed to start; see {}",
        sandbox.dir().join(format!("{name}.log")).display()
    )))
}

/// Adds a host with the ordinary `cluster init` or `cluster join` command.
fn enroll_member(sandbox: &Sandbox, host: Host, roles: MemberRoles) -> Result<(), Error> {
    let mut args: Vec<String> = vec!["cluster".into()];
    if host == Host(1) {
        args.extend(["init".into(), "sandbox".into()]);
    } else {
        args.extend(["join".into(), request_token(sandbox, &["cluster", "token"])?]);
    }
    args.extend(["--config".into(), sandbox.host_dir(host).to_string_lossy().into_owned()]);
    args.extend(["--node".into(), host.name(), "--no-start".into()]);
    args.extend(roles.is_witness(host).then(|| "--witness".into()));
    for link in 0..LINK_COUNT {
        args.extend(["--link".into(), sandbox.advertised_addr(host, link).to_string()]);
    }
    run_rota(sandbox, host, &args).map(drop)
}

/// Adds a remote node to the cluster, configured so that the members check both of its links.
fn enroll_remote(sandbox: &Sandbox, host: Host) -> Result<(), Error> {
    let (name, first) = (host.name(), sandbox.advertised_addr(host, 0));
    let (address, port) = (first.ip().to_string(), format!("port={}", first.port()));
    let networks = format!("networks=second:{}", sandbox.advertised_addr(host, 1).ip());
    let token = request_token(
        sandbox,
        &["cluster", "node", "add-remote", &name, &address, &port, &networks],
    )?;
    // A JSON string is also a TOML string.
    let line = |name: &str, value: &str| format!("{name} = {}\n", serde_json::Value::from(value));
    let mut settings = line("bind", &sandbox.bind_addr(host, 0).ip().to_string());
    settings += &line("ocf_root", &sandbox.ocf_root().to_string_lossy());
    settings += &line("tools_dir", &sandbox.tools_dir().to_string_lossy());
    settings += "[agent_env]\n";
    settings.extend(agent_env(sandbox, host)?.iter().map(|(name, value)| line(name, value)));
    sandbox.write_file(&format!("{name}/rota-remoted.toml"), &settings)?;
    let mut join = Command::new(sibling_program(host.daemon_name()));
    capture_output(
        join.args(["join", &token, "--no-start", "--config"]).arg(sandbox.host_dir(host)),
    )
    .map(drop)
}

/// Runs a `rota` command on n1, and returns the join token from its output.
fn request_token(sandbox: &Sandbox, command: &[&str]) -> Result<String, Error> {
    let stdout = run_rota(
        sandbox,
        Host(1),
        &command.iter().map(|word| (*word).to_owned()).collect::<Vec<_>>(),
    )?;
    stdout
        .split_whitespace()
        .find(|word| word.starts_with("rota1-"))
        .map(str::to_owned)
        .ok_or_else(|| Error::Refused(format!("'rota cluster token' printed no token: {stdout}")))
}

/// Runs `rota` with `args` against a host's daemon, and returns its standard output.
fn run_rota(sandbox: &Sandbox, host: Host, args: &[String]) -> Result<String, Error> {
    capture_output(
        Command::new(current_executable()?)
            .args(args)
            .env("ROTA_SOCKET", sandbox.socket_path(host)),
    )
}

fn capture_output(command: &mut Command) -> Result<String, Error> {
    let finished = command
        .env_remove(HOST_MARKER_VAR)
        .stdin(Stdio::null())
        .output()
        .map_err(|error| Error::File(format!("could not run rota: {error}")))?;
    if finished.status.success() {
        return Ok(String::from_utf8_lossy(&finished.stdout).into_owned());
    }
    Err(Error::Refused(String::from_utf8_lossy(&finished.stderr).trim().to_owned()))
}

/// Sets a host's bind addresses, agent directories and agent environment for the sandbox.
fn write_sandbox_settings(sandbox: &Sandbox, host: Host) -> Result<(), Error> {
    let directory = ConfigDir::new(sandbox.host_dir(host));
    let mut settings = directory.settings()?;
    settings.bind = (0..LINK_COUNT).map(|link| sandbox.bind_addr(host, link)).collect();
    settings.ocf_root = Some(sandbox.ocf_root());
    settings.tools_dir = Some(sandbox.tools_dir());
    settings.metrics = Some(sandbox.web_ui_addr(host));
    settings.agent_env = agent_env(sandbox, host)?;
    Ok(directory.write_settings(&settings)?)
}

fn agent_env(sandbox: &Sandbox, host: Host) -> Result<BTreeMap<String, String>, Error> {
    let text = |path: PathBuf| path.to_string_lossy().into_owned();
    Ok([
        (HOST_MARKER_VAR.to_owned(), text(sandbox.host_dir(host))),
        // Per-host runtime directories for agents, because the hosts share /run.
        ("HA_RSCTMP".to_owned(), text(sandbox.agents_dir(host))),
        ("HA_VARRUN".to_owned(), text(sandbox.agents_dir(host))),
        ("ROTA_SANDBOX_IP".to_owned(), sandbox.service_ip(host).to_string()),
        ("ROTA_SANDBOX_PROGRAM".to_owned(), text(current_executable()?)),
    ]
    .into())
}

fn is_member(sandbox: &Sandbox, name: &str) -> bool {
    show::host_status(sandbox, Host(1)).is_some_and(|report| {
        let member = report.nodes.iter().find(|node| node.name.as_str() == name);
        let online = member.is_some_and(|node| node.is_healthy());
        let voters = report.nodes.iter().filter(|node| node.votes).count();
        let has_all_votes = voters >= rota_status::votes::odd_voter_count(report.nodes.len());
        report.quorum && report.dc.is_some() && online && has_all_votes
    })
}

fn wait_until(description: &str, condition: impl Fn() -> bool) -> Result<(), Error> {
    let deadline = Instant::now() + STEP_TIMEOUT;
    while !condition() {
        if Instant::now() > deadline {
            return Err(Error::TimedOut(format!(
                "timed out after {} s waiting until {description}",
                STEP_TIMEOUT.as_secs()
            )));
        }
        std::thread::sleep(POLL_INTERVAL);
    }
    Ok(())
}

fn usage_hints(sandbox: &Sandbox, roles: MemberRoles) -> String {
    let at = show::serving_host(sandbox).unwrap_or_else(|| "n1".to_owned());
    let program = command_name();
    let mut hints = vec![
        (format!("curl http://{}", sandbox.virtual_ip_addr()), format!("{at} answers")),
        (
            format!("{program} kill {at}"),
            "cut its power: it is fenced, and its services move".into(),
        ),
        (
            format!("{program} freeze {at}"),
            "hang its kernel: it is fenced, and its services move".into(),
        ),
        (format!("{program} cut {at} 0"), "pull one of its two cables: nothing happens".into()),
        (format!("{program} cut {at}"), "pull both: it is isolated, and is fenced".into()),
        (format!("{program} mend"), "plug all cables in again".into()),
        (format!("{program} crash {at}"), "kill its daemon: the services do not notice".into()),
        (format!("{program} fail web"), "kill the service itself".into()),
        (format!("{program} exec n1 status"), "any 'rota' command, on n1".into()),
        (format!("{program} watch"), "in another terminal".into()),
        (format!("{program} down"), "stop and remove the sandbox".into()),
    ];
    if roles == MemberRoles::TwoAndWitness {
        let lost = "cut the witness's power: nothing stops, and services still move";
        hints.insert(1, (format!("{program} kill n3"), lost.into()));
        hints.insert(
            2,
            (
                format!("{program} power n3 on"),
                "power it on again, which the cluster does not do".into(),
            ),
        );
    }
    if sandbox.hosts().any(Host::is_remote) {
        hints.insert(
            2,
            (format!("{program} kill r1"), "cut a remote node's power: it is fenced".into()),
        );
    }
    let width = hints.iter().map(|(command, _)| command.len()).max().unwrap_or(0);
    let mut out = "Three hosts, each with two cables and a BMC. What to try next:".to_owned();
    for (command, description) in &hints {
        out.push_str(&format!("\n  {command:width$}  # {description}"));
    }
    let page = sandbox.web_ui_addr(Host(1));
    out.push_str(&format!(
        "\nIn a browser: http://{page}/ ('{program} exec n1 web' prints a sign-in link for making changes)"
    ));
    out
}

/// The command name for messages. The repository's `sandbox` script overrides it.
pub fn command_name() -> String {
    std::env::var("ROTA_SANDBOX_CALLED").unwrap_or_else(|_| "rota sandbox".to_owned())
}
