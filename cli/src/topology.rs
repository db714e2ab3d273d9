//! `rota topology`: from one short file to the configuration of an OpenStack control plane. What is to
//! be configured is worked out in `rota-topology`; here it is shown, written and handed in.

mod agents;
mod apply;

use std::path::Path;

use rota_topology::{Cluster, File, Plan, Topology};

use crate::error::Error;
use crate::options::Options;

const USAGE: &str = "\
rota topology example TOPOLOGY                  a spec to begin with
rota topology generate TOPOLOGY --spec FILE     the commands that make it, and what else there is to know
    --output DIR      write them, and the files of the services, into DIR
    --apply           make it the cluster's configuration; nothing changes where it is so already
    --dry-run         only say what would be written, and what would change
    --force           take agents that are not installed on this host
TOPOLOGY: collapsed (all hosts run all), segregated (a cluster for each kind of host), mixed (one \
cluster, each kind of host with its own services)";

/// Runs `rota topology ARGS`; on the configuration in a file, if one is named.
///
/// # Errors
/// With what to do about it.
pub fn run(args: &[String], file: Option<&str>) -> Result<(), Error> {
    let options =
        Options::parse(args, &["spec", "output"], &["apply", "dry-run", "force", "help"])?;
    let words: Vec<&str> = options.words().iter().map(String::as_str).collect();
    match words.as_slice() {
        _ if options.has("help") => out!("{USAGE}"),
        [] | ["help"] => out!("{USAGE}"),
        ["example", name] => out!("{}", rota_topology::example(named(name)?).trim_end()),
        ["generate", name] => generate(named(name)?, &options, file)?,
        ["example" | "generate"] => return Err(usage("name the topology")),
        _ => return Err(usage(&format!("there is no 'rota topology {}'", words.join(" ")))),
    }
    Ok(())
}

fn usage(wrong: &str) -> Error {
    Error::Usage(format!("{wrong}\n\n{USAGE}"))
}

fn named(name: &str) -> Result<Topology, Error> {
    let found = Topology::ALL.into_iter().find(|topology| topology.name() == name);
    found.ok_or_else(|| usage(&format!("'{name}' is no topology")))
}

fn generate(topology: Topology, options: &Options, file: Option<&str>) -> Result<(), Error> {
    let path = options.value("spec").ok_or_else(|| usage("--spec FILE is missing"))?;
    let spec = std::fs::read_to_string(path).map_err(|e| Error::File(format!("{path}: {e}")))?;
    let plan = rota_topology::generate(topology, &spec)
        .map_err(|mistake| Error::Refused(format!("{path}:{}: {mistake}", mistake.line)))?;
    if let Some(directory) = options.value("output") {
        write(Path::new(directory), &plan, options.has("dry-run"))?;
    }
    match (options.has("apply"), options.value("output")) {
        (true, _) => apply::apply(&plan, options, file)?,
        (false, Some(_)) => {}
        (false, None) => show(&plan),
    }
    Ok(())
}

fn show(plan: &Plan) {
    plan.clusters.iter().for_each(|cluster| out!("{}", script(cluster)));
    out!("# Files, written by --output DIR:");
    for File { host, path, .. } in &plan.files {
        out!("#   {host}:{path}");
    }
    out!("# For OpenStack's own configuration:");
    plan.notes.iter().for_each(|note| out!("#   {note}"));
}

/// What configures a cluster, for a shell.
fn script(cluster: &Cluster) -> String {
    let commands = cluster.commands.iter().map(|command| format!("{command}\n"));
    let members = cluster.members.join(" ");
    format!("# The cluster '{}': {members}\n{}", cluster.name, commands.collect::<String>())
}

/// `DIR/HOST/etc/…` and `DIR/CLUSTER.sh`. What is so already is not touched.
fn write(directory: &Path, plan: &Plan, is_dry: bool) -> Result<(), Error> {
    let scripts = plan.clusters.iter().map(|one| (format!("{}.sh", one.name), script(one)));
    let files =
        plan.files.iter().map(|one| (format!("{}{}", one.host, one.path), one.text.clone()));
    let mut written = 0;
    for (name, text) in scripts.chain(files) {
        let path = directory.join(name);
        let wrong = |error: std::io::Error| Error::File(format!("{}: {error}", path.display()));
        if std::fs::read(&path).is_ok_and(|there| there == text.as_bytes()) {
            continue;
        }
        written += 1;
        if is_dry {
            out!("would write {}", path.display());
            continue;
        }
        std::fs::create_dir_all(path.parent().unwrap_or(directory)).map_err(wrong)?;
        std::fs::write(&path, text).map_err(wrong)?;
    }
    let directory = directory.display();
    match written {
        0 => out!("{directory} is as it should be"),
        _ if is_dry => {}
        _ => out!(
            "{written} files written. To install those of a host: rsync -rt {directory}/HOST/ \
             root@HOST:/ && ssh root@HOST sysctl --system"
        ),
    }
    Ok(())
}
