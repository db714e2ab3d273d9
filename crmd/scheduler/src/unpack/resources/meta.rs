//! Parses resource meta attributes.

use rota_cib::constraint::Role;
use rota_cib::{Score, options};

use crate::model::{Discovery, MetaAttributes, MultipleActive, Properties, Requires};
use crate::nvset_resolver::{NvPairs, to_millis};
use crate::score;

/// Parses the meta attributes that the scheduler uses.
pub(crate) fn parse_meta(
    pairs: NvPairs,
    opts: &Properties,
    is_fence_device: bool,
    is_connection: bool,
    in_clone: bool,
) -> MetaAttributes {
    let source = &pairs;
    let requires = match options::REQUIRES.get(source) {
        Some("nothing") => Requires::Nothing,
        Some("quorum") => Requires::Quorum,
        Some("unfencing") if is_fence_device || !opts.fencing_enabled => Requires::Quorum,
        Some("unfencing") => Requires::Unfencing,
        Some("fencing") if !opts.fencing_enabled => Requires::Quorum,
        Some("fencing") => Requires::Fencing,
        _ if is_fence_device || is_connection => Requires::Quorum,
        _ if opts.fencing_enabled && opts.unfencing => Requires::Unfencing,
        _ if opts.fencing_enabled => Requires::Fencing,
        _ => Requires::Quorum,
    };
    let stickiness = opts.default_stickiness.filter(|s| *s != 0).unwrap_or(i32::from(in_clone));
    let threshold = options::MIGRATION_THRESHOLD.get_or_default(source).value();
    MetaAttributes {
        priority: options::PRIORITY.get_or_default(source).value(),
        target_role: options::TARGET_ROLE.get(source).filter(|r| *r != Role::Started),
        managed: is_managed(source, opts),
        maintenance: options::MAINTENANCE.get_or_default(source),
        // Clamp stickiness at zero: a negative value would move the resource in every transition.
        stickiness: options::RESOURCE_STICKINESS
            .get(source)
            .map_or(stickiness, Score::value)
            .max(0),
        migration_threshold: if threshold < 0 { score::INF } else { threshold },
        failure_timeout_s: (to_millis(options::FAILURE_TIMEOUT.get_or_default(source)) / 1000)
            as i64,
        multiple_active: match options::MULTIPLE_ACTIVE.get(source) {
            Some("stop_only") => MultipleActive::StopOnly,
            Some("block") => MultipleActive::Block,
            Some("stop_unexpected") => MultipleActive::StopUnexpected,
            _ => MultipleActive::StopStart,
        },
        allow_migrate: options::ALLOW_MIGRATE.get(source).unwrap_or(is_connection),
        requires,
        critical: options::CRITICAL.get_or_default(source),
        allow_unhealthy: options::ALLOW_UNHEALTHY_NODES.get_or_default(source),
        remove_after_stop: opts.remove_after_stop,
        pairs,
    }
}

/// Parses `is-managed`. An invalid value means unmanaged: a typo must not start or stop anything.
pub(crate) fn is_managed(pairs: &NvPairs, opts: &Properties) -> bool {
    match options::IS_MANAGED.raw_value(pairs) {
        Some(_) => options::IS_MANAGED.get(pairs) == Some(true),
        None => opts.managed_default,
    }
}

/// Parses `resource-discovery`.
pub(crate) fn parse_discovery(text: Option<&str>) -> Discovery {
    match text {
        Some("never") => Discovery::Never,
        Some("exclusive") => Discovery::Exclusive,
        _ => Discovery::Always,
    }
}
