//! `crm_simulate`: what the cluster would do for a given CIB.

mod graph;
mod modify;
mod request;
mod utilization;

use rota_cib::Cib;
use rota_ids::WallTime;
use rota_policy::{Options, Plan, simulate};

use super::fail::{Failure, Outcome, USAGE};
use super::source::{Source, read_known};
use crate::error::Error;
use crate::host::clock::now as clock;
use crate::host::files::write_private;
use modify::modify;
pub use request::SPECS;
use request::{Request, unreadable, wrong};

/// Runs the tool with the arguments after its name.
pub fn run(args: &[String]) -> Outcome {
    let request = Request::parse(args)?;
    if let Some(directory) = request.args.value("profile") {
        let repeat = request.args.value("repeat").unwrap_or("1").parse();
        let repeat = repeat.map_err(|_| wrong(USAGE, "--repeat needs a number"))?;
        profile(directory, u32::max(repeat, 1));
        return Ok(());
    }
    let text = show(&request)?;
    out_part!("{text}");
    Ok(())
}

/// The input from a file or pipe; `None` if the cluster's CIB is to be used.
fn input(args: &super::args::Args) -> Result<Option<Vec<u8>>, Failure> {
    let path = if args.has("pipe") { Some("-") } else { args.value("file") };
    let read = |path| {
        crate::host::input::xml(path)
            .map(String::into_bytes)
            .map_err(|error| unreadable(format!("{path}: {error}")))
    };
    path.filter(|_| !args.has("live")).map(read).transpose()
}

fn read(text: &[u8]) -> Result<Cib, Failure> {
    let read = rota_cib::xml::read(text);
    read.map_err(|error| unreadable(format!("{error}: {}", error.problem)))
}

fn write(path: &str, text: impl AsRef<[u8]>) -> Result<(), Failure> {
    write_private(path, text.as_ref()).map_err(|error| wrong(73, &format!("{path}: {error}")))
}

/// Reads the input CIB, and handles `--save-input`.
fn given(args: &super::args::Args) -> Result<Cib, Failure> {
    let save = |text: &[u8]| args.value("save-input").map_or(Ok(()), |path| write(path, text));
    if let Some(text) = input(args)? {
        save(&text)?;
        return read(&text);
    }
    let text = Source::open()?.text()?;
    save(text.as_bytes())?;
    read_known(&text)
}

fn show(request: &Request) -> Result<String, Failure> {
    let args = &request.args;
    let mut cib = given(args)?;
    let original = cib.header.execution_date;
    let now = request.at.or(original).map_or_else(clock, WallTime);
    let zone = rota_settings::system_zone();
    let scores = args.has("scores");
    let options = Options { scores, zone, needs_device: true, ..Options::default() };
    let is_quiet = args.has("quiet");
    let mut out = String::new();
    let note = match (args.value("date"), original) {
        (Some(text), _) => format!("Setting effective cluster time: {text}\n"),
        (None, Some(date)) => {
            format!("Using the original execution date of: {}\n", simulate::date_text(date))
        }
        (None, None) => String::new(),
    };
    let mut plan = None;
    if !is_quiet {
        let (head, status) = if request.plans() && request.changes.is_empty() {
            let (status, made) = simulate::status_and_plan(&cib, now, &options);
            plan = Some(made);
            status
        } else {
            simulate::status(&cib, now, &options)
        };
        let head = head.map(|head| format!("{head}\n\n")).unwrap_or_default();
        out.push_str(&format!("{note}{head}Current cluster status:\n{status}"));
        out.push_str(&more_status(&cib, args));
    }
    let changed = modified(&mut cib, request, now)?;
    if !is_quiet && !changed.is_empty() {
        out.push_str("\nPerforming Requested Modifications:\n");
        out.push_str(&list(&changed));
    }
    if !request.plans() {
        return save(&cib, args).map(|()| out);
    }
    let plan = plan.unwrap_or_else(|| rota_policy::plan(&cib, now, &options));
    report(request, &cib, &plan, &mut out);
    if let Some(path) = args.value("dot") {
        write(path, rota_transition::dot::render(&plan.graph))?;
    }
    if let Some(path) = args.value("graph") {
        write(path, graph::xml(&cib, &plan.graph))?;
    }
    if request.simulates() {
        let lines = simulate::execute(&mut cib, &plan.graph, &request.failures, now);
        if !is_quiet {
            let status = simulate::status_after(&cib, now, &options);
            out.push_str(&format!("\nExecuting Cluster Transition:\n{}{note}", list(&lines)));
            out.push_str(&format!("\nRevised Cluster Status:\n{status}"));
            out.push_str(&more_status(&cib, args));
        }
    }
    save(&cib, args)?;
    // Exiting frees the memory faster than dropping it.
    std::mem::forget((cib, plan));
    Ok(out)
}

