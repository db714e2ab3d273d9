//! Every test in the tree is compiled and run, and none skips itself unnoticed.
//!
//! The manifests turn off Cargo's test discovery and its empty test executables to save build
//! time. These rules catch the tests that would otherwise be lost without a warning.

use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};

use crate::source::{repo_root, rust_files};

fn read(path: &Path) -> String {
    fs::read_to_string(path).unwrap_or_else(|error| panic!("{}: {error}", path.display()))
}

/// The directory and the manifest of each workspace member.
fn workspace_members() -> Vec<(PathBuf, toml::Table)> {
    let manifest = |dir: &Path| read(&dir.join("Cargo.toml")).parse::<toml::Table>().unwrap();
    let workspace = manifest(&repo_root());
    let names = workspace["workspace"]["members"].as_array().unwrap();
    let dirs = names.iter().map(|name| repo_root().join(name.as_str().unwrap()));
    dirs.map(|dir| (dir.clone(), manifest(&dir))).collect()
}

fn is_disabled(table: &toml::Value, key: &str) -> bool {
    table.get(key).and_then(toml::Value::as_bool) == Some(false)
}

fn targets<'a>(manifest: &'a toml::Table, kind: &str) -> &'a [toml::Value] {
    manifest.get(kind).and_then(toml::Value::as_array).map_or(&[], Vec::as_slice)
}

fn path_attribute(module: &syn::ItemMod) -> Option<String> {
    let attribute = module.attrs.iter().find(|attribute| attribute.path().is_ident("path"))?;
    match &attribute.meta.require_name_value().ok()?.value {
        syn::Expr::Lit(syn::ExprLit { lit: syn::Lit::Str(path), .. }) => Some(path.value()),
        _ => None,
    }
}

/// A crate root and all files that its `mod` declarations reach.
fn module_files(root: &Path) -> BTreeSet<PathBuf> {
    let parent = |file: &Path| file.parent().unwrap().to_owned();
    let mut found = BTreeSet::new();
    // Each file, with the directory of its submodules.
    let mut pending = vec![(root.to_owned(), parent(root))];
    while let Some((file, dir)) = pending.pop() {
        for item in syn::parse_file(&read(&file)).unwrap().items {
            let syn::Item::Mod(module @ syn::ItemMod { content: None, .. }) = item else {
                continue;
            };
            if let Some(path) = path_attribute(&module) {
                let child = parent(&file).join(path);
                pending.push((child.clone(), parent(&child)));
            } else {
                let below = dir.join(module.ident.to_string());
                let flat = below.with_extension("rs");
                pending.push((if flat.exists() { flat } else { below.join("mod.rs") }, below));
            }
        }
        found.insert(file.canonicalize().unwrap());
    }
    found
}

/// Whether a documentation comment has a code block that rustdoc would compile.
fn has_doctest(text: &str) -> bool {
    let lines = text.lines().map(str::trim_start);
    let docs = lines.filter_map(|line| line.strip_prefix("///").or(line.strip_prefix("//!")));
    let mut opening_fences = docs.filter_map(|line| line.trim().strip_prefix("```")).step_by(2);
    opening_fences.any(|language| !["text", "sh", "toml", "xml", "json"].contains(&language))
}

#[test]
fn each_test_file_is_a_module_of_the_one_integration_executable() {
    for (dir, manifest) in workspace_members().iter().filter(|(dir, _)| dir.join("tests").is_dir())
    {
        let is_main = |test: &toml::Value| {
            test.get("path").and_then(toml::Value::as_str) == Some("tests/main.rs")
                && !is_disabled(test, "test")
        };
        assert!(
            is_disabled(&manifest["package"], "autotests")
                && matches!(targets(manifest, "test"), [test] if is_main(test)),
            "{} needs `autotests = false` and one [[test]], at tests/main.rs",
            dir.display()
        );
        let listed = module_files(&dir.join("tests/main.rs"));
        for file in rust_files(&dir.join("tests")) {
            assert!(listed.contains(&file), "no `mod` declaration lists {}", file.display());
        }
    }
}

#[test]
fn targets_without_a_test_executable_have_no_unit_tests() {
    for (dir, manifest) in workspace_members() {
        let all = targets(&manifest, "bin").iter().chain(manifest.get("lib"));
        for target in all.filter(|target| is_disabled(target, "test")) {
            let root = target.get("path").and_then(toml::Value::as_str).unwrap_or("src/lib.rs");
            for file in module_files(&dir.join(root)) {
                let text = read(&file);
                assert!(
                    !["#[test]", "::test]", "::test(", "cfg(test)"]
                        .iter()
                        .any(|mark| text.contains(mark)),
                    "the tests in {} never run: remove `test = false` from Cargo.toml",
                    file.display()
                );
            }
        }
    }
}

/// `./check` runs the doctests of the libraries that have not turned them off.
#[test]
fn doctests_are_enabled_exactly_where_there_are_some() {
    assert!(has_doctest("/// ```\n/// f();\n/// ```") && !has_doctest("//! ```text\n//! ```"));
    for (dir, manifest) in
        workspace_members().iter().filter(|(dir, _)| dir.join("src/lib.rs").exists())
    {
        let has_some = rust_files(&dir.join("src")).iter().any(|file| has_doctest(&read(file)));
        let enabled = !manifest.get("lib").is_some_and(|lib| is_disabled(lib, "doctest"));
        assert_eq!(enabled, has_some, "{} needs `doctest = {has_some}` in [lib]", dir.display());
    }
}

#[test]
fn tests_skip_only_through_the_skip_module() {
    let exempt = ["tests/programs/src/skip.rs", file!()];
    for file in rust_files(&repo_root()).iter().filter(|f| !exempt.iter().any(|e| f.ends_with(e))) {
        let text = read(file);
        for mark in ["ln!(\"skipped", "(\"CI\")", "(\"ROTA_SHARED\")", "../shared"] {
            let file = file.display();
            assert!(!text.contains(mark), "{file} has `{mark}`: use rota_test_programs::skip");
        }
    }
}

#[test]
fn the_installer_package_has_every_program() {
    let dir = repo_root().join("packaging/cargo");
    let installer: toml::Table = read(&dir.join("Cargo.toml")).parse().unwrap();
    let programs = |dir: &Path, manifest: &toml::Table| -> BTreeSet<(String, PathBuf)> {
        let text = |bin: &toml::Value, key: &str| bin[key].as_str().unwrap().to_owned();
        let main = |bin: &toml::Value| dir.join(text(bin, "path")).canonicalize().unwrap();
        targets(manifest, "bin").iter().map(|bin| (text(bin, "name"), main(bin))).collect()
    };
    let mut expected = BTreeSet::new();
    for (dir, manifest) in workspace_members() {
        if dir.starts_with(repo_root().join("tests")) || targets(&manifest, "bin").is_empty() {
            continue;
        }
        let name = manifest["package"]["name"].as_str().unwrap();
        assert!(installer["dependencies"].get(name).is_some(), "packaging/cargo lacks {name}");
        expected.extend(programs(&dir, &manifest));
    }
    assert_eq!(programs(&dir, &installer), expected);

    let workspace: toml::Table = read(&repo_root().join("Cargo.toml")).parse().unwrap();
    for key in ["version", "edition", "rust-version", "license"] {
        assert_eq!(installer["package"][key], workspace["workspace"]["package"][key], "{key}");
    }
}
