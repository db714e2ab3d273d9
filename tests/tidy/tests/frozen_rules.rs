//! The rules of earlier feature levels stay confined, and the scheduler cannot change what a log entry means.

use std::fs;
use std::path::Path;

use proc_macro2::{TokenStream, TokenTree};

use crate::source::{parse_source, parse_sources, repo_root, rust_files};

/// All identifiers, including those in macro calls. Comments and strings have none.
fn identifiers(code: &str) -> Vec<String> {
    let (mut found, mut pending) = (Vec::new(), vec![code.parse::<TokenStream>().unwrap()]);
    while let Some(stream) = pending.pop() {
        for token in stream {
            match token {
                TokenTree::Ident(name) => found.push(name.to_string()),
                TokenTree::Group(group) => pending.push(group.stream()),
                TokenTree::Punct(_) | TokenTree::Literal(_) => {}
            }
        }
    }
    found
}

fn is_in_module(file: &Path, module: &str) -> bool {
    file.strip_prefix(repo_root()).unwrap().with_extension("").iter().any(|part| part == module)
}

#[test]
fn at_most_five_live_files_name_legacy() {
    assert_eq!(identifiers("f!(legacy_x, \"legacy\") // legacy"), ["f", "legacy_x"]);
    let mut files = rust_files(&repo_root());
    // In a crate without such a module the word has its ordinary meaning.
    let crates: Vec<_> = files
        .iter()
        .filter(|file| is_in_module(file, "legacy"))
        .filter_map(|file| file.ancestors().find(|dir| dir.ends_with("src")).map(Path::to_owned))
        .collect();
    files.retain(|file| {
        crates.iter().any(|src| file.starts_with(src))
            && !["legacy", "compat", "tests"].iter().any(|module| is_in_module(file, module))
            && identifiers(&fs::read_to_string(file).unwrap())
                .iter()
                .any(|name| name.to_lowercase().contains("legacy"))
    });
    assert!((1..=5).contains(&files.len()), "{files:#?}");
}

#[test]
fn applying_a_log_entry_calls_no_scheduler_code() {
    const SCHEDULER: &str = "rota_policy";
    const RULES: [&str; 4] = ["state", "table", "legacy/state", "legacy/book"];
    let src = repo_root().join("crmd/node/src");
    let mut forbidden = vec![SCHEDULER.to_owned(), "planner".to_owned()];
    // The rules use `cib`, which may re-export a module of the scheduler but not call one.
    for path in parse_sources(&src.join("cib")).iter().flat_map(|file| &file.referenced_paths) {
        if let Some(module) = path.strip_prefix(&format!("{SCHEDULER}::")) {
            let file = repo_root().join(format!("crmd/policy/src/{module}.rs"));
            assert!(file.exists(), "`cib` uses {path}");
            forbidden
                .extend(parse_source(&file).function_lengths.into_iter().map(|(name, _)| name));
        }
    }
    for dir in RULES.map(|module| src.join(module)) {
        for file in rust_files(&dir).into_iter().chain([dir.with_extension("rs")]) {
            // It prepares the scheduler's input, and applies no entry.
            if !file.ends_with("table/observed.rs") {
                let mut used = identifiers(&fs::read_to_string(&file).unwrap());
                used.retain(|name| forbidden.contains(name));
                assert!(used.is_empty(), "{} needs its own copy of {used:?}", file.display());
            }
        }
    }
}
