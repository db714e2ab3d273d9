//! Finds new references to secrets. They make the daemon read a file as root, so only an administrator may add one.

use std::collections::BTreeSet;

use crate::Config;
use crate::secret::SecretReference;

/// The first element that has a reference in `after` that it lacks in `before`.
pub fn new_secret_reference(before: &Config, after: &Config) -> Option<String> {
    references(after).difference(&references(before)).next().map(|(owner, ..)| (*owner).to_owned())
}

/// The owner, name and value of each reference.
fn references(config: &Config) -> BTreeSet<(&str, &str, &str)> {
    let mut all = BTreeSet::new();
    config.for_each_set(|_, owner, set| {
        let pairs =
            set.pairs.iter().filter_map(|it| Some((it.name.as_deref(), it.value.as_deref()?)));
        all.extend(pairs.map(|(name, value)| (owner, name.unwrap_or_default(), value)));
    });
    let operations = config.all_primitives().flat_map(|it| &it.operations.ops);
    all.extend(
        operations
            .flat_map(|op| op.attributes.iter().map(|(name, value)| (&*op.id, &**name, &**value))),
    );
    let recipients = config.alerts.iter().flat_map(|alert| &alert.recipients);
    all.extend(recipients.map(|it| (it.id.as_str(), "", it.value.as_str())));
    all.retain(|(.., value)| SecretReference::parse(value).is_some());
    all
}
