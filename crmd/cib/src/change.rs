//! The only way a [`Cib`] changes: [`apply`] with a [`Change`].
//!
//! On a live cluster, each change is a committed Raft log entry that all nodes apply in the same order, so the result
//! must depend only on the arguments. Fields and variants are serialized by name and may only be added.

mod attribute;
mod duplicate_ids;
mod edit;
mod noop;
mod record;
mod rules;
mod text_validation;

use rota_types::WallTime;
use serde::{Deserialize, Serialize};

pub use attribute::{AttributeChange, AttributeKind, Lifetime, NewValue, xml_id};
pub use duplicate_ids::new_duplicate_ids;
pub use edit::{ConfigSection, Edit, InsertPosition, Item, diff};
pub use noop::is_noop;
pub use record::{NodeUpdate, OperationFilter, RecordedOperation, TicketAction};
pub use rules::Rules;
pub use text_validation::{REASON_CHARS_MAX, sanitize_exit_reason};

use crate::validate::Finding;
use crate::{Cib, Config, Header, Text, Version};

/// A change of the cluster's state.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum Change {
    /// Edits the configuration.
    Configure(Configure),
    /// Replaces the whole configuration.
    ReplaceConfig(ReplaceConfig),
    /// Raises `admin_epoch`, so that this CIB supersedes all other versions.
    RaiseAdminEpoch(u64),
    /// The DC or the quorum state changed.
    Leader {
        /// The node id of the DC.
        dc_uuid: Option<Text>,
        /// Whether the DC has quorum; `None` keeps the current value.
        have_quorum: Option<bool>,
    },
    /// Updates a node's state.
    NodeState(NodeUpdate),
    /// Deletes the state of a node that was removed from the cluster.
    NodeGone {
        /// The node id.
        node: Text,
    },
    /// Clears the transient state of a node that left or was fenced. Histories with a shutdown lock are kept.
    ClearTransient {
        /// The node id.
        node: Text,
        /// Whether to delete the node's transient attributes.
        attributes: bool,
        /// Whether to delete the node's operation history.
        history: bool,
    },
    /// Records the start or the result of a resource operation.
    RecordOperation(Box<RecordedOperation>),
    /// Deletes operation records.
    ForgetOperations {
        /// The resource; its name without instance number means all instances.
        resource: Text,
        /// The node id; `None` means all nodes.
        node: Option<Text>,
        /// Selects the operation records to delete.
        filter: OperationFilter,
    },
    /// A node attribute changes.
    SetAttribute(AttributeChange),
    /// Changes a ticket's state.
    Ticket {
        /// The ticket.
        id: Text,
        /// The action to apply to the ticket.
        action: TicketAction,
    },
}

impl Change {
    /// Whether the change edits or replaces the configuration, and therefore needs validation.
    pub const fn edits_configuration(&self) -> bool {
        matches!(self, Self::Configure(_) | Self::ReplaceConfig(_))
    }
}

/// An atomic list of configuration edits.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct Configure {
    /// The version that the edits are based on. They are refused if the configuration has changed since. `None` skips
    /// the check.
    pub base: Option<Version>,
    /// The edits in order.
    pub edits: Vec<Edit>,
    /// Whether to accept validation errors that the edits introduce.
    pub force: bool,
    /// The requester.
    pub author: Author,
}

/// A replacement for the whole configuration.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct ReplaceConfig {
    /// The version that the replacement is based on, checked for staleness as in [`Configure`].
    pub base: Option<Version>,
    /// The new configuration.
    pub config: Box<Config>,
    /// The new schema name; `None` keeps the current one.
    pub validate_with: Option<Text>,
    /// Whether to accept new validation errors, as in [`Configure`].
    pub force: bool,
    /// The requester.
    pub author: Author,
}

/// The requester of a configuration change, as recorded in the CIB header.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Author {
    /// The node that received the request.
    pub origin: Text,
    /// The client program that requested the change.
    pub client: Text,
    /// The user.
    pub user: Text,
}

/// The prefix of the [`ChangeError::Stale`] message, which identifies the error where only its text is available.
pub const STALE_MESSAGE_PREFIX: &str = "the configuration has changed since it was read";

