//! `rota history undo NUMBER`: reverts one change and keeps later ones.

use std::collections::BTreeSet;
use std::io::{IsTerminal, Write};

use rota_cib::change::{Author, Change, Configure, apply};
use rota_cib::node::{Node, NodeKind};
use rota_cib::{Cib, Config, Text};
use rota_client::client::{Client, OpHistory};
use rota_client::command::Command;
use rota_client::transaction::merge::{MergeError, merge};
use rota_client::{out, out_part};
use rota_edit::args::CommandArgs;
use rota_edit::document::diff;
use rota_edit::error::Error;
use rota_edit::preview_transition;
use rota_status::history::{ConfigChange, HistoryEvent, RecordPosition};
use rota_types::WallTime;

use super::linked_commits::command_key;
use super::{parse_entry_number, read_records};
use crate::commands::cib::check_fencing_preserved;

/// The commands of this module.
pub const COMMANDS: &[Command] = &[Command::new(
    "history undo",
    "NUMBER [--dry-run] [--yes] [--force] [--wait[=TIME]]",
    "Revert one change and keep the later ones",
    undo,
)];

/// A configuration change, with the full configuration before and after it.
pub(super) struct ChangeSnapshot {
    change: ConfigChange,
    pub before: Config,
    pub after: Config,
}

/// The configuration as it was after a record.
pub fn config_after_entry(
    client: &mut Client,
    entry: RecordPosition,
    current: &Cib,
) -> Result<Config, Error> {
    let mut later = read_config_changes(client, entry, entry)?;
    later.retain(|(position, _)| *position > entry);
    rewind_config(current, &later, |_| false).map(|(config, _)| config)
}

/// Reads the configuration changes since `from`. Fails if this node's history does not reach `entry` yet.
fn read_config_changes(
    client: &mut Client,
    from: RecordPosition,
    entry: RecordPosition,
) -> Result<Vec<(RecordPosition, ConfigChange)>, Error> {
    let records = read_records(client, from)?;
    if records.last().is_none_or(|(last, _)| *last < entry) {
        return Err(Error::Refused(format!(
            "this node's history has no entry {entry} yet; 'rota history' lists the entries"
        )));
    }
    let changes = records.into_iter().filter_map(|(position, record)| match record.what {
        HistoryEvent::Configured(change) => Some((position, *change)),
        _ => None,
    });
    Ok(changes.collect())
}

/// Reverts `changes` on a copy of the configuration. Returns the result, and snapshots of the changes that
/// `is_selected` accepts, newest first.
pub(super) fn rewind_config(
    current: &Cib,
    changes: &[(RecordPosition, ConfigChange)],
    is_selected: impl Fn(&ConfigChange) -> bool,
) -> Result<(Config, Vec<ChangeSnapshot>), Error> {
    let version = current.header.version;
    let (mut config, mut at, mut steps) =
        (current.config.clone(), (version.admin_epoch, version.epoch), Vec::new());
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
        (config, at) = (apply_edits(config, &change.back)?, change.from);
        steps.extend(after.map(|after| ChangeSnapshot {
            change: change.clone(),
            before: config.clone(),
            after,
        }));
    }
    Ok((config, steps))
}

/// The current configuration after reverting every commit of the command that entry `number` belongs to.
fn revert_command(
    client: &mut Client,
    number: RecordPosition,
    current: &Cib,
) -> Result<Config, Error> {
    let all = read_config_changes(client, RecordPosition::default(), number)?;
    let Some((_, named)) = all.iter().find(|(position, _)| *position == number) else {
        return Err(Error::Refused(format!(
            "history entry {number} is not a change of the CIB configuration; 'rota history --changes' lists the \
             entries that are. To revert cluster timing, links or a rename, use the 'rota cluster' commands"
        )));
    };
    let command = command_key(named);
    let Some(first) =
        all.iter().rposition(|(position, change)| *position <= number && change.to == command.0)
    else {
        return Err(Error::Refused(format!(
            "cannot undo history entry {number}: part of that change is missing from this node's history; run the \
             undo on another node"
        )));
    };
    let (_, steps) =
        rewind_config(current, &all[first..], |change| command_key(change) == command)?;
    let mut cib = current.clone();
    for ChangeSnapshot { change, before, after } in steps {
        let later = all[first..].iter().filter(|(_, other)| other.to > change.to);
        check_no_redacted_password(
            &change,
            &Vec::from_iter(later.map(|(_, other)| other.clone())),
        )?;
        cib.config = merge(&after, &before, &cib).map_err(|error| {
            Error::Refused(match error {
                MergeError::Both(ids) => format!(
                    "change {number} cannot be undone alone: later changes also affect {ids}. \
                     Revert those first, newest first; 'rota history --changes' lists them"
                ),
                MergeError::Refused(reason) => {
                    format!("change {number} cannot be undone: {reason}")
                }
            })
        })?;
    }
    Ok(cib.config)
}

