//! The rules of earlier feature levels stay in the importer, and the scheduler cannot change what a log entry means.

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

/// The numbers with which `code` compares a feature level, or that it declares as one.
fn literal_levels(code: &str) -> Vec<u32> {
    let (mut found, mut rest) = (Vec::new(), code);
    let number = |text: &str| {
        text.trim_start().split(|it: char| !it.is_ascii_digit()).next()?.parse::<u32>().ok()
    };
    while let Some((_, after)) = rest.split_once("feature_level") {
        let operand = after.trim_start_matches(['(', ')', ' ']).strip_prefix(['<', '>', '=', '!']);
        found.extend(operand.and_then(|it| number(it.trim_start_matches('='))));
        rest = after;
    }
    let declarations =
        code.split("level on").skip(1).filter_map(|it| it.split_once(';')?.0.split_once(": u32 ="));
    found.extend(declarations.filter_map(|(_, value)| number(value)));
    found
}

#[test]
fn only_the_importer_checks_levels_up_to_the_floor() {
    assert_eq!(
        literal_levels(
            "if state.feature_level >= 33 || feature_level() < 2 || feature_level < NEXT"
        ),
        [33, 2]
    );
    assert_eq!(literal_levels("/// From this level on, it works.\nconst WORKS: u32 = 31;"), [31]);
    let levels = fs::read_to_string(repo_root().join("crmd/protocol/src/level.rs")).unwrap();
    let constants = levels.split("pub const ").skip(1).filter_map(|it| {
        let (name, value) = it.split_once(';')?.0.split_once(": u32 = ")?;
        Some((name, value.parse::<u32>().ok()?))
    });
    let constants = Vec::from_iter(constants);
    let floor =
        constants.iter().find(|(name, _)| *name == "FLOOR").expect("the floor is declared").1;
    assert!(
        constants.iter().all(|(name, level)| *level > floor || *name == "FLOOR"),
        "{constants:?}"
    );
    let mut files = rust_files(&repo_root());
    files.retain(|file| !["import", "tests"].iter().any(|module| is_in_module(file, module)));
    files.retain(|file| {
        literal_levels(&fs::read_to_string(file).unwrap()).iter().any(|it| *it <= floor)
    });
    assert!(
        files.is_empty(),
        "every running cluster has level {floor}; delete the checks in {files:#?}"
    );
}

#[test]
fn applying_a_log_entry_calls_no_scheduler_code() {
    const SCHEDULER: &str = "rota_scheduler";
    const RULES: [&str; 3] = ["state", "table", "import"];
    let src = repo_root().join("crmd/engine/src");
    let mut forbidden = vec![SCHEDULER.to_owned(), "planner".to_owned()];
    // The rules use `cib`, which may re-export a module of the scheduler but not call one.
    for path in parse_sources(&src.join("cib")).iter().flat_map(|file| &file.referenced_paths) {
        if let Some(module) = path.strip_prefix(&format!("{SCHEDULER}::")) {
            let file = repo_root().join(format!("crmd/scheduler/src/{module}.rs"));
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
