//! The top-level modules have no import cycle: each imports only modules that `lib.rs` declares above it.

use std::fs;
use std::path::{Path, PathBuf};

fn source_files(path: &Path) -> Vec<PathBuf> {
    match fs::read_dir(path) {
        Ok(entries) => entries.flat_map(|entry| source_files(&entry.unwrap().path())).collect(),
        Err(_) => Vec::from_iter(Some(path.with_extension("rs")).filter(|file| file.exists())),
    }
}

/// The first names of the paths that begin at the crate root, in a module `depth` levels below it.
fn imports(source: &str, depth: usize) -> Vec<&str> {
    let code = source.split("#[cfg(test)]").next().unwrap();
    let mut found = Vec::new();
    for root in ["crate::".to_owned(), "super::".repeat(depth)] {
        for (at, _) in code.match_indices(&root) {
            if code[..at].rsplit('\n').next().unwrap().contains("//") {
                continue;
            }
            let rest = &code[at + root.len()..];
            let paths = match rest.strip_prefix('{') {
                Some(list) => list.split("};").next().unwrap().split(',').collect(),
                None => vec![rest],
            };
            found.extend(paths.iter().filter_map(|path| {
                path.trim_start().split(|c: char| !c.is_alphanumeric() && c != '_').next()
            }));
        }
    }
    found
}

#[test]
fn modules_import_only_lower_layers() {
    assert_eq!(imports("use crate::{a, b::C};\nsuper::super::d(); super::e()", 2), ["a", "b", "d"]);
    let src = Path::new(env!("CARGO_MANIFEST_DIR")).join("src");
    let lib = fs::read_to_string(src.join("lib.rs")).unwrap();
    let layers: Vec<&str> =
        lib.lines().filter_map(|line| line.split_once("mod ")?.1.strip_suffix(';')).collect();
    for (at, layer) in layers.iter().enumerate() {
        let files = source_files(&src.join(layer));
        assert!(!files.is_empty(), "{layer} has no source");
        for file in files {
            let depth =
                file.strip_prefix(&src).unwrap().iter().filter(|part| *part != "mod.rs").count();
            for import in imports(&fs::read_to_string(&file).unwrap(), depth) {
                let is_allowed = !layers[at + 1..].contains(&import);
                assert!(is_allowed, "{} imports {import}", file.display());
            }
        }
    }
}
