//! `rota config backup` and `restore`: a cluster's whole configuration in one encrypted file.
//!
//! It contains neither keys nor the Raft log: hosts that have lost those join again.

mod encryption;

use std::collections::{BTreeMap, HashMap};
use std::net::SocketAddr;
use std::path::Path;

use rota_client::client::{Client, OpHistory};
use rota_client::command::Command;
use rota_client::host::{config_directory, input, secrets};
use rota_client::out;
use rota_edit::args::CommandArgs;
use rota_edit::error::Error;
use rota_protocol::cluster_settings::LinkMode;
use rota_settings::Roster;
use rota_system::atomic_file::AtomicFile;
use serde::{Deserialize, Serialize};

use crate::commands::cib;
use crate::commands::cluster::{members, remote_nodes};
use encryption::EncryptedBackup;

/// The commands of this module.
pub const COMMANDS: &[Command] = &[
    Command::new(
        "config backup",
        "FILE [--passphrase-file FILE] [--force] [--config DIR]",
        "Write an encrypted backup of the configuration, membership and local settings",
        create_backup,
    ),
    Command::new(
        "config restore",
        "FILE [--passphrase-file FILE] [--dry-run] [--force] [--wait[=TIME]] [--config DIR]",
        "Restore a backup into the running cluster\n\n--dry-run needs no cluster, and prints \
         the commands that recreate it.",
        restore,
    ),
];

/// The content of a backup, stored as JSON.
#[derive(Serialize, Deserialize)]
struct Backup {
    cluster: String,
    roster: Roster,
    witnesses: Vec<String>,
    #[serde(rename = "lost_after_ms")]
    failure_timeout_ms: Option<u64>,
    #[serde(default)]
    link_priorities: BTreeMap<u32, u32>,
    /// The name of the cluster's link mode; empty for the default mode.
    #[serde(default)]
    link_mode: String,
    /// The node on which the backup was made. `settings` holds that node's `rotad.toml`.
    node: String,
    settings: String,
    cib: String,
}

/// `rota config backup FILE`
///
/// # Errors
/// When there is no quorum, passwords are redacted for the caller, or the file cannot be written.
pub fn create_backup(args: &CommandArgs<'_>) -> Result<(), Error> {
    let [path] = args.positionals() else {
        return Err(Error::Usage("rota config backup FILE".to_owned()));
    };
    if Path::new(path).exists() && !args.has_option("--force") {
        return Err(Error::NeedsForce(format!("{path} already exists; --force replaces it")));
    }
    let backup = collect_backup(args)?;
    let passphrase = secrets::read_new_passphrase(args.value("--passphrase-file"))?;
    let content = serde_json::to_vec(&backup).map_err(|error| file_error(path, &error))?;
    let encrypted =
        encryption::encrypt(content, &passphrase).map_err(|error| file_error(path, &error))?;
    write_backup_file(Path::new(path), &encrypted).map_err(|error| file_error(path, &error))?;
    out!(
        "Wrote a backup of cluster {} to {path}. Keep the passphrase: it is needed to restore the backup.",
        backup.cluster
    );
    Ok(())
}

/// `rotad.toml`, followed by each drop-in under a comment with its path.
fn settings_text(config_dir: &rota_settings::ConfigDir) -> Result<String, Error> {
    let read = |path: &std::path::Path| {
        let file = path.display().to_string();
        input::read_text(&file).map_err(|error| file_error(&file, &error))
    };
    let mut text = read(&config_dir.settings_path())?;
    for path in config_dir.drop_ins()? {
        text += &format!("\n# {}\n{}", path.display(), read(&path)?);
    }
    Ok(text)
}

fn collect_backup(args: &CommandArgs<'_>) -> Result<Backup, Error> {
    let config_dir = config_directory(args.value("--config"));
    let (settings, mut client) = (config_dir.settings()?, Client::connect()?);
    if !client.cluster_settings()?.quorum {
        return Err(Error::Alone(
            "this node has no quorum, so its configuration may be stale: make the backup on a node with quorum. To \
             export this node's copy, run 'rota cluster cib FILE'"
                .to_owned(),
        ));
    }
    client.catch_up()?;
    let cib = client.cib_xml()?;
    if cib::has_redacted_secrets(&cib) {
        let reason = "only root can read the passwords of fence devices: make the backup as root";
        return Err(Error::Forbidden(reason.to_owned()));
    }
    Ok(Backup {
        roster: config_dir.roster()?,
        witnesses: members::query_witnesses(&settings.cluster),
        failure_timeout_ms: client.cluster_settings()?.lost_after_ms,
        link_priorities: client.cluster_settings()?.link_priorities.into_iter().collect(),
        link_mode: client.cluster_settings()?.link_mode,
        settings: settings_text(&config_dir)?,
        cib: String::from_utf8_lossy(&cib).into_owned(),
        cluster: settings.cluster,
        node: settings.node,
    })
}

