//! `rota cluster timing` and `cluster config update`: the failure detection time and the link mode.

use std::time::Duration;

use rota_protocol::common::LinkMode;
use rota_protocol::timing::LOST_AFTER_MAX;
use rota_status::LinkReport;
use rota_wire::admin::alter_request::What;
use rota_wire::admin::{AgreedReply, NewTiming};

use crate::args::Command;
use crate::args::Words;
use crate::client::Client;
use crate::error::Error;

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
        update,
    ),
];

const TOKEN_ALONE: &str = "only the failure detection time can be set, and the other timers follow from it: rota \
     cluster config update totem token=MILLISECONDS";

const MODES: &str = "give rota cluster config update transport link_mode=passive|active|rr";

const SEALED: &str = "cluster traffic is always encrypted with a fixed cipher, and is not compressed. For new keys: \
     rota cluster keys rotate";

/// `rota cluster timing [TIME | default]`
///
/// # Errors
/// When the time is invalid, or the cluster refuses it.
pub fn run(words: &Words<'_>) -> Result<(), Error> {
    let wanted = match words.words() {
        [] => return advise(&mut Client::connect()?),
        ["default"] => None,
        [word] => Some(time(word)?),
        _ => {
            return Err(Error::Usage(
                "rota cluster timing [FAILURE_DETECTION_TIME | default]".to_owned(),
            ));
        }
    };
    change(wanted)
}

/// `rota cluster config update [transport link_mode=MODE] [totem token=MILLISECONDS]`
///
/// # Errors
/// When any other option is given. Nothing is changed then.
pub fn update(words: &Words<'_>) -> Result<(), Error> {
    let Wanted { token, mode } = wanted(words.words())?;
    // Make the change that may be refused first.
    token.map_or(Ok(()), change)?;
    mode.map_or(Ok(()), |mode| super::links::use_mode(&mut Client::connect()?, mode))
}

fn change(lost_after_ms: Option<u64>) -> Result<(), Error> {
    let mut client = Client::connect()?;
    client.alter(What::Timing(NewTiming { lost_after_ms }))?;
    show(&mut client)
}

/// Parses a time into milliseconds. The unit is required: Rota would assume seconds, and Corosync users milliseconds.
fn time(word: &str) -> Result<u64, Error> {
    let time = rota_cib::value::parse_duration(word).filter(|_| word.ends_with('s'));
    let millis = time.and_then(|time| u64::try_from(time.as_millis()).ok());
    millis.filter(|_| !word.contains('.')).ok_or_else(|| {
        Error::Usage(format!(
            "'{word}': give a whole number with its unit, as 1500ms or 5s; or 'default'"
        ))
    })
}

/// The changes that `cluster config update` requests.
#[derive(Debug, Default, PartialEq)]
struct Wanted {
    /// The new failure detection time. `Some(None)` restores the default.
    token: Option<Option<u64>>,
    mode: Option<LinkMode>,
}

fn wanted(words: &[&str]) -> Result<Wanted, Error> {
    let (mut section, mut wanted) = ("", Wanted::default());
    for word in words {
        let why = match (section, word.split_once('=')) {
            (_, None) if matches!(*word, "totem" | "transport" | "crypto" | "compression") => {
                section = word;
                continue;
            }
            ("totem", Some(("token", ""))) => {
                wanted.token = Some(None);
                continue;
            }
            ("totem", Some(("token", value))) if value.parse::<u64>().is_ok() => {
                wanted.token = Some(value.parse().ok());
                continue;
            }
            ("totem", Some(("token", _))) => {
                "give the token timeout in milliseconds, without a unit"
            }
            ("transport", Some(("link_mode", name))) if LinkMode::named(name).is_some() => {
                wanted.mode = LinkMode::named(name);
                continue;
            }
            (_, Some(("link_mode", _))) => MODES,
            ("transport", Some(_)) => super::links::NO_OPTIONS,
            ("crypto" | "compression", Some(_)) => SEALED,
            _ => TOKEN_ALONE,
        };
        return Err(Error::Usage(format!("{word}: {why}. Nothing was changed")));
    }
    if wanted == Wanted::default() {
        return Err(Error::Usage(format!("{MODES}, or totem token=MILLISECONDS")));
    }
    Ok(wanted)
}

/// Prints the failure detection time.
///
/// # Errors
/// When the daemon does not answer.
pub fn show(client: &mut Client) -> Result<(), Error> {
    out!("{}", said(&client.agreed()?));
    Ok(())
}

