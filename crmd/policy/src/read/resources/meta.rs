//! Meta attributes: what they mean.

use rota_cib::Text;
use rota_cib::constraint::Role;

use crate::model::{Discover, Meta, Multiple, Properties, Requires};
use crate::score;
use crate::values::{Pairs, boolean, get, millis};

/// Reads the meta attributes that count.
pub(crate) fn meta(
    pairs: Pairs,
    opts: &Properties,
    fencing: bool,
    connection: bool,
    in_clone: bool,
) -> Meta {
    let value = |name: &str| get(&pairs, name).map(Text::as_str);
    let flag = |name: &str| value(name).and_then(boolean);
    let points = |name: &str| value(name).and_then(score::parse);
    let requires = match value("requires") {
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
    let default_stickiness = opts.default_stickiness.unwrap_or(0);
    Meta {
        priority: points("priority").unwrap_or(0),
        target_role: value("target-role").and_then(Role::parse).filter(|r| *r != Role::Started),
        // Only what is said to be managed is: a typo must not start or stop anything.
        managed: value("is-managed").map_or(opts.managed_default, |v| boolean(v) == Some(true)),
        maintenance: flag("maintenance").unwrap_or(false),
        // Below 0 it would move with every plan.
        stickiness: points("resource-stickiness")
            .unwrap_or(if in_clone && default_stickiness == 0 { 1 } else { default_stickiness })
            .max(0),
        migration_threshold: points("migration-threshold")
            .map_or(score::INF, |t| if t < 0 { score::INF } else { t }),
        failure_timeout_s: value("failure-timeout")
            .and_then(millis)
            .map_or(0, |ms| (ms / 1000) as i64),
        multiple: match value("multiple-active") {
            Some("stop_only") => Multiple::StopOnly,
            Some("block") => Multiple::Block,
            Some("stop_unexpected") => Multiple::StopUnexpected,
            _ => Multiple::StopStart,
        },
        allow_migrate: flag("allow-migrate").unwrap_or(connection),
        requires,
        critical: flag("critical").unwrap_or(true),
        allow_unhealthy: flag("allow-unhealthy-nodes").unwrap_or(false),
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
