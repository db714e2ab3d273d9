//! Items that only the workspace needs. They are not public API, and change between releases.

use std::time::Duration;

use crate::Score;
use crate::constraint::{Location, Role};
pub use crate::excerpt::may_contain_references;
pub use crate::lost_links::{LOST_LINKS_ATTRIBUTE, LostLink};
use crate::nvset::NvSet;
use crate::options::{CLUSTER, META};
use crate::rule::{Comparison, Condition};
pub use crate::secret::known::Secrets;
pub use crate::secret::patterns::{is_sensitive, redact_recipient, redact_text, url_passwords};
pub use crate::secret::reference::SecretReference;
use crate::typed_options::{TypedOption, bool_value, duration_value};
pub use crate::validate::movable_addresses::movable_addresses;

/// `fencing-turn`.
pub const FENCING_TURN: TypedOption<Duration> =
    TypedOption::new(CLUSTER, &["fencing-turn"], duration_value);

/// `move-on-link-loss`.
pub const MOVE_ON_LINK_LOSS: TypedOption<bool> =
    TypedOption::new(META, &["move-on-link-loss"], bool_value);

/// The longest [`FENCING_TURN`]. One node waits a whole turn before it fences a hung peer.
pub const FENCING_TURN_MAX: Duration = Duration::from_secs(300);

/// Whether a constraint does nothing but ban promotion on all nodes except one. That is how DRBD's fence handler marks
/// the other replicas as outdated.
pub fn bans_promotion_elsewhere(location: &Location) -> bool {
    let [rule] = location.rules.as_slice() else { return false };
    let [Condition::Attribute(test)] = rule.conditions.as_slice() else { return false };
    rule.role == Some(Role::Promoted)
        && rule.score == Some(Score::NEG_INFINITY)
        && test.operation == Comparison::Ne
}

/// The id prefix of the bans and meta attribute sets that keep a resource stopped during a restart.
pub const RESTART_BAN_PREFIX: &str = "cli-restart-";

/// The id of the property set that records which elements each desired-state file owns.
pub const OWNERS_SET: &str = "rota-owners";

/// Whether a property set is [`OWNERS_SET`], which holds no properties.
pub fn is_owners_set(set: &NvSet) -> bool {
    set.id.as_deref() == Some(OWNERS_SET)
}

/// The id prefix of the sets with the permanent node attributes that agents have created.
pub const AGENTS_SET_PREFIX: &str = "rota-agents";

/// Whether the set with this id holds the node attributes of agents.
pub fn is_agents_set(id: &str) -> bool {
    id.starts_with(AGENTS_SET_PREFIX)
}

/// Whether an option has no effect under this name, which is the spelling of an old schema.
pub fn is_obsolete_spelling(option: &crate::options::OptionSpec, name: &str) -> bool {
    option.is_obsolete_spelling(name)
}
