//! `rota cluster report`: collects the diagnostic files of all nodes.

use std::path::Path;

use rota_client::client::Client;
use rota_client::command::Command;
use rota_client::host::config_directory;
use rota_client::out;
use rota_client::report::{Files, Period, Report, archive_name};
use rota_edit::args::CommandArgs;
use rota_edit::error::{Error, UserError};
use rota_types::NodeName;

use super::ssh::{self, HostResult};
use super::start_stop::local_and_member_names;

pub(crate) const COMMANDS: &[Command] = &[
    Command::new(
        "cluster report",
        "DEST [NODE…] [--from TIME] [--to TIME] [--overwrite] [--config DIR]",
        "Write logs, history and scheduler inputs to DEST.tar.gz, without passwords\n\nThe report covers this host, and over ssh all other members or the named nodes.",
        write_report,
    ),
    Command::new(
        "cluster report-files",
        "FROM-MS TO-MS",
        "Print this host's part of a report",
        print_files,
    )
    .hidden(),
];

fn write_report(args: &CommandArgs<'_>) -> Result<(), Error> {
    let [target, named @ ..] = args.positionals() else {
        return Err(Error::Usage(COMMANDS[0].syntax.usage_lines()));
    };
    let archive = archive_name(target);
    if Path::new(&archive).exists() && !args.has_option("--overwrite") {
        return Err(Error::File(format!("{archive} already exists; use --overwrite")));
    }
    let config_dir = config_directory(args.value("--config"));
    let period = Period::parse(args.value("--from"), args.value("--to"))?;
    // A host with damaged settings still gets its own report.
    let (local, members) = local_and_member_names(&config_dir).unwrap_or_default();
    let mut others = if named.is_empty() { members } else { resolve_nodes(named, members)? };
    others.retain(|node| *node != local);
    let mut report = Report::collect(&config_dir, period)?;
    let [from, to] =
        [period.from_ms, period.to_ms].map(|ms| ms.map_or("none".to_owned(), |ms| ms.to_string()));
    for HostResult { host, output } in
        ssh::run_on_nodes(&others, &["cluster", "report-files", &from, &to])
    {
        // A login script may print lines of its own.
        let parse = |text: String| {
            serde_json::from_str::<Files>(text.lines().last().unwrap_or_default())
                .map_err(|error| error.to_string())
        };
        match output.and_then(parse) {
            Ok(files) => files
                .into_iter()
                .for_each(|(path, text)| report.add(format!("nodes/{host}/{path}"), text)),
            Err(reason) => {
                eprintln!("warning: could not collect the files of {host}: {reason}");
                report.add(format!("nodes/{host}/error.txt"), reason);
            }
        }
    }
    report.write_archive(&archive)
}

fn resolve_nodes(named: &[&str], mut known: Vec<String>) -> Result<Vec<String>, UserError> {
    let status = Client::connect().and_then(|mut client| client.status());
    known.extend(
        status.iter().flat_map(|status| &status.remotes).map(|remote| remote.node.name.to_string()),
    );
    let names = || known.iter().map(String::as_str);
    named
        .iter()
        .map(|name| {
            NodeName::resolve(name, names())
                .map(str::to_owned)
                .ok_or_else(|| UserError::not_found("node", name, names()))
        })
        .collect()
}

fn print_files(args: &CommandArgs<'_>) -> Result<(), Error> {
    let [from, to] = args.positionals() else { return Err(UserError::Form.into()) };
    let period = Period { from_ms: from.parse().ok(), to_ms: to.parse().ok() };
    out!(
        "{}",
        serde_json::json!(Report::collect(&config_directory(None), period)?.into_redacted())
    );
    Ok(())
}
