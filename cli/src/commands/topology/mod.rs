//! `rota topology`: the configuration of an OpenStack control plane from one spec. `rota-topology`
//! computes it; this module prints, writes, applies and checks it.

mod agents;
mod apply;
mod check;
mod files;

use std::path::Path;

use rota_topology::{Cluster, File, Mistake, Plan, Topology};

use crate::args::Command;
use crate::args::Target;
use crate::args::Words;
use crate::error::Error;

/// The commands of this module.
pub const COMMANDS: &[Command] = &[Command::new(
    "topology",
    "example TOPOLOGY\n\
     generate TOPOLOGY --spec FILE [--output DIR] [--apply] [--disabled] [--dry-run] [--force]\n\
     install TOPOLOGY --spec FILE [--node NAME] [--dry-run] [--force]\n\
     check TOPOLOGY --spec FILE [--node NAME]",
    "Generate the configuration of an OpenStack control plane\n\nTOPOLOGY is collapsed \
         (every host runs everything), segregated (one cluster per kind of host) or mixed (one \
         cluster with several kinds of host). 'example' prints a specification to start from. \
         'install' writes this host's generated files, and 'check' reports what would fail on it. \
         With --apply, --disabled creates new OpenStack services stopped.",
    run,
)
.on(Target::Any)];

/// The password in the examples.
const EXAMPLE_PASSWORD: &str = "CHANGE-ME";

fn run(words: &Words<'_>) -> Result<(), Error> {
    match words.words() {
        [] => out!("{}", COMMANDS[0].syntax.forms()),
        ["example", name] => out!("{}", rota_topology::example(named(name)?).trim_end()),
        ["generate", name] => generate(&Spec::read(name, words)?, words)?,
        ["install", name] => {
            refuse(words, &["--output", "--apply", "--disabled"])?;
            files::install(&Spec::read(name, words)?, &host_name(words)?, words)?;
        }
        ["check", name] => {
            refuse(words, &["--output", "--apply", "--disabled", "--dry-run", "--force"])?;
            check::run(&Spec::read(name, words)?, &host_name(words)?)?;
        }
        ["example" | "generate" | "install" | "check"] => return Err(usage("name the topology")),
        other => return Err(usage(&format!("there is no 'rota topology {}'", other.join(" ")))),
    }
    Ok(())
}

fn usage(wrong: &str) -> Error {
    Error::Usage(format!(
        "{wrong}\n\n{}\nTOPOLOGY must be collapsed, segregated or mixed",
        COMMANDS[0].syntax.forms()
    ))
}

/// Refuses options that belong to another form of the command.
fn refuse(words: &Words<'_>, options: &[&str]) -> Result<(), Error> {
    match options.iter().find(|option| words.has(option)) {
        Some(option) => Err(usage(&format!("{option} does not apply to this command"))),
        None => Ok(()),
    }
}

fn named(name: &str) -> Result<Topology, Error> {
    let found = Topology::ALL.into_iter().find(|topology| topology.name() == name);
    found.ok_or_else(|| usage(&format!("'{name}' is not a valid topology")))
}

/// The host that `install` and `check` work on.
fn host_name(words: &Words<'_>) -> Result<String, Error> {
    if words.file_option().is_some() {
        return Err(usage(
            "-f does not apply to this command, which works on the host's own files",
        ));
    }
    let own = || nix::unistd::gethostname().ok()?.into_string().ok();
    let name = words.value("--node").map(str::to_owned).or_else(own);
    name.ok_or_else(|| usage("could not read the host name; use --node NAME"))
}

/// The file that `--spec` names.
struct Spec<'a> {
    topology: Topology,
    path: &'a str,
    text: String,
}

impl<'a> Spec<'a> {
    fn read(topology: &str, words: &Words<'a>) -> Result<Self, Error> {
        let topology = named(topology)?;
        let path = words.value("--spec").ok_or_else(|| usage("--spec FILE is missing"))?;
        let text =
            crate::host::input::text(path).map_err(|e| Error::File(format!("{path}: {e}")))?;
        Ok(Self { topology, path, text })
    }

    fn plan(&self) -> Result<Plan, Error> {
        rota_topology::generate(self.topology, &self.text).map_err(|mistake| self.error(&mistake))
    }

    fn error(&self, mistake: &Mistake) -> Error {
        Error::Refused(format!("{}:{}: {mistake}", self.path, mistake.line))
    }

    fn unknown_host(&self, name: &str) -> Error {
        Error::Refused(format!(
            "topology spec {} configures no host named '{name}'; correct the spec, or use --node \
             NAME",
            self.path
        ))
    }
}

fn example_password() -> Error {
    Error::Doubted(format!(
        "the topology spec still has the example password {EXAMPLE_PASSWORD}; replace it with \
         the real password, or use --force"
    ))
}

fn generate(spec: &Spec<'_>, options: &Words<'_>) -> Result<(), Error> {
    refuse(options, if options.has("--apply") { &["--node"] } else { &["--node", "--disabled"] })?;
    let plan = spec.plan()?;
    let warnings = rota_topology::warnings(spec.topology, &spec.text);
    for warning in warnings.map_err(|mistake| spec.error(&mistake))? {
        eprintln!("warning: {warning}");
    }
    if let Some(directory) = options.value("--output") {
        files::write_tree(Path::new(directory), &plan, options.has("--dry-run"))?;
    }
    match (options.has("--apply"), options.value("--output")) {
        (true, _) => apply::apply(&plan, options, options.file().as_deref())?,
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

/// The shell script that configures a cluster.
fn script(cluster: &Cluster) -> String {
    let commands = cluster.commands.iter().map(|command| format!("{command}\n"));
    let members = cluster.members.join(" ");
    format!("# The cluster '{}': {members}\n{}", cluster.name, commands.collect::<String>())
}
