//! Top-level modules form layers.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;

use crate::source::{parse_source, parse_sources, repo_root, rust_files};

/// For each top-level module of a crate, the others that it names. `protocol` is left out, because it is the
/// alias of a lower crate.
fn dependencies(crate_dir: &str) -> BTreeMap<String, BTreeSet<String>> {
    let mut all: BTreeMap<String, BTreeSet<String>> = BTreeMap::new();
    for source in parse_sources(&repo_root().join(crate_dir).join("src")) {
        let file = source.name.split_once("/src/").unwrap().1.trim_end_matches(".rs");
        let place: Vec<&str> = file.split('/').collect();
        let to_root = "super::".repeat(place.len());
        let named = source.referenced_paths.iter().filter_map(|path| {
            path.strip_prefix("crate::").or(path.strip_prefix(&to_root))?.split("::").next()
        });
        let others = named.filter(|module| ![place[0], "protocol"].contains(module));
        all.entry(place[0].to_owned()).or_default().extend(others.map(str::to_owned));
    }

    all
}

#[test]
fn top_level_modules_have_no_cycle() {
    for crate_dir in ["crmd/instance", "crmd/execution", "crmd/engine", "crmd/daemon"] {
        let mut rest = dependencies(crate_dir);
        assert!(rest.values().any(|used| !used.is_empty()), "{crate_dir} was not read");
        while let Some(lowest) =
            rest.iter().find(|(_, used)| used.is_empty()).map(|it| it.0.clone())
        {
            rest.remove(&lowest);
            rest.values_mut().for_each(|used| used.retain(|module| *module != lowest));
        }
        assert!(rest.is_empty(), "{crate_dir} has a cycle, or uses an item of its root: {rest:#?}");
    }
}

/// A crate that calls `rmp_serde` on another crate's type compiles that type's codec again.
#[test]
fn message_pack_is_used_only_where_a_format_is_defined() {
    const OWNERS: [&str; 10] = [
        "cli/rota/src/commands/cluster/orphans.rs",
        "crmd/cib/src/codec.rs",
        "crmd/daemon/src/fencing/reachability.rs",
        "crmd/daemon/src/peer/keys.rs",
        "crmd/daemon/src/scheduler_inputs.rs",
        "crmd/execution/src/executor/remote/codec.rs",
        "crmd/status/src/history/record.rs",
        "crmd/engine/src/",
        "crmd/protocol/src/",
        "crmd/settings/src/join_token.rs",
    ];
    let found: Vec<String> = rust_files(&repo_root())
        .iter()
        .filter(|file| fs::read_to_string(file).unwrap().contains("rmp_serde"))
        .map(|file| parse_source(file))
        .filter(|source| source.referenced_paths.iter().any(|path| path.starts_with("rmp_serde")))
        .map(|source| source.name)
        .filter(|name| !name.contains("tests/") && !OWNERS.iter().any(|it| name.starts_with(it)))
        .collect();
    assert!(found.is_empty(), "use rota_cib::impl_codec! in the type's crate: {found:#?}");
}
