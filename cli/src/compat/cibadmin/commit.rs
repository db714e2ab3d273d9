//! Stores an edited document in the cluster or the file.

use rota_cib::change::{Author, Change, Configure, ReplaceConfig, diff};
use rota_cib::{Cib, Config, Text, Version};
use rota_tree::Element;

use super::{OLD, OLDER, call_failed};
use crate::compat::fail::{CONFIG, ERROR, Failure, Outcome};
use crate::compat::source::{Source, read, read_known};
use crate::document::{limits, schema};
use crate::host::clock::now;

/// Stores the edited document. `call` names the operation in error messages.
///
/// # Errors
/// The document is invalid, or another client has changed it.
pub fn commit(source: &mut Source, call: &str, old: &Element, mut new: Element) -> Outcome {
    const SCHEMA: &str = "Update does not conform to the configured schema";
    let before = read_known(&old.text())?;
    let after = match validated(old, &before.config, &new) {
        Ok(after) => after,
        Err(why) => {
            let failed = call_failed(source, call, CONFIG, SCHEMA);
            return Err(Failure::new(CONFIG, format!("{}\n{}", why.words, failed.words)));
        }
    };
    if after.header.version < before.header.version {
        return Err(call_failed(source, call, OLD, OLDER));
    }
    let is_same_config = after.config == before.config;
    if source.client().is_none() {
        let mut checked = before.clone();
        let config = Box::new(after.config.clone());
        let asked = ReplaceConfig { config, ..ReplaceConfig::default() };
        rota_cib::change::apply(&mut checked, &Change::ReplaceConfig(asked), now()).map_err(
            |refused| {
                let failed = call_failed(source, call, CONFIG, SCHEMA);
                Failure::new(CONFIG, format!("{refused}\n{}", failed.words))
            },
        )?;
        let version = after.header.version;
        if is_same_config {
            new.set("num_updates", &(version.num_updates + 1).to_string());
        } else {
            new.set("epoch", &(version.epoch + 1).to_string());
            new.set("num_updates", "0");
        }
        return source.save(&new.text());
    }
    if after.header.version.admin_epoch > before.header.version.admin_epoch {
        source.change(&Change::RaiseAdminEpoch(after.header.version.admin_epoch))?;
    }
    if is_same_config {
        // A replacement may carry a different status, which is ignored because probes determine it.
        return if after.status == before.status || call == "replace" {
            let is_raised = after.header.version.admin_epoch > before.header.version.admin_epoch;
            if is_raised { Ok(()) } else { source.is_so_already(&before) }
        } else {
            let why = "the status section of a live cluster is read-only; see crm_attribute and crm_resource \
                 --cleanup";
            Err(call_failed(source, call, ERROR, why))
        };
    }
    let edits = diff(&before.config, &after.config);
    let author =
        Author { origin: source.node_or_local(None)?, client: "cibadmin".into(), user: user() };
    // Raising the admin epoch resets the other counters.
    let admin_epoch = after.header.version.admin_epoch;
    let is_raised = admin_epoch > before.header.version.admin_epoch;
    let raised = Version { admin_epoch, ..Version::default() };
    let base = Some(if is_raised { raised } else { before.header.version });
    let asked = Configure { base, edits, author, force: false };
    source.change(&Change::Configure(asked)).map_err(|refused| match refused.code {
        ERROR if !refused.is_stale => {
            let failed = call_failed(source, call, CONFIG, SCHEMA);
            Failure::new(CONFIG, format!("{}\n{}", refused.words, failed.words))
        }
        _ => refused,
    })
}

/// Reads an edited document. It may keep faults that the old one had, so that they can be fixed one by one.
fn validated(old: &Element, before: &Config, new: &Element) -> Result<Cib, Failure> {
    let after = read(&new.text()).or_else(|why| match read(&old.text()) {
        Ok(_) => Err(why),
        Err(_) => read_known(&new.text()),
    })?;
    let mut faults = schema::added(old, new);
    faults.extend(limits::check(before, &after.config).err().map(|error| error.to_string()));
    if faults.is_empty() { Ok(after) } else { Err(Failure::new(CONFIG, faults.join("\n"))) }
}

/// The calling user's name.
fn user() -> Text {
    let user = nix::unistd::User::from_uid(nix::unistd::getuid()).ok().flatten();
    user.map(|user| user.name).unwrap_or_default().into()
}
