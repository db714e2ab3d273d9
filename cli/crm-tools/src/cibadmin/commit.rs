//! Stores an edited document in the cluster or the file.

use rota_cib::change::{Author, Change, Configure, ReplaceConfig, diff};
use rota_cib::dom::Element;
use rota_cib::{Cib, Config, Text, Version};
use rota_client::host::clock::now;
use rota_edit::document::{limits, schema};

use super::{EXIT_OLD, OLD_UPDATE_MESSAGE, call_failure};
use crate::cib_source::{CibSource, parse_cib, parse_cluster_cib};
use crate::failure::{EXIT_BAD_CONFIG, EXIT_ERROR, Failure, ToolResult};

/// Stores the edited document. `operation` names the operation in error messages.
///
/// # Errors
/// The document is invalid, or another client has changed it.
pub fn commit(
    source: &mut CibSource,
    operation: &str,
    old: &Element,
    mut new: Element,
) -> ToolResult {
    const SCHEMA: &str = "Update does not conform to the configured schema";
    let before = parse_cluster_cib(&old.text())?;
    let after = match validate_edited(old, &before.config, &new) {
        Ok(after) => after,
        Err(reason) => {
            let failed = call_failure(source, operation, EXIT_BAD_CONFIG, SCHEMA);
            return Err(Failure::new(
                EXIT_BAD_CONFIG,
                format!("{}\n{}", reason.message, failed.message),
            ));
        }
    };
    if after.header.version < before.header.version {
        return Err(call_failure(source, operation, EXIT_OLD, OLD_UPDATE_MESSAGE));
    }
    let is_same_config = after.config == before.config;
    if source.client().is_none() {
        let mut checked = before.clone();
        let config = Box::new(after.config.clone());
        let request = ReplaceConfig { config, ..ReplaceConfig::default() };
        rota_cib::change::apply(&mut checked, &Change::ReplaceConfig(request), now()).map_err(
            |refused| {
                let failed = call_failure(source, operation, EXIT_BAD_CONFIG, SCHEMA);
                Failure::new(EXIT_BAD_CONFIG, format!("{refused}\n{}", failed.message))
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
        source.commit_change(&Change::RaiseAdminEpoch(after.header.version.admin_epoch))?;
    }
    if is_same_config {
        // A replacement may carry a different status, which is ignored because probes determine it.
        return if after.status == before.status || operation == "replace" {
            let is_raised = after.header.version.admin_epoch > before.header.version.admin_epoch;
            if is_raised { Ok(()) } else { source.confirm_unchanged(&before) }
        } else {
            let reason = "the status section of a live cluster is read-only; see crm_attribute and crm_resource \
                 --cleanup";
            Err(call_failure(source, operation, EXIT_ERROR, reason))
        };
    }
    let edits = diff(&before.config, &after.config);
    let author = Author {
        origin: source.node_or_local(None)?,
        client: "cibadmin".into(),
        user: current_user(),
    };
    // Raising the admin epoch resets the other counters.
    let admin_epoch = after.header.version.admin_epoch;
    let is_raised = admin_epoch > before.header.version.admin_epoch;
    let raised = Version { admin_epoch, ..Version::default() };
    let base = Some(if is_raised { raised } else { before.header.version });
    let request = Configure { base, edits, author, force: false };
    source.commit_change(&Change::Configure(request)).map_err(|refused| match refused.exit_code {
        EXIT_ERROR if !refused.is_retryable => {
            let failed = call_failure(source, operation, EXIT_BAD_CONFIG, SCHEMA);
            Failure::new(EXIT_BAD_CONFIG, format!("{}\n{}", refused.message, failed.message))
        }
        _ => refused,
    })
}

/// Parses and validates an edited CIB. Errors that `old` already had are allowed, so that they can be fixed one at a
/// time.
fn validate_edited(old: &Element, before: &Config, new: &Element) -> Result<Cib, Failure> {
    let after = parse_cib(&new.text()).or_else(|reason| match parse_cib(&old.text()) {
        Ok(_) => Err(reason),
        Err(_) => parse_cluster_cib(&new.text()),
    })?;
    let mut faults = schema::new_violations(old, new);
    faults.extend(
        limits::check_size_limits(before, &after.config).err().map(|error| error.to_string()),
    );
    if faults.is_empty() {
        Ok(after)
    } else {
        Err(Failure::new(EXIT_BAD_CONFIG, faults.join("\n")))
    }
}

/// The calling user's name.
fn current_user() -> Text {
    let user = nix::unistd::User::from_uid(nix::unistd::getuid()).ok().flatten();
    user.map(|user| user.name).unwrap_or_default().into()
}
