//! Help and the manual page.

use rota_client::command::{Command, CommandTarget};
use rota_client::out_part;
use rota_edit::args::{self, GroupDescriptions, Syntax};
use rota_edit::error::{Error, UserError, codes};

use super::syntaxes;

const GROUPS: &GroupDescriptions = &[
    ("cluster", "Create and manage the cluster, its nodes and its links"),
    ("cluster rolling", "Patch or reboot the nodes one at a time"),
    ("cluster node", "Add, remove and rename nodes"),
    ("cluster link", "Manage the cluster networks"),
    ("cluster keys", "Manage the cluster keys"),
    ("cluster authkey", "Manage the cluster keys, in pcs syntax"),
    ("cluster config", "Show or change the membership settings"),
    ("host", "Check ssh access to other hosts"),
    ("status query", "Query the status from scripts"),
    ("resource", "Manage resources"),
    ("resource op", "Manage the operations of resources"),
    ("resource group", "Manage groups"),
    ("resource bundle", "Manage bundles of containers"),
    ("constraint", "Manage location, order, colocation and ticket constraints"),
    ("constraint colocation", "Manage colocation constraints"),
    ("constraint ticket", "Manage ticket constraints"),
    ("constraint rule", "Manage the rules of location constraints"),
    ("stonith", "Manage fence devices, and fence nodes"),
    ("stonith op", "Manage the operations of fence devices"),
    ("stonith level", "Manage fencing levels"),
    ("stonith watchdog", "List and test this host's watchdog devices"),
    ("node", "Manage standby, maintenance and node attributes"),
    ("property", "Manage cluster properties"),
    ("config", "Show, back up and restore the configuration"),
    ("tag", "Manage tags"),
    ("quorum", "Show and configure the quorum"),
    ("quorum device", "Manage the tie-breaker of a two-node cluster"),
    ("arbiter", "Run a tie-breaker service for two-node clusters"),
    ("upgrade", "Show and finalize a rolling upgrade"),
    ("acl", "Manage access control lists"),
    ("acl role", "Manage ACL roles"),
    ("acl user", "Manage ACL users"),
    ("acl group", "Manage ACL groups"),
    ("acl permission", "Manage the permissions of ACL roles"),
    ("api", "Manage access to the HTTP API"),
    ("api token", "Manage the tokens of the HTTP API"),
    ("alert", "Manage alert agents"),
    ("alert recipient", "Manage alert recipients"),
    ("cib", "Export or replace the CIB as XML"),
    ("cib element", "Manage single elements of the CIB"),
];

pub(super) const COMMANDS: &[Command] =
    &[Command::new("man", "", "Print the manual page in roff format", |_| {
        let page = args::render_man_page(command_tree())
            .map_err(|error| Error::File(error.to_string()))?;
        out_part!("{page}");
        Ok(())
    })
    .with_target(CommandTarget::Local)];

/// The documented commands, sorted by their first word.
pub fn visible_commands() -> Vec<&'static Syntax> {
    let mut all = syntaxes();
    all.retain(|syntax| syntax.is_visible());
    all.sort_by_key(|syntax| syntax.path().next());
    all
}

/// The tree of the documented commands.
pub fn command_tree() -> clap::Command {
    args::build_tree(&visible_commands(), GROUPS)
}

/// The help for the command that `topic` begins with.
pub(super) fn render(topic: &[&str]) -> Result<String, UserError> {
    if topic == ["errors"] {
        return Ok(codes::render_help());
    }
    let mut tree = command_tree();
    tree.build();
    let (command, depth) = args::deepest_subcommand(&tree, topic);
    if depth < topic.len()
        && let Err(unknown) = args::find_command(&visible_commands(), topic)
    {
        // Prefer the parser's error, which has specific advice for pcs and crmsh commands.
        let line: Vec<String> = topic.iter().map(|word| (*word).to_owned()).collect();
        return Err(args::parse(&syntaxes(), &line).err().unwrap_or(unknown));
    }
    Ok(command.clone().render_help().to_string())
}
