//! Compares a transition with that of `crm_simulate`, run live or recorded.

use std::io::Write;
use std::process::Command;

use anyhow::Context;

use crate::invariants::Outcome;

/// A report section that differs. The final status is shown but not compared, because it follows from the actions and
/// its wording varies between versions.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum ReportSection {
    /// The transition summary, reasons left out.
    Summary,
    /// The actions that are carried out.
    Actions,
}

/// The parsed output of `crm_simulate`.
#[derive(Clone, Debug, Default)]
pub struct Report {
    /// Lines of the summary.
    pub summary: Vec<String>,
    /// Lines of the execution.
    pub actions: Vec<String>,
    /// The status after the transition.
    pub status: Vec<String>,
}

/// Whether the program can be run.
pub fn is_installed(program: &str) -> bool {
    Command::new(program).arg("--version").output().is_ok_and(|out| out.status.success())
}

/// Runs the program on a document.
///
/// # Errors
/// If it cannot be run or rejects the document. The error includes its output.
pub fn run_crm_simulate(program: &str, text: &str) -> anyhow::Result<Report> {
    let mut file = tempfile::Builder::new().suffix(".xml").tempfile()?;
    file.write_all(text.as_bytes())?;
    let out = Command::new(program)
        .args(["--simulate", "--xml-file"])
        .arg(file.path())
        .env("LC_ALL", "C")
        .env("TZ", "UTC")
        .output()
        .with_context(|| format!("cannot run {program}"))?;
    let stdout = String::from_utf8_lossy(&out.stdout);
    if !out.status.success() {
        let words = String::from_utf8_lossy(&out.stderr);
        anyhow::bail!("{program} fails ({}): {words}", out.status);
    }
    Ok(parse_report(&stdout))
}

/// Parses the text of a report.
pub fn parse_report(text: &str) -> Report {
    Report {
        summary: section_items(text, "Transition Summary:"),
        actions: section_items(text, "Executing Cluster Transition:"),
        status: final_status_lines(text),
    }
}

/// Lines of a section, white space collapsed.
fn section_items(report: &str, title: &str) -> Vec<String> {
    report
        .lines()
        .skip_while(|line| *line != title)
        .skip(1)
        .take_while(|line| line.starts_with(' '))
        .filter_map(|line| line.strip_prefix("  * "))
        .map(collapse_whitespace)
        .collect()
}

fn final_status_lines(report: &str) -> Vec<String> {
    let lines = report.lines().skip_while(|line| *line != "Revised Cluster Status:").skip(1);
    lines.map(collapse_whitespace).filter(|line| !line.is_empty()).collect()
}

fn collapse_whitespace(line: &str) -> String {
    line.split_whitespace().collect::<Vec<_>>().join(" ")
}

/// A line of the summary without the reason for it.
fn strip_reason(line: &str) -> String {
    let line = collapse_whitespace(line);
    match (line.find(" due to "), line.rfind(" )")) {
        (Some(from), Some(to)) if from < to => format!("{}{}", &line[..from], &line[to..]),
        _ => line
            .find(" due to ")
            .or_else(|| line.find(" '"))
            .map_or(line.clone(), |at| line[..at].to_owned()),
    }
}

fn sorted(lines: impl Iterator<Item = String>) -> Vec<String> {
    let mut lines: Vec<String> = lines.collect();
    lines.sort();
    lines
}

fn non_pseudo_actions(lines: &[String]) -> Vec<String> {
    sorted(
        lines.iter().filter(|l| !l.starts_with("Pseudo action:")).map(|l| collapse_whitespace(l)),
    )
}

/// The sections that differ, most significant first.
pub fn differences(ours: &Outcome, theirs: &Report) -> Vec<ReportSection> {
    let mut levels = Vec::new();
    let bares = |lines: &[String]| sorted(lines.iter().map(|line| strip_reason(line)));
    if bares(&ours.summary) != bares(&theirs.summary) {
        levels.push(ReportSection::Summary);
    }
    if non_pseudo_actions(&ours.actions) != non_pseudo_actions(&theirs.actions) {
        levels.push(ReportSection::Actions);
    }
    levels
}

/// Classifies a difference by the operations that only one side executes, or else by the summary verbs that only one
/// side has. `None` if there is no difference.
pub fn difference_kind(ours: &Outcome, theirs: &Report) -> Option<String> {
    let level = *differences(ours, theirs).first()?;
    let word = |line: &String| {
        let mut words = line.split_whitespace();
        match words.next() {
            Some("Resource") => words.nth(2).unwrap_or_default().to_owned(),
            first => first.unwrap_or_default().to_owned(),
        }
    };
    let only = |mut these: Vec<String>, those: &[String]| {
        for line in those {
            if let Some(at) = these.iter().position(|other| other == line) {
                these.remove(at);
            }
        }
        these.iter().map(word).collect::<std::collections::BTreeSet<String>>()
    };
    let (mine, other) = (non_pseudo_actions(&ours.actions), non_pseudo_actions(&theirs.actions));
    let (we, they) = (only(mine.clone(), &other), only(other, &mine));
    if !we.is_empty() || !they.is_empty() {
        return Some(format!("actions: rota {we:?} other {they:?}"));
    }
    let bares = |lines: &[String]| sorted(lines.iter().map(|line| strip_reason(line)));
    let (mine, other) = (bares(&ours.summary), bares(&theirs.summary));
    let (we, they) = (only(mine.clone(), &other), only(other, &mine));
    Some(format!("{level:?}: rota {we:?} other {they:?}"))
}

/// The lines that only one side has, prefixed with `rota` or `other`.
pub fn side_by_side(ours: &Outcome, theirs: &Report) -> String {
    let mut out = String::new();
    let mut part = |title: &str, ours: Vec<String>, theirs: Vec<String>| {
        let mut left = theirs.clone();
        let mut lines = Vec::new();
        for line in ours {
            match left.iter().position(|other| *other == line) {
                Some(at) => drop(left.remove(at)),
                None => lines.push(format!("  rota  {line}\n")),
            }
        }
        lines.extend(left.into_iter().map(|line| format!("  other {line}\n")));
        if !lines.is_empty() {
            out.push_str(&format!("{title}\n{}", lines.concat()));
        }
    };
    let collapse =
        |lines: &[String]| lines.iter().map(|l| collapse_whitespace(l)).collect::<Vec<_>>();
    part("summary", collapse(&ours.summary), theirs.summary.clone());
    part("actions", non_pseudo_actions(&ours.actions), non_pseudo_actions(&theirs.actions));
    let status = ours.status.lines().map(collapse_whitespace).filter(|l| !l.is_empty()).collect();
    part("status", status, theirs.status.clone());
    out
}
