//! Size limits for resources. Beyond them an agent cannot be executed, so even its stop would fail.

use rota_cib::nvset::NvPair;
use rota_cib::resource::Primitive;
use rota_cib::{Config, Text};

use crate::error::UserError;

/// The size limit of one parameter: Linux's 128 KiB per environment variable (execve(2)), less room for a prefix.
const PAIR_BYTES_MAX: usize = 128 * 1024 - 256;
/// The size limit of all parameters together: half of Linux's default 2 MiB for the environment.
const TOTAL_BYTES_MAX: usize = 1 << 20;
/// The size limit of a resource id, which is repeated in every operation key and notification variable.
const ID_BYTES_MAX: usize = 1024;

/// Refuses a change that makes a resource exceed a size limit. Resources that are already oversized can be edited.
pub fn check_size_limits(before: &Config, after: &Config) -> Result<(), UserError> {
    for (id, reason) in oversized_resources(after) {
        if !oversized_resources(before).any(|(known, _)| known == id) {
            return Err(UserError::refused(
                format!("resource '{:.64}': {reason}", id.as_str()),
                "shorten it",
            ));
        }
    }
    Ok(())
}

fn oversized_resources(config: &Config) -> impl Iterator<Item = (&Text, String)> {
    config
        .all_primitives()
        .chain(&config.templates)
        .filter_map(|primitive| Some((&primitive.id, exceeded_limit(primitive)?)))
}

fn exceeded_limit(primitive: &Primitive) -> Option<String> {
    let size = |pair: &NvPair| pair.name.iter().chain(&pair.value).map(Text::len).sum::<usize>();
    let sizes =
        primitive.parameters.iter().chain(&primitive.meta).flat_map(|set| &set.pairs).map(size);
    let measured = [
        ("its id", primitive.id.len(), ID_BYTES_MAX),
        ("one parameter", sizes.clone().max().unwrap_or(0), PAIR_BYTES_MAX),
        ("the sum of its parameters", sizes.sum(), TOTAL_BYTES_MAX),
    ];
    let (label, size, limit) = measured.into_iter().find(|(_, size, limit)| size > limit)?;
    Some(format!("{label} has {size} bytes, and the limit is {limit}"))
}
