//! `rota stonith check [DEVICE|NODE]`: tests from every node whether each node could be fenced now.

use std::collections::{BTreeMap, BTreeSet};
use std::io::IsTerminal as _;
use std::process::ExitCode;
use std::time::Duration;

use rota_client::client::Client;
use rota_client::out;
use rota_client::output::{Colour, StyledText};
use rota_edit::args::CommandArgs;
use rota_edit::error::Error;
use rota_fencing::coverage::{CoverageReport, DeviceCheck};
use rota_status::{FenceRaceTiming, NodeCondition, Status};
use serde::Serialize;

/// The exit code when the check finds a node that cannot be fenced.
const EXIT_UNFENCEABLE: u8 = 2;

/// What to check.
enum CheckScope<'a> {
    All,
    Device(&'a str),
    Node(&'a str),
}

/// A node that could not run the check.
#[derive(Serialize)]
pub(crate) struct QueryFailure {
    pub node: String,
    #[serde(rename = "why")]
    pub reason: String,
}

/// The result of `rota stonith check`, also used as its JSON output.
#[derive(Serialize)]
struct CheckReport {
    #[serde(flatten)]
    reach: CoverageReport,
    #[serde(rename = "unasked")]
    query_failures: Vec<QueryFailure>,
    #[serde(skip_serializing_if = "Option::is_none")]
    fence_race: Option<FenceRaceTiming>,
}

/// Tests the devices from each node in turn, and prints the results.
///
/// # Errors
/// When the daemon does not answer, or the name is unknown.
pub fn check_fence_devices(args: &CommandArgs<'_>) -> Result<ExitCode, Error> {
    let is_json = match args.value("--output-format") {
        None | Some("text") => false,
        Some("json") => true,
        Some(other) => {
            return Err(Error::Usage(format!("--output-format {other}: give text or json")));
        }
    };
    let mut client = Client::connect()?;
    let report = client.status()?;
    let scope = parse_scope(args, &report)?;
    let devices = match scope {
        CheckScope::Device(device) => vec![device.to_owned()],
        CheckScope::All => Vec::new(),
        CheckScope::Node(node) => {
            let known = client.test_fence_devices("", &[])?.covers.into_iter();
            let mut node_covers = known.filter(|cover| cover.target.as_str() == node);
            let devices = node_covers.next().map(|cover| cover.devices).unwrap_or_default();
            devices.iter().map(ToString::to_string).collect()
        }
    };
    let (coverage, query_failures) = test_from_all_nodes(&mut client, &report, &devices)?;
    let fence_race = report.failure_detection.as_ref().and_then(|it| it.fence_race.clone());
    let outcome =
        CheckReport { reach: filter_to_scope(coverage, &scope), query_failures, fence_race };
    if is_json {
        let json = serde_json::to_string_pretty(&outcome);
        out!("{}", json.map_err(|error| Error::Refused(error.to_string()))?);
    } else {
        rota_client::output::print_coloured(&render_report(&outcome));
    }
    let is_good = outcome.query_failures.is_empty() && outcome.reach.covers_all_targets();
    Ok(if is_good { ExitCode::SUCCESS } else { ExitCode::from(EXIT_UNFENCEABLE) })
}

fn parse_scope<'a>(args: &CommandArgs<'a>, report: &'a Status) -> Result<CheckScope<'a>, Error> {
    let mut devices = report.resources.iter().filter(|one| one.agent.starts_with("stonith:"));
    let Some(name) = args.positionals().first().copied() else {
        return match devices.next() {
            Some(_) => Ok(CheckScope::All),
            None => Err(Error::Refused(
                "there is no fence device; create one for each node: rota stonith create"
                    .to_owned(),
            )),
        };
    };
    if devices.any(|device| device.id == name) {
        return Ok(CheckScope::Device(name));
    }
    if let Some(node) = super::find_node_name(report, name) {
        return Ok(CheckScope::Node(node));
    }
    Err(Error::Refused(format!(
        "'{name}' is neither a fence device nor a node; 'rota stonith' and 'rota status nodes' list them"
    )))
}

/// Tests the fence devices from one node at a time, because BMCs allow few concurrent sessions.
pub(crate) fn test_from_all_nodes(
    client: &mut Client,
    report: &Status,
    devices: &[String],
) -> Result<(CoverageReport, Vec<QueryFailure>), Error> {
    use NodeCondition::{Maintenance, Offline, Online, Pending, Standby, Unclean};
    let show_progress = std::io::stderr().is_terminal();
    let mut query_failures = Vec::new();
    for node in &report.nodes {
        match node.state {
            Online | Standby | Maintenance => {}
            Pending | Unclean | Offline => continue,
        }
        if show_progress {
            eprint!("\r\u{1b}[Kchecking from {} …", node.name);
        }
        if let Err(error) = client.test_fence_devices(node.name.as_str(), devices) {
            query_failures
                .push(QueryFailure { node: node.name.to_string(), reason: error.to_string() });
        }
    }
    if show_progress {
        eprint!("\r\u{1b}[K");
    }
    Ok((client.test_fence_devices("", &[])?, query_failures))
}

fn filter_to_scope(coverage: CoverageReport, scope: &CheckScope<'_>) -> CoverageReport {
    match scope {
        CheckScope::All => coverage,
        CheckScope::Device(device) => coverage.filter_by(None, Some(device)),
        CheckScope::Node(node) => coverage.filter_by(Some(node), None),
    }
}

fn render_fence_race(race: &FenceRaceTiming, out: &mut StyledText) {
    if let Some(warning) = race.warning() {
        return *out.in_colour(Colour::Red) += &format!("  ! {warning}\n");
    }
    let recorded = race.slowest_power_off.as_ref().map_or_else(
        || "no power-off has been timed yet; 'rota stonith fence NODE' does that".to_owned(),
        |(node, ms)| {
            format!("powering off {node} took {:.1} s", Duration::from_millis(*ms).as_secs_f64())
        },
    );
    out.push_str(&format!(
        "A turn in a fence race is {} s, and {recorded}.\n",
        race.turn_ms / 1_000
    ));
}

fn render_report(outcome: &CheckReport) -> StyledText {
    let CheckReport { reach: coverage, query_failures, fence_race } = outcome;
    let mut out = StyledText::from(render_table(&coverage.checks));
    for device in sorted_unique(coverage.checks.iter().map(|check| check.device.0.as_str())) {
        let device_checks = || coverage.checks.iter().filter(|check| check.device.0 == *device);
        let sessions: BTreeSet<&str> =
            device_checks().filter_map(|check| check.session.as_deref()).collect();
        let trips = device_checks().filter_map(|check| check.round_trip_us);
        let slowest = trips.max().map(|us| format!(", response time {}", format_micros(us)));
        for session in sessions {
            *out.in_colour(None) +=
                &format!("{device}: {session}{}\n", slowest.as_deref().unwrap_or_default());
        }
        let warnings: BTreeSet<&str> =
            device_checks().flat_map(|l| &l.warnings).map(|c| c.as_str()).collect();
        warnings.iter().for_each(|concern| {
            *out.in_colour(Colour::Red) += &format!("  ! {device}: {concern}\n")
        });
    }
    out.push_str("\n");
    for QueryFailure { node, reason } in query_failures {
        *out.in_colour(Colour::Red) += &format!("  ! could not query {node}: {reason}\n");
    }
    if let Some(race) = fence_race {
        render_fence_race(race, &mut out);
    }
    let others = coverage.peer_count();
    // Also show failures that are not yet critical because enough other nodes can fence.
    let noncritical =
        coverage.covers.iter().filter(|cover| cover.describe_problem(others).is_none());
    for cover in noncritical.filter(|cover| !cover.failures.is_empty()) {
        *out.in_colour(Colour::Red) += &format!("  ! {}\n", cover.describe_failures());
    }
    coverage
        .problems
        .iter()
        .for_each(|problem| *out.in_colour(Colour::Red) += &format!("  ! {problem}\n"));
    out.push_str(&format!("{}.\n", coverage.verdict));
    out
}

/// One row per device and target, and one column per testing node.
fn render_table(checks: &[DeviceCheck]) -> String {
    let target = |check: &DeviceCheck| {
        check.target.as_ref().map_or("no node", |name| name.as_str()).to_owned()
    };
    let nodes = sorted_unique(checks.iter().map(|check| check.node.as_str()));
    let mut rows: BTreeMap<_, Vec<&DeviceCheck>> = BTreeMap::new();
    for check in checks {
        rows.entry((check.device.0.to_string(), target(check))).or_default().push(check);
    }
    let mut lines = vec![["device", "for"].map(str::to_owned).to_vec()];
    lines[0].extend(nodes.iter().map(|node| format!("from {node}")));
    for ((device, host), results) in rows {
        let mut line = vec![device, host];
        for node in &nodes {
            let result = results.iter().copied().find(|check| check.node.as_str() == *node);
            line.push(result.map_or_else(|| "not tried".to_owned(), render_cell));
        }
        lines.push(line);
    }
    let width = |column: usize| lines.iter().map(|line| line[column].chars().count()).max();
    let widths: Vec<usize> = (0..lines[0].len()).map(|at| width(at).unwrap_or_default()).collect();
    let padded = |line: &Vec<String>| {
        let cells = line.iter().zip(&widths).map(|(cell, width)| format!("{cell:<width$}  "));
        cells.collect::<String>().trim_end().to_owned() + "\n"
    };
    lines.iter().map(padded).collect()
}

fn render_cell(check: &DeviceCheck) -> String {
    match (check.succeeded(), check.target.as_ref() == Some(&check.node)) {
        (true, _) => format!("{}, {}", check.reply, format_micros(check.took_ms * 1000)),
        // A node need not fence itself.
        (false, true) => "n/a (self)".to_owned(),
        (false, false) => "NO".to_owned(),
    }
}

/// Formats microseconds in a suitable unit.
fn format_micros(us: u64) -> String {
    match us {
        0..1_000 => format!("{us} µs"),
        1_000..1_000_000 => format!("{} ms", us / 1_000),
        _ => format!("{}.{} s", us / 1_000_000, us / 100_000 % 10),
    }
}

/// Sorts and deduplicates.
fn sorted_unique<T: Ord>(all: impl Iterator<Item = T>) -> Vec<T> {
    all.collect::<BTreeSet<T>>().into_iter().collect()
}

#[cfg(test)]
mod tests {
    use rota_fencing::Reply;
    use rota_types::WallTime;

    use super::*;

    fn device_check(node: &str, reply: Reply) -> DeviceCheck {
        DeviceCheck {
            controls_wrong_host: false,
            node: node.into(),
            device: "fence-n2".into(),
            target: Some("n2".into()),
            at: WallTime(0),
            reply,
            took_ms: 12,
            round_trip_us: Some(400),
            session: Some("cipher suite 17, operator".into()),
            warnings: vec!["it has a hole".into()],
        }
    }

    #[test]
    fn table_shows_the_result_from_each_node() {
        let no = || Reply::Unreachable { why: "no answer".into() };
        let checks = vec![
            device_check("n1", Reply::On),
            device_check("n2", no()),
            device_check("n10", no()),
        ];
        let expected = "device    for  from n1    from n10  from n2\n\
                      fence-n2  n2   on, 12 ms  NO        n/a (self)\n";
        assert_eq!(render_table(&checks), expected);
        let coverage = CoverageReport {
            checks,
            verdict: "n2 can be fenced".into(),
            ..CoverageReport::default()
        };
        let output = render_report(&CheckReport {
            reach: coverage,
            query_failures: Vec::new(),
            fence_race: None,
        })
        .into_plain();
        let below = "fence-n2: cipher suite 17, operator, response time 400 µs\n  \
                     ! fence-n2: it has a hole\n\nn2 can be fenced.\n";
        assert_eq!(output, expected.to_owned() + below);
    }
}