/// Why a change was refused. The CIB is left unchanged.
#[derive(Clone, Debug, PartialEq, thiserror::Error)]
pub enum ChangeError {
    /// The configuration has changed since the edits were made.
    #[error(
        "{} (from {}.{} to {}.{}); read the current configuration and repeat the change",
        STALE_MESSAGE_PREFIX, base.admin_epoch, base.epoch, current.admin_epoch, current.epoch
    )]
    Stale {
        /// The version that the edits were made for.
        base: Version,
        /// The current version.
        current: Version,
    },
    /// The edits would bring errors into the configuration.
    #[error("the change would make the configuration invalid: {}", summary(.0))]
    Invalid(Vec<Finding>),
    /// The change contains text that XML cannot represent.
    #[error("the change cannot be stored as XML: {0}")]
    Unwritable(crate::xml::UnwritableText),
    /// The change uses an unsupported feature. Forcing does not override this.
    #[error("the change cannot be applied, even with --force: {}", summary(.0))]
    Unsupported(Vec<Finding>),
    /// The item to remove does not exist.
    #[error("there is no '{id}' to remove; it may have been removed already")]
    NoSuchItem {
        /// The configuration section that was searched.
        list: ConfigSection,
        /// The id of the missing item.
        id: Text,
    },
    /// The node is not in the configuration.
    #[error("there is no node '{0}' in the configuration; add it first")]
    NoSuchNode(Text),
    /// The new `admin_epoch` is not higher than the current value, which this variant holds.
    #[error("cannot set admin_epoch: the new value must be higher than the current value {0}")]
    NotRaised(u64),
}

fn summary(findings: &[Finding]) -> String {
    findings.iter().map(ToString::to_string).collect::<Vec<_>>().join("; ")
}

/// Which part of the version a change raises.
enum VersionBump {
    Nothing,
    Status,
    /// A permanent node attribute changed, which raises `epoch`.
    NodeAttribute,
    Config(Author),
}

/// Applies a change that was proposed at time `now`. Returns the resulting version, which is unchanged after a no-op.
///
/// # Errors
/// [`ChangeError`], which leaves the CIB unchanged.
pub fn apply(cib: &mut Cib, change: &Change, now: WallTime) -> Result<Version, ChangeError> {
    apply_with(cib, change, now, Rules::File)
}

/// Like [`apply`], but `rules` selects the validation and compatibility behaviour.
///
/// # Errors
/// [`ChangeError`], which leaves the CIB unchanged.
pub fn apply_with(
    cib: &mut Cib,
    change: &Change,
    now: WallTime,
    rules: Rules,
) -> Result<Version, ChangeError> {
    if rules.checks_text(change) {
        text_validation::check(cib, change)?;
    }
    let status = |changed| if changed { VersionBump::Status } else { VersionBump::Nothing };
    let effect = match change {
        Change::Configure(request) => {
            check_base_of_edits(cib, request)?;
            let mut config = cib.config.clone();
            edit::apply(&mut config, &request.edits)
                .map_err(|(list, id)| ChangeError::NoSuchItem { list, id })?;
            rules.check_support(&cib.config, &config)?;
            replace_config(cib, config, request.force, &request.author, rules)?
        }
        Change::ReplaceConfig(request) => {
            check_base(cib, request.base)?;
            rules.check_support(&cib.config, &request.config)?;
            let done = replace_config(
                cib,
                (*request.config).clone(),
                request.force,
                &request.author,
                rules,
            )?;
            match &request.validate_with {
                Some(schema) if *schema != cib.header.validate_with => {
                    cib.header.validate_with = schema.clone();
                    VersionBump::Config(request.author.clone())
                }
                _ => done,
            }
        }
        Change::RaiseAdminEpoch(new_epoch) => raise_admin_epoch(cib, *new_epoch)?,
        Change::Leader { dc_uuid, have_quorum } => {
            let before = (cib.header.dc_uuid.clone(), cib.header.have_quorum);
            cib.header.dc_uuid.clone_from(dc_uuid);
            cib.header.have_quorum = have_quorum.or(cib.header.have_quorum);
            status(before != (cib.header.dc_uuid.clone(), cib.header.have_quorum))
        }
        Change::NodeState(update) => status(record::update_node(cib, update)),
        Change::NodeGone { node } => status(record::remove_node_state(cib, node)),
        Change::ClearTransient { node, attributes, history } => {
            status(record::clear_transient(cib, node, *attributes, *history))
        }
        Change::RecordOperation(recorded) => status(record::record_operation(cib, recorded)),
        Change::ForgetOperations { resource, node, filter } => {
            status(record::delete_operations(cib, resource, node.as_deref(), filter))
        }
        Change::SetAttribute(request) => set_attribute(cib, request, rules)?,
        Change::Ticket { id, action } => status(record::apply_ticket_action(cib, id, action, now)),
    };
    let version = raise_version(cib, effect, now);
    if rules == Rules::Unversioned {
        // Unversioned rules refuse all edits based on an older epoch, even if only attributes changed.
        cib.header.edited = None;
    }
    Ok(version)
}