/// Writes the backup. An existing regular file is replaced only when the new one is complete.
fn write_backup_file(path: &Path, encrypted: &[u8]) -> std::io::Result<()> {
    if path.symlink_metadata().is_ok_and(|found| !found.is_file()) {
        return rota_client::host::files::write_private(path, encrypted);
    }
    AtomicFile::new(path).mode(0o600).in_shared_directory().replace_durably(encrypted)
}

/// `rota config restore FILE`
///
/// # Errors
/// When the backup cannot be decrypted, or, without `--force`, when it names nodes outside this cluster or would
/// overwrite data.
pub fn restore(args: &CommandArgs<'_>) -> Result<(), Error> {
    let [path] = args.positionals() else {
        return Err(Error::Usage("rota config restore FILE".to_owned()));
    };
    let file = input::read_bytes(path).map_err(|error| file_error(path, &error))?;
    let encrypted = EncryptedBackup::parse(&file).map_err(|error| file_error(path, &error))?;
    let passphrase = secrets::read_passphrase(args.value("--passphrase-file"))?;
    let decrypted = encrypted.decrypt(&passphrase.text).or_else(|error| {
        passphrase.legacy_text.map_or(Err(error), |legacy| encrypted.decrypt(&legacy))
    });
    let content = decrypted.map_err(|error| file_error(path, &error))?;
    let backup: Backup =
        serde_json::from_slice(&content).map_err(|error| file_error(path, &error))?;
    let wanted = cib::parse(path, backup.cib.as_bytes())?;
    if args.has_option("--dry-run") {
        print_dry_run(path, &backup, &wanted);
        return Ok(());
    }
    let (is_forced, mut client) = (args.has_option("--force"), Client::connect()?);
    let wait = rota_client::transaction::prepare_wait(&mut client, args)?;
    let roster = config_directory(args.value("--config")).roster()?;
    let is_member = |name: &&str| roster.members.iter().any(|member| member.name == *name);
    let names = backup.roster.members.iter().map(|member| member.name.as_str());
    let missing: Vec<&str> = names.filter(|name| !is_member(name)).collect();
    if !missing.is_empty() && !is_forced {
        return Err(Error::NeedsForce(format!(
            "the backup was not restored, because these nodes are not in this cluster: {}. Nothing was changed; \
             join those nodes first ('rota config restore --dry-run' prints the commands), or use --force to \
             continue without them. If one of them has only been renamed, run 'rota cluster node rename-cib OLD \
             NEW' after the restore, or it cannot be fenced",
            missing.join(", ")
        )));
    }
    let (existing, _) = client.cib_and_local_node(OpHistory::Omit)?;
    let remotes = remote_nodes::unenrolled(&wanted.config, &existing);
    remote_nodes::enroll_as_unknown(&mut client, &remotes, |client| {
        cib::push_config(client, args, |current| {
            if is_forced
                || current.config == wanted.config
                || cib::is_initial_config(&current.config)
            {
                return Ok((wanted.config.clone(), current));
            }
            Err(Error::NeedsForce(format!(
                "backup {path} (configuration version {}) differs from the cluster's current \
             configuration (version {}). Nothing was changed; to replace the current \
             configuration with the backup, use --force",
                cib::version_label(&wanted),
                cib::version_label(current)
            )))
        })
        .map(drop)
    })?;
    out!("Restored the configuration from {}.", cib::version_label(&wanted));
    restore_timing_and_links(&mut client, &backup, &roster)?;
    restore_link_options(
        &mut client,
        &backup,
        &config_directory(args.value("--config")).roster()?,
    )?;
    let name = client.status()?.cluster;
    if name != backup.cluster {
        out!(
            "This cluster is called {name}, but rules and agents see the name {0}: run 'rota cluster rename {name}' \
             or 'rota cluster rename {0}' to make them the same.",
            backup.cluster
        );
    }
    wait(&mut client)
}

