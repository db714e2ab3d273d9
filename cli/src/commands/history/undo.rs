//! `rota history undo NUMBER`: a change is taken back; what was changed since stays.

use std::collections::BTreeSet;
use std::io::{IsTerminal, Write};

use rota_cib::change::{Author, Change, Configure, apply};
use rota_cib::node::{Node, NodeKind};
use rota_cib::{Cib, Config, Text};
use rota_eyes::history::{Configured, Place, What};
use rota_ids::WallTime;

use super::{difference, place, read};
use crate::args::Command;
use crate::args::Words;
use crate::client::{Client, Histories};
use crate::commands::cib::keeps_fencing;
use crate::edit::consequences;
use crate::error::Error;
use crate::transaction::merge::{Unmerged, merge};

/// The commands of this module.
pub const COMMANDS: &[Command] = &[Command::new(
    "history undo",
    "NUMBER [--dry-run] [--yes] [--force] [--wait[=TIME]]",
    "Revert one change and keep the later ones",
    undo,
)];

/// The way from the present configuration back to a record.
struct Way {
    /// The configuration as it was after the record.
    after: Config,
    /// The change that the record is about, if it is one.
    change: Option<Box<Configured>>,
    /// Those that came later.
    later: Vec<Configured>,
}

/// The configuration as it was after a record.
///
/// # Errors
/// When the history does not reach back to there without a gap.
pub fn after(client: &mut Client, wanted: Place, now: &Cib) -> Result<Config, Error> {
    back_to(client, wanted, now).map(|way| way.after)
}

fn back_to(client: &mut Client, wanted: Place, now: &Cib) -> Result<Way, Error> {
    let mut later = Vec::new();
    let version = now.header.version;
    let (mut config, mut at) = (now.config.clone(), (version.admin_epoch, version.epoch));
    let records = read(client, wanted)?;
    if records.is_empty() {
        return Err(Error::Refused(format!("this node's history has no {wanted} yet")));
    }
    for (place, record) in records.into_iter().rev() {
        let What::Configured(change) = record.what else { continue };
        if change.to != at {
            return Err(Error::Refused(format!(
                "the history of this node has a gap: it knows version {}.{} and next {}.{}; ask \
                 another node",
                change.to.0, change.to.1, at.0, at.1
            )));
        }
        if place == wanted {
            return Ok(Way { after: config, change: Some(change), later });
        }
        config = edited(config, &change.back)?;
        at = change.from;
        later.push(*change);
    }
    Ok(Way { after: config, change: None, later })
}

fn edited(config: Config, edits: &[rota_cib::change::Edit]) -> Result<Config, Error> {
    let mut cib = Cib { config, ..Cib::default() };
    let asked = Configure { edits: edits.to_vec(), force: true, ..Configure::default() };
    apply(&mut cib, &Change::Configure(asked), WallTime::default())
        .map_err(|refused| Error::Refused(format!("the history does not fit: {refused}")))?;
    Ok(cib.config)
}

