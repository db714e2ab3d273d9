//! The tree is what its documents say: cores are pure, functions stay short.
//!
//! What was longer when the rule came stands in `long.txt` with its length. It may shrink, and its
//! line with it; it may not grow. `ROTA_BLESS=1 cargo test -p rota-tidy` takes out what has become
//! short and writes down what has shrunk.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::Path;
use std::process::Command;

use rota_test_programs::skip;

use crate::source::{SourceFile, parse_source, parse_sources, repo_root, rust_files};

/// Crates without a clock, I/O or randomness of their own (docs/contributing/architecture.md), and what each may
/// depend on beside them.
const PURE_CRATES: [(&str, &[&str]); 14] = [
    ("crmd/types", &["serde", "smol_str"]),
    ("membership/core", &["serde", "thiserror"]),
    (
        "crmd/cib",
        &[
            "jiff",
            "quick-xml",
            "regex",
            "rmp-serde",
            "rustc-hash",
            "serde",
            "serde_json",
            "smol_str",
            "strsim",
            "thiserror",
        ],
    ),
    ("crmd/instance", &["serde"]),
    ("crmd/execution", &["md-5", "rmp-serde", "serde"]),
    ("crmd/verifier", &[]),
    ("crmd/protocol", &["rmp-serde", "serde", "serde_bytes", "thiserror"]),
    ("crmd/status", &["rmp-serde", "schemars", "serde", "serde_json"]),
    ("crmd/scheduler", &["regex", "rustc-hash", "serde", "smol_str", "thiserror"]),
    (
        "crmd/raft",
        // raft logs through slog, and draws its election timeouts itself.
        &["crc32fast", "prost", "protobuf", "raft", "slog", "thiserror", "tracing"],
    ),
    ("fencing/core", &["serde", "thiserror"]),
    ("crmd/engine", &["md-5", "rmp-serde", "serde", "thiserror"]),
    ("crmd/events", &[]),
    ("cli/topology", &["serde", "thiserror", "toml"]),
];

/// What reads a clock, the system, or a seed of its own.
const IMPURE_PATHS: [&str; 14] = [
    "jiff::Timestamp",
    "jiff::Zoned",
    "jiff::tz",
    "std::time::Instant",
    "std::time::SystemTime",
    "std::fs",
    "std::process",
    "std::thread",
    "std::env",
    "std::os",
    "std::net::TcpStream",
    "std::net::UdpSocket",
    // Its order differs from run to run.
    "std::collections::HashMap",
    "std::collections::HashSet",
];

const FUNCTION_LINES_MAX: usize = 70;

#[test]
fn pure_crates_depend_on_pure_crates() {
    let mut wrong = Vec::new();
    for (crate_dir, allowed) in PURE_CRATES {
        let text = fs::read_to_string(repo_root().join(crate_dir).join("Cargo.toml")).unwrap();
        let manifest: toml::Table = text.parse().unwrap();
        let dependencies = manifest["dependencies"].as_table().unwrap();
        for name in dependencies.keys() {
            let is_ours = name.starts_with("rota-");
            if !is_ours && !allowed.contains(&name.as_str()) {
                wrong.push(format!("{crate_dir} depends on {name}"));
            }
        }
        for name in dependencies.keys().filter(|name| name.starts_with("rota-")) {
            let home = crate_dir_of(name);
            if !PURE_CRATES.iter().any(|(dir, _)| *dir == home) {
                wrong.push(format!("{crate_dir} depends on {home}, which is not pure"));
            }
        }
    }
    assert_eq!(wrong, Vec::<String>::new());
}

/// An edit in the second crate of each pair must not recompile the first.
#[test]
fn clients_and_codecs_do_not_depend_on_the_engine_or_the_scheduler() {
    assert!(depends_on("cli/rota", "rota-instance"), "indirect dependencies were not followed");
    for (crate_dir, forbidden) in [
        ("cli/rota", "rota-engine"),
        ("crmd/status", "rota-engine"),
        ("crmd/remote", "rota-engine"),
        ("crmd/protocol", "rota-engine"),
        ("crmd/protocol", "rota-scheduler"),
        ("crmd/execution", "rota-scheduler"),
    ] {
        assert!(!depends_on(crate_dir, forbidden), "{crate_dir} depends on {forbidden}");
    }
}

