//! `rota cluster cib`, `cluster cib-push` and `rota cib query`, `replace`: the configuration as XML.

mod scope;
mod staleness;

use std::io::Write;

use rota_cib::change::{Author, Change, ReplaceConfig, Rules, apply_with};
use rota_cib::node::{Node, NodeKind};
use rota_cib::nvset::{NvPair, NvSet};
use rota_cib::{Cib, Config, xml};
use rota_client::agents::HostAgents;
use rota_client::client::{Client, OpHistory};
use rota_client::command::Command;
use rota_client::host::files::write_private;
use rota_client::host::input;
use rota_client::transaction::merge::merge;
use rota_edit::args::CommandArgs;
use rota_edit::deployment_checks::unusable_settings;
use rota_edit::document::{limits, schema};
use rota_edit::error::Error;
use rota_edit::{Context, REDACTED, describe_change, disable_fencing_refusal, lint};

use crate::commands::cib::scope::Scope;
use crate::commands::cib::staleness::Export;
use rota_cib::dom::Element;

/// The commands of this module.
pub const COMMANDS: &[Command] = &[
    Command::new(
        "cluster cib",
        "[FILE] [scope=SCOPE | --config]",
        "Export the CIB as XML\n\nSCOPE is a section, such as resources, constraints or nodes.",
        query,
    ),
    Command::new(
        "cluster cib-push",
        "FILE [diff-against=FILE | scope=SCOPE | --config] [--force] [--wait[=TIME]] [--dry-run]",
        "Replace the configuration with that of a file\n\nWith diff-against=, only the \
         differences between the two files are applied.",
        replace,
    ),
    Command::new("cib query", "[FILE]", "Print the CIB, or write it to a file", query),
    Command::new(
        "cib replace|push",
        "FILE [diff-against=FILE] [--force] [--wait[=TIME]] [--dry-run]",
        "Replace the configuration with that of a file ('-' for standard input)",
        replace,
    ),
];

/// The maximum number of attempts when other clients change the configuration concurrently.
const MAX_ATTEMPTS: usize = 20;

/// Prints all or part of the CIB, or writes it to a file. Only the owner can read the file, because the CIB holds fence
/// device passwords.
///
/// # Errors
/// When the CIB cannot be fetched or the file cannot be written.
pub fn query(args: &CommandArgs<'_>) -> Result<(), Error> {
    let (path, scope) = match args.positionals() {
        [] => (None, None),
        [scope] if scope.starts_with("scope=") => (None, Some(*scope)),
        [path] => (Some(*path), None),
        [path, scope] => (Some(*path), Some(*scope)),
        _ => return Err(Error::Usage("rota cluster cib [FILE] [scope=SCOPE | --config]".into())),
    };
    let scope = Scope::from_args(scope, args.has_option("--config"))?;
    let mut client = Client::connect()?;
    let text = match scope {
        None => client.cib_xml()?,
        Some(scope) => scope.export_section(&client.cib()?)?.into_bytes(),
    };
    if has_redacted_secrets(&text) {
        eprintln!(
            "fence device passwords are redacted in this export; run as root to include them"
        );
    }
    match path {
        Some(path) => write_private(path, &text).map_err(|e| Error::File(format!("{path}: {e}"))),
        None => match std::io::stdout().write_all(&text) {
            // Ignore a broken pipe, which only means that the reader has exited.
            Err(error) if error.kind() != std::io::ErrorKind::BrokenPipe => {
                Err(Error::File(error.to_string()))
            }
            Ok(()) | Err(_) => Ok(()),
        },
    }
}

/// Whether a CIB has redacted passwords, and so cannot be used to recreate the cluster.
pub fn has_redacted_secrets(text: &[u8]) -> bool {
    let redacted = format!("value=\"{REDACTED}\"");
    text.windows(redacted.len()).any(|part| part == redacted.as_bytes())
}

