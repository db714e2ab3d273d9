//! `rota history undo NUMBER`: reverts one change and keeps later ones.

use std::collections::BTreeSet;
use std::io::{IsTerminal, Write};

use rota_cib::change::{Author, Change, Configure, apply};
use rota_cib::node::{Node, NodeKind};
use rota_cib::{Cib, Config, Text};
use rota_ids::WallTime;
use rota_status::history::{Configured, Place, What};

use super::steps::command_of;
use super::{place, read};
use crate::args::Command;
use crate::args::Words;
use crate::client::{Client, Histories};
use crate::commands::cib::keeps_fencing;
use crate::document::difference;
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

/// A change with the configurations around it.
struct Step {
    change: Configured,
    before: Config,
    after: Config,
}

/// The configuration as it was after a record.
pub fn after(client: &mut Client, wanted: Place, now: &Cib) -> Result<Config, Error> {
    let mut later = changes(client, wanted, wanted)?;
    later.retain(|(place, _)| *place > wanted);
    rewind(now, &later, |_| false).map(|(config, _)| config)
}

/// The configuration changes since `from`, provided that the history has reached `wanted`.
fn changes(
    client: &mut Client,
    from: Place,
    wanted: Place,
) -> Result<Vec<(Place, Configured)>, Error> {
    let records = read(client, from)?;
    if records.last().is_none_or(|(last, _)| *last < wanted) {
        return Err(Error::Refused(format!(
            "this node's history has no entry {wanted} yet; 'rota history' lists the entries"
        )));
    }
    let changes = records.into_iter().filter_map(|(place, record)| match record.what {
        What::Configured(change) => Some((place, *change)),
        _ => None,
    });
    Ok(changes.collect())
}

/// The configuration before all of `changes`, and the selected ones, newest first.
fn rewind(
    now: &Cib,
    changes: &[(Place, Configured)],
    is_selected: impl Fn(&Configured) -> bool,
) -> Result<(Config, Vec<Step>), Error> {
    let version = now.header.version;
    let (mut config, mut at, mut steps) =
        (now.config.clone(), (version.admin_epoch, version.epoch), Vec::new());
    for (_, change) in changes.iter().rev() {
        if change.to != at {
            let ((a, b), (c, d)) = (change.to, at);
            return Err(Error::Refused(format!(
                "this node's history has a gap between configuration versions {a}.{b} and \
                 {c}.{d}, so the earlier configuration cannot be reconstructed here; run the \
                 command on another node"
            )));
        }
        let after = is_selected(change).then(|| config.clone());
        (config, at) = (edited(config, &change.back)?, change.from);
        steps.extend(after.map(|after| Step {
            change: change.clone(),
            before: config.clone(),
            after,
        }));
    }
    Ok((config, steps))
}

/// The current configuration without any step of the command that `number` belongs to.
fn reverted(client: &mut Client, number: Place, now: &Cib) -> Result<Config, Error> {
    let all = changes(client, Place::default(), number)?;
    let Some((_, named)) = all.iter().find(|(place, _)| *place == number) else {
        return Err(Error::Refused(format!(
            "history entry {number} is not a change of the CIB configuration; 'rota history --changes' lists the \
             entries that are. To revert cluster timing, links or a rename, use the 'rota cluster' commands"
        )));
    };
    let command = command_of(named);
    let Some(first) =
        all.iter().rposition(|(place, change)| *place <= number && change.to == command.0)
    else {
        return Err(Error::Refused(format!(
            "cannot undo history entry {number}: part of that change is missing from this node's history; run the \
             undo on another node"
        )));
    };
    let (_, steps) = rewind(now, &all[first..], |change| command_of(change) == command)?;
    let mut cib = now.clone();
    for Step { change, before, after } in steps {
        let later = all[first..].iter().filter(|(_, other)| other.to > change.to);
        needs_no_hidden_password(&change, &Vec::from_iter(later.map(|(_, other)| other.clone())))?;
        cib.config = merge(&after, &before, &cib).map_err(|error| {
            Error::Refused(match error {
                Unmerged::Both(ids) => format!(
                    "change {number} cannot be undone alone: later changes also affect {ids}. \
                     Revert those first, newest first; 'rota history --changes' lists them"
                ),
                Unmerged::Refused(why) => format!("change {number} cannot be undone: {why}"),
            })
        })?;
    }
    Ok(cib.config)
}

