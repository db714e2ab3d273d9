//! `rota cluster link …`: shows and changes the links of a running cluster.

use std::collections::{BTreeMap, BTreeSet};
use std::net::{IpAddr, SocketAddr};

use rota_protocol::common::LinkMode;
use rota_settings::DEFAULT_PORT;
use rota_status::LinkReport;
use rota_wire::admin::alter_request::What;
use rota_wire::admin::{LinkChange, LinkPriority};

use crate::args::Command;
use crate::args::Words;
use crate::client::Client;
use crate::error::Error;
use crate::host::directory;

/// The commands of this module.
pub const COMMANDS: &[Command] = &[
    Command::new("cluster link [show]", "", "Show the state and latency of each link", |_| show()),
    Command::new(
        "cluster link add",
        "NODE=ADDRESS… [options link_priority=N]",
        "Add a link, with one address per node",
        add,
    ),
    Command::new("cluster link remove|delete", "LINK…", "Remove links", remove),
    Command::new(
        "cluster link update",
        "LINK [NODE=ADDRESS]… [options link_priority=N]",
        "Change a link's addresses or priority\n\nChanging addresses needs a second link. The \
         working link with the highest priority is used.",
        update,
    ),
];

/// The advice for unsupported link options.
pub(super) const NO_OPTIONS: &str = "heartbeats use all links, encrypted; other traffic follows 'rota cluster config \
     update transport link_mode=passive|active|rr'. To prefer a link: rota cluster link update LINK options \
     link_priority=N. To keep the cluster off a network: rota cluster link remove LINK";

/// `rota cluster link add NODE=ADDRESS… [options link_priority=N]`
///
/// # Errors
/// When a node cannot use its address, or is offline.
pub fn add(words: &Words<'_>) -> Result<(), Error> {
    let (given, priority) = with_options(words.words())?;
    let addresses = addresses(given)?;
    // The new link gets the lowest free number.
    let before = priority.map(|_| in_use()).transpose()?.unwrap_or_default();
    let link = (0..=u8::MAX.into()).find(|link| !before.contains(link)).unwrap_or_default();
    change(LinkChange { link: None, addresses })?;
    priority.map_or(Ok(()), |priority| prefer(link, priority))?;
    show()
}

/// `rota cluster link remove LINK…`
///
/// # Errors
/// When it is the last link, or the only working link between two nodes.
pub fn remove(words: &Words<'_>) -> Result<(), Error> {
    if words.words().is_empty() {
        return Err(Error::Usage("rota cluster link remove LINK…".to_owned()));
    }
    let links: BTreeSet<u32> = words.words().iter().map(|w| number(w)).collect::<Result<_, _>>()?;
    if links.len() > 1 {
        can_go_together(&links, &in_use()?)?;
    }
    for link in links {
        change(LinkChange { link: Some(link), addresses: Default::default() })?;
        out!("Link {link} is no longer used.");
    }
    Ok(())
}

/// Checks all links first: they are removed one by one, and a later refusal would leave the command half done.
fn can_go_together(links: &BTreeSet<u32>, in_use: &BTreeSet<u32>) -> Result<(), Error> {
    let why = match links.difference(in_use).next() {
        Some(link) => format!("there is no link {link}"),
        None if links == in_use => "the last link cannot be removed".to_owned(),
        None => return Ok(()),
    };
    Err(Error::Refused(format!("{why}. Nothing was changed")))
}

fn in_use() -> Result<BTreeSet<u32>, Error> {
    let roster = directory(None).roster()?;
    let links = roster.members.iter().flat_map(super::members::links);
    Ok(links.filter_map(|(link, _)| link.try_into().ok()).collect())
}

/// `rota cluster link update LINK [NODE=ADDRESS]… [options link_priority=N]`
///
/// # Errors
/// As [`add`] and [`remove`].
pub fn update(words: &Words<'_>) -> Result<(), Error> {
    let Some((link, rest)) = words.words().split_first().filter(|(_, rest)| !rest.is_empty())
    else {
        return Err(Error::Usage(
            "rota cluster link update LINK [NODE=ADDRESS]… [options link_priority=N]".to_owned(),
        ));
    };
    let (link, (given, priority)) = (number(link)?, with_options(rest)?);
    // An empty address list would remove the link.
    if !given.is_empty() {
        change(LinkChange { link: Some(link), addresses: addresses(given)? })?;
    }
    priority.map_or(Ok(()), |priority| prefer(link, priority))?;
    show()
}