/// Replaces the configuration with that of a file. The status section is ignored, because probes determine it.
///
/// # Errors
/// When the file is not a CIB, the cluster refuses it, or it would overwrite another client's change.
pub fn replace(args: &CommandArgs<'_>) -> Result<(), Error> {
    let usage =
        || Error::Usage("rota cluster cib-push FILE [diff-against=FILE | scope=SCOPE]".into());
    let (path, option) = match args.positionals() {
        [path] => (*path, None),
        [path, option] => (*path, Some(*option)),
        _ => return Err(usage()),
    };
    let text = read_xml_file(path)?;
    let mut client = Client::connect()?;
    let wait = rota_client::transaction::prepare_wait(&mut client, args)?;
    match option.and_then(|option| option.split_once('=')) {
        Some(("diff-against", original)) => {
            let (original, edited) =
                (parse(original, &read_xml_file(original)?)?, parse(path, &text)?);
            push_config(&mut client, args, |current| {
                Ok((merge(&original.config, &edited.config, current)?, current))
            })?;
        }
        None if option.is_none() && !args.has_option("--config") => {
            let edited = parse(path, &text)?;
            let advice = format!(
                "to push only what you changed, name the file as it was before you edited it: rota cluster \
                 cib-push {path} diff-against=ORIGINAL"
            );
            let export = Export::new(path, Some(version_label(&edited)), advice);
            push_export(&mut client, args, &export, |_| Ok(edited.config.clone()))?;
        }
        Some(("scope", _)) | None => {
            let scope = Scope::from_args(option, args.has_option("--config"))?.ok_or_else(usage)?;
            let version = scope.import_section(path, &text, &Cib::default())?.base_version;
            let advice = "export the section again and repeat your change".to_owned();
            push_export(&mut client, args, &Export::new(path, version, advice), |current| {
                Ok(scope.import_section(path, &text, current)?.config)
            })?;
        }
        Some(_) => return Err(usage()),
    }
    if args.has_option("--dry-run") {
        return Ok(());
    }
    wait(&mut client)
}

/// Commits the configuration of an exported file, unless that would overwrite another client's change.
fn push_export(
    client: &mut Client,
    args: &CommandArgs<'_>,
    export: &Export<'_>,
    build_config: impl Fn(&Cib) -> Result<Config, Error>,
) -> Result<(), Error> {
    push_config_as(client, args, &export.client_name(), |current, local_node| {
        let config = build_config(current)?;
        if args.has_option("--force") || is_initial_config(&current.config) {
            return Ok((config, current));
        }
        Ok((export.check(config, current, local_node)?, current))
    })
}

/// An XML file's content as UTF-8. `-` is standard input.
pub fn read_xml_file(path: &str) -> Result<Vec<u8>, Error> {
    input::read_xml(path)
        .map(String::into_bytes)
        .map_err(|error| Error::unreadable_file(path, &error))
}

/// Parses a CIB file.
///
/// # Errors
/// When the file is not a valid CIB or has no configuration section.
pub fn parse(path: &str, text: &[u8]) -> Result<Cib, Error> {
    let cib = xml::read(text).map_err(|error| Error::invalid_document(path, &error))?;
    let root = Element::from_xml(&String::from_utf8_lossy(text));
    let has_any = |root: Element| root.children.iter().any(|part| part.name == "configuration");
    if !root.is_ok_and(has_any) {
        return Err(Error::Document(format!(
            "file {path} contains no configuration section, so applying it would erase the \
             cluster's configuration. Nothing was changed; 'rota cluster cib FILE' exports a \
             complete CIB"
        )));
    }
    Ok(cib)
}

/// Commits the configuration that `build_config` derives from the current one. Retries after a concurrent change.
///
/// # Errors
/// When `build_config` fails, or the cluster rejects the configuration.
pub fn push_config(
    client: &mut Client,
    args: &CommandArgs<'_>,
    build_config: impl for<'c> Fn(&'c Cib) -> Result<(Config, &'c Cib), Error>,
) -> Result<(), Error> {
    push_config_as(client, args, "rota", |current, _| build_config(current))
}

