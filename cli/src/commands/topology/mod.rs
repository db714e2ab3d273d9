//! `rota topology`: from one short file to the configuration of an OpenStack control plane. What is to
//! be configured is worked out in `rota-topology`; here it is shown, written and handed in.

mod agents;
mod apply;

use std::path::Path;

use rota_topology::{Cluster, File, Plan, Topology};

use crate::args::Command;
use crate::args::Target;
use crate::args::Words;
use crate::error::Error;

/// The commands of this module.
pub const COMMANDS: &[Command] = &[Command::new(
    "topology",
    "example TOPOLOGY\n\
     generate TOPOLOGY --spec FILE [--output DIR] [--apply] [--dry-run] [--force]",
    "Generate the configuration of an OpenStack control plane\n\nTOPOLOGY is collapsed \
         (every host runs everything), segregated (one cluster per kind of host) or mixed (one \
         cluster with several kinds of host). 'example' prints a specification to start from.",
    run,
)
.on(Target::Any)];

fn run(words: &Words<'_>) -> Result<(), Error> {
    match words.words() {
        [] => out!("{}", COMMANDS[0].syntax.forms()),
        ["example", name] => out!("{}", rota_topology::example(named(name)?).trim_end()),
        ["generate", name] => generate(named(name)?, words, words.file().as_deref())?,
        ["example" | "generate"] => return Err(usage("name the topology")),
        other => return Err(usage(&format!("there is no 'rota topology {}'", other.join(" ")))),
    }
    Ok(())
}

fn usage(wrong: &str) -> Error {
    Error::Usage(format!(
        "{wrong}\n\n{}\nTOPOLOGY: collapsed, segregated or mixed",
        COMMANDS[0].syntax.forms()
    ))
}

fn named(name: &str) -> Result<Topology, Error> {
    let found = Topology::ALL.into_iter().find(|topology| topology.name() == name);
    found.ok_or_else(|| usage(&format!("'{name}' is not a valid topology")))
}

fn generate(topology: Topology, options: &Words<'_>, file: Option<&str>) -> Result<(), Error> {
    let path = options.value("--spec").ok_or_else(|| usage("--spec FILE is missing"))?;
    let spec = crate::host::input::text(path).map_err(|e| Error::File(format!("{path}: {e}")))?;
    let plan = rota_topology::generate(topology, &spec)
        .map_err(|mistake| Error::Refused(format!("{path}:{}: {mistake}", mistake.line)))?;
    if let Some(directory) = options.value("--output") {
        write(Path::new(directory), &plan, options.has("--dry-run"))?;
    }
    match (options.has("--apply"), options.value("--output")) {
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