/// The arguments before `options`, and the priority after it. An empty priority means 0.
fn with_options<'w, 'a>(words: &'w [&'a str]) -> Result<(&'w [&'a str], Option<u8>), Error> {
    let Some(at) = words.iter().position(|word| *word == "options") else {
        return Ok((words, None));
    };
    let priority = match &words[at + 1..] {
        ["link_priority="] => Some(0),
        [word] => word.strip_prefix("link_priority=").and_then(|number| number.parse().ok()),
        _ => None,
    };
    match priority {
        Some(_) => Ok((&words[..at], priority)),
        None => Err(Error::Usage(format!(
            "'{}' is not valid: a link has one option, link_priority=0…255; {NO_OPTIONS}",
            words[at..].join(" ")
        ))),
    }
}

fn prefer(link: u32, priority: u8) -> Result<(), Error> {
    Client::connect()?.alter(What::Priority(LinkPriority { link, priority: priority.into() }))
}

/// Sets the link mode for all nodes.
///
/// # Errors
/// When the cluster refuses it.
pub fn use_mode(client: &mut Client, mode: LinkMode) -> Result<(), Error> {
    client.alter(What::LinkMode(mode.name().to_owned()))?;
    out!("{}", said(mode));
    Ok(())
}

fn said(mode: LinkMode) -> String {
    let how = match mode {
        LinkMode::Passive => "over the working link with the highest priority",
        LinkMode::Active => "over every link too",
        LinkMode::RoundRobin => "over all links in round-robin order",
    };
    format!(
        "link_mode is {}: heartbeats use every link, and other traffic goes {how}.",
        mode.name()
    )
}

fn change(change: LinkChange) -> Result<(), Error> {
    Client::connect()?.alter(What::Link(change))
}

fn number(word: &str) -> Result<u32, Error> {
    word.parse::<u8>().map(u32::from).map_err(|_| {
        Error::Usage(format!("'{word}' is not a valid link number; see 'rota cluster link'"))
    })
}

fn addresses(words: &[&str]) -> Result<std::collections::HashMap<String, String>, Error> {
    words
        .iter()
        .map(|word| {
            let parsed = word.split_once('=').and_then(|(node, address)| {
                let ip = address.parse::<IpAddr>().map(|ip| SocketAddr::new(ip, DEFAULT_PORT));
                Some((node.to_owned(), ip.or_else(|_| address.parse()).ok()?.to_string()))
            });
            parsed.ok_or_else(|| {
                Error::Usage(format!(
                    "'{word}': give NODE=ADDRESS, with an IP address of that host"
                ))
            })
        })
        .collect()
}

/// `rota cluster link`: shows the connectivity on each link.
///
/// # Errors
/// When the daemon does not answer.
pub fn show() -> Result<(), Error> {
    let mut client = Client::connect()?;
    let mut report = client.status_with_all_links()?;
    let agreed = client.agreed()?;
    let mode = LinkMode::named(&agreed.link_mode).filter(|mode| !mode.is_passive());
    report.links.iter_mut().for_each(|link| link.used &= mode.is_none());
    let names: Vec<&str> = report.nodes.iter().map(|node| node.name.as_str()).collect();
    out_part!("{}", matrix(&names, &report.links));
    if report.links.iter().any(|link| link.used) {
        out!("* marks the link for all traffic except heartbeats, which use every link.");
    }
    if let Some(mode) = mode {
        out!("{}", said(mode));
    }
    for (link, priority) in agreed.link_priorities.into_iter().collect::<BTreeMap<_, _>>() {
        let idle = if mode.is_some() { ", which applies only with link_mode=passive" } else { "" };
        out!("Link {link} has priority {priority}{idle}.");
    }
    Ok(())
}

