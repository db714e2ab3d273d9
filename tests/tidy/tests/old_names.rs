//! Only `tests/api` uses the old names of renamed crates and items. Clippy checks renamed methods.

use std::collections::BTreeSet;
use std::fs;
use std::path::Path;

use crate::source::{Alias, compat_sources, is_compat, parse_sources, repo_root};

fn read_toml(path: &Path) -> toml::Table {
    fs::read_to_string(path).unwrap().parse().unwrap()
}

fn package_name(dir: &Path) -> String {
    read_toml(&dir.join("Cargo.toml"))["package"]["name"].as_str().unwrap().to_owned()
}

/// The name of the crate whose `src` directory contains `file`.
fn crate_name(file: &str) -> Option<String> {
    Some(package_name(&repo_root().join(file.split_once("/src/")?.0)).replace('-', "_"))
}

#[test]
fn only_the_api_tests_depend_on_facades() {
    let lock = read_toml(&repo_root().join("Cargo.lock"));
    for dir in fs::read_dir(repo_root().join("packaging/facades")).unwrap() {
        let facade = toml::Value::from(package_name(&dir.unwrap().path()));
        let dependents = lock["package"].as_array().unwrap().iter().filter(|package| {
            let dependencies = package.get("dependencies").and_then(toml::Value::as_array);
            dependencies.is_some_and(|names| names.contains(&facade))
        });
        let names: Vec<_> = dependents.filter_map(|package| package["name"].as_str()).collect();
        assert_eq!(names, ["rota-api-tests"], "the dependents of {facade}");
    }
}

/// Names are not resolved, so this finds only the paths that start at a crate root.
#[test]
fn no_path_uses_an_alias_from_compat() {
    let mut old_paths = BTreeSet::new();
    for file in compat_sources() {
        let root = crate_name(&file.name).unwrap();
        old_paths.extend(file.aliases.iter().filter_map(|Alias { prefix, alias, .. }| {
            Some(format!("{root}::{}{alias}", prefix.strip_prefix("crate::")?))
        }));
    }
    assert!(old_paths.contains("rota_access::veil"), "the aliases were not read");

    let mut violations = Vec::new();
    for file in parse_sources(&repo_root()) {
        if file.name.starts_with("tests/api/") || is_compat(Path::new(&file.name)) {
            continue;
        }
        let root = crate_name(&file.name).unwrap_or_default();
        for path in &file.referenced_paths {
            let path = path.replacen("crate::", &format!("{root}::"), 1);
            let mut ends = path.match_indices("::").map(|(end, _)| end).chain([path.len()]);
            if ends.any(|end| old_paths.contains(&path[..end])) {
                violations.push(format!("{}: {path}", file.name));
            }
        }
    }
    assert!(violations.is_empty(), "use the current names: {violations:#?}");
}
