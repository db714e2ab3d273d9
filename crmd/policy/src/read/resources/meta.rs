//! Meta attributes: what they mean.

use rota_cib::constraint::Role;
use rota_cib::{Score, options};

use crate::model::{Discover, Meta, Multiple, Properties, Requires};
use crate::score;
use crate::values::{Pairs, whole_millis};

/// Reads the meta attributes that count.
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
        // Only what is said to be managed is: a typo must not start or stop anything.
        managed: match options::IS_MANAGED.text(given) {
            Some(_) => options::IS_MANAGED.said(given) == Some(true),
            None => opts.managed_default,
        },
        maintenance: options::MAINTENANCE.of(given),
        // Below 0 it would move with every plan.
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

/// How instances of a candidate look to probes (kept beside the scores).
pub(crate) fn discover(text: Option<&str>) -> Discover {
    match text {
        Some("never") => Discover::Never,
        Some("exclusive") => Discover::Exclusive,
        _ => Discover::Always,
    }
}