/// One table per link, with the round-trip time from each row's node to each column's.
fn matrix(names: &[&str], links: &[LinkReport]) -> String {
    let mut by_link: BTreeMap<u8, BTreeMap<(&str, &str), &LinkReport>> = BTreeMap::new();
    for link in links {
        let pair = (link.from.as_str(), link.peer.as_str());
        by_link.entry(link.link).or_default().insert(pair, link);
    }
    let width = names.iter().map(|name| name.len()).max().unwrap_or(0).max(9) + 2;
    let mut out = String::new();
    for (link, pairs) in by_link {
        let heads: String = names.iter().map(|name| format!("{name:<width$}")).collect();
        out += &format!("{:<width$}{}\n", format!("Link {link}"), heads.trim_end());
        for from in names {
            let cells = names.iter().map(|to| {
                let cell = if from == to { "-".to_owned() } else { cell(pairs.get(&(*from, *to))) };
                format!("{cell:<width$}")
            });
            out += &format!("{from:<width$}{}\n", cells.collect::<String>().trim_end());
        }
    }
    out
}

fn cell(link: Option<&&LinkReport>) -> String {
    match link {
        None => "?".to_owned(),
        Some(link) if !link.up => "down".to_owned(),
        Some(link) => {
            let micros = link.round_trip_us.unwrap_or_default();
            let used = if link.used { "*" } else { "" };
            format!("{}.{:02} ms{used}", micros / 1000, micros % 1000 / 10)
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn link(from: &str, peer: &str, up: bool) -> LinkReport {
        LinkReport {
            from: from.into(),
            peer: peer.into(),
            link: 0,
            up,
            state: "heard".into(),
            used: true,
            round_trip_us: Some(1_230),
            loss_here_permille: 0,
            loss_there_permille: 0,
            longest_silence_ms: None,
        }
    }

    #[test]
    fn matrix_distinguishes_down_links_from_unknown_ones() {
        let links = [link("n1", "n2", true), link("n1", "n3", false)];
        let table = matrix(&["n1", "n2", "n3"], &links);
        let rows: Vec<Vec<&str>> =
            table.lines().map(|line| line.split_whitespace().collect()).collect();
        assert_eq!(rows[0], ["Link", "0", "n1", "n2", "n3"]);
        assert_eq!(rows[1], ["n1", "-", "1.23", "ms*", "down"]);
        assert_eq!(rows[2], ["n2", "?", "-", "?"]);
    }

    #[test]
    fn link_priority_is_the_only_accepted_option() {
        let priority = |line: &str| {
            let words: Vec<&str> = line.split(' ').collect();
            with_options(&words).ok().map(|(given, priority)| (given.len(), priority))
        };
        assert_eq!(priority("n1=10.2.0.1"), Some((1, None)));
        assert_eq!(priority("n1=10.2.0.1 options link_priority=5"), Some((1, Some(5))));
        assert_eq!(priority("options link_priority="), Some((0, Some(0))));
        for odd in ["", " link_priority=256", " transport=sctp", " link_priority=1 mcastport=1"] {
            assert_eq!(priority(&format!("options{odd}")), None, "{odd}");
        }
    }

    #[test]
    fn several_links_are_removed_only_if_all_are_removable() {
        let go = |links: [u32; 2], in_use: &[u32]| {
            can_go_together(&links.into(), &in_use.iter().copied().collect()).is_ok()
        };
        assert!(go([0, 1], &[0, 1, 2]) && !go([0, 1], &[0, 1]) && !go([0, 5], &[0, 1, 2]));
    }

    #[test]
    fn addresses_are_given_by_node() {
        let given = addresses(&["n1=10.2.0.1", "n2=[fd00::2]:7000"]).expect("good words");
        assert_eq!(given["n1"], "10.2.0.1:7610");
        assert_eq!(given["n2"], "[fd00::2]:7000");
        for odd in ["10.2.0.1", "n1=host", "options"] {
            assert!(addresses(&[odd]).is_err(), "{odd}");
        }
    }
}
