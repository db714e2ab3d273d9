//! `rota availability`: uptime, outages and their causes.

use rota_cib::Text;
use rota_client::client::{Client, OpHistory};
use rota_client::command::Command;
use rota_client::host::clock::format_millis;
use rota_client::out;
use rota_edit::args::CommandArgs;
use rota_edit::error::Error;
use rota_edit::expand_to_primitives;
use rota_status::Status;
use rota_status::history::Record;
use rota_status::history::availability::{AvailabilityReport, Outage};
use rota_types::strip_instance_suffix;
use serde_json::json;

use super::past_members::{PastMembers, Period};
use super::{parse_since_ms, read_records, wants_json};

/// The commands of this module.
pub const COMMANDS: &[Command] = &[Command::new(
    "availability",
    "[RESOURCE | TAG]… [--since TIME] [--target PERCENT] [--output-format FORMAT]",
    "Show the availability of resources, their outages and the causes",
    run,
)];

/// The number of outages shown per resource.
const MAX_OUTAGES_SHOWN: usize = 10;

/// Runs `rota availability [RESOURCE | TAG]…`.
///
/// # Errors
/// When there is no such resource, or the daemon cannot answer.
pub fn run(args: &CommandArgs<'_>) -> Result<(), Error> {
    let as_json = wants_json(args)?;
    let target = args.value("--target").map(parse_percent).transpose()?;
    let mut client = Client::connect()?;
    let records: Vec<Record> = read_records(&mut client, Default::default())?
        .into_iter()
        .map(|(_, record)| record)
        .collect();
    let (cib, _) = client.cib_and_local_node(OpHistory::Omit)?;
    let report = client.status()?;
    let now = rota_client::host::clock::now().0.saturating_mul(1_000);
    let started_at = records.first().map_or(now, |record| record.at_ms);
    let from = args
        .value("--since")
        .map(parse_since_ms)
        .transpose()?
        .map_or(started_at, |at| at.max(started_at));
    let named: Vec<String> = match args.positionals() {
        [] => cib
            .config
            .resources
            .iter()
            .filter(|r| !is_fence_device(r))
            .map(|r| r.id().to_string())
            .collect(),
        some => some.iter().map(|word| (*word).to_owned()).collect(),
    };
    named.iter().try_for_each(|name| expand_to_primitives(&cib.config, name).map(drop))?;
    let past = PastMembers::new(&records, &cib.config);
    if !as_json {
        out!("Since {} ({}):", format_millis(from), format_duration(now - from));
    }
    let mut missed = false;
    for name in &named {
        let members = past.primitives(name, (from, now));
        let Some(stats) = combined_availability(&members, &records, (from, now), &report) else {
            continue;
        };
        missed |= target.is_some_and(|target| stats.remaining_budget_ms(target) < 0);
        match as_json {
            true => out!("{}", availability_json(name, &stats, target)),
            false => print_availability(name, &stats, target),
        }
    }
    if missed {
        Err(Error::Missed(
            "the measured availability is below the target given with --target".to_owned(),
        ))
    } else {
        Ok(())
    }
}

fn is_fence_device(resource: &rota_cib::resource::Resource) -> bool {
    let primitives = resource.primitives();
    let class = |p: &rota_cib::resource::Primitive| {
        p.class == Some(rota_cib::resource::AgentClass::Stonith)
    };
    !primitives.is_empty() && primitives.iter().all(class)
}

/// The combined availability of `members`: available only while all of them are, each within its own period.
fn combined_availability(
    members: &[(Text, Period)],
    records: &[Record],
    (since_ms, until_ms): Period,
    report: &Status,
) -> Option<AvailabilityReport> {
    let absent = report.absent_nodes();
    // Fence devices are no services, so their own state counts.
    let is_active = |id: &str| {
        let mut all = report.resources.iter().filter(|it| strip_instance_suffix(&it.id) == id);
        all.any(|it| it.is_active(&absent) && !it.failed)
    };
    let is_available =
        |id: &str| report.services.get(id).map_or_else(|| is_active(id), |it| it.serving);
    let all_stats = members.iter().map(|(id, period)| {
        let mut outages =
            AvailabilityReport::from_records(id, records.iter(), *period, is_available(id)).outages;
        if let Some(last) = outages.last_mut().filter(|_| period.1 < until_ms) {
            last.to_ms.get_or_insert(period.1);
        }
        AvailabilityReport { since_ms, until_ms, outages }
    });
    all_stats.reduce(AvailabilityReport::combine).map(AvailabilityReport::since_first_enabled)
}

