//! Reads meta attributes without evaluating rules. Of the values that may apply, the most permissive one counts, so
//! that no valid transition is rejected.

use rota_cib::index::Index;
use rota_cib::nvset::NvSet;
use rota_cib::{Config, Text};

/// The values that an option may have. `levels` are in order of precedence, and the resource defaults follow them.
pub(super) fn possible_values<'c>(
    config: &'c Config,
    levels: Vec<Vec<&'c NvSet>>,
    name: &str,
) -> Vec<&'c Text> {
    let (index, mut values) = (Index::new(config), Vec::new());
    for level in levels.into_iter().chain([config.rsc_defaults.iter().collect()]) {
        let mut is_decided = false;
        for set in level.into_iter().filter_map(|set| index.resolve_set(set)) {
            for pair in &set.pairs {
                if let Some(target) = index.resolve_pair(pair)
                    && pair.name.as_deref().or(target.name.as_deref()) == Some(name)
                    && let Some(value) = target.value.as_ref().filter(|it| *it != "#default")
                {
                    values.push(value);
                    is_decided |= set.rule.is_none();
                }
            }
        }
        if is_decided {
            break;
        }
    }
    values
}

/// Whether an uncloned primitive may start while a lost node is not fenced yet.
pub(super) fn may_skip_fencing(config: &Config, id: &str) -> bool {
    config.resources.iter().any(|top| {
        let Some(primitive) = top.primitives().iter().find(|it| it.id == id) else {
            return false;
        };
        let template =
            config.templates.iter().filter(|it| Some(&it.id) == primitive.template.as_ref());
        let own = template.flat_map(|it| &it.meta).chain(&primitive.meta).collect();
        let values = possible_values(config, vec![own, top.meta().iter().collect()], "requires");
        values.iter().any(|it| matches!(it.to_lowercase().as_str(), "quorum" | "nothing"))
    })
}
