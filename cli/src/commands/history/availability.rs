//! `rota availability`: uptime, outages and their causes.

use rota_cib::Text;
use rota_ids::NodeName;
use rota_status::history::Record;
use rota_status::history::availability::{Account, Outage};
use rota_status::{NodeCondition, StatusReport};
use serde_json::json;

use super::{is_json, read, since};
use crate::args::Command;
use crate::args::Words;
use crate::client::{Client, Histories};
use crate::edit::members_of;
use crate::error::Error;
use crate::host::clock::exact;

/// The commands of this module.
pub const COMMANDS: &[Command] = &[Command::new(
    "availability",
    "[RESOURCE | TAG]… [--since TIME] [--target PERCENT] [--output-format FORMAT]",
    "Show the availability of resources, their outages and the causes",
    run,
)];

/// The number of outages shown per resource.
const SHOWN: usize = 10;

/// Runs `rota availability [RESOURCE | TAG]…`.
///
/// # Errors
/// When there is no such resource, or the daemon cannot answer.
pub fn run(words: &Words<'_>) -> Result<(), Error> {
    let as_json = is_json(words)?;
    let target = words.value("--target").map(percent).transpose()?;
    let mut client = Client::connect()?;
    let records: Vec<Record> =
        read(&mut client, Default::default())?.into_iter().map(|(_, record)| record).collect();
    let (cib, _) = client.cib_and_name(Histories::LeftOut)?;
    let report = client.status()?;
    let now = crate::host::clock::now().0.saturating_mul(1_000);
    let began = records.first().map_or(now, |record| record.at_ms);
    let from = words.value("--since").map(since).transpose()?.map_or(began, |at| at.max(began));
    let named: Vec<String> = match words.words() {
        [] => cib
            .config
            .resources
            .iter()
            .filter(|r| !is_device(r))
            .map(|r| r.id().to_string())
            .collect(),
        some => some.iter().map(|word| (*word).to_owned()).collect(),
    };
    let members = |name: String| Ok((members_of(&cib.config, &name)?, name));
    let named = named.into_iter().map(members).collect::<Result<Vec<_>, Error>>()?;
    if !as_json {
        out!("Since {} ({}):", exact(from), length(now - from));
    }
    let mut missed = false;
    for (members, name) in &named {
        let Some(account) = account(members, &records, (from, now), &report) else { continue };
        missed |= target.is_some_and(|target| account.left_ms(target) < 0);
        match as_json {
            true => out!("{}", as_value(name, &account, target)),
            false => show(name, &account, target),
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

fn is_device(resource: &rota_cib::resource::Resource) -> bool {
    let primitives = resource.primitives();
    let class = |p: &rota_cib::resource::Primitive| {
        p.class == Some(rota_cib::resource::AgentClass::Stonith)
    };
    !primitives.is_empty() && primitives.iter().all(class)
}

/// The combined availability of `members`: available only while all of them are.
fn account(
    members: &[Text],
    records: &[Record],
    time: (i64, i64),
    report: &StatusReport,
) -> Option<Account> {
    let is_there = |name: &NodeName| {
        report.each_node().all(|node| node.name != *name || node.state != NodeCondition::Unclean)
    };
    let serves = |id: &str| {
        let all = report.resources.iter().filter(|one| rota_ids::leaf(&one.id) == id);
        all.into_iter().any(|one| one.nodes.iter().any(is_there) && !one.failed)
    };
    let accounts = members.iter().map(|id| Account::of(id, records.iter(), time, serves(id)));
    accounts.reduce(Account::together).map(Account::since_first_wanted)
}

fn percent(text: &str) -> Result<f64, Error> {
    let number = text.trim_end_matches('%').parse::<f64>().ok();
    let number = number.filter(|number| (0.0..=100.0).contains(number));
    number.map(|number| number / 100.0).ok_or_else(|| {
        Error::Usage(format!(
            "'{text}' is not a valid percentage; give a number, for example --target 99.95"
        ))
    })
}

fn show(name: &str, account: &Account, target: Option<f64>) {
    let mean = |ms: Option<i64>| ms.map_or_else(|| "-".to_owned(), length);
    out!(
        "\n{name}: {:.4} %, outages: {}, down for {}; mean time to failure {}, to recovery {}",
        account.availability() * 100.0,
        account.failures(),
        length(account.down_ms(false)),
        mean(account.mean_to_failure_ms()),
        mean(account.mean_to_recovery_ms()),
    );
    if account.down_ms(true) > 0 {
        out!(
            "  also stopped on request for {}, which is not counted",
            length(account.down_ms(true))
        );
    }
    if let Some(target) = target {
        let left = account.left_ms(target);
        let percent = target * 100.0;
        match left < 0 {
            true => out!("  the target of {percent} % is missed by {}", length(-left)),
            false => {
                out!("  within the target of {percent} %: {} of downtime budget left", length(left))
            }
        }
    }
    let unwanted: Vec<&Outage> = account.outages.iter().filter(|one| !one.wanted).collect();
    for outage in unwanted.iter().rev().take(SHOWN) {
        let lasted = match outage.to_ms {
            Some(to) => length(to - outage.from_ms),
            None => format!("{}, ongoing", length(account.until_ms - outage.from_ms)),
        };
        out!("  {}  {lasted}: {}", exact(outage.from_ms), outage.why);
    }
}

fn as_value(name: &str, account: &Account, target: Option<f64>) -> serde_json::Value {
    let outages = account.outages.iter().map(|one| {
        json!({ "from_ms": one.from_ms, "to_ms": one.to_ms, "why": one.why, "wanted": one.wanted })
    });
    json!({
        "resource": name,
        "since_ms": account.since_ms,
        "until_ms": account.until_ms,
        "availability": account.availability(),
        "down_ms": account.down_ms(false),
        "stopped_on_request_ms": account.down_ms(true),
        "outages": outages.collect::<Vec<_>>(),
        "mean_to_failure_ms": account.mean_to_failure_ms(),
        "mean_to_recovery_ms": account.mean_to_recovery_ms(),
        "left_ms": target.map(|target| account.left_ms(target)),
    })
}

/// A length of time in its two largest units.
fn length(ms: i64) -> String {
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
    use super::length;

    #[test]
    fn durations_show_two_units() {
        assert_eq!(length(1_234), "1.234 s");
        assert_eq!(length(61_000), "1 min 1 s");
        assert_eq!(length(90 * 60_000), "1 h 30 min");
        assert_eq!(length(49 * 3_600_000), "2 d 1 h");
    }
}