/// Runs `rota history undo NUMBER`.
///
/// # Errors
/// When it is no change, or what it changed has been changed again since.
pub fn undo(words: &Words<'_>) -> Result<(), Error> {
    let [number] = words.words() else {
        return Err(Error::Usage("rota history undo NUMBER".to_owned()));
    };
    let wanted = place(number)?;
    let mut client = Client::connect()?;
    let (now, _) = client.cib_and_name(Histories::Wanted)?;
    let Way { after, change, later } = back_to(&mut client, wanted, &now)?;
    let Some(change) = change else {
        return Err(Error::Refused(format!(
            "{number} is no change of the configuration of resources and nodes; 'rota history --changes' lists them. \
             Timing, links and names, which it lists as well, are set again with 'rota cluster'"
        )));
    };
    needs_no_hidden_password(&change, &later)?;
    let before = edited(after.clone(), &change.back)?;
    let config = merge(&after, &before, &now).map_err(|error| match error {
        Unmerged::Both(ids) => Error::Refused(format!(
            "{number} cannot be taken back alone: later changes are about {ids}, too. Take those back first, the \
             newest first; 'rota history --changes' lists them"
        )),
        Unmerged::Refused(why) => Error::Refused(format!("{number} cannot be taken back: {why}")),
    })?;
    if config == now.config {
        out!("Nothing of {number} is left to take back.");
        return Ok(());
    }
    keeps_members(&now.config, &config)?;
    out!("This would be changed:");
    out_part!("{}", difference::of_configs(&now.config, &config));
    out_part!("{}", consequences(&now, &config, crate::host::clock::now()));
    if words.has("--dry-run") {
        return Ok(());
    }
    keeps_fencing(&now, &config, words.has("--force"))?;
    if !(words.has("--yes") || is_wanted()?) {
        return Ok(());
    }
    let asked = Configure {
        base: Some(now.header.version),
        edits: rota_cib::change::diff(&now.config, &config),
        force: words.has("--force"),
        author: Author {
            client: format!("rota history undo {number}").into(),
            ..Author::default()
        },
    };
    client.change(&Change::Configure(asked))?;
    out!("{number} is taken back.");
    if config.all_primitives().count() > now.config.all_primitives().count() {
        out!(
            "What was stopped before it was deleted is back disabled: 'rota resource enable ID' starts it."
        );
    }
    crate::transaction::wait_if_asked(&mut client, words)
}

/// Behind a veil there is the present password: with an old address it would open nothing.
fn needs_no_hidden_password(change: &Configured, later: &[Configured]) -> Result<(), Error> {
    let devices = change.beyond_the_veil(later.iter());
    if devices.is_empty() {
        return Ok(());
    }
    let devices: Vec<&str> = devices.iter().map(Text::as_str).collect();
    Err(Error::Refused(format!(
        "the password of {} was another one before, and only root sees it: ask as root",
        devices.join(", ")
    )))
}

/// The cluster puts right at once whatever the configuration says of its members: it would be no way back.
fn keeps_members(now: &Config, after: &Config) -> Result<(), Error> {
    // Remote nodes are what people write.
    let is_member = |node: &&Node| node.kind != Some(NodeKind::Remote);
    let names = |config: &Config| -> BTreeSet<Text> {
        config.nodes.iter().filter(is_member).map(|node| node.uname.clone()).collect()
    };
    if names(now) == names(after) {
        return Ok(());
    }
    Err(Error::Refused(
        "it is about who belongs to the cluster, and no configuration changes that: nodes come by 'rota \
         cluster join', and go by 'rota cluster node remove'"
            .to_owned(),
    ))
}

/// Asks the person in front of the terminal, if there is one.
fn is_wanted() -> Result<bool, Error> {
    if !std::io::stdin().is_terminal() {
        return Err(Error::Refused("nothing was changed; with --yes it is".to_owned()));
    }
    out_part!("Do it? [y/N] ");
    let _ = std::io::stdout().flush();
    let mut answer = String::new();
    std::io::stdin().read_line(&mut answer).map_err(|error| Error::File(error.to_string()))?;
    Ok(matches!(answer.trim(), "y" | "Y" | "yes"))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn nodes(text: &str) -> Config {
        let text = format!("<cib><configuration><nodes>{text}</nodes></configuration></cib>");
        rota_cib::xml::read(text.as_bytes()).expect("a Cib").config
    }

    /// "node n4 added" was said to be taken back, and n4 stayed.
    #[test]
    fn who_belongs_to_the_cluster_is_not_taken_back() {
        let now = nodes("<node id='1' uname='n1'/><node id='4' uname='n4'/>");
        let refused = keeps_members(&now, &nodes("<node id='1' uname='n1'/>")).unwrap_err();
        assert!(refused.to_string().contains("rota cluster node remove"), "{refused}");
        let other = "<node id='1' uname='n1'><instance_attributes id='i'><nvpair id='s' name='standby' \
                     value='on'/></instance_attributes></node><node id='4' uname='n4'/>\
                     <node id='r' uname='r' type='remote'/>";
        assert!(keeps_members(&now, &nodes(other)).is_ok());
    }
}
