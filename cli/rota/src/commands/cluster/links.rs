//! `rota cluster link …`: shows and changes the links of a running cluster.

use std::collections::{BTreeMap, BTreeSet};
use std::net::{IpAddr, SocketAddr};

use rota_client::client::Client;
use rota_client::command::Command;
use rota_client::host::config_directory;
use rota_client::{out, out_part};
use rota_edit::args::CommandArgs;
use rota_edit::error::Error;
use rota_protocol::cluster_settings::{ClusterSetting, LinkMode};
use rota_protocol::request::ClientRequest;
use rota_settings::DEFAULT_PORT;
use rota_status::LinkReport;

/// The commands of this module.
pub const COMMANDS: &[Command] = &[
    Command::new("cluster link [show]", "", "Show the state and latency of each link", |_| {
        show_links()
    }),
    Command::new(
        "cluster link add",
        "NODE=ADDRESS… [options link_priority=N]",
        "Add a link, with one address per node",
        add_link,
    ),
    Command::new("cluster link remove|delete", "LINK…", "Remove links", remove_links),
    Command::new(
        "cluster link update",
        "LINK [NODE=ADDRESS]… [options link_priority=N]",
        "Change a link's addresses or priority\n\nChanging addresses needs a second link. The \
         working link with the highest priority is used.",
        update_link,
    ),
];

/// The advice for unsupported link options.
pub(super) const LINK_OPTIONS_ADVICE: &str = "heartbeats use all links, encrypted; other traffic follows 'rota cluster config \
     update transport link_mode=passive|active|rr'. To prefer a link: rota cluster link update LINK options \
     link_priority=N. To keep the cluster off a network: rota cluster link remove LINK";

/// `rota cluster link add NODE=ADDRESS… [options link_priority=N]`
///
/// # Errors
/// When a node cannot use its address, or is offline.
pub fn add_link(args: &CommandArgs<'_>) -> Result<(), Error> {
    let (given, priority) = split_priority_option(args.positionals())?;
    let addresses = parse_node_addresses(given)?;
    // The new link gets the lowest free number.
    let before = priority.map(|_| links_in_use()).transpose()?.unwrap_or_default();
    let link = (0..=u8::MAX.into()).find(|link| !before.contains(link)).unwrap_or_default();
    Client::connect()?.change_link(None, addresses)?;
    priority.map_or(Ok(()), |priority| set_link_priority(link, priority))?;
    show_links()
}

/// `rota cluster link remove LINK…`
///
/// # Errors
/// When a link to remove is the last one, or the only working link between two nodes.
pub fn remove_links(args: &CommandArgs<'_>) -> Result<(), Error> {
    if args.positionals().is_empty() {
        return Err(Error::Usage("rota cluster link remove LINK…".to_owned()));
    }
    let links: BTreeSet<u32> =
        args.positionals().iter().map(|w| parse_link_number(w)).collect::<Result<_, _>>()?;
    if links.len() > 1 {
        check_removable(&links, &links_in_use()?)?;
    }
    for link in links {
        Client::connect()?.change_link(Some(link), [])?;
        out!("Link {link} is no longer used.");
    }
    Ok(())
}

/// Checks all links first: they are removed one by one, and a later refusal would leave the command half done.
fn check_removable(links: &BTreeSet<u32>, in_use: &BTreeSet<u32>) -> Result<(), Error> {
    let reason = match links.difference(in_use).next() {
        Some(link) => format!("there is no link {link}"),
        None if links == in_use => "the last link cannot be removed".to_owned(),
        None => return Ok(()),
    };
    Err(Error::Refused(format!("{reason}. Nothing was changed")))
}

fn links_in_use() -> Result<BTreeSet<u32>, Error> {
    let roster = config_directory(None).roster()?;
    let links = roster.members.iter().flat_map(super::members::numbered_links);
    Ok(links.filter_map(|(link, _)| link.try_into().ok()).collect())
}

/// `rota cluster link update LINK [NODE=ADDRESS]… [options link_priority=N]`
///
/// # Errors
/// As [`add_link`] and [`remove_links`].
pub fn update_link(args: &CommandArgs<'_>) -> Result<(), Error> {
    let Some((link, rest)) = args.positionals().split_first().filter(|(_, rest)| !rest.is_empty())
    else {
        return Err(Error::Usage(
            "rota cluster link update LINK [NODE=ADDRESS]… [options link_priority=N]".to_owned(),
        ));
    };
    let (link, (given, priority)) = (parse_link_number(link)?, split_priority_option(rest)?);
    // An empty address list would remove the link.
    if !given.is_empty() {
        let addresses = parse_node_addresses(given)?;
        Client::connect()?.change_link(Some(link), addresses)?;
    }
    priority.map_or(Ok(()), |priority| set_link_priority(link, priority))?;
    show_links()
}

