//! `rota`: talks to people, and answers to the names that agents and monitors call.
//!
//! `rota compat NAME ARGS…`, or a link of that name to this program, runs one of the tools in
//! [`compat`]; everything else is the command line of Rota itself, with the grammar of `pcs`.

#[macro_use]
mod output;

mod agents;
mod as_pcs;
mod backup;
mod cib;
mod client;
mod clock;
mod cluster;
mod codes;
mod commands;
mod compat;
mod complete;
mod edit;
mod error;
mod knock;
mod live;
mod merge;
mod monitor;
mod options;
mod overtaken;
mod passing;
mod past;
mod report;
mod restart;
mod runtime;
mod sandbox;
mod scope;
mod secrets;
mod settled;
mod simulate;
mod standing;
mod status;
mod stonith;
mod topology;
mod wait;
mod watch;

use std::path::Path;
use std::process::ExitCode;

use commands::{Asked, Run};
use error::Error;

/// Half of the time of a change in a large configuration went into page faults of the usual one.
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

/// The release of `pcs` whose commands `rota` takes; programs look at it before they use others.
const PCS_VERSION: &str = "0.11.5";

fn main() -> ExitCode {
    // A core may hold passwords of fence devices.
    rota_fencing_devices::write_no_core();
    let mut args = std::env::args();
    let called_as = args.next().unwrap_or_default();
    let name = called_as.rsplit('/').next().unwrap_or_default();
    let rest: Vec<String> = args.collect();
    if let Some(tool) = compat::Tool::by_name(name) {
        return tool.run(&rest);
    }
    if as_pcs::is_it() && rest.first().is_some_and(|word| word == "--version") {
        out!("{PCS_VERSION}");
        return ExitCode::SUCCESS;
    }
    if let Some(answered) = complete::answer(&rest) {
        return answered;
    }
    run(rest).unwrap_or_else(|error| {
        let code = error.code();
        eprintln!("rota: [{}] {error}", code.name);
        ExitCode::from(code.exit)
    })
}

fn run(mut args: Vec<String>) -> Result<ExitCode, Error> {
    if matches!(args.first().map(String::as_str), Some("--version" | "-V")) {
        out!("rota {}", rota_version::VERSION);
        return Ok(ExitCode::SUCCESS);
    }
    let is_before = args.first().is_some_and(|word| word == "-f");
    let file = if is_before { edit::take_file(&mut args)? } else { None };
    if args.first().is_some_and(|word| word == "--") {
        commands::defer_separator(&mut args);
    }
    if let Some((area, behind)) = args.split_first()
        && commands::is_own(area)
    {
        return own(area, behind, file);
    }
    let file = if is_before { file } else { edit::take_file(&mut args)? };
    commands::defer_separator(&mut args);
    if let Some(path) = commands::take_directory(&mut args, |path| Path::new(path).is_dir()) {
        live::choose_directory(path);
    }
    if let Some(time) = commands::take_general(&mut args)? {
        cluster::remote::answer_within(time);
    }
    let of_errors = (args == ["help", "errors"]).then(codes::help);
    if let Some(text) = of_errors.or_else(|| commands::help(&args)) {
        say(&text);
        return Ok(ExitCode::SUCCESS);
    }
    if args.first().is_some_and(|word| word == "help") {
        args.remove(0);
    }
    let file = file.or_else(cib_file);
    secrets::take_in(&mut args)?;
    if args.first().is_some_and(|word| compat::Tool::by_name(word).is_some()) {
        return Err(Error::Usage(format!("write: rota compat {}", args.join(" "))));
    }
    let asked = Asked::read(&args)?;
    match asked.verb.run {
        // Whoever works on a file believes that nothing happens to the cluster.
        Run::Live(live) if file.is_none() => live::run(live, &asked, &args),
        Run::Live(_) => Err(commands::only_live(&args).into()),
        _ => {
            let as_pcs = file.is_none().then(|| as_pcs::resources(&asked)).flatten();
            as_pcs.unwrap_or_else(|| edit::run(&args, file.as_deref()))
        }
    }
}

/// The configuration that the tools work on instead of the cluster's.
fn cib_file() -> Option<String> {
    std::env::var("CIB_file").ok().filter(|path| !path.is_empty())
}

/// What has a grammar of its own behind the first word.
fn own(area: &str, behind: &[String], file: Option<String>) -> Result<ExitCode, Error> {
    let first = behind.first().map(String::as_str);
    match (area, file) {
        ("sandbox", None) => sandbox::run(behind)?,
        ("topology", file) => topology::run(behind, file.or_else(cib_file).as_deref())?,
        (area, _) if matches!(first, Some("help" | "--help" | "-h")) => {
            say(&commands::help(&["help".to_owned(), area.to_owned()]).unwrap_or_default());
            if area == "simulate" {
                return Ok(compat::simulate(&["--help".to_owned()]));
            }
        }
        ("simulate", file) => {
            let file = file.map(|file| format!("--xml-file={file}"));
            let behind: Vec<String> = behind.iter().cloned().chain(file).collect();
            match simulate::run(&behind) {
                Some(done) => done?,
                None => return Ok(compat::simulate(&behind)),
            }
        }
        (_, Some(file)) => {
            return Err(Error::Usage(format!(
                "-f has no meaning for 'rota {area}'; the tools work on a file with CIB_file={file}"
            )));
        }
        ("completion", None) => complete::script(behind)?,
        ("man", None) if behind.is_empty() => say(&commands::manual()),
        ("man", None) => {
            return Err(Error::Usage("rota man, or for a part: rota help AREA".into()));
        }
        (_, None) => return Ok(compat::command(behind)),
    }
    Ok(ExitCode::SUCCESS)
}

/// Prints what a command has to say, if anything.
fn say(text: &str) {
    if !text.is_empty() {
        out!("{}", text.trim_end());
    }
}
