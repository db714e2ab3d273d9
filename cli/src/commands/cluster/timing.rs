//! `rota cluster timing` and `cluster config update`: the failure detection time and the link mode.

use std::time::Duration;

use rota_protocol::cluster_settings::LinkMode;
use rota_protocol::timing::LOST_AFTER_MAX;
use rota_status::LinkReport;
use rota_wire::admin::alter_request::What;
use rota_wire::admin::{AgreedReply, NewTiming};

use crate::args::Command;
use crate::args::CommandArgs;
use crate::client::Client;
use crate::error::Error;

pub use crate::compat::commands_cluster_timing_aliases::*;

/// The commands of this module.
pub const COMMANDS: &[Command] = &[
    Command::new(
        "cluster timing",
        "[TIME | default]",
        "Show or set the failure detection time (200ms to 30s)",
        run,
    ),
    Command::new(
        "cluster config update",
        "[transport link_mode=passive|active|rr] [totem token=MILLISECONDS]…",
        "Set the link mode or the failure detection time\n\nAn empty value restores the \
         default.",
        update_config,
    ),
];

const TOKEN_ONLY_ADVICE: &str = "only the failure detection time can be set, and the other timers follow from it: rota \
     cluster config update totem token=MILLISECONDS";

const LINK_MODE_ADVICE: &str =
    "give rota cluster config update transport link_mode=passive|active|rr";

const ENCRYPTION_ADVICE: &str = "cluster traffic is always encrypted with a fixed cipher, and is not compressed. For new keys: \
     rota cluster keys rotate";

/// `rota cluster timing [TIME | default]`
///
/// # Errors
/// When the time is invalid, or the cluster refuses it.
pub fn run(args: &CommandArgs<'_>) -> Result<(), Error> {
    let wanted = match args.positionals() {
        [] => return print_timing_advice(&mut Client::connect()?),
        ["default"] => None,
        [word] => Some(parse_millis(word)?),
        _ => {
            return Err(Error::Usage(
                "rota cluster timing [FAILURE_DETECTION_TIME | default]".to_owned(),
            ));
        }
    };
    set_failure_timeout(wanted)
}

/// `rota cluster config update [transport link_mode=MODE] [totem token=MILLISECONDS]`
///
/// # Errors
/// When an option other than `link_mode` or `token` is given; nothing is changed in that case.
pub fn update_config(args: &CommandArgs<'_>) -> Result<(), Error> {
    let ConfigUpdate { token_timeout_ms, link_mode } = parse_config_update(args.positionals())?;
    // Set the timeout first: the cluster may refuse it, and the link mode must then stay unchanged.
    token_timeout_ms.map_or(Ok(()), set_failure_timeout)?;
    link_mode.map_or(Ok(()), |mode| super::links::set_link_mode(&mut Client::connect()?, mode))
}

fn set_failure_timeout(timeout_ms: Option<u64>) -> Result<(), Error> {
    let mut client = Client::connect()?;
    client.update_cluster_setting(What::Timing(NewTiming { lost_after_ms: timeout_ms }))?;
    print_failure_timeout(&mut client)
}

/// Parses a time into milliseconds. The unit is required: Rota would assume seconds, and Corosync users milliseconds.
fn parse_millis(arg: &str) -> Result<u64, Error> {
    let timeout = rota_cib::value::parse_duration(arg).filter(|_| arg.ends_with('s'));
    let millis = timeout.and_then(|timeout| u64::try_from(timeout.as_millis()).ok());
    millis.filter(|_| !arg.contains('.')).ok_or_else(|| {
        Error::Usage(format!(
            "'{arg}': give a whole number with its unit, as 1500ms or 5s; or 'default'"
        ))
    })
}

/// The changes that `cluster config update` requests.
#[derive(Debug, Default, PartialEq)]
struct ConfigUpdate {
    /// The new failure detection time. `Some(None)` restores the default.
    token_timeout_ms: Option<Option<u64>>,
    link_mode: Option<LinkMode>,
}

fn parse_config_update(args: &[&str]) -> Result<ConfigUpdate, Error> {
    let (mut section, mut wanted) = ("", ConfigUpdate::default());
    for word in args {
        let reason = match (section, word.split_once('=')) {
            (_, None) if matches!(*word, "totem" | "transport" | "crypto" | "compression") => {
                section = word;
                continue;
            }
            ("totem", Some(("token", ""))) => {
                wanted.token_timeout_ms = Some(None);
                continue;
            }
            ("totem", Some(("token", value))) if value.parse::<u64>().is_ok() => {
                wanted.token_timeout_ms = Some(value.parse().ok());
                continue;
            }
            ("totem", Some(("token", _))) => {
                "give the token timeout in milliseconds, without a unit"
            }
            ("transport", Some(("link_mode", name))) if LinkMode::from_name(name).is_some() => {
                wanted.link_mode = LinkMode::from_name(name);
                continue;
            }
            (_, Some(("link_mode", _))) => LINK_MODE_ADVICE,
            ("transport", Some(_)) => super::links::LINK_OPTIONS_ADVICE,
            ("crypto" | "compression", Some(_)) => ENCRYPTION_ADVICE,
            _ => TOKEN_ONLY_ADVICE,
        };
        return Err(Error::Usage(format!("{word}: {reason}. Nothing was changed")));
    }
    if wanted == ConfigUpdate::default() {
        return Err(Error::Usage(format!("{LINK_MODE_ADVICE}, or totem token=MILLISECONDS")));
    }
    Ok(wanted)
}