/// The arguments before `options`, and the priority after it. An empty priority means 0.
fn split_priority_option<'w, 'a>(
    args: &'w [&'a str],
) -> Result<(&'w [&'a str], Option<u8>), Error> {
    let Some(at) = args.iter().position(|word| *word == "options") else {
        return Ok((args, None));
    };
    let priority = match &args[at + 1..] {
        ["link_priority="] => Some(0),
        [word] => word.strip_prefix("link_priority=").and_then(|number| number.parse().ok()),
        _ => None,
    };
    match priority {
        Some(_) => Ok((&args[..at], priority)),
        None => Err(Error::Usage(format!(
            "'{}' is not valid: a link has one option, link_priority=0…255; {LINK_OPTIONS_ADVICE}",
            args[at..].join(" ")
        ))),
    }
}

fn set_link_priority(link: u32, priority: u8) -> Result<(), Error> {
    Client::connect()?.set_link_priority(link, priority.into())
}

/// Sets the link mode for all nodes.
///
/// # Errors
/// When the cluster refuses the link mode.
pub fn set_link_mode(client: &mut Client, mode: LinkMode) -> Result<(), Error> {
    client.submit(&ClientRequest::ChangeSetting(ClusterSetting::LinkMode(mode)))?;
    out!("{}", describe_link_mode(mode));
    Ok(())
}

fn describe_link_mode(mode: LinkMode) -> String {
    let routing = match mode {
        LinkMode::Passive => "over the working link with the highest priority",
        LinkMode::Active => "over every link too",
        LinkMode::RoundRobin => "over all links in round-robin order",
    };
    format!(
        "link_mode is {}: heartbeats use every link, and other traffic goes {routing}.",
        mode.name()
    )
}

fn parse_link_number(arg: &str) -> Result<u32, Error> {
    arg.parse::<u8>().map(u32::from).map_err(|_| {
        Error::Usage(format!("'{arg}' is not a valid link number; see 'rota cluster link'"))
    })
}

fn parse_node_addresses(args: &[&str]) -> Result<std::collections::HashMap<String, String>, Error> {
    args.iter()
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
pub fn show_links() -> Result<(), Error> {
    let mut client = Client::connect()?;
    let mut report = client.status_with_all_links()?;
    let cluster_settings = client.cluster_settings()?;
    let mode = LinkMode::from_name(&cluster_settings.link_mode).filter(|mode| !mode.is_passive());
    report.links.iter_mut().for_each(|link| link.used &= mode.is_none());
    let names: Vec<&str> = report.nodes.iter().map(|node| node.name.as_str()).collect();
    out_part!("{}", render_link_matrix(&names, &report.links));
    if report.links.iter().any(|link| link.used) {
        out!("* marks the link for all traffic except heartbeats, which use every link.");
    }
    if let Some(mode) = mode {
        out!("{}", describe_link_mode(mode));
    }
    for (link, priority) in cluster_settings.link_priorities.into_iter().collect::<BTreeMap<_, _>>()
    {
        let note = if mode.is_some() { ", which applies only with link_mode=passive" } else { "" };
        out!("Link {link} has priority {priority}{note}.");
    }
    Ok(())
}

/// One table per link, with the round-trip time from each row's node to each column's.
fn render_link_matrix(names: &[&str], links: &[LinkReport]) -> String {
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
                let cell = if from == to {
                    "-".to_owned()
                } else {
                    render_link_cell(pairs.get(&(*from, *to)))
                };
                format!("{cell:<width$}")
            });
            out += &format!("{from:<width$}{}\n", cells.collect::<String>().trim_end());
        }
    }
    out
}

fn render_link_cell(link: Option<&&LinkReport>) -> String {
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

    fn link_report(from: &str, peer: &str, up: bool) -> LinkReport {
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
        let links = [link_report("n1", "n2", true), link_report("n1", "n3", false)];
        let table = render_link_matrix(&["n1", "n2", "n3"], &links);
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
            split_priority_option(&words).ok().map(|(given, priority)| (given.len(), priority))
        };
        assert_eq!(priority("n1=10.2.0.1"), Some((1, None)));
        assert_eq!(priority("n1=10.2.0.1 options link_priority=5"), Some((1, Some(5))));
        assert_eq!(priority("options link_priority="), Some((0, Some(0))));
        for invalid in ["", " link_priority=256", " transport=sctp", " link_priority=1 mcastport=1"]
        {
            assert_eq!(priority(&format!("options{invalid}")), None, "{invalid}");
        }
    }

    #[test]
    fn several_links_are_removed_only_if_all_are_removable() {
        let is_removable = |links: [u32; 2], in_use: &[u32]| {
            check_removable(&links.into(), &in_use.iter().copied().collect()).is_ok()
        };
        assert!(
            is_removable([0, 1], &[0, 1, 2])
                && !is_removable([0, 1], &[0, 1])
                && !is_removable([0, 5], &[0, 1, 2])
        );
    }

    #[test]
    fn addresses_are_given_by_node() {
        let given =
            parse_node_addresses(&["n1=10.2.0.1", "n2=[fd00::2]:7000"]).expect("good words");
        assert_eq!(given["n1"], "10.2.0.1:7610");
        assert_eq!(given["n2"], "[fd00::2]:7000");
        for invalid in ["10.2.0.1", "n1=host", "options"] {
            assert!(parse_node_addresses(&[invalid]).is_err(), "{invalid}");
        }
    }
}