fn apply_edits(config: Config, edits: &[rota_cib::change::Edit]) -> Result<Config, Error> {
    let mut cib = Cib { config, ..Cib::default() };
    let request = Configure { edits: edits.to_vec(), force: true, ..Configure::default() };
    apply(&mut cib, &Change::Configure(request), WallTime::default()).map_err(|refused| {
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
pub fn undo(args: &CommandArgs<'_>) -> Result<(), Error> {
    let [number] = args.positionals() else {
        return Err(Error::Usage("rota history undo NUMBER".to_owned()));
    };
    let entry = parse_entry_number(number)?;
    let mut client = Client::connect()?;
    let (current, _) = client.cib_and_local_node(OpHistory::Include)?;
    client.set_write_timeout(args.wait_timeout()?);
    let config = revert_command(&mut client, entry, &current)?;
    if config == current.config {
        out!(
            "Nothing to undo: later changes have reverted change {number}, or have deleted or renamed what it created."
        );
        return Ok(());
    }
    check_members_unchanged(&current.config, &config)?;
    out!("This would be changed:");
    out_part!("{}", diff::render_config_diff(&current.config, &config));
    out_part!(
        "{}",
        preview_transition(
            &current,
            &config,
            rota_client::host::clock::now(),
            rota_client::host::clock::zone()
        )
    );
    if args.has_option("--dry-run") {
        return Ok(());
    }
    check_fencing_preserved(&current, &config, args.has_option("--force"))?;
    if !(args.has_option("--yes") || prompt_confirmation()?) {
        return Err(Error::Refused("cancelled; nothing was changed".to_owned()));
    }
    let wait = rota_client::transaction::prepare_wait(&mut client, args)?;
    let request = Configure {
        base: Some(current.header.version),
        edits: rota_cib::change::diff(&current.config, &config),
        force: args.has_option("--force"),
        author: Author {
            client: format!("rota history undo {number}").into(),
            ..Author::default()
        },
    };
    client.commit_change(&Change::Configure(request))?;
    out!("Change {number} was undone.");

    wait(&mut client)
}

/// Refuses an undo that needs a redacted password: the fence device would keep its new password, which would not work
/// with the restored address.
fn check_no_redacted_password(change: &ConfigChange, later: &[ConfigChange]) -> Result<(), Error> {
    let devices = change.unrevertible_devices(later.iter());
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
fn check_members_unchanged(current: &Config, after: &Config) -> Result<(), Error> {
    // Ignore remote nodes: they are ordinary configuration, so changes to them can be undone.
    let is_member = |node: &&Node| node.kind != Some(NodeKind::Remote);
    let names = |config: &Config| -> BTreeSet<Text> {
        config.nodes.iter().filter(is_member).map(|node| node.uname.clone()).collect()
    };
    if names(current) == names(after) {
        return Ok(());
    }
    Err(Error::Refused(
        "this change added or removed a node, and cannot be undone: use 'rota cluster join' or \
         'rota cluster node remove'"
            .to_owned(),
    ))
}

/// Asks for confirmation. Fails without a terminal.
fn prompt_confirmation() -> Result<bool, Error> {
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

    fn config_with_nodes(text: &str) -> Config {
        let text = format!("<cib><configuration><nodes>{text}</nodes></configuration></cib>");
        rota_cib::xml::read(text.as_bytes()).expect("a Cib").config
    }

    #[test]
    fn membership_changes_cannot_be_undone() {
        let current = config_with_nodes("<node id='1' uname='n1'/><node id='4' uname='n4'/>");
        let refused =
            check_members_unchanged(&current, &config_with_nodes("<node id='1' uname='n1'/>"))
                .unwrap_err();
        assert!(refused.to_string().contains("rota cluster node remove"), "{refused}");
        let other = "<node id='1' uname='n1'><instance_attributes id='i'><nvpair id='s' name='standby' \
                     value='on'/></instance_attributes></node><node id='4' uname='n4'/>\
                     <node id='r' uname='r' type='remote'/>";
        assert!(check_members_unchanged(&current, &config_with_nodes(other)).is_ok());
    }
}
