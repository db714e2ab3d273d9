//! Documents to test with.

use std::path::{Path, PathBuf};

use rota_test_programs::skip;

fn repository_root() -> PathBuf {
    PathBuf::from(env!("CARGO_MANIFEST_DIR")).join("../..")
}

fn xml_files(folder: &Path) -> Vec<PathBuf> {
    let Ok(entries) = std::fs::read_dir(folder) else { return Vec::new() };
    let paths = entries.flatten().map(|entry| entry.path());
    let mut files: Vec<PathBuf> =
        paths.filter(|path| path.extension().is_some_and(|e| e == "xml")).collect();
    files.sort();
    files
}

/// Documents written for this project.
#[allow(dead_code, reason = "not every test file uses all helpers")]
pub fn corpus_documents() -> Vec<PathBuf> {
    let files = xml_files(&repository_root().join("tests/corpus/cib"));
    assert!(!files.is_empty(), "the project's own documents are missing");
    files
}

/// XML files of the scheduler cases and configurations beside the repository, if they are there.
#[allow(dead_code, reason = "not every test file uses all helpers")]
pub fn external_documents() -> Vec<PathBuf> {
    let folders = ["sched-suite/xml", "sched-fuzz/xml", "reference/openstack"];
    folders
        .into_iter()
        .filter_map(skip::reference_data)
        .flat_map(|folder| xml_files(&folder))
        .collect()
}
