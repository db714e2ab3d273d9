//! `crm_simulate`: what the cluster would do for a given CIB.

mod graph;
mod modify;
mod request;
mod utilization;

use rota_cib::Cib;
use rota_client::host::clock::now as clock;
use rota_client::host::files::write_private;
use rota_client::{out, out_part};
use rota_edit::error::Error;
use rota_scheduler::{Options, Plan, simulate};
use rota_types::WallTime;

use super::cib_source::{CibSource, parse_cluster_cib};
use super::failure::{EXIT_USAGE, Failure, ToolResult};
use modify::apply_modification;
pub use request::OPTION_SPECS;
use request::{SimulationRequest, input_failure, tool_failure};

/// Runs the tool with the arguments after its name.
pub fn run(args: &[String]) -> ToolResult {
    let request = SimulationRequest::parse(args)?;
    if let Some(directory) = request.args.value("profile") {
        let repeat = request.args.value("repeat").unwrap_or("1").parse();
        let repeat = repeat.map_err(|_| tool_failure(EXIT_USAGE, "--repeat needs a number"))?;
        profile_scheduler(directory, u32::max(repeat, 1));
        return Ok(());
    }
    let text = run_simulation(&request)?;
    out_part!("{text}");
    Ok(())
}

/// The input from a file or pipe; `None` if the cluster's CIB is to be used.
fn read_input(args: &super::args::Args) -> Result<Option<Vec<u8>>, Failure> {
    let path = if args.has("pipe") { Some("-") } else { args.value("file") };
    let read = |path| {
        rota_client::host::input::read_xml(path)
            .map(String::into_bytes)
            .map_err(|error| input_failure(format!("{path}: {error}")))
    };
    path.filter(|_| !args.has("live")).map(read).transpose()
}

fn parse_cib(text: &[u8]) -> Result<Cib, Failure> {
    let read = rota_cib::xml::read(text);
    read.map_err(|error| input_failure(format!("{error}: {}", error.problem)))
}

fn write_file(path: &str, text: impl AsRef<[u8]>) -> Result<(), Failure> {
    write_private(path, text.as_ref())
        .map_err(|error| tool_failure(73, &format!("{path}: {error}")))
}

/// Reads the input CIB, and handles `--save-input`.
fn load_cib(args: &super::args::Args) -> Result<Cib, Failure> {
    let save = |text: &[u8]| args.value("save-input").map_or(Ok(()), |path| write_file(path, text));
    if let Some(text) = read_input(args)? {
        save(&text)?;
        return parse_cib(&text);
    }
    let text = CibSource::open()?.cib_xml()?;
    save(text.as_bytes())?;
    parse_cluster_cib(&text)
}

fn run_simulation(request: &SimulationRequest) -> Result<String, Failure> {
    let args = &request.args;
    let mut cib = load_cib(args)?;
    let original = cib.header.execution_date;
    let now = request.effective_time.or(original).map_or_else(clock, WallTime);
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
        let (head, status) = if request.runs_scheduler() && request.modifications.is_empty() {
            let (status, computed) = simulate::status_and_plan(&cib, now, &options);
            plan = Some(computed);
            status
        } else {
            simulate::status(&cib, now, &options)
        };
        let head = head.map(|head| format!("{head}\n\n")).unwrap_or_default();
        out.push_str(&format!("{note}{head}Current cluster status:\n{status}"));
        out.push_str(&extra_status_sections(&cib, args));
    }
    let changed = apply_modifications(&mut cib, request, now)?;
    if !is_quiet && !changed.is_empty() {
        out.push_str("\nPerforming Requested Modifications:\n");
        out.push_str(&bullet_list(&changed));
    }
    if !request.runs_scheduler() {
        return save_output(&cib, args).map(|()| out);
    }
    let plan = plan.unwrap_or_else(|| rota_scheduler::plan(&cib, now, &options));
    write_transition_report(request, &cib, &plan, &mut out);
    if let Some(path) = args.value("dot") {
        write_file(path, rota_execution::transition::dot::render(&plan.graph))?;
    }
    if let Some(path) = args.value("graph") {
        write_file(path, graph::render_graph_xml(&cib, &plan.graph))?;
    }
    if request.executes_transition() {
        let lines = simulate::execute(&mut cib, &plan.graph, &request.injected_failures, now);
        if !is_quiet {
            let status = simulate::status_after(&cib, now, &options);
            out.push_str(&format!(
                "\nExecuting Cluster Transition:\n{}{note}",
                bullet_list(&lines)
            ));
            out.push_str(&format!("\nRevised Cluster Status:\n{status}"));
            out.push_str(&extra_status_sections(&cib, args));
        }
    }
    save_output(&cib, args)?;
    // Exiting frees the memory faster than dropping it.
    std::mem::forget((cib, plan));
    Ok(out)
}

