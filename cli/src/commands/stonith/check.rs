//! `rota stonith check [DEVICE|NODE]`: whether each node could be fenced now, tried from each node.

use std::collections::{BTreeMap, BTreeSet};
use std::io::IsTerminal as _;
use std::process::ExitCode;

use rota_fencing::reach::{Look, Reach};
use rota_status::{NodeCondition, StatusReport};
use serde::Serialize;

use crate::args::Words;
use crate::client::Client;
use crate::error::Error;
use crate::output::{Colour, StyledText};

/// The exit code where a node could not be fenced.
const UNCOVERED: u8 = 2;

/// What to check.
enum About<'a> {
    All,
    Device(&'a str),
    Node(&'a str),
}

/// A node that could not run the check.
#[derive(Serialize)]
struct Unasked {
    node: String,
    why: String,
}

/// The result, also used as JSON output.
#[derive(Serialize)]
struct Found {
    #[serde(flatten)]
    reach: Reach,
    unasked: Vec<Unasked>,
}

/// Tests the devices from each node in turn, and prints the results.
///
/// # Errors
/// When the daemon does not answer, or the name is unknown.
pub fn check(words: &Words<'_>) -> Result<ExitCode, Error> {
    let is_json = match words.value("--output-format") {
        None | Some("text") => false,
        Some("json") => true,
        Some(other) => {
            return Err(Error::Usage(format!("--output-format {other}: give text or json")));
        }
    };
    let mut client = Client::connect()?;
    let report = client.status()?;
    let about = about(words, &report)?;
    let devices = match about {
        About::Device(device) => vec![device.to_owned()],
        About::All => Vec::new(),
        About::Node(node) => {
            let known = client.try_devices("", &[])?.covers.into_iter();
            let mut of_node = known.filter(|cover| cover.target.as_str() == node);
            let devices = of_node.next().map(|cover| cover.devices).unwrap_or_default();
            devices.iter().map(ToString::to_string).collect()
        }
    };
    let (reach, unasked) = ask_all(&mut client, &report, &devices)?;
    let found = Found { reach: narrowed(reach, &about), unasked };
    if is_json {
        let json = serde_json::to_string_pretty(&found);
        out!("{}", json.map_err(|error| Error::Refused(error.to_string()))?);
    } else {
        crate::output::lines(&text(&found));
    }
    let is_good = found.unasked.is_empty() && found.reach.is_whole();
    Ok(if is_good { ExitCode::SUCCESS } else { ExitCode::from(UNCOVERED) })
}

fn about<'a>(words: &Words<'a>, report: &'a StatusReport) -> Result<About<'a>, Error> {
    let mut devices = report.resources.iter().filter(|one| one.agent.starts_with("stonith:"));
    let Some(what) = words.words().first().copied() else {
        return match devices.next() {
            Some(_) => Ok(About::All),
            None => Err(Error::Refused(
                "there is no fence device; create one for each node: rota stonith create"
                    .to_owned(),
            )),
        };
    };
    if devices.any(|device| device.id == what) {
        return Ok(About::Device(what));
    }
    if let Some(node) = super::node_named(report, what) {
        return Ok(About::Node(node));
    }
    Err(Error::Refused(format!(
        "'{what}' is neither a fence device nor a node; 'rota stonith' and 'rota status nodes' list them"
    )))
}

/// Queries nodes sequentially, because BMCs allow few sessions.
fn ask_all(
    client: &mut Client,
    report: &StatusReport,
    devices: &[String],
) -> Result<(Reach, Vec<Unasked>), Error> {
    use NodeCondition::{Maintenance, Offline, Online, Pending, Standby, Unclean};
    let shows = std::io::stderr().is_terminal();
    let mut unasked = Vec::new();
    for node in &report.nodes {
        match node.state {
            Online | Standby | Maintenance => {}
            Pending | Unclean | Offline => continue,
        }
        if shows {
            eprint!("\r\u{1b}[Kchecking from {} …", node.name);
        }
        if let Err(error) = client.try_devices(node.name.as_str(), devices) {
            unasked.push(Unasked { node: node.name.to_string(), why: error.to_string() });
        }
    }
    if shows {
        eprint!("\r\u{1b}[K");
    }
    Ok((client.try_devices("", &[])?, unasked))
}

fn narrowed(reach: Reach, about: &About<'_>) -> Reach {
    match about {
        About::All => reach,
        About::Device(device) => reach.about(None, Some(device)),
        About::Node(node) => reach.about(Some(node), None),
    }
}

fn text(found: &Found) -> StyledText {
    let Found { reach, unasked } = found;
    let mut out = StyledText::from(table(&reach.looks));
    for device in ordered(reach.looks.iter().map(|look| look.device.0.as_str())) {
        let of_device = || reach.looks.iter().filter(|look| look.device.0 == *device);
        let sessions: BTreeSet<&str> =
            of_device().filter_map(|look| look.session.as_deref()).collect();
        let trips = of_device().filter_map(|look| look.round_trip_us);
        let slowest = trips.max().map(|us| format!(", response time {}", time(us)));
        for session in sessions {
            *out.in_colour(None) +=
                &format!("{device}: {session}{}\n", slowest.as_deref().unwrap_or_default());
        }
        let concerns: BTreeSet<&str> =
            of_device().flat_map(|l| &l.concerns).map(|c| c.as_str()).collect();
        concerns.iter().for_each(|concern| {
            *out.in_colour(Colour::Red) += &format!("  ! {device}: {concern}\n")
        });
    }
    out.push_str("\n");
    for Unasked { node, why } in unasked {
        *out.in_colour(Colour::Red) += &format!("  ! could not query {node}: {why}\n");
    }
    let others = reach.others();
    // Also show failures that are not yet critical because enough other nodes can fence.
    let quiet = reach.covers.iter().filter(|cover| cover.trouble(others).is_none());
    for cover in quiet.filter(|cover| !cover.failures.is_empty()) {
        *out.in_colour(Colour::Red) += &format!("  ! {}\n", cover.reasons());
    }
    reach
        .troubles
        .iter()
        .for_each(|trouble| *out.in_colour(Colour::Red) += &format!("  ! {trouble}\n"));
    out.push_str(&format!("{}.\n", reach.verdict));
    out
}

/// One row per device and target, and one column per testing node.
fn table(looks: &[Look]) -> String {
    let target =
        |look: &Look| look.target.as_ref().map_or("no node", |name| name.as_str()).to_owned();
    let nodes = ordered(looks.iter().map(|look| look.node.as_str()));
    let mut rows: BTreeMap<_, Vec<&Look>> = BTreeMap::new();
    for look in looks {
        rows.entry((look.device.0.to_string(), target(look))).or_default().push(look);
    }
    let mut lines = vec![["device", "for"].map(str::to_owned).to_vec()];
    lines[0].extend(nodes.iter().map(|node| format!("from {node}")));
    for ((device, host), results) in rows {
        let mut line = vec![device, host];
        for node in &nodes {
            let result = results.iter().copied().find(|look| look.node.as_str() == *node);
            line.push(result.map_or_else(|| "not tried".to_owned(), cell));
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

fn cell(look: &Look) -> String {
    match (look.is_good(), look.target.as_ref() == Some(&look.node)) {
        (true, _) => format!("{}, {}", look.reply, time(look.took_ms * 1000)),
        // A node need not fence itself.
        (false, true) => "n/a (self)".to_owned(),
        (false, false) => "NO".to_owned(),
    }
}

/// Formats microseconds in a suitable unit.
fn time(us: u64) -> String {
    match us {
        0..1_000 => format!("{us} µs"),
        1_000..1_000_000 => format!("{} ms", us / 1_000),
        _ => format!("{}.{} s", us / 1_000_000, us / 100_000 % 10),
    }
}

/// Sorts and deduplicates.
fn ordered<T: Ord>(all: impl Iterator<Item = T>) -> Vec<T> {
    all.collect::<BTreeSet<T>>().into_iter().collect()
}

#[cfg(test)]
mod tests {
    use rota_fencing::Reply;
    use rota_ids::WallTime;

    use super::*;

    fn look(node: &str, reply: Reply) -> Look {
        Look {
            misleads: false,
            node: node.into(),
            device: "fence-n2".into(),
            target: Some("n2".into()),
            at: WallTime(0),
            reply,
            took_ms: 12,
            round_trip_us: Some(400),
            session: Some("cipher suite 17, operator".into()),
            concerns: vec!["it has a hole".into()],
        }
    }

    #[test]
    fn table_shows_the_result_from_each_node() {
        let no = || Reply::Unreachable { why: "no answer".into() };
        let looks = vec![look("n1", Reply::On), look("n2", no()), look("n10", no())];
        let wanted = "device    for  from n1    from n10  from n2\n\
                      fence-n2  n2   on, 12 ms  NO        n/a (self)\n";
        assert_eq!(table(&looks), wanted);
        let reach = Reach { looks, verdict: "n2 can be fenced".into(), ..Reach::default() };
        let said = text(&Found { reach, unasked: Vec::new() }).into_plain();
        let below = "fence-n2: cipher suite 17, operator, response time 400 µs\n  \
                     ! fence-n2: it has a hole\n\nn2 can be fenced.\n";
        assert_eq!(said, wanted.to_owned() + below);
    }
}
