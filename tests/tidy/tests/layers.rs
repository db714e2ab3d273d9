//! Top-level modules form layers, and the rules of earlier feature levels stay in `legacy`.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;

use crate::source::{parse_source, parse_sources, repo_root, rust_files};

/// For each top-level module of a crate, the others that it names. `legacy` and `compat` extend the
/// types of all layers, and are left out, as is `protocol`, the alias of a lower crate.
fn dependencies(crate_dir: &str) -> BTreeMap<String, BTreeSet<String>> {
    let mut all: BTreeMap<String, BTreeSet<String>> = BTreeMap::new();
    for source in parse_sources(&repo_root().join(crate_dir).join("src")) {
        let file = source.name.split_once("/src/").unwrap().1.trim_end_matches(".rs");
        let place: Vec<&str> = file.trim_end_matches("/mod").split('/').collect();
        let to_root = "super::".repeat(place.len());
        let named = source.referenced_paths.iter().filter_map(|path| {
            path.strip_prefix("crate::").or(path.strip_prefix(&to_root))?.split("::").next()
        });
        let others =
            named.filter(|module| ![place[0], "legacy", "compat", "protocol"].contains(module));
        all.entry(place[0].to_owned()).or_default().extend(others.map(str::to_owned));
    }
    all.retain(|module, _| module != "compat");
    all
}

#[test]
fn top_level_modules_have_no_cycle() {
    for crate_dir in ["crmd/instance", "crmd/executor", "crmd/node", "crmd/daemon"] {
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

#[test]
fn history_markers_and_side_tables_are_used_only_by_legacy_code() {
    const MARKERS: [&str; 2] = ["is_marked(", "RecordFlag::"];
    const TABLES: [&str; 14] = [
        "unclean",
        "ended",
        "fence_asked",
        "owes_on",
        "switched_on",
        "left_off",
        "unseen",
        "left_behind",
        "early_looks",
        "migrations",
        "may_have_arrived",
        "migrants",
        "arrivals",
        "being_sent",
    ];
    let mut found = Vec::new();
    for source in parse_sources(&repo_root().join("crmd")) {
        let is_exempt = source.name.contains("/legacy") || source.name.ends_with("/marks.rs");
        // The node lifecycle owns the first six tables, as a projection of its records.
        let is_owner = source.name == "crmd/node/src/state/lifecycle.rs";
        if is_owner || !source.name.contains("/src/") || is_exempt {
            continue;
        }
        let text: String = fs::read_to_string(repo_root().join(&source.name))
            .unwrap()
            .split_whitespace()
            .collect();
        let own = source.name.starts_with("crmd/node/src/state").then_some("self");
        let owners = ["state", "state()", "legacy"].into_iter().chain(own);
        let fields = owners.flat_map(|owner| TABLES.map(|table| format!("{owner}.{table}")));
        let is_used = |name: &String| text.split(name).skip(1).any(|rest| !rest.starts_with('_'));
        let used = fields.chain(MARKERS.map(str::to_owned)).filter(is_used);
        found.extend(used.map(|name| format!("{}: {name}", source.name)));
    }
    assert_eq!(found, Vec::<String>::new());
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
        "crmd/executor/src/remote/codec.rs",
        "crmd/status/src/history/record.rs",
        "crmd/node/src/",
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