/// Prints the failure detection time and the longest recent heartbeat gap.
fn advise(client: &mut Client) -> Result<(), Error> {
    let agreed = client.agreed()?;
    out!("{}", said(&agreed));
    let links = client.status_with_all_links()?.links;
    let measured = links.iter().filter_map(|link| Some((link.longest_silence_ms?, link)));
    if let Some((longest, LinkReport { from, peer, .. })) = measured.max_by_key(|(ms, _)| *ms) {
        let longest = Duration::from_millis(longest);
        out!(
            "The longest recent heartbeat gap was {longest:?} ({peer}, measured by {from}). {}",
            hint(longest, lost_after(&agreed))
        );
    }
    Ok(())
}

/// Advice for a heartbeat gap, assuming that the next may be twice as long.
fn hint(longest: Duration, time: Duration) -> String {
    let wanted = (longest * 2).min(LOST_AFTER_MAX);
    if wanted <= time {
        return "The failure detection time has a safe margin.".to_owned();
    }
    format!(
        "Unless that was deliberate, a similar gap could get a healthy node fenced; for a safe margin: rota cluster \
         timing {}ms",
        wanted.as_millis().next_multiple_of(100)
    )
}

fn lost_after(agreed: &AgreedReply) -> Duration {
    Duration::from_millis(agreed.lost_after_ms.unwrap_or(agreed.own_lost_after_ms))
}

fn said(agreed: &AgreedReply) -> String {
    let time = lost_after(agreed);
    let whose = match agreed.lost_after_ms {
        Some(_) => "on all nodes",
        None => {
            "according to this host's settings; 'rota cluster timing TIME' sets it for all nodes"
        }
    };
    let mut text = format!("A node counts as lost after {time:?} of silence, {whose}.");
    if let Some(seconds) = agreed.watchdog_s.filter(|seconds| time.as_secs() >= (*seconds).into()) {
        text += &format!(
            "\nAn isolated host is still reset by its watchdog after {seconds} s; raise stonith-watchdog-timeout to \
             extend that."
        );
    }
    if !agreed.quorum {
        text += "\nThis node has no quorum, so this value may be out of date.";
    }
    text
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_token_and_link_mode_are_accepted() {
        let read = |line: &str| wanted(&line.split_whitespace().collect::<Vec<_>>());
        for (line, token, mode) in [
            ("totem token=5000", Some(Some(5_000)), None),
            ("totem token=", Some(None), None),
            ("transport link_mode=rr totem token=", Some(None), Some(LinkMode::RoundRobin)),
            ("transport link_mode=", None, Some(LinkMode::Passive)),
        ] {
            assert_eq!(read(line).ok(), Some(Wanted { token, mode }), "{line}");
        }
        for (line, way) in [
            ("totem token=5000 consensus=6000", "totem token="),
            ("totem token=5s", "in milliseconds"),
            ("token=5000", "totem token="),
            ("totem", "totem token="),
            ("totem token=5000 transport ip_version=ipv4", "link remove"),
            ("transport link_mode=all", "passive|active|rr"),
            ("totem link_mode=rr", "transport link_mode="),
            ("crypto cipher=none", "keys rotate"),
        ] {
            assert!(read(line).is_err_and(|why| why.to_string().contains(way)), "{line}");
        }
    }

    #[test]
    fn longer_timeout_is_advised_after_a_gap_of_over_half() {
        let hint =
            |longest, time| hint(Duration::from_millis(longest), Duration::from_millis(time));
        assert_eq!(
            [hint(200, 400), hint(25_000, 30_000)],
            ["The failure detection time has a safe margin."; 2]
        );
        assert!(hint(310, 400).ends_with("timing 700ms"));
        assert!(hint(25_000, 400).ends_with("timing 30000ms"));
    }

    #[test]
    fn time_requires_a_unit() {
        assert_eq!([time("1500ms").ok(), time("5s").ok()], [Some(1_500), Some(5_000)]);
        assert!(["3000", "1.5s", "soon"].iter().all(|word| time(word).is_err()));
    }

    #[test]
    fn shorter_watchdog_timeout_is_mentioned() {
        let with = |lost_after_ms| {
            said(&AgreedReply { lost_after_ms, watchdog_s: Some(4), ..AgreedReply::default() })
        };
        assert!(with(Some(5_000)).contains("watchdog") && !with(Some(3_000)).contains("watchdog"));
    }
}
