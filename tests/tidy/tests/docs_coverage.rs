//! The hand-written reference pages mention everything that the source defines.
//!
//! `cli/rota/tests/reference_docs.rs` generates the other reference pages.

use std::fs;

use crate::source::{repo_root, rust_files};

fn read(path: &str) -> String {
    fs::read_to_string(repo_root().join(path)).unwrap_or_else(|error| panic!("{path}: {error}"))
}

/// Every text between `start` and the next `end`.
fn substrings_between(text: &str, start: &str, end: char) -> Vec<String> {
    let parts = text.split(start).skip(1).filter_map(|rest| rest.split_once(end));
    parts.map(|(found, _)| found.to_owned()).collect()
}

/// Each name must be a whole word in a code span or code block of the page.
#[track_caller]
fn assert_documented(page: &str, names: &[String]) {
    assert!(!names.is_empty(), "found nothing to look for in {page}");
    let text = read(page).replace("```", "`");
    let code = text.split('`').skip(1).step_by(2).collect::<Vec<_>>().join(" ");
    let is_inside = |c: char| c.is_alphanumeric() || "-_".contains(c);
    let is_documented = |name: &str| {
        code.match_indices(name).any(|(at, _)| {
            !code[..at].ends_with(is_inside) && !code[at + name.len()..].starts_with(is_inside)
        })
    };
    let missing: Vec<_> = names.iter().filter(|name| !is_documented(name)).collect();
    assert!(missing.is_empty(), "{page} lacks {missing:?}");
}

/// The TOML keys of the structs in a file that refuse unknown keys.
fn toml_keys(path: &str) -> Vec<String> {
    let serde = |attributes: &[syn::Attribute]| -> String {
        let lists = attributes.iter().filter_map(|attribute| attribute.meta.require_list().ok());
        lists.map(|list| list.tokens.to_string()).collect()
    };
    let mut keys = Vec::new();
    for item in syn::parse_file(&read(path)).unwrap().items {
        let syn::Item::Struct(item) = item else { continue };
        let options = serde(&item.attrs);
        for field in item.fields.iter().filter(|_| options.contains("deny_unknown_fields")) {
            let name = field.ident.as_ref().unwrap().to_string();
            let name = if options.contains("kebab-case") { name.replace('_', "-") } else { name };
            keys.push(
                substrings_between(&serde(&field.attrs), "rename = \"", '"').pop().unwrap_or(name),
            );
        }
    }
    keys
}

#[test]
fn every_setting_is_documented() {
    assert_documented("docs/settings.md", &toml_keys("crmd/settings/src/settings.rs"));
}

#[test]
fn every_key_of_a_topology_spec_is_documented() {
    assert_documented("docs/openstack/spec.md", &toml_keys("cli/topology/src/spec.rs"));
}

#[test]
fn the_cluster_port_and_the_configuration_files_are_documented() {
    let port =
        substrings_between(&read("crmd/settings/src/settings.rs"), "DEFAULT_PORT: u16 = ", ';');
    for protocol in ["TCP", "UDP"] {
        assert!(read("docs/settings.md").contains(&format!("| {}/{protocol} |", port[0])));
    }
    // 'rota cluster destroy' has to know every file.
    let list = substrings_between(
        &read("cli/rota/src/commands/cluster/destroy.rs"),
        "const CONFIG_FILES",
        '(',
    );
    let list = list[0].split("];").next().unwrap();
    assert_documented("docs/settings.md", &substrings_between(list, "    \"", '"'));
}

#[test]
fn every_http_route_and_grpc_package_is_documented() {
    let routes = read("crmd/monitoring/src/web/routes.rs");
    let page = "docs/contributing/interfaces.md";
    assert_documented(page, &substrings_between(&routes, ".route(\"", '"'));
    let protos = fs::read_dir(repo_root().join("crmd/rpc/proto")).unwrap().flatten();
    let protos = protos.map(|file| fs::read_to_string(file.path()).unwrap());
    let packages: Vec<_> =
        protos.flat_map(|proto| substrings_between(&proto, "\npackage ", ';')).collect();
    assert_documented(page, &packages);
}

#[test]
fn the_environment_variables_of_the_daemon_are_documented() {
    let sources = ["daemon", "host", "remote"];
    let sources =
        sources.map(|name| rust_files(&repo_root().join("crmd").join(name).join("src"))).concat();
    let sources: String = sources.iter().map(|file| fs::read_to_string(file).unwrap()).collect();
    let names = ["env::var(\"", "env::var_os(\"", "from_env(\""]
        .map(|call| substrings_between(&sources, call, '"'));
    let mut names = names.concat();
    names.retain(|name| name.starts_with("ROTA_") && !name.contains("TEST"));
    assert_documented("docs/settings.md", &names);
}

#[test]
fn the_required_rust_version_is_documented() {
    let version = substrings_between(&read("Cargo.toml"), "rust-version = \"", '"').remove(0);
    for page in ["README.md", "docs/install.md"] {
        assert!(read(page).contains(&format!("Rust {version} or later")), "{page}");
    }
}

/// Counts as `cat docs/*.md docs/services/*.md | wc -w` does.
#[test]
fn the_user_manual_has_at_most_28000_words() {
    let mut words = 0;
    for directory in ["docs", "docs/services"] {
        for entry in fs::read_dir(repo_root().join(directory)).unwrap().flatten() {
            if entry.path().extension().is_some_and(|extension| extension == "md") {
                words += fs::read_to_string(entry.path()).unwrap().split_whitespace().count();
            }
        }
    }
    assert!(words <= 28_000, "the user manual has {words} words; see the rules in CONTRIBUTING.md");
}