fn parse_percent(text: &str) -> Result<f64, Error> {
    let number = text.trim_end_matches('%').parse::<f64>().ok();
    let number = number.filter(|number| (0.0..=100.0).contains(number));
    number.map(|number| number / 100.0).ok_or_else(|| {
        Error::Usage(format!(
            "'{text}' is not a valid percentage; give a number, for example --target 99.95"
        ))
    })
}

fn print_availability(name: &str, stats: &AvailabilityReport, target: Option<f64>) {
    let mean = |ms: Option<i64>| ms.map_or_else(|| "-".to_owned(), format_duration);
    out!(
        "\n{name}: {:.4} %, outages: {}, down for {}; mean time to failure {}, to recovery {}",
        stats.availability() * 100.0,
        stats.failure_count(),
        format_duration(stats.downtime_ms(false)),
        mean(stats.mean_to_failure_ms()),
        mean(stats.mean_to_recovery_ms()),
    );
    if stats.downtime_ms(true) > 0 {
        out!(
            "  also stopped on request for {}, which is not counted",
            format_duration(stats.downtime_ms(true))
        );
    }
    if let Some(target) = target {
        let budget_ms = stats.remaining_budget_ms(target);
        let percent = target * 100.0;
        match budget_ms < 0 {
            true => {
                out!("  the target of {percent} % is missed by {}", format_duration(-budget_ms))
            }
            false => {
                out!(
                    "  within the target of {percent} %: {} of downtime budget left",
                    format_duration(budget_ms)
                )
            }
        }
    }
    let unplanned: Vec<&Outage> = stats.outages.iter().filter(|one| !one.wanted).collect();
    for outage in unplanned.iter().rev().take(MAX_OUTAGES_SHOWN) {
        let duration = match outage.to_ms {
            Some(to) => format_duration(to - outage.from_ms),
            None => format!("{}, ongoing", format_duration(stats.until_ms - outage.from_ms)),
        };
        out!("  {}  {duration}: {}", format_millis(outage.from_ms), outage.why);
    }
}

fn availability_json(
    name: &str,
    stats: &AvailabilityReport,
    target: Option<f64>,
) -> serde_json::Value {
    let outages = stats.outages.iter().map(|one| {
        json!({ "from_ms": one.from_ms, "to_ms": one.to_ms, "why": one.why, "wanted": one.wanted })
    });
    json!({
        "resource": name,
        "since_ms": stats.since_ms,
        "until_ms": stats.until_ms,
        "availability": stats.availability(),
        "down_ms": stats.downtime_ms(false),
        "stopped_on_request_ms": stats.downtime_ms(true),
        "outages": outages.collect::<Vec<_>>(),
        "mean_to_failure_ms": stats.mean_to_failure_ms(),
        "mean_to_recovery_ms": stats.mean_to_recovery_ms(),
        "left_ms": target.map(|target| stats.remaining_budget_ms(target)),
    })
}

/// Formats a duration using its two largest units.
fn format_duration(ms: i64) -> String {
    let units = [("d", 86_400_000), ("h", 3_600_000), ("min", 60_000)];
    let Some(at) = units.iter().position(|(_, unit)| ms >= *unit) else {
        return format!("{}.{:03} s", ms / 1_000, ms % 1_000);
    };
    let (name, unit) = units[at];
    let (smaller, small) = units.get(at + 1).copied().unwrap_or(("s", 1_000));
    format!("{} {name} {} {smaller}", ms / unit, ms % unit / small)
}

#[cfg(test)]
mod tests {
    use super::format_duration;

    #[test]
    fn durations_show_two_units() {
        assert_eq!(format_duration(1_234), "1.234 s");
        assert_eq!(format_duration(61_000), "1 min 1 s");
        assert_eq!(format_duration(90 * 60_000), "1 h 30 min");
        assert_eq!(format_duration(49 * 3_600_000), "2 d 1 h");
    }
}
