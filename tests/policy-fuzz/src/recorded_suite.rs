//! Compares with recorded suites: `xml/NAME.xml` and Pacemaker's result in `summary/NAME.summary`. Differences are
//! grouped by kind, so that the most frequent causes can be fixed first.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::Mutex;

use anyhow::Context;

use crate::compare::{difference_kind, parse_report, side_by_side};
use crate::invariants::simulate_once;

/// The names of the cases that differ, by the kind of their difference.
pub type CasesByDifference = BTreeMap<String, Vec<String>>;

/// The kind of one case's difference, and the differing lines.
///
/// # Errors
/// If a file cannot be read.
pub fn compare_case(suite: &Path, name: &str) -> anyhow::Result<Option<(String, String)>> {
    let read = |path: PathBuf| {
        std::fs::read_to_string(&path).with_context(|| format!("cannot read {}", path.display()))
    };
    let text = read(suite.join("xml").join(format!("{name}.xml")))?;
    let theirs = parse_report(&read(suite.join("summary").join(format!("{name}.summary")))?);
    let ours = match simulate_once(&text) {
        Ok(ours) => ours,
        Err(problem) => return Ok(Some((problem.kind(), format!("{problem:?}\n")))),
    };
    Ok(difference_kind(&ours, &theirs).map(|kind| (kind, side_by_side(&ours, &theirs))))
}

/// The cases of a suite whose name begins with `prefix`, by name.
///
/// # Errors
/// When its folder cannot be read.
pub fn case_names(suite: &Path, prefix: &str) -> anyhow::Result<Vec<String>> {
    let mut names = Vec::new();
    for entry in std::fs::read_dir(suite.join("xml"))? {
        let path = entry?.path();
        names.extend(path.file_stem().map(|stem| stem.to_string_lossy().into_owned()));
    }
    names.retain(|name| name.starts_with(prefix));
    names.sort();
    Ok(names)
}

/// Compares all cases of a suite whose name begins with `prefix`, on two threads.
///
/// # Errors
/// When a file cannot be read.
pub fn compare_all(suite: &Path, prefix: &str) -> anyhow::Result<(usize, CasesByDifference)> {
    let names = case_names(suite, prefix)?;
    let (count, left) = (names.len(), Mutex::new(names));
    let run = || -> anyhow::Result<CasesByDifference> {
        let mut kinds = CasesByDifference::new();
        while let Some(name) = left.lock().ok().and_then(|mut left| left.pop()) {
            if let Some((kind, _)) = compare_case(suite, &name)? {
                kinds.entry(kind).or_default().push(name);
            }
        }
        Ok(kinds)
    };
    let halves = std::thread::scope(|scope| {
        [scope.spawn(run), scope.spawn(run)].map(|half| half.join().expect("no panic"))
    });
    let mut kinds = CasesByDifference::new();
    for half in halves {
        for (kind, names) in half? {
            kinds.entry(kind).or_default().extend(names);
        }
    }
    kinds.values_mut().for_each(|names| names.sort());
    Ok((count, kinds))
}