/// Like [`push_config`], with the client name for the history. `build_config` also gets the local node's name.
fn push_config_as(
    client: &mut Client,
    args: &CommandArgs<'_>,
    client_name: &str,
    build_config: impl for<'c> Fn(&'c Cib, &str) -> Result<(Config, &'c Cib), Error>,
) -> Result<(), Error> {
    client.set_write_timeout(args.wait_timeout()?);
    // Catch up with the leader first: the file may have been exported on a node that is ahead of this one.
    client.catch_up()?;
    for attempt in 1..=MAX_ATTEMPTS {
        let (current, local_node) = client.cib_and_local_node(OpHistory::Omit)?;
        let (config, base) = build_config(&current, &local_node)?;
        check_replacement(&current, &config, args.has_option("--force"))?;
        let skipped_nodes = unknown_node_names(&config, &current.config);
        let warnings = lint::new_warnings(&config, &current.config);
        let request = ReplaceConfig {
            base: Some(base.header.version),
            config: Box::new(config),
            force: args.has_option("--force"),
            author: Author { client: client_name.into(), ..Author::default() },
            ..ReplaceConfig::default()
        };
        if args.has_option("--dry-run") {
            warnings.iter().for_each(|warning| eprintln!("{warning}"));
            return preview_push(client, request);
        }
        match client.commit_change(&Change::ReplaceConfig(request)) {
            Err(Error::Stale(_)) if attempt < MAX_ATTEMPTS => {}
            result => {
                result?;
                warnings.iter().for_each(|warning| eprintln!("{warning}"));
                if let Some(names) = skipped_nodes {
                    eprintln!(
                        "the configuration was applied, but these nodes are not in this cluster: {names}. Their \
                         attributes and utilization were skipped. To set those too, join the nodes and push the \
                         file again (with --force, because the file is then older than the cluster's \
                         configuration)"
                    );
                }
                return Ok(());
            }
        }
    }
    Err(Error::Refused("the change was not applied, because other clients keep changing the configuration; try again".to_owned()))
}

/// The checks for a configuration that comes from a file.
pub(super) fn check_replacement(current: &Cib, config: &Config, force: bool) -> Result<(), Error> {
    check_resources_remain(config, &current.config, force)?;
    check_fencing_preserved(current, config, force)?;
    limits::check_size_limits(&current.config, config)?;
    if force {
        return Ok(());
    }
    let (now, zone) = (rota_client::host::clock::now(), rota_client::host::clock::zone());
    let known = unusable_settings(&current.config, now, zone);
    if let Some(problem) =
        unusable_settings(config, now, zone).into_iter().find(|it| !known.contains(it))
    {
        return Err(rota_edit::error::UserError::needs_force(problem).into());
    }
    schema::check_schema(&current.config, config)
}

/// Prints the difference and the actions that a push would cause.
fn preview_push(client: &mut Client, request: ReplaceConfig) -> Result<(), Error> {
    let (cib, report) = client.cib_and_status()?;
    let (mut after, now) = (cib.clone(), rota_client::host::clock::now());
    let change = Change::ReplaceConfig(ReplaceConfig { base: None, ..request });
    apply_with(&mut after, &change, now, Rules::Live)
        .map_err(|error| Error::Refused(error.to_string()))?;
    // The cluster keeps its own list of nodes.
    let pushed = std::mem::replace(&mut after.config.nodes, cib.config.nodes.clone());
    for node in after.config.nodes.iter_mut().filter(|node| !node.is_witness()) {
        if let Some(new) = pushed.iter().find(|new| new.uname == node.uname) {
            *node = Node { id: node.id.clone(), ..new.clone() };
        }
    }
    let agents = HostAgents::default();
    let context = Context {
        cib: &cib,
        agents: &agents,
        local_node: None,
        now,
        scheduler_context: Some(&report.scheduler_context),
        zone: rota_client::host::clock::zone(),
        softdog_device: rota_client::host::watchdogs::selected_softdog,
    };
    rota_client::output::print_block(&describe_change(&context, &after.config));
    Ok(())
}

/// The nodes that have attributes or utilization in `wanted` but are not in this cluster.
fn unknown_node_names(wanted: &Config, current: &Config) -> Option<String> {
    let has_attributes = |node: &&Node| !node.attributes.is_empty() || !node.utilization.is_empty();
    let is_known = |node: &&Node| current.nodes.iter().any(|known| known.uname == node.uname);
    let full = wanted.nodes.iter().filter(|node| node.kind != Some(NodeKind::Remote));
    let names: Vec<&str> = full
        .filter(|node| !is_known(node))
        .filter(has_attributes)
        .map(|node| node.uname.as_str())
        .collect();
    (!names.is_empty()).then(|| names.join(", "))
}

/// Checks that a new configuration does not cancel the fencing of lost nodes as a side effect.
///
/// # Errors
/// When `wanted` would cancel the fencing of a lost node and `force` is not set.
pub fn check_fencing_preserved(current: &Cib, wanted: &Config, force: bool) -> Result<(), Error> {
    match disable_fencing_refusal(
        current,
        wanted,
        rota_client::host::clock::now(),
        rota_client::host::clock::zone(),
    ) {
        Some(reason) if !force => {
            Err(Error::NeedsForce(format!("{reason}. To do it anyway, use --force")))
        }
        _ => Ok(()),
    }
}