#[test]
fn the_tests_of_the_command_line_do_not_depend_on_the_engine() {
    let engine = "rota-engine";
    for entry in fs::read_dir(repo_root().join("cli")).unwrap() {
        let text = fs::read_to_string(entry.unwrap().path().join("Cargo.toml")).unwrap();
        let manifest: toml::Table = text.parse().unwrap();
        let dependencies = manifest.get("dev-dependencies").and_then(toml::Value::as_table);
        let names = dependencies.into_iter().flat_map(toml::Table::keys);
        for name in names.filter(|name| name.starts_with("rota")) {
            assert!(name != engine && !depends_on(&crate_dir_of(name), engine), "{name}");
        }
    }
}

#[test]
fn parent_modules_are_named_after_their_directories() {
    // Cargo would take `benches/foo.rs` for a benchmark of its own.
    let exempt = ["crmd/scheduler/benches"].map(|dir| repo_root().join(dir));
    let mut wrong = rust_files(&repo_root());
    wrong
        .retain(|file| file.ends_with("mod.rs") && !exempt.iter().any(|dir| file.starts_with(dir)));
    assert!(wrong.is_empty(), "rename foo/mod.rs to foo.rs: {wrong:#?}");
}

/// Whether a crate's library depends on one of our packages, directly or indirectly.
fn depends_on(crate_dir: &str, package: &str) -> bool {
    let text = fs::read_to_string(repo_root().join(crate_dir).join("Cargo.toml")).unwrap();
    let manifest: toml::Table = text.parse().unwrap();
    let dependencies = manifest.get("dependencies").and_then(toml::Value::as_table);
    let names = dependencies.into_iter().flat_map(toml::Table::keys);
    names
        .filter(|name| name.starts_with("rota"))
        .any(|name| name == package || depends_on(&crate_dir_of(name), package))
}

/// Where one of our crates is, by the workspace's manifest.
fn crate_dir_of(name: &str) -> String {
    let text = fs::read_to_string(repo_root().join("Cargo.toml")).expect("a manifest");
    let manifest: toml::Table = text.parse().expect("a manifest");
    manifest["workspace"]["dependencies"][name]["path"].as_str().expect("a path").to_owned()
}

#[test]
fn pure_crates_use_no_impure_api() {
    let mut wrong = Vec::new();
    for (crate_dir, _) in PURE_CRATES {
        for source in parse_sources(&repo_root().join(crate_dir).join("src")) {
            for path in &source.referenced_paths {
                if IMPURE_PATHS.iter().any(|impure| begins_with(path, impure)) {
                    wrong.push(format!("{}: {path}", source.name));
                }
            }
        }
    }
    assert_eq!(wrong, Vec::<String>::new());
}

fn begins_with(path: &str, start: &str) -> bool {
    path.strip_prefix(start).is_some_and(|rest| rest.is_empty() || rest.starts_with("::"))
}

/// What compiles for a machine without an operating system has no way out. The toolchain may lack
/// that target; the two tests above do not.
#[test]
fn slow_pure_crates_compile_for_wasm() {
    const TARGET: &str = "wasm32-unknown-unknown";
    let question = ["--print", "target-libdir", "--target", TARGET];
    let found = Command::new("rustc").args(question).output().unwrap();
    if !Path::new(String::from_utf8_lossy(&found.stdout).trim()).exists() {
        skip::unsupported(&format!("the toolchain has no {TARGET}"));
        return;
    }
    // raft draws random numbers, for which that target has no source.
    let cores = PURE_CRATES.iter().filter(|(dir, _)| {
        !matches!(
            *dir,
            "crmd/raft" | "crmd/protocol" | "crmd/status" | "crmd/engine" | "crmd/events"
        )
    });
    let mut check = Command::new("cargo");
    check.args(["check", "--target", TARGET]).current_dir(repo_root());
    for (crate_dir, _) in cores {
        let text = fs::read_to_string(repo_root().join(crate_dir).join("Cargo.toml")).unwrap();
        let manifest: toml::Table = text.parse().unwrap();
        check.args(["--package", manifest["package"]["name"].as_str().unwrap()]);
    }
    assert!(check.status().unwrap().success());
}

