//! The only way a [`Cib`] changes: [`apply`] with a [`Change`].
//!
//! On a live cluster each change is a committed entry of the log, applied by every node in the
//! same order. Applying is therefore a function of its arguments alone. Changes are stored by
//! name; fields and variants are only ever added.

mod attribute;
mod doubled;
mod edit;
mod record;
mod rules;
mod same;
mod texts;

use rota_ids::WallTime;
use serde::{Deserialize, Serialize};

pub use attribute::{AttributeChange, AttributeKind, Lifetime, NewValue, xml_id};
pub use doubled::doubled;
pub use edit::{Edit, Item, List, Place, diff};
pub use record::{NodeUpdate, OperationFilter, Recorded, TicketAction};
pub use rules::Rules;
pub use same::is_noop;
pub use texts::{REASON_CHARS_MAX, readable_reason};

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
        /// Whether to delete its transient attributes.
        attributes: bool,
        /// Whether to delete its operation history.
        history: bool,
    },
    /// An operation began or ended.
    RecordOperation(Box<Recorded>),
    /// Deletes operation records.
    ForgetOperations {
        /// The resource; its name without instance number means all instances.
        resource: Text,
        /// The node id; `None` means all nodes.
        node: Option<Text>,
        /// Which records.
        filter: OperationFilter,
    },
    /// A node attribute changes.
    SetAttribute(AttributeChange),
    /// Changes a ticket's state.
    Ticket {
        /// The ticket.
        id: Text,
        /// The change.
        action: TicketAction,
    },
}

impl Change {
    /// Whether it edits or replaces the configuration, and therefore needs validation.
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
    /// As in [`Configure`].
    pub base: Option<Version>,
    /// The new configuration.
    pub config: Box<Config>,
    /// The new schema name; `None` keeps the current one.
    pub validate_with: Option<Text>,
    /// As in [`Configure`].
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
    /// The program.
    pub client: Text,
    /// The user.
    pub user: Text,
}

/// The prefix of the [`Refused::Stale`] message, which identifies the error where only its text is available.
pub const STALE: &str = "the configuration has changed since it was read";

/// A change that was refused; the Cib is as before.
#[derive(Clone, Debug, PartialEq, thiserror::Error)]
pub enum Refused {
    /// The configuration has changed since the edits were made.
    #[error(
        "{} (from {}.{} to {}.{}); read the current configuration and repeat the change",
        STALE, base.admin_epoch, base.epoch, current.admin_epoch, current.epoch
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
    Unwritable(crate::xml::Unwritable),
    /// The change uses an unsupported feature. Forcing does not override this.
    #[error("the change cannot be applied, even with --force: {}", summary(.0))]
    NotBuilt(Vec<Finding>),
    /// An item that was to be removed is not there.
    #[error("there is no '{id}' to remove; it may have been removed already")]
    NoSuchItem {
        /// The list.
        list: List,
        /// The id.
        id: Text,
    },
    /// The node is not in the configuration.
    #[error("there is no node '{0}' in the configuration; add it first")]
    NoSuchNode(Text),
    /// The version can only be raised.
    #[error("cannot set admin_epoch: the new value must be higher than the current value {0}")]
    NotRaised(u64),
}

fn summary(findings: &[Finding]) -> String {
    findings.iter().map(ToString::to_string).collect::<Vec<_>>().join("; ")
}

/// Which part of the version a change raises.
enum Effect {
    Nothing,
    Status,
    /// A permanent node attribute.
    NodeAttribute,
    Config(Author),
}

/// Applies a change that was proposed at time `at`. Returns the resulting version, which is unchanged after a no-op.
///
/// # Errors
/// [`Refused`], which leaves the CIB unchanged.
pub fn apply(cib: &mut Cib, change: &Change, at: WallTime) -> Result<Version, Refused> {
    apply_with(cib, change, at, Rules::File)
}

