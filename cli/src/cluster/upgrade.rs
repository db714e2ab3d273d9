//! `rota upgrade status`: what each node's program understands, and who holds the cluster back.

use rota_node::level::STAYS;
use rota_wire::admin::{AgreedReply, NodeLevel};

use crate::client::Client;
use crate::commands::Words;
use crate::error::Error;

/// Shows it, for people or for programs.
///
/// # Errors
/// When the daemon does not answer.
pub fn status(words: &Words<'_>) -> Result<(), Error> {
    let show = match words.value("--output-format").unwrap_or("text") {
        "text" => text,
        "json" => json,
        other => return Err(Error::Usage(format!("--output-format {other}: give text or json"))),
    };
    out!("{}", show(&Client::connect()?.agreed()?));
    Ok(())
}

/// The highest level that any member has.
fn newest(agreed: &AgreedReply) -> u32 {
    agreed.nodes.iter().filter_map(|node| node.level).max().unwrap_or_default()
}

/// Who keeps the cluster below that: older programs, and whoever is not there to say what it has.
fn holding_back(agreed: &AgreedReply) -> Vec<&str> {
    let newest = newest(agreed);
    let is_behind = |node: &&NodeLevel| node.level != Some(newest) && agreed.level < newest;
    agreed.nodes.iter().filter(is_behind).map(|node| node.name.as_str()).collect()
}

fn text(agreed: &AgreedReply) -> String {
    let (level, newest) = (agreed.level, newest(agreed));
    let mut lines = vec![format!("The cluster works at level {level}.")];
    let width = agreed.nodes.iter().map(|node| node.name.len()).max().unwrap_or_default();
    lines.extend(agreed.nodes.iter().map(|node| {
        let has = match node.level {
            Some(level) => format!("level {level}"),
            None if node.member => "has not said its level".to_owned(),
            None => "is away".to_owned(),
        };
        format!("  {:<width$}  {has}", node.name)
    }));
    let behind = holding_back(agreed);
    lines.push(match behind.is_empty() {
        true => "Nobody holds it back.".to_owned(),
        false => format!(
            "Level {newest} waits for {}: install the newer Rota there, and start it if it is away.",
            behind.join(", ")
        ),
    });
    if level >= STAYS {
        lines.push(format!("Hosts can go back to a Rota of level {level}, and to no older one."));
    }
    if !agreed.quorum {
        lines.push("There is no quorum here: this is how it was when there was one.".to_owned());
    }
    lines.join("\n")
}

fn json(agreed: &AgreedReply) -> String {
    let node = |node: &NodeLevel| serde_json::json!({ "name": node.name, "level": node.level, "member": node.member });
    let all = serde_json::json!({
        "level": agreed.level,
        "quorum": agreed.quorum,
        "held_back_by": holding_back(agreed),
        "nodes": agreed.nodes.iter().map(node).collect::<Vec<_>>(),
    });
    format!("{all:#}")
}

#[cfg(test)]
mod tests {
    use super::*;

    fn at(level: u32, nodes: [Option<u32>; 3]) -> AgreedReply {
        let node = |(n, level): (u8, Option<u32>)| NodeLevel {
            name: format!("n{n}"),
            level,
            member: level.is_some(),
        };
        AgreedReply { level, nodes: (1..).zip(nodes).map(node).collect(), ..AgreedReply::default() }
    }

    #[test]
    fn who_is_older_or_away_holds_the_cluster_back_until_it_has_gone_on() {
        assert_eq!(holding_back(&at(12, [Some(14), Some(13), None])), ["n2", "n3"]);
        assert_eq!(holding_back(&at(14, [Some(14), Some(14), None])), [""; 0]);
    }
}