/// Refuses to delete all resources without `--force`, so that a truncated or empty file stops nothing.
fn check_resources_remain(wanted: &Config, current: &Config, force: bool) -> Result<(), Error> {
    if !wanted.resources.is_empty() || current.resources.is_empty() {
        return Ok(());
    }
    let ids: Vec<&str> = current.resources.iter().map(|resource| resource.id().as_str()).collect();
    let ids = ids.join(", ");
    if !force {
        return Err(Error::NeedsForce(format!(
            "the new configuration defines no resources, so no resource would be left: {ids} \
             would be stopped and deleted. Nothing was changed; if that is intended, use --force"
        )));
    }
    eprintln!("deleting all resources: {ids}");
    Ok(())
}

/// Identifies the configuration that a document was exported from. `rota -f FILE …` does not change this value.
pub fn version_label(cib: &Cib) -> String {
    let version = cib.header.version;
    let written = cib.header.other.iter().find(|(name, _)| name == "cib-last-written");
    let written = written.map(|(_, date)| format!(", written {date}")).unwrap_or_default();
    format!("{}.{}{written}", version.admin_epoch, version.epoch)
}

/// Whether the configuration is still that of a new cluster, which any document may replace.
pub fn is_initial_config(config: &Config) -> bool {
    let has_only_defaults =
        |sets: &[NvSet]| sets.iter().flat_map(|set| &set.pairs).all(is_bootstrap_default);
    let is_bare = |node: &Node| {
        // A witness starts with one attribute: standby.
        let attribute_count: usize = node.attributes.iter().map(|set| set.pairs.len()).sum();
        node.utilization.is_empty() && attribute_count <= usize::from(node.is_witness())
    };
    let known = Config {
        properties: config.properties.clone(),
        nodes: config.nodes.clone(),
        rsc_defaults: config.rsc_defaults.clone(),
        ..Config::default()
    };
    *config == known
        && has_only_defaults(&config.properties)
        && has_only_defaults(&config.rsc_defaults)
        && config.nodes.iter().all(is_bare)
}

/// Whether this value is set when a cluster is created.
fn is_bootstrap_default(pair: &NvPair) -> bool {
    match pair.name.as_deref() {
        Some("cluster-infrastructure" | "cluster-name" | "have-watchdog") => true,
        Some("resource-stickiness") => pair.value.as_deref() == Some("1"),
        _ => false,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn redacted_passwords_are_detected() {
        let device =
            |password: &str| format!("<nvpair id=\"p\" name=\"passwd\" value=\"{password}\"/>");
        assert!(has_redacted_secrets(device(REDACTED).as_bytes()));
        assert!(!has_redacted_secrets(device("a***b").as_bytes()));
    }

    /// A backup must be accepted by a cluster that was recreated after the loss of all hosts.
    #[test]
    fn initial_configuration_may_be_replaced() {
        let set = |pairs: &[(&str, &str)]| {
            let pair = |(name, value): &(&str, &str)| NvPair {
                name: Some((*name).into()),
                value: Some((*value).into()),
                ..NvPair::default()
            };
            vec![NvSet { pairs: pairs.iter().map(pair).collect(), ..NvSet::default() }]
        };
        let mut witness = set(&[("standby", "on")]);
        witness[0].id = Some("witness-3".into());
        let initial = Config {
            properties: set(&[("cluster-name", "shop"), ("have-watchdog", "false")]),
            rsc_defaults: set(&[("resource-stickiness", "1")]),
            nodes: vec![Node::default(), Node { attributes: witness, ..Node::default() }],
            ..Config::default()
        };
        assert!(is_initial_config(&initial));
        let customized = [
            Config { properties: set(&[("batch-limit", "7")]), ..initial.clone() },
            Config { rsc_defaults: set(&[("resource-stickiness", "100")]), ..initial.clone() },
            Config { op_defaults: set(&[("timeout", "60s")]), ..initial.clone() },
            Config {
                nodes: vec![Node { attributes: set(&[("rack", "a")]), ..Node::default() }],
                ..initial
            },
        ];
        assert!(customized.iter().all(|config| !is_initial_config(config)));
    }
}