/// [`apply`] under the given rules.
///
/// # Errors
/// [`Refused`]; the Cib is unchanged then.
pub fn apply_with(
    cib: &mut Cib,
    change: &Change,
    at: WallTime,
    rules: Rules,
) -> Result<Version, Refused> {
    if rules.checks_text(change) {
        texts::check(cib, change)?;
    }
    let status = |changed| if changed { Effect::Status } else { Effect::Nothing };
    let effect = match change {
        Change::Configure(asked) => {
            check_base_of_edits(cib, asked)?;
            let mut config = cib.config.clone();
            edit::apply(&mut config, &asked.edits)
                .map_err(|(list, id)| Refused::NoSuchItem { list, id })?;
            rules.check_support(&cib.config, &config)?;
            replace_config(cib, config, asked.force, &asked.author, rules)?
        }
        Change::ReplaceConfig(asked) => {
            check_base(cib, asked.base)?;
            rules.check_support(&cib.config, &asked.config)?;
            let done =
                replace_config(cib, (*asked.config).clone(), asked.force, &asked.author, rules)?;
            match &asked.validate_with {
                Some(schema) if *schema != cib.header.validate_with => {
                    cib.header.validate_with = schema.clone();
                    Effect::Config(asked.author.clone())
                }
                _ => done,
            }
        }
        Change::RaiseAdminEpoch(to) => raise_admin_epoch(cib, *to)?,
        Change::Leader { dc_uuid, have_quorum } => {
            let before = (cib.header.dc_uuid.clone(), cib.header.have_quorum);
            cib.header.dc_uuid.clone_from(dc_uuid);
            cib.header.have_quorum = have_quorum.or(cib.header.have_quorum);
            status(before != (cib.header.dc_uuid.clone(), cib.header.have_quorum))
        }
        Change::NodeState(update) => status(record::node_update(cib, update)),
        Change::NodeGone { node } => status(record::node_gone(cib, node)),
        Change::ClearTransient { node, attributes, history } => {
            status(record::clear(cib, node, *attributes, *history, rules))
        }
        Change::RecordOperation(recorded) => status(record::record(cib, recorded, rules)),
        Change::ForgetOperations { resource, node, filter } => {
            status(record::forget(cib, resource, node.as_deref(), filter, rules))
        }
        Change::SetAttribute(asked) => {
            match (attribute::change(cib, asked, rules)?, asked.lifetime) {
                (false, _) => Effect::Nothing,
                (true, Lifetime::Forever) => Effect::NodeAttribute,
                (true, Lifetime::UntilReboot) => Effect::Status,
            }
        }
        Change::Ticket { id, action } => status(record::ticket(cib, id, action, at, rules)),
    };
    let version = raise_version(cib, effect, at);
    if rules == Rules::Unversioned {
        // That release refused every edit of an older epoch, even after mere attribute updates.
        cib.header.edited = None;
    }
    Ok(version)
}

/// [`apply`] for a live cluster, which also refuses unsupported features ([`crate::validate::closed`]). A file may
/// contain them, because other programs may use it.
///
/// # Errors
/// [`Refused`], which leaves the CIB unchanged.
pub fn apply_live(cib: &mut Cib, change: &Change, at: WallTime) -> Result<Version, Refused> {
    apply_with(cib, change, at, Rules::Live)
}

fn check_base(cib: &Cib, base: Option<Version>) -> Result<(), Refused> {
    let current = cib.header.version;
    match base {
        // Status updates do not conflict with configuration edits.
        Some(base) if (base.admin_epoch, base.epoch) != (current.admin_epoch, current.epoch) => {
            Err(Refused::Stale { base, current })
        }
        _ => Ok(()),
    }
}

/// Like [`check_base`], but permanent node attribute updates conflict only with edits of nodes. Agents write promotion
/// scores constantly, so other edits might never succeed otherwise.
fn check_base_of_edits(cib: &Cib, asked: &Configure) -> Result<(), Refused> {
    let current = cib.header.version;
    let only_attributes = asked.base.zip(cib.header.edited).is_some_and(|(base, edited)| {
        base.admin_epoch == current.admin_epoch && (edited..=current.epoch).contains(&base.epoch)
    });
    if only_attributes && !asked.edits.iter().any(Edit::concerns_nodes) {
        return Ok(());
    }
    check_base(cib, asked.base)
}

fn replace_config(
    cib: &mut Cib,
    config: Config,
    force: bool,
    author: &Author,
    rules: Rules,
) -> Result<Effect, Refused> {
    if config == cib.config {
        return Ok(Effect::Nothing);
    }
    if !force {
        rules.check_errors(&cib.config, &config)?;
    }
    cib.config = config;
    Ok(Effect::Config(author.clone()))
}

fn raise_admin_epoch(cib: &mut Cib, to: u64) -> Result<Effect, Refused> {
    let version = &mut cib.header.version;
    if to <= version.admin_epoch {
        return Err(Refused::NotRaised(version.admin_epoch));
    }
    *version = Version { admin_epoch: to, epoch: 0, num_updates: 0 };
    cib.header.edited = Some(0);
    Ok(Effect::Nothing)
}

fn raise_version(cib: &mut Cib, effect: Effect, at: WallTime) -> Version {
    let header = &mut cib.header;
    match effect {
        Effect::Nothing => {}
        Effect::Status => {
            header.version.num_updates = header.version.num_updates.saturating_add(1);
        }
        Effect::NodeAttribute => raise_epoch(header, &Author::default(), at),
        Effect::Config(author) => {
            raise_epoch(header, &author, at);
            header.edited = Some(header.version.epoch);
        }
    }
    header.version
}

fn raise_epoch(header: &mut Header, author: &Author, at: WallTime) {
    header.version.epoch = header.version.epoch.saturating_add(1);
    header.version.num_updates = 0;
    let written = crate::date::ctime(at.0).map(Text::from);
    record::set_other(&mut header.other, "cib-last-written", written.as_ref());
    for (name, value) in [
        ("update-origin", &author.origin),
        ("update-client", &author.client),
        ("update-user", &author.user),
    ] {
        let value = (!value.is_empty()).then_some(value);
        record::set_other(&mut header.other, name, value);
    }
}