fn print_dry_run(path: &str, backup: &Backup, wanted: &rota_cib::Cib) {
    out!("Cluster {}, configuration {}.", backup.cluster, cib::version_label(wanted));
    if let Some(ms) = backup.failure_timeout_ms {
        out!("The failure detection time is {ms} ms.");
    }
    if !backup.link_mode.is_empty() {
        out!("link_mode is {}.", backup.link_mode);
    }
    for (link, priority) in &backup.link_priorities {
        out!("Link {link} has priority {priority}.");
    }
    let setup_commands =
        members::setup_commands(&backup.cluster, &backup.roster, &backup.witnesses);
    out!("\nTo recreate the cluster:\n{setup_commands}\nrota config restore {path}");
    out!("\nrotad.toml of {}, which is not restored:\n{}", backup.node, backup.settings);
}

/// Restores the failure detection time and missing links.
fn restore_timing_and_links(
    client: &mut Client,
    backup: &Backup,
    roster: &Roster,
) -> Result<(), Error> {
    let lost_after_ms = backup.failure_timeout_ms;
    if client.cluster_settings()?.lost_after_ms != lost_after_ms {
        client.set_detection_time(lost_after_ms).map_err(|error| {
            Error::Unsettled(format!(
                "the backup's timing and link settings were not restored: {error}"
            ))
        })?;
        crate::commands::cluster::timing::print_failure_timeout(client)?;
    }
    for (link, addresses) in missing_links(&backup.roster, roster) {
        match client.change_link(None, addresses) {
            Ok(()) => {
                out!(
                    "Link {link} of the backup was added; 'rota cluster link' shows its new number."
                )
            }
            // Failing to add a link is not fatal: replacement hosts may have different addresses.
            Err(error) => eprintln!(
                "link {link} of the backup was skipped, because adding it to this cluster \
                 failed: {error}"
            ),
        }
    }
    Ok(())
}

/// Restores link priorities and the link mode. A restored link may have a different number.
fn restore_link_options(
    client: &mut Client,
    backup: &Backup,
    roster: &Roster,
) -> Result<(), Error> {
    let addresses = |roster: &Roster| -> BTreeMap<SocketAddr, u32> {
        let links = roster.members.iter().flat_map(members::numbered_links);
        links.filter_map(|(link, address)| Some((*address, link.try_into().ok()?))).collect()
    };
    let (saved, present) = (addresses(&backup.roster), client.cluster_settings()?.link_priorities);
    let saved_priority = |link| backup.link_priorities.get(link).copied().unwrap_or_default();
    let wanted: BTreeMap<u32, u32> = addresses(roster)
        .into_iter()
        .filter_map(|(address, link)| Some((link, saved_priority(saved.get(&address)?))))
        .collect();
    for (link, priority) in wanted {
        if present.get(&link).copied().unwrap_or_default() != priority {
            client.set_link_priority(link, priority)?;
            out!("Link {link} has priority {priority}.");
        }
    }
    if client.cluster_settings()?.link_mode != backup.link_mode {
        let mode = LinkMode::from_name(&backup.link_mode).unwrap_or_default();
        crate::commands::cluster::links::set_link_mode(client, mode)?;
    }
    Ok(())
}

/// The backup's links that the cluster lacks, each with the addresses of the nodes that are still members.
fn missing_links(saved: &Roster, current: &Roster) -> BTreeMap<usize, HashMap<String, String>> {
    let mut links: BTreeMap<usize, HashMap<String, String>> = BTreeMap::new();
    let mut in_use = Vec::new();
    for member in &saved.members {
        let Some(present) = current.members.iter().find(|one| one.name == member.name) else {
            continue;
        };
        for (link, address) in members::numbered_links(member) {
            in_use.extend(present.links.contains(address).then_some(link));
            links.entry(link).or_default().insert(member.name.clone(), address.to_string());
        }
    }
    links.retain(|link, _| !in_use.contains(link));
    links
}

fn file_error(path: &str, error: &dyn std::error::Error) -> Error {
    Error::File(format!("{path}: {error}"))
}