fn more_status(cib: &Cib, args: &super::args::Args) -> String {
    match (args.has("show-attrs"), args.has("show-failcounts")) {
        (false, false) => String::new(),
        (attributes, counts) => super::crm_mon::text::for_simulation(
            &crate::view::View::new(cib.clone(), None),
            attributes,
            counts,
        ),
    }
}

/// `--save-output` and `--in-place`.
fn save(cib: &Cib, args: &super::args::Args) -> Outcome {
    let text = || rota_cib::xml::write(cib);
    args.value("output").map_or(Ok(()), |path| write(path, text()))?;
    let path = if args.has("pipe") { Some("-") } else { args.value("file") };
    match path.filter(|_| !args.has("live")) {
        _ if !args.has("in-place") => {}
        Some(path) if path != "-" => write(path, text())?,
        None if super::source::shadow().is_some() => Source::open()?.save(&text())?,
        _ => eprintln!("crm_simulate: --in-place saves only to --xml-file or a shadow copy"),
    }
    Ok(())
}

fn list(lines: &[String]) -> String {
    lines.iter().map(|line| format!("  * {line}\n")).collect()
}

fn modified(cib: &mut Cib, request: &Request, now: WallTime) -> Result<Vec<String>, Failure> {
    let each = request.changes.iter().map(|change| modify(cib, change, now).map_err(unreadable));
    each.collect()
}

/// The modified CIB and the time that these options select. `live` supplies the CIB if they name no file.
///
/// # Errors
/// When an option or the CIB is invalid.
pub fn prepared(
    args: &[String],
    live: impl FnOnce() -> Result<Cib, Error>,
) -> Result<(Cib, WallTime), Error> {
    let words = |failure: Failure| Error::Refused(failure.words);
    let request = Request::parse(args).map_err(words)?;
    if ["output", "graph", "dot"].iter().any(|option| request.args.has(option)) {
        return Err(Error::Refused(
            "-O, -G and -D cannot be combined with --explain, --plan or --output-format".to_owned(),
        ));
    }
    let mut cib = match input(&request.args).map_err(words)? {
        Some(text) => read(&text).map_err(words)?,
        None => live()?,
    };
    if let Some(path) = request.args.value("save-input") {
        write(path, rota_cib::xml::write(&cib)).map_err(words)?;
    }
    let now = request.at.or(cib.header.execution_date).map_or_else(clock, WallTime);
    modified(&mut cib, &request, now).map_err(words)?;
    Ok((cib, now))
}

fn report(request: &Request, cib: &Cib, plan: &Plan, out: &mut String) {
    let args = &request.args;
    let is_quiet = args.has("quiet");
    let mut add = |title: &str, lines: &[String]| {
        if is_quiet {
            lines.iter().for_each(|line| out.push_str(&format!("{line}\n")));
        } else {
            out.push_str(&format!("\n{title}:\n{}", list(lines)));
        }
    };
    let mut scores = Vec::new();
    if args.has("scores") {
        scores.extend(plan.scores.iter().cloned());
    }
    if args.has("utilization") {
        scores.extend(utilization::lines(cib, plan));
    }
    let title = match (args.has("scores"), args.has("utilization")) {
        (true, true) => "Assignment Scores and Utilization Information",
        (true, false) => "Assignment Scores",
        (false, _) => "Utilization Information",
    };
    if args.has("scores") || args.has("utilization") {
        add(title, &scores);
    }
    if !is_quiet && (args.has("run") || request.simulates()) {
        add("Transition Summary", &plan.summary);
    }
}

/// Measures scheduler time for each file.
fn profile(directory: &str, repeat: u32) {
    let mut files: Vec<_> = match std::fs::read_dir(directory) {
        Ok(entries) => entries.flatten().map(|e| e.path()).collect(),
        Err(_) => vec![directory.into()],
    };
    files.sort();
    out!("Using crm_simulate from Rota");
    for file in files {
        let Ok(bytes) = std::fs::read(&file) else { continue };
        let started = std::time::Instant::now();
        let Ok(cib) = rota_cib::xml::read(&bytes) else { continue };
        let read = started.elapsed();
        let now = cib.header.execution_date.map_or_else(clock, WallTime);
        let started = std::time::Instant::now();
        let mut actions = 0;
        for _ in 0..repeat {
            actions = rota_policy::plan(&cib, now, &Options::default()).graph.actions.len();
        }
        out!(
            "  * {} read {:.4} s, planned in {:.4} s, {actions} actions",
            file.display(),
            read.as_secs_f64(),
            started.elapsed().as_secs_f64() / f64::from(repeat)
        );
    }
}
