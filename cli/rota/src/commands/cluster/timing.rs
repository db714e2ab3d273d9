//! `rota cluster timing` and `cluster config update`: the failure detection time and the link mode.

mod describe;

use rota_client::client::Client;
use rota_client::command::Command;
use rota_client::out;
use rota_edit::args::CommandArgs;
use rota_edit::error::Error;
use rota_protocol::cluster_settings::LinkMode;
use rota_status::{DetectionTimeSource, FailureDetection, Status};

/// The commands of this module.
pub const COMMANDS: &[Command] = &[
    Command::new(
        "cluster timing",
        "[TIME | default]",
        "Show or set the failure detection time (0.2s to 120s)\n\nWithout a time, it also lists the interruptions that the \
         cluster has ridden out.",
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
    client.set_detection_time(timeout_ms)?;
    print_failure_timeout(&mut client)
}

/// Parses a time into milliseconds. The unit is required: Rota would assume seconds, and Corosync users milliseconds.
fn parse_millis(arg: &str) -> Result<u64, Error> {
    let millis = match arg.split_once('.') {
        Some((seconds, rest)) => rest.strip_suffix('s').and_then(|it| decimal_millis(seconds, it)),
        None => rota_cib::value::parse_duration(arg)
            .filter(|_| arg.ends_with('s'))
            .and_then(|time| u64::try_from(time.as_millis()).ok()),
    };
    millis.ok_or_else(|| {
        Error::Usage(format!(
            "'{arg}': give a time with its unit, as 400ms, 0.4s or 8s; or 'default'"
        ))
    })
}

/// Converts the digits before and after the decimal point of a number of seconds.
fn decimal_millis(seconds: &str, fraction: &str) -> Option<u64> {
    let is_valid = !seconds.is_empty() && (1..=3).contains(&fraction.len());
    format!("{seconds}{fraction:0<3}").parse().ok().filter(|_| is_valid)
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

/// Prints the failure detection time, and the timing of watchdog fencing.
///
/// # Errors
/// When the daemon does not answer.
pub fn print_failure_timeout(client: &mut Client) -> Result<(), Error> {
    let status = client.status()?;
    out!("{}", describe::settings(&failure_detection(client, &status)?, status.quorum));
    Ok(())
}

/// Prints the settings, the interruptions, and whether the detection time is long enough for them.
fn print_timing_advice(client: &mut Client) -> Result<(), Error> {
    let status = client.status_with_all_links()?;
    let detection = failure_detection(client, &status)?;
    out!("{}", describe::settings(&detection, status.quorum));
    for line in describe::observations(&detection, &status.links) {
        out!("{line}");
    }
    Ok(())
}

/// The failure detection of the status, or what a daemon up to release 0.3.0 knows of it.
fn failure_detection(client: &mut Client, status: &Status) -> Result<FailureDetection, Error> {
    if let Some(detection) = &status.failure_detection {
        return Ok(detection.clone());
    }
    let settings = client.cluster_settings()?;
    let (time_ms, source) = match settings.lost_after_ms {
        Some(time_ms) => (time_ms, DetectionTimeSource::Cluster),
        None => (settings.own_lost_after_ms, DetectionTimeSource::Host),
    };
    let (suspects, interruptions) = Default::default();
    Ok(FailureDetection {
        time_ms,
        source,
        watchdog: None,
        fence_race: None,
        suspects,
        interruptions,
    })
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
    fn time_requires_a_unit_and_may_have_a_fraction() {
        for (word, millis) in
            [("1500ms", 1_500), ("120s", 120_000), ("0.4s", 400), ("1.025s", 1_025)]
        {
            assert_eq!(parse_millis(word).ok(), Some(millis), "{word}");
        }
        for word in
            ["3000", "0.4", "1.5ms", "1.s", ".s", "0.4005s", "1.-5s", "-0.4s", "1.2.3s", "soon"]
        {
            assert!(parse_millis(word).is_err(), "{word}");
        }
    }
}