/// Prints the failure detection time.
///
/// # Errors
/// When the daemon does not answer.
pub fn print_failure_timeout(client: &mut Client) -> Result<(), Error> {
    out!("{}", describe_failure_timeout(&client.cluster_settings()?));
    Ok(())
}

/// Prints the failure detection time and the longest recent heartbeat gap.
fn print_timing_advice(client: &mut Client) -> Result<(), Error> {
    let cluster_settings = client.cluster_settings()?;
    out!("{}", describe_failure_timeout(&cluster_settings));
    let links = client.status_with_all_links()?.links;
    let measured = links.iter().filter_map(|link| Some((link.longest_silence_ms?, link)));
    if let Some((longest_gap, LinkReport { from, peer, .. })) = measured.max_by_key(|(ms, _)| *ms) {
        let longest_gap = Duration::from_millis(longest_gap);
        out!(
            "The longest recent heartbeat gap was {longest_gap:?} ({peer}, measured by {from}). {}",
            heartbeat_gap_advice(longest_gap, failure_timeout(&cluster_settings))
        );
    }
    Ok(())
}

/// Advises whether `timeout` is long enough, assuming that a heartbeat gap may reach twice `longest_gap`.
fn heartbeat_gap_advice(longest_gap: Duration, timeout: Duration) -> String {
    let wanted = (longest_gap * 2).min(LOST_AFTER_MAX);
    if wanted <= timeout {
        return "The failure detection time has a safe margin.".to_owned();
    }
    format!(
        "Unless that was deliberate, a similar gap could get a healthy node fenced; for a safe margin: rota cluster \
         timing {}ms",
        wanted.as_millis().next_multiple_of(100)
    )
}

fn failure_timeout(cluster_settings: &AgreedReply) -> Duration {
    Duration::from_millis(
        cluster_settings.lost_after_ms.unwrap_or(cluster_settings.own_lost_after_ms),
    )
}

fn describe_failure_timeout(cluster_settings: &AgreedReply) -> String {
    let timeout = failure_timeout(cluster_settings);
    let origin = match cluster_settings.lost_after_ms {
        Some(_) => "on all nodes",
        None => {
            "according to this host's settings; 'rota cluster timing TIME' sets it for all nodes"
        }
    };
    let mut text = format!("A node counts as lost after {timeout:?} of silence, {origin}.");
    if let Some(seconds) =
        cluster_settings.watchdog_s.filter(|seconds| timeout.as_secs() >= (*seconds).into())
    {
        text += &format!(
            "\nAn isolated host is still reset by its watchdog after {seconds} s; raise stonith-watchdog-timeout to \
             extend that."
        );
    }
    if !cluster_settings.quorum {
        text += "\nThis node has no quorum, so this value may be out of date.";
    }
    text
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn config_update_accepts_only_token_and_link_mode() {
        let read = |line: &str| parse_config_update(&line.split_whitespace().collect::<Vec<_>>());
        for (line, token_timeout_ms, link_mode) in [
            ("totem token=5000", Some(Some(5_000)), None),
            ("totem token=", Some(None), None),
            ("transport link_mode=rr totem token=", Some(None), Some(LinkMode::RoundRobin)),
            ("transport link_mode=", None, Some(LinkMode::Passive)),
        ] {
            assert_eq!(
                read(line).ok(),
                Some(ConfigUpdate { token_timeout_ms, link_mode }),
                "{line}"
            );
        }
        for (line, advice) in [
            ("totem token=5000 consensus=6000", "totem token="),
            ("totem token=5s", "in milliseconds"),
            ("token=5000", "totem token="),
            ("totem", "totem token="),
            ("totem token=5000 transport ip_version=ipv4", "link remove"),
            ("transport link_mode=all", "passive|active|rr"),
            ("totem link_mode=rr", "transport link_mode="),
            ("crypto cipher=none", "keys rotate"),
        ] {
            assert!(read(line).is_err_and(|reason| reason.to_string().contains(advice)), "{line}");
        }
    }

    #[test]
    fn longer_timeout_is_advised_when_a_heartbeat_gap_exceeds_half_of_it() {
        let hint = |longest_gap, timeout| {
            heartbeat_gap_advice(Duration::from_millis(longest_gap), Duration::from_millis(timeout))
        };
        assert_eq!(
            [hint(200, 400), hint(25_000, 30_000)],
            ["The failure detection time has a safe margin."; 2]
        );
        assert!(hint(310, 400).ends_with("timing 700ms"));
        assert!(hint(25_000, 400).ends_with("timing 30000ms"));
    }

    #[test]
    fn time_requires_a_unit() {
        assert_eq!(
            [parse_millis("1500ms").ok(), parse_millis("5s").ok()],
            [Some(1_500), Some(5_000)]
        );
        assert!(["3000", "1.5s", "soon"].iter().all(|word| parse_millis(word).is_err()));
    }

    #[test]
    fn shorter_watchdog_timeout_is_mentioned() {
        let with = |timeout_ms| {
            describe_failure_timeout(&AgreedReply {
                lost_after_ms: timeout_ms,
                watchdog_s: Some(4),
                ..AgreedReply::default()
            })
        };
        assert!(with(Some(5_000)).contains("watchdog") && !with(Some(3_000)).contains("watchdog"));
    }
}