#[test]
fn functions_stay_short() {
    let list = repo_root().join("tests/tidy/long.txt");
    let before = fs::read_to_string(&list).unwrap_or_default();
    let known: BTreeMap<&str, usize> = before
        .lines()
        .filter_map(|line| line.split_once(' '))
        .filter_map(|(lines, name)| Some((name, lines.parse().ok()?)))
        .collect();
    let now = overlong_functions();
    let grown: Vec<String> = now
        .iter()
        .filter(|(name, lines)| known.get(name.as_str()).is_none_or(|then| then < *lines))
        .map(|(name, lines)| format!("{name} has {lines} lines"))
        .collect();
    assert_eq!(grown, Vec::<String>::new(), "shorten it: one job a function");
    let text: String = now.iter().map(|(name, lines)| format!("{lines} {name}\n")).collect();
    if std::env::var_os("ROTA_BLESS").is_some() {
        fs::write(list, text).unwrap();
    } else {
        assert_eq!(before, text, "something became shorter: ROTA_BLESS=1 writes it down");
    }
}

#[test]
fn tests_cited_in_docs_exist() {
    let pages = ["SECURITY.md", "tests/FAULTS.md"];
    let text = pages.map(|page| fs::read_to_string(repo_root().join(page)).expect(page)).concat();
    let is_test = |word: &&str| word.matches('_').count() > 2;
    let mut missing: BTreeSet<&str> = text.split('`').skip(1).step_by(2).filter(is_test).collect();
    assert!(missing.len() > 10, "{missing:?}");
    for file in rust_files(&repo_root()) {
        let text = fs::read_to_string(file).expect("a source");
        for (name, _) in text.split("fn ").skip(1).filter_map(|rest| rest.split_once('(')) {
            missing.remove(name);
        }
    }
    assert!(missing.is_empty(), "nothing shows it (any more): {missing:?}");
}

/// Everything over its limit, by file and function.
fn overlong_functions() -> BTreeMap<String, usize> {
    let mut long = BTreeMap::new();
    let top = repo_root();
    // Tests may hold long tables of expected values.
    let is_test = |file: &Path| file.strip_prefix(&top).unwrap().iter().any(|part| part == "tests");
    for file in rust_files(&top).iter().filter(|file| !is_test(file)) {
        let SourceFile { name, function_lengths, .. } = parse_source(file);
        for (function, lines) in
            function_lengths.into_iter().filter(|(_, n)| *n > FUNCTION_LINES_MAX)
        {
            long.insert(format!("{name}: {function}"), lines);
        }
    }
    long
}

/// The name of a field is part of the format (docs/contributing/decisions/0004-entries.md). One that is renamed
/// compiles, passes all other tests, and is read as missing from every log that was written before.
#[test]
fn serialized_formats_match_the_recorded_list() {
    let crates = [
        "crmd/types",
        "membership/core",
        "fencing/core",
        "crmd/cib",
        "crmd/execution",
        "crmd/instance",
        "crmd/protocol",
        "crmd/engine",
        "crmd/status",
        "crmd/daemon",
    ];
    let mut now = String::new();
    for name in crates {
        let sources = parse_sources(&repo_root().join(name).join("src"));
        let mut lines: Vec<String> =
            sources.into_iter().flat_map(|one| one.serde_formats).collect();
        lines.sort();
        now += &format!("# {name}\n{}\n", lines.join("\n"));
    }
    let path = repo_root().join("crmd/rpc/carried.txt");
    let written = fs::read_to_string(&path).expect("crmd/rpc/carried.txt");
    let known: BTreeSet<&str> = now.lines().collect();
    let gone: Vec<&str> = written.lines().filter(|line| !known.contains(line)).collect();
    assert!(
        gone.is_empty(),
        "older programs write these; if they are still read, take them out of carried.txt by hand: {gone:#?}"
    );
    if std::env::var_os("ROTA_BLESS").is_some() {
        return fs::write(&path, now).expect("it is written");
    }
    assert!(
        written == now,
        "a new field needs a default and a new variant a level; then ROTA_BLESS=1 adds them to carried.txt"
    );
}
