//! `rota topology`: the configuration of an OpenStack control plane from one spec. `rota-topology`
//! computes it; this module prints, writes, applies and checks it.

pub(super) mod agent_cache;
mod apply;
mod check;
mod files;
mod leftovers;
mod masks;

use std::path::Path;

use rota_client::command::Command;
use rota_client::command::CommandTarget;
use rota_client::out;
use rota_edit::args::CommandArgs;
use rota_edit::error::Error;
use rota_topology::spec::{EXAMPLE_PASSWORD, keys_with_example_password};
use rota_topology::{Cluster, DeploymentPlan, GeneratedFile, SpecError, Topology};

/// The commands of this module.
pub const COMMANDS: &[Command] = &[Command::new(
    "topology",
    "example TOPOLOGY\n\
     generate TOPOLOGY --spec FILE [--output DIR] [--apply] [--disabled] [--dry-run] [--force]\n\
     install TOPOLOGY --spec FILE [--node NAME] [--dry-run]\n\
     check TOPOLOGY --spec FILE [--node NAME]",
    "Generate the configuration of an OpenStack control plane\n\nTOPOLOGY is collapsed \
         (every host runs everything), segregated (one cluster per kind of host) or mixed (one \
         cluster with several kinds of host). 'example' prints a specification to start from. \
         'install' writes this host's generated files, and masks the units that must not run there. \
         'check' reports what would fail on the host. \
         With --apply, --disabled creates new OpenStack services stopped.",
    run,
)
.with_target(CommandTarget::Any)];

fn run(args: &CommandArgs<'_>) -> Result<(), Error> {
    match args.positionals() {
        [] => out!("{}", COMMANDS[0].syntax.usage_lines()),
        ["example", name] => out!("{}", rota_topology::example(parse_topology(name)?).trim_end()),
        ["generate", name] => generate(&SpecFile::read(name, args)?, args)?,
        ["install", name] => {
            reject_options(args, &["--output", "--apply", "--disabled"])?;
            files::install(&SpecFile::read(name, args)?, &host_name(args)?, args)?;
        }
        ["check", name] => {
            reject_options(args, &["--output", "--apply", "--disabled", "--dry-run", "--force"])?;
            check::check_host(&SpecFile::read(name, args)?, &host_name(args)?)?;
        }
        ["example" | "generate" | "install" | "check"] => {
            return Err(usage_error("name the topology"));
        }
        other => {
            return Err(usage_error(&format!("there is no 'rota topology {}'", other.join(" "))));
        }
    }
    Ok(())
}

fn usage_error(message: &str) -> Error {
    Error::Usage(format!(
        "{message}\n\n{}\nTOPOLOGY must be collapsed, segregated or mixed",
        COMMANDS[0].syntax.usage_lines()
    ))
}

/// Refuses options that belong to another form of the command.
fn reject_options(args: &CommandArgs<'_>, options: &[&str]) -> Result<(), Error> {
    match options.iter().find(|option| args.has_option(option)) {
        Some(option) => Err(usage_error(&format!("{option} does not apply to this command"))),
        None => Ok(()),
    }
}

fn parse_topology(name: &str) -> Result<Topology, Error> {
    let found = Topology::ALL.into_iter().find(|topology| topology.name() == name);
    found.ok_or_else(|| usage_error(&format!("'{name}' is not a valid topology")))
}

/// The host that `install` and `check` work on.
fn host_name(args: &CommandArgs<'_>) -> Result<String, Error> {
    if args.file_option().is_some() {
        return Err(usage_error(
            "-f does not apply to this command, which works on the host's own files",
        ));
    }
    let local_name = || nix::unistd::gethostname().ok()?.into_string().ok();
    let name = args.value("--node").map(str::to_owned).or_else(local_name);
    name.ok_or_else(|| usage_error("could not read the host name; use --node NAME"))
}

/// The file that `--spec` names.
struct SpecFile<'a> {
    topology: Topology,
    path: &'a str,
    text: String,
}

impl<'a> SpecFile<'a> {
    fn read(topology: &str, args: &CommandArgs<'a>) -> Result<Self, Error> {
        let topology = parse_topology(topology)?;
        let path = args.value("--spec").ok_or_else(|| usage_error("--spec FILE is missing"))?;
        let text = rota_client::host::input::read_text(path)
            .map_err(|e| Error::File(format!("{path}: {e}")))?;
        Ok(Self { topology, path, text })
    }

    fn generate_plan(&self) -> Result<DeploymentPlan, Error> {
        rota_topology::generate(self.topology, &self.text)
            .map_err(|error| self.located_error(&error))
    }

    /// Refuses the example's password before it is written anywhere. `--force` has other uses, so it is no exception.
    fn check_passwords(&self) -> Result<(), Error> {
        match keys_with_example_password(&self.text).join(", ") {
            keys if keys.is_empty() => Ok(()),
            keys => Err(Error::Refused(format!(
                "{}: replace the example password {EXAMPLE_PASSWORD} in {keys}",
                self.path
            ))),
        }
    }

    fn located_error(&self, error: &SpecError) -> Error {
        Error::Refused(format!("{}:{}: {error}", self.path, error.line))
    }

    fn unknown_host_error(&self, name: &str) -> Error {
        Error::Refused(format!(
            "topology spec {} configures no host named '{name}'; correct the spec, or use --node \
             NAME",
            self.path
        ))
    }
}

fn generate(spec: &SpecFile<'_>, args: &CommandArgs<'_>) -> Result<(), Error> {
    reject_options(
        args,
        if args.has_option("--apply") { &["--node"] } else { &["--node", "--disabled"] },
    )?;
    let plan = spec.generate_plan()?;
    let warnings = rota_topology::warnings(spec.topology, &spec.text);
    for warning in warnings.map_err(|error| spec.located_error(&error))? {
        eprintln!("warning: {warning}");
    }
    if args.has_option("--apply") || args.has_option("--output") {
        spec.check_passwords()?;
    }
    if let Some(directory) = args.value("--output") {
        files::write_tree(Path::new(directory), &plan, args.has_option("--dry-run"))?;
    }
    match (args.has_option("--apply"), args.value("--output")) {
        (true, _) => apply::apply(&plan, args, rota_client::host::cib_file(args).as_deref())?,
        (false, Some(_)) => {}
        (false, None) => print_plan(&plan),
    }
    Ok(())
}

fn print_plan(plan: &DeploymentPlan) {
    plan.clusters.iter().for_each(|cluster| out!("{}", render_script(cluster)));
    out!("# Files, written by --output DIR:");
    for GeneratedFile { host, path, .. } in &plan.files {
        out!("#   {host}:{path}");
    }
    out!("# For OpenStack's own configuration:");
    plan.notes.iter().for_each(|note| out!("#   {note}"));
}

/// The shell script that configures a cluster.
fn render_script(cluster: &Cluster) -> String {
    let commands = cluster.commands.iter().map(|command| format!("{command}\n"));
    let members = cluster.members.join(" ");
    format!("# The cluster '{}': {members}\n{}", cluster.name, commands.collect::<String>())
}
