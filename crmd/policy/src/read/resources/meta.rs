//! Parses resource meta attributes.

use rota_cib::constraint::Role;
use rota_cib::{Score, options};

use crate::model::{Discover, Meta, Multiple, Properties, Requires};
use crate::score;
use crate::values::{Pairs, whole_millis};

/// Parses the meta attributes that the scheduler uses.
pub(crate) fn meta(
    pairs: Pairs,
    opts: &Properties,
    fencing: bool,
    connection: bool,
    in_clone: bool,
) -> Meta {
    let given = &pairs;
    let requires = match options::REQUIRES.said(given) {
        Some("nothing") => Requires::Nothing,
        Some("quorum") => Requires::Quorum,
        Some("unfencing") if fencing || !opts.fencing => Requires::Quorum,
        Some("unfencing") => Requires::Unfencing,
        Some("fencing") if !opts.fencing => Requires::Quorum,
        Some("fencing") => Requires::Fencing,
        _ if fencing || connection => Requires::Quorum,
        _ if opts.fencing && opts.unfencing => Requires::Unfencing,
        _ if opts.fencing => Requires::Fencing,
        _ => Requires::Quorum,
    };
    let stickiness = opts.default_stickiness.filter(|s| *s != 0).unwrap_or(i32::from(in_clone));
    let threshold = options::MIGRATION_THRESHOLD.of(given).value();
    Meta {
        priority: options::PRIORITY.of(given).value(),
        target_role: options::TARGET_ROLE.said(given).filter(|r| *r != Role::Started),
        // An invalid value means unmanaged: a typo must not start or stop anything.
        managed: match options::IS_MANAGED.text(given) {
            Some(_) => options::IS_MANAGED.said(given) == Some(true),
            None => opts.managed_default,
        },
        maintenance: options::MAINTENANCE.of(given),
        // Negative stickiness would move the resource in every transition.
        stickiness: options::RESOURCE_STICKINESS
            .said(given)
            .map_or(stickiness, Score::value)
            .max(0),
        migration_threshold: if threshold < 0 { score::INF } else { threshold },
        failure_timeout_s: (whole_millis(options::FAILURE_TIMEOUT.of(given)) / 1000) as i64,
        multiple: match options::MULTIPLE_ACTIVE.said(given) {
            Some("stop_only") => Multiple::StopOnly,
            Some("block") => Multiple::Block,
            Some("stop_unexpected") => Multiple::StopUnexpected,
            _ => Multiple::StopStart,
        },
        allow_migrate: options::ALLOW_MIGRATE.said(given).unwrap_or(connection),
        requires,
        critical: options::CRITICAL.of(given),
        allow_unhealthy: options::ALLOW_UNHEALTHY_NODES.of(given),
        remove_after_stop: opts.remove_after_stop,
        pairs,
    }
}

/// Parses `resource-discovery`.
pub(crate) fn discover(text: Option<&str>) -> Discover {
    match text {
        Some("never") => Discover::Never,
        Some("exclusive") => Discover::Exclusive,
        _ => Discover::Always,
    }
}