fn edited(config: Config, edits: &[rota_cib::change::Edit]) -> Result<Config, Error> {
    let mut cib = Cib { config, ..Cib::default() };
    let asked = Configure { edits: edits.to_vec(), force: true, ..Configure::default() };
    apply(&mut cib, &Change::Configure(asked), WallTime::default()).map_err(|refused| {
        Error::Refused(format!(
            "could not apply a configuration change that is recorded in the history: {refused}"
        ))
    })?;
    Ok(cib.config)
}

/// Runs `rota history undo NUMBER`.
///
/// # Errors
/// When the entry is not a configuration change, or conflicts with a later one.
pub fn undo(words: &Words<'_>) -> Result<(), Error> {
    let [number] = words.words() else {
        return Err(Error::Usage("rota history undo NUMBER".to_owned()));
    };
    let wanted = place(number)?;
    let mut client = Client::connect()?;
    let (now, _) = client.cib_and_name(Histories::Wanted)?;
    client.set_write_timeout(words.wait()?);
    let config = reverted(&mut client, wanted, &now)?;
    if config == now.config {
        out!(
            "Nothing to undo: later changes have reverted change {number}, or have deleted or renamed what it created."
        );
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
        return Err(Error::Refused("cancelled; nothing was changed".to_owned()));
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
    out!("Change {number} was undone.");

    crate::transaction::wait_if_asked(&mut client, words)
}

/// Refuses to revert a redacted password: the current one would stay, and would not work with the old address.
fn needs_no_hidden_password(change: &Configured, later: &[Configured]) -> Result<(), Error> {
    let devices = change.beyond_the_veil(later.iter());
    if devices.is_empty() {
        return Ok(());
    }
    let devices: Vec<&str> = devices.iter().map(Text::as_str).collect();
    Err(Error::Refused(format!(
        "the password of {} was changed, and only root can read the old password from the \
         history: run the command as root",
        devices.join(", ")
    )))
}

/// Refuses to revert a change of the member list, which the cluster would restore at once.
fn keeps_members(now: &Config, after: &Config) -> Result<(), Error> {
    // Remote nodes are ordinary configuration.
    let is_member = |node: &&Node| node.kind != Some(NodeKind::Remote);
    let names = |config: &Config| -> BTreeSet<Text> {
        config.nodes.iter().filter(is_member).map(|node| node.uname.clone()).collect()
    };
    if names(now) == names(after) {
        return Ok(());
    }
    Err(Error::Refused(
        "this change added or removed a node, and cannot be undone: use 'rota cluster join' or \
         'rota cluster node remove'"
            .to_owned(),
    ))
}

/// Asks for confirmation. Fails without a terminal.
fn is_wanted() -> Result<bool, Error> {
    if !std::io::stdin().is_terminal() {
        return Err(Error::Refused(
            "nothing was changed, because there is no terminal on which to ask for confirmation; \
             confirm with --yes"
                .to_owned(),
        ));
    }
    out_part!("Apply this change? [y/N] ");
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

    #[test]
    fn membership_changes_cannot_be_undone() {
        let now = nodes("<node id='1' uname='n1'/><node id='4' uname='n4'/>");
        let refused = keeps_members(&now, &nodes("<node id='1' uname='n1'/>")).unwrap_err();
        assert!(refused.to_string().contains("rota cluster node remove"), "{refused}");
        let other = "<node id='1' uname='n1'><instance_attributes id='i'><nvpair id='s' name='standby' \
                     value='on'/></instance_attributes></node><node id='4' uname='n4'/>\
                     <node id='r' uname='r' type='remote'/>";
        assert!(keeps_members(&now, &nodes(other)).is_ok());
    }
}
