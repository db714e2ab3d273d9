//! `rota config backup` and `restore`: a cluster's whole configuration in one encrypted file.
//!
//! It contains neither keys nor the Raft log: hosts that have lost those join again.

mod seal;

use std::collections::{BTreeMap, HashMap};
use std::net::SocketAddr;
use std::path::Path;

use rota_atomic_file::AtomicFile;
use rota_protocol::common::LinkMode;
use rota_settings::Roster;
use rota_wire::admin::alter_request::What;
use rota_wire::admin::{LinkChange, LinkPriority, NewTiming};
use serde::{Deserialize, Serialize};

use crate::args::Command;
use crate::args::Words;
use crate::client::Client;
use crate::commands::cib;
use crate::commands::cluster::members;
use crate::error::Error;
use crate::host::directory;
use crate::host::input;
use crate::host::secrets;
use seal::Sealed;

/// The commands of this module.
pub const COMMANDS: &[Command] = &[
    Command::new(
        "config backup",
        "FILE [--passphrase-file FILE] [--force] [--config DIR]",
        "Write an encrypted backup of the configuration, membership and local settings",
        write,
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
    lost_after_ms: Option<u64>,
    #[serde(default)]
    link_priorities: BTreeMap<u32, u32>,
    /// Empty for the default mode.
    #[serde(default)]
    link_mode: String,
    /// The host on which it was made, and its `rotad.toml`.
    node: String,
    settings: String,
    cib: String,
}

/// `rota config backup FILE`
///
/// # Errors
/// When there is no quorum, passwords are redacted for the caller, or the file cannot be written.
pub fn write(words: &Words<'_>) -> Result<(), Error> {
    let [path] = words.words() else {
        return Err(Error::Usage("rota config backup FILE".to_owned()));
    };
    if Path::new(path).exists() && !words.has("--force") {
        return Err(Error::Doubted(format!("{path} already exists; --force replaces it")));
    }
    let backup = gather(words)?;
    let passphrase = secrets::new_passphrase(words.value("--passphrase-file"))?;
    let content = serde_json::to_vec(&backup).map_err(|error| of_file(path, &error))?;
    let sealed = seal::seal(content, &passphrase).map_err(|error| of_file(path, &error))?;
    keep(Path::new(path), &sealed).map_err(|error| of_file(path, &error))?;
    out!(
        "Wrote a backup of cluster {} to {path}. Keep the passphrase: it is needed to restore the backup.",
        backup.cluster
    );
    Ok(())
}

/// `rotad.toml`, followed by each drop-in under a comment with its path.
fn settings_text(place: &rota_settings::Directory) -> Result<String, Error> {
    let read = |path: &std::path::Path| {
        let file = path.display().to_string();
        input::text(&file).map_err(|error| of_file(&file, &error))
    };
    let mut text = read(&place.settings_path())?;
    for path in place.drop_ins()? {
        text += &format!("\n# {}\n{}", path.display(), read(&path)?);
    }
    Ok(text)
}

fn gather(words: &Words<'_>) -> Result<Backup, Error> {
    let place = directory(words.value("--config"));
    let (settings, mut client) = (place.settings()?, Client::connect()?);
    if !client.agreed()?.quorum {
        return Err(Error::Alone(
            "this node has no quorum, so its configuration may be stale: make the backup on a node with quorum. To \
             export this node's copy, run 'rota cluster cib FILE'"
                .to_owned(),
        ));
    }
    client.catch_up()?;
    let cib = client.cib_xml()?;
    if cib::holds_veils(&cib) {
        let why = "only root can read the passwords of fence devices: make the backup as root";
        return Err(Error::Forbidden(why.to_owned()));
    }
    Ok(Backup {
        roster: place.roster()?,
        witnesses: members::witnesses(&settings.cluster),
        lost_after_ms: client.agreed()?.lost_after_ms,
        link_priorities: client.agreed()?.link_priorities.into_iter().collect(),
        link_mode: client.agreed()?.link_mode,
        settings: settings_text(&place)?,
        cib: String::from_utf8_lossy(&cib).into_owned(),
        cluster: settings.cluster,
        node: settings.node,
    })
}

/// Writes the backup. An existing regular file is replaced only when the new one is complete.
fn keep(path: &Path, sealed: &[u8]) -> std::io::Result<()> {
    if path.symlink_metadata().is_ok_and(|found| !found.is_file()) {
        return crate::host::files::write_private(path, sealed);
    }
    AtomicFile::new(path).mode(0o600).in_shared_directory().replace_durably(sealed)
}

/// `rota config restore FILE`
///
/// # Errors
/// When the file cannot be decrypted, its nodes are missing, or data would be lost without `--force`.
pub fn restore(words: &Words<'_>) -> Result<(), Error> {
    let [path] = words.words() else {
        return Err(Error::Usage("rota config restore FILE".to_owned()));
    };
    let file = input::bytes(path).map_err(|error| of_file(path, &error))?;
    let sealed = Sealed::of(&file).map_err(|error| of_file(path, &error))?;
    let passphrase = secrets::passphrase(words.value("--passphrase-file"))?;
    let opened = sealed
        .open(&passphrase.text)
        .or_else(|error| passphrase.legacy.map_or(Err(error), |legacy| sealed.open(&legacy)));
    let content = opened.map_err(|error| of_file(path, &error))?;
    let backup: Backup = serde_json::from_slice(&content).map_err(|error| of_file(path, &error))?;
    let wanted = cib::parse(path, backup.cib.as_bytes())?;
    let founding = members::command(&backup.cluster, &backup.roster, &backup.witnesses);
    if words.has("--dry-run") {
        out!("Cluster {}, configuration {}.", backup.cluster, cib::as_of(&wanted));
        if let Some(ms) = backup.lost_after_ms {
            out!("The failure detection time is {ms} ms.");
        }
        if !backup.link_mode.is_empty() {
            out!("link_mode is {}.", backup.link_mode);
        }
        for (link, priority) in &backup.link_priorities {
            out!("Link {link} has priority {priority}.");
        }
        out!("\nTo recreate the cluster:\n{founding}\nrota config restore {path}");
        out!("\nrotad.toml of {}, which is not restored:\n{}", backup.node, backup.settings);
        return Ok(());
    }
    let (is_forced, mut client) = (words.has("--force"), Client::connect()?);
    let roster = directory(words.value("--config")).roster()?;
    let is_there = |name: &&str| roster.members.iter().any(|member| member.name == *name);
    let names = backup.roster.members.iter().map(|member| member.name.as_str());
    let missing: Vec<&str> = names.filter(|name| !is_there(name)).collect();
    if !missing.is_empty() && !is_forced {
        return Err(Error::Doubted(format!(
            "the backup was not restored, because these nodes are not in this cluster: {}. Nothing was changed; \
             join those nodes first ('rota config restore --dry-run' prints the commands), or use --force to \
             continue without them. If one of them has only been renamed, run 'rota cluster node rename-cib OLD \
             NEW' after the restore, or it cannot be fenced",
            missing.join(", ")
        )));
    }
    cib::push(&mut client, words, |now| {
        if is_forced || now.config == wanted.config || cib::has_nothing_to_lose(&now.config) {
            return Ok((wanted.config.clone(), now));
        }
        Err(Error::Doubted(format!(
            "backup {path} (configuration version {}) differs from the cluster's current \
             configuration (version {}). Nothing was changed; to replace the current \
             configuration with the backup, use --force",
            cib::as_of(&wanted),
            cib::as_of(now)
        )))
    })?;
    out!("Restored the configuration from {}.", cib::as_of(&wanted));
    restore_the_rest(&mut client, &backup, &roster)?;
    restore_use_of_links(&mut client, &backup, &directory(words.value("--config")).roster()?)?;
    let name = client.status()?.cluster;
    if name != backup.cluster {
        out!(
            "This cluster is called {name}, but rules and agents see the name {0}: run 'rota cluster rename {name}' \
             or 'rota cluster rename {0}' to make them the same.",
            backup.cluster
        );
    }
    crate::transaction::wait_if_asked(&mut client, words)
}

/// Restores the failure detection time and missing links.
fn restore_the_rest(client: &mut Client, backup: &Backup, roster: &Roster) -> Result<(), Error> {
    let lost_after_ms = backup.lost_after_ms;
    if client.agreed()?.lost_after_ms != lost_after_ms {
        client.alter(What::Timing(NewTiming { lost_after_ms })).map_err(|error| {
            Error::Unsettled(format!(
                "the backup's timing and link settings were not restored: {error}"
            ))
        })?;
        crate::commands::cluster::timing::show(client)?;
    }
    for (link, addresses) in missing_links(&backup.roster, roster) {
        match client.alter(What::Link(LinkChange { link: None, addresses })) {
            Ok(()) => {
                out!(
                    "Link {link} of the backup was added; 'rota cluster link' shows its new number."
                )
            }
            // Not fatal: replacement hosts may have different addresses.
            Err(error) => eprintln!(
                "link {link} of the backup was skipped, because adding it to this cluster \
                 failed: {error}"
            ),
        }
    }
    Ok(())
}

/// Restores link priorities and the link mode. A restored link may have a different number.
fn restore_use_of_links(
    client: &mut Client,
    backup: &Backup,
    roster: &Roster,
) -> Result<(), Error> {
    let addresses = |roster: &Roster| -> BTreeMap<SocketAddr, u32> {
        let links = roster.members.iter().flat_map(members::links);
        links.filter_map(|(link, address)| Some((*address, link.try_into().ok()?))).collect()
    };
    let (then, present) = (addresses(&backup.roster), client.agreed()?.link_priorities);
    let priority_then = |link| backup.link_priorities.get(link).copied().unwrap_or_default();
    let wanted: BTreeMap<u32, u32> = addresses(roster)
        .into_iter()
        .filter_map(|(address, link)| Some((link, priority_then(then.get(&address)?))))
        .collect();
    for (link, priority) in wanted {
        if present.get(&link).copied().unwrap_or_default() != priority {
            client.alter(What::Priority(LinkPriority { link, priority }))?;
            out!("Link {link} has priority {priority}.");
        }
    }
    if client.agreed()?.link_mode != backup.link_mode {
        let mode = LinkMode::named(&backup.link_mode).unwrap_or_default();
        crate::commands::cluster::links::use_mode(client, mode)?;
    }
    Ok(())
}

/// The backup's links of which no address is in use, with the addresses of the remaining nodes.
fn missing_links(then: &Roster, now: &Roster) -> BTreeMap<usize, HashMap<String, String>> {
    let mut links: BTreeMap<usize, HashMap<String, String>> = BTreeMap::new();
    let mut in_use = Vec::new();
    for member in &then.members {
        let Some(present) = now.members.iter().find(|one| one.name == member.name) else {
            continue;
        };
        for (link, address) in members::links(member) {
            in_use.extend(present.links.contains(address).then_some(link));
            links.entry(link).or_default().insert(member.name.clone(), address.to_string());
        }
    }
    links.retain(|link, _| !in_use.contains(link));
    links
}

fn of_file(path: &str, error: &dyn std::error::Error) -> Error {
    Error::File(format!("{path}: {error}"))
}