fn extra_status_sections(cib: &Cib, args: &super::args::Args) -> String {
    match (args.has("show-attrs"), args.has("show-failcounts")) {
        (false, false) => String::new(),
        (attributes, counts) => super::crm_mon::text::render_simulation_sections(
            &rota_client::status_view::StatusView::new(cib.clone(), None),
            attributes,
            counts,
        ),
    }
}

/// Saves the resulting CIB if `--save-output` or `--in-place` was given.
fn save_output(cib: &Cib, args: &super::args::Args) -> ToolResult {
    let text = || rota_cib::xml::write(cib);
    args.value("output").map_or(Ok(()), |path| write_file(path, text()))?;
    let path = if args.has("pipe") { Some("-") } else { args.value("file") };
    match path.filter(|_| !args.has("live")) {
        _ if !args.has("in-place") => {}
        Some(path) if path != "-" => write_file(path, text())?,
        None if super::cib_source::active_shadow_name().is_some() => {
            CibSource::open()?.save(&text())?
        }
        _ => eprintln!("crm_simulate: --in-place saves only to --xml-file or a shadow copy"),
    }
    Ok(())
}

fn bullet_list(lines: &[String]) -> String {
    lines.iter().map(|line| format!("  * {line}\n")).collect()
}

fn apply_modifications(
    cib: &mut Cib,
    request: &SimulationRequest,
    now: WallTime,
) -> Result<Vec<String>, Failure> {
    let each = request
        .modifications
        .iter()
        .map(|change| apply_modification(cib, change, now).map_err(input_failure));
    each.collect()
}

/// Returns the modified CIB and the effective time that `args` select. `fetch_live_cib` supplies the CIB if `args` name
/// no file.
///
/// # Errors
/// When an option or the CIB is invalid.
pub fn prepare_input(
    args: &[String],
    fetch_live_cib: impl FnOnce() -> Result<Cib, Error>,
) -> Result<(Cib, WallTime), Error> {
    let message = |failure: Failure| Error::Refused(failure.message);
    let request = SimulationRequest::parse(args).map_err(message)?;
    if ["output", "graph", "dot"].iter().any(|option| request.args.has(option)) {
        return Err(Error::Refused(
            "-O, -G and -D cannot be combined with --explain, --plan or --output-format".to_owned(),
        ));
    }
    let mut cib = match read_input(&request.args).map_err(message)? {
        Some(text) => parse_cib(&text).map_err(message)?,
        None => fetch_live_cib()?,
    };
    if let Some(path) = request.args.value("save-input") {
        write_file(path, rota_cib::xml::write(&cib)).map_err(message)?;
    }
    let now = request.effective_time.or(cib.header.execution_date).map_or_else(clock, WallTime);
    apply_modifications(&mut cib, &request, now).map_err(message)?;
    Ok((cib, now))
}

fn write_transition_report(request: &SimulationRequest, cib: &Cib, plan: &Plan, out: &mut String) {
    let args = &request.args;
    let is_quiet = args.has("quiet");
    let mut add = |title: &str, lines: &[String]| {
        if is_quiet {
            lines.iter().for_each(|line| out.push_str(&format!("{line}\n")));
        } else {
            out.push_str(&format!("\n{title}:\n{}", bullet_list(lines)));
        }
    };
    let mut scores = Vec::new();
    if args.has("scores") {
        scores.extend(plan.scores.iter().cloned());
    }
    if args.has("utilization") {
        scores.extend(utilization::utilization_lines(cib, plan));
    }
    let title = match (args.has("scores"), args.has("utilization")) {
        (true, true) => "Assignment Scores and Utilization Information",
        (true, false) => "Assignment Scores",
        (false, _) => "Utilization Information",
    };
    if args.has("scores") || args.has("utilization") {
        add(title, &scores);
    }
    if !is_quiet && (args.has("run") || request.executes_transition()) {
        add("Transition Summary", &plan.summary);
    }
}

/// Measures scheduler time for each file.
fn profile_scheduler(directory: &str, repeat: u32) {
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
            actions = rota_scheduler::plan(&cib, now, &Options::default()).graph.actions.len();
        }
        out!(
            "  * {} read {:.4} s, planned in {:.4} s, {actions} actions",
            file.display(),
            read.as_secs_f64(),
            started.elapsed().as_secs_f64() / f64::from(repeat)
        );
    }
}