/// [`apply`] for a live cluster, which also refuses unsupported features ([`crate::validate::unsupported`]). A file may
/// contain them, because other programs may use it.
///
/// # Errors
/// [`ChangeError`], which leaves the CIB unchanged.
pub fn apply_live(cib: &mut Cib, change: &Change, now: WallTime) -> Result<Version, ChangeError> {
    apply_with(cib, change, now, Rules::Live)
}

/// [`apply`] for a [`Change::SetAttribute`]. A program that uses only this does not link the validator, which is large.
///
/// # Errors
/// [`ChangeError`], which leaves the CIB unchanged.
pub fn apply_attribute(
    cib: &mut Cib,
    request: &AttributeChange,
    now: WallTime,
) -> Result<Version, ChangeError> {
    if let Some(found) = text_validation::find_unwritable_in_attribute(request) {
        return Err(ChangeError::Unwritable(found));
    }
    let effect = set_attribute(cib, request, Rules::File)?;
    Ok(raise_version(cib, effect, now))
}

fn set_attribute(
    cib: &mut Cib,
    request: &AttributeChange,
    rules: Rules,
) -> Result<VersionBump, ChangeError> {
    Ok(match (attribute::apply_change(cib, request, rules)?, request.lifetime) {
        (false, _) => VersionBump::Nothing,
        (true, Lifetime::Forever) => VersionBump::NodeAttribute,
        (true, Lifetime::UntilReboot) => VersionBump::Status,
    })
}

fn check_base(cib: &Cib, base: Option<Version>) -> Result<(), ChangeError> {
    let current = cib.header.version;
    match base {
        // Status updates do not conflict with configuration edits.
        Some(base) if (base.admin_epoch, base.epoch) != (current.admin_epoch, current.epoch) => {
            Err(ChangeError::Stale { base, current })
        }
        _ => Ok(()),
    }
}

/// Like [`check_base`], but permanent node attribute updates conflict only with edits of nodes. Agents write promotion
/// scores constantly, so other edits might never succeed otherwise.
fn check_base_of_edits(cib: &Cib, request: &Configure) -> Result<(), ChangeError> {
    let current = cib.header.version;
    let only_attributes = request.base.zip(cib.header.edited).is_some_and(|(base, edited)| {
        base.admin_epoch == current.admin_epoch && (edited..=current.epoch).contains(&base.epoch)
    });
    if only_attributes && !request.edits.iter().any(Edit::concerns_nodes) {
        return Ok(());
    }
    check_base(cib, request.base)
}

fn replace_config(
    cib: &mut Cib,
    config: Config,
    force: bool,
    author: &Author,
    rules: Rules,
) -> Result<VersionBump, ChangeError> {
    if config == cib.config {
        return Ok(VersionBump::Nothing);
    }
    if !force {
        rules.check_errors(&cib.config, &config)?;
    }
    cib.config = config;
    Ok(VersionBump::Config(author.clone()))
}

fn raise_admin_epoch(cib: &mut Cib, new_epoch: u64) -> Result<VersionBump, ChangeError> {
    let version = &mut cib.header.version;
    if new_epoch <= version.admin_epoch {
        return Err(ChangeError::NotRaised(version.admin_epoch));
    }
    *version = Version { admin_epoch: new_epoch, epoch: 0, num_updates: 0 };
    cib.header.edited = Some(0);
    Ok(VersionBump::Nothing)
}

fn raise_version(cib: &mut Cib, effect: VersionBump, now: WallTime) -> Version {
    let header = &mut cib.header;
    match effect {
        VersionBump::Nothing => {}
        VersionBump::Status => {
            header.version.num_updates = header.version.num_updates.saturating_add(1);
        }
        VersionBump::NodeAttribute => raise_epoch(header, &Author::default(), now),
        VersionBump::Config(author) => {
            raise_epoch(header, &author, now);
            header.edited = Some(header.version.epoch);
        }
    }
    header.version
}

fn raise_epoch(header: &mut Header, author: &Author, now: WallTime) {
    header.version.epoch = header.version.epoch.saturating_add(1);
    header.version.num_updates = 0;
    let written = crate::date::ctime(now.0).map(Text::from);
    record::set_extra_attribute(&mut header.other, "cib-last-written", written.as_ref());
    for (name, value) in [
        ("update-origin", &author.origin),
        ("update-client", &author.client),
        ("update-user", &author.user),
    ] {
        let value = (!value.is_empty()).then_some(value);
        record::set_extra_attribute(&mut header.other, name, value);
    }
}
