//! Metadata of the agents on this host, loaded on demand.

use std::cell::OnceCell;
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use rota_cib::Text;
use rota_cib::secret::Secrets;
use rota_edit::{Action, AgentInfo, AgentMetadata, AgentSpec, Parameter};
use rota_fencing_devices::metadata::{is_trusted, unfences};
use rota_fencing_devices::{ParameterType, Params, Registry};
use rota_runner::SecretStore;
use rota_runner::metadata::Metadata;

/// Provides metadata for the resource agents under `OCF_ROOT` and the fence agents on this host.
pub struct HostAgents {
    /// The OCF `resource.d` directory. Resolved lazily, because most commands need no agent.
    ocf_dir: OnceCell<PathBuf>,
    fs_root: PathBuf,
    /// The directories in which the running systemd finds units. Resolved lazily, because that starts a process.
    live_unit_path: OnceCell<Vec<PathBuf>>,
}

impl Default for HostAgents {
    fn default() -> Self {
        Self { ocf_dir: OnceCell::new(), fs_root: "/".into(), live_unit_path: OnceCell::new() }
    }
}

impl HostAgents {
    fn ocf_dir(&self) -> &Path {
        self.ocf_dir.get_or_init(|| ocf_root().join("resource.d"))
    }

    /// The standard unit directories, which also serve a host or an image without a running systemd.
    fn standard_unit_path(&self) -> impl Iterator<Item = PathBuf> {
        UNIT_DIRECTORIES.iter().map(|directory| self.fs_root.join(directory))
    }

    /// All unit directories. The running systemd also names those of generated and transient units.
    fn unit_path(&self) -> impl Iterator<Item = PathBuf> {
        let live = std::iter::once_with(|| self.live_unit_path.get_or_init(query_unit_path));
        self.standard_unit_path().chain(live.flatten().cloned())
    }
}

/// Asks systemd for its unit directories; empty if it is not running.
fn query_unit_path() -> Vec<PathBuf> {
    let mut command = Command::new("systemctl");
    command.args(["show", "--property=UnitPath", "--value"]).stdin(Stdio::null());
    let output = command.output().ok().filter(|output| output.status.success());
    let text = output.map(|output| output.stdout).unwrap_or_default();
    let directories = String::from_utf8_lossy(&text).into_owned();
    directories.split_whitespace().map(PathBuf::from).filter(|it| it.is_absolute()).collect()
}

/// The OCF root: `OCF_ROOT`, else the daemon's setting, else the default.
pub fn ocf_root() -> PathBuf {
    let from_settings = || crate::host::config_directory(None).settings().ok()?.ocf_root;
    let set = std::env::var_os("OCF_ROOT").map(PathBuf::from);
    set.or_else(from_settings).unwrap_or_else(|| "/usr/lib/ocf".into())
}

impl AgentMetadata for HostAgents {
    fn is_program(&self, path: &str) -> bool {
        is_executable(Path::new(path))
    }

    fn all(&self, class: &str) -> Vec<AgentSpec> {
        let spec = |provider: Option<&str>, agent: String| AgentSpec {
            class: class.to_owned(),
            provider: provider.map(str::to_owned),
            agent,
        };
        let mut found: Vec<AgentSpec> = match class {
            "ocf" => list_entries(self.ocf_dir())
                .iter()
                .flat_map(|provider| {
                    let agents = list_executables(&self.ocf_dir().join(provider)).into_iter();
                    agents.map(|agent| spec(Some(provider), agent)).collect::<Vec<_>>()
                })
                .collect(),
            "lsb" => list_executables(&self.fs_root.join("etc/init.d"))
                .into_iter()
                .map(|agent| spec(None, agent))
                .collect(),
            "systemd" => self
                .unit_path()
                .flat_map(|directory| list_entries(&directory))
                .filter_map(|unit| Some(unit.strip_suffix(".service")?.to_owned()))
                // A template unit cannot be started, only its instances.
                .filter(|unit| !unit.ends_with('@'))
                .map(|unit| spec(None, unit))
                .collect(),
            "stonith" => Registry::default()
                .list_agents()
                .into_iter()
                .map(|agent| spec(None, agent.to_string()))
                .collect(),
            _ => Vec::new(),
        };
        found.sort();
        found.dedup();
        found
    }

    fn objection(&self, agent: &AgentSpec, parameters: &[(&str, &str)]) -> Option<String> {
        match (agent.class.as_str(), &agent.provider) {
            ("ocf", Some(provider)) => {
                let program = self.ocf_dir().join(provider).join(&agent.agent);
                ocf_validation_error(&program, parameters)
            }
            ("stonith", _) => fence_validation_error(&agent.agent, parameters),
            _ => None,
        }
    }

    fn find(&self, agent: &str) -> Vec<AgentSpec> {
        let Ok(providers) = std::fs::read_dir(self.ocf_dir()) else { return Vec::new() };
        let mut found: Vec<AgentSpec> = providers
            .flatten()
            .filter(|provider| provider.path().join(agent).is_file())
            .map(|provider| AgentSpec {
                class: "ocf".to_owned(),
                provider: Some(provider.file_name().to_string_lossy().into_owned()),
                agent: agent.to_owned(),
            })
            .collect();
        found.sort();
        found
    }

    fn unique_parameters(&self, agent: &AgentSpec) -> Vec<Vec<String>> {
        let provider = agent.provider.as_ref().filter(|_| agent.class == "ocf");
        let metadata =
            provider.and_then(|it| ocf_metadata(&self.ocf_dir().join(it).join(&agent.agent)));
        let mut groups: BTreeMap<(bool, String), Vec<String>> = BTreeMap::new();
        for parameter in metadata.into_iter().flat_map(|it| it.parameters) {
            // OCF 1.0 has no groups, so each unique parameter stands alone.
            let alone = parameter.unique.then(|| (false, parameter.name.clone()));
            if let Some(group) = parameter.unique_group.map(|name| (true, name)).or(alone) {
                groups.entry(group).or_default().push(parameter.name);
            }
        }
        groups.into_values().collect()
    }

    fn describe(&self, agent: &AgentSpec) -> Option<AgentInfo> {
        match (agent.class.as_str(), &agent.provider) {
            ("ocf", Some(provider)) if provider == "pacemaker" && agent.agent == "remote" => {
                Some(rota_edit::remote_agent_metadata())
            }
            ("ocf", Some(provider)) => {
                load_ocf_metadata(&self.ocf_dir().join(provider).join(&agent.agent))
            }
            ("stonith", _) => load_fence_metadata(&agent.agent),
            // Prefer a systemd unit to an init script, as the daemon's agent runner does.
            ("systemd" | "service", None) if self.has_unit(&agent.agent) => Some(AgentInfo {
                // The daemon keeps a boot from starting the unit of a `systemd:` resource.
                at_boot: self
                    .unit_disable_command(&agent.agent)
                    .filter(|_| agent.class != "systemd"),
                ..systemd_metadata()
            }),
            ("lsb" | "service", None) if self.has_script(&agent.agent) => Some(AgentInfo {
                at_boot: self.script_disable_command(&agent.agent),
                ..lsb_metadata()
            }),
            _ => None,
        }
    }
}

/// The non-hidden entries of a directory; empty if it cannot be read.
fn list_entries(directory: &Path) -> Vec<String> {
    let entries = std::fs::read_dir(directory).into_iter().flatten().flatten();
    let names = entries.map(|entry| entry.file_name().to_string_lossy().into_owned());
    names.filter(|name| !name.starts_with('.')).collect()
}

/// The executables in a directory.
fn list_executables(directory: &Path) -> Vec<String> {
    let mut names = list_entries(directory);
    names.retain(|name| is_executable(&directory.join(name)));
    names
}

fn is_executable(path: &Path) -> bool {
    use std::os::unix::fs::PermissionsExt as _;
    let found = std::fs::metadata(path);
    found.is_ok_and(|found| found.is_file() && found.permissions().mode() & 0o111 != 0)
}

/// Where systemd looks for units (systemd.unit(5)).
const UNIT_DIRECTORIES: [&str; 5] = [
    "etc/systemd/system",
    "run/systemd/system",
    "usr/local/lib/systemd/system",
    "usr/lib/systemd/system",
    "lib/systemd/system",
];

/// The file name of a systemd unit. A name without a unit type, such as `php8.2-fpm`, gets `.service`.
fn unit_file(name: &str) -> String {
    const TYPES: [&str; 8] =
        ["service", "socket", "mount", "timer", "path", "target", "slice", "device"];
    let has_type = name.rsplit_once('.').is_some_and(|(_, suffix)| TYPES.contains(&suffix));
    if has_type { name.to_owned() } else { format!("{name}.service") }
}

impl HostAgents {
    /// Whether a subdirectory of `etc` whose name ends in one of `suffixes` has an entry that matches `is_match`.
    fn has_link(&self, etc: &str, suffixes: &[&str], is_match: impl Fn(&str) -> bool) -> bool {
        let etc = self.fs_root.join(etc);
        let mut directories = list_entries(&etc);
        directories.retain(|name| suffixes.iter().any(|end| name.ends_with(end)));
        directories
            .iter()
            .any(|name| list_entries(&etc.join(name)).iter().any(|link| is_match(link)))
    }

    /// The command that disables a unit, if it is enabled at boot (systemd.unit(5)).
    fn unit_disable_command(&self, name: &str) -> Option<String> {
        let file = unit_file(name);
        let is_enabled =
            self.has_link("etc/systemd/system", &[".wants", ".requires"], |link| link == file);
        if is_enabled {
            return Some(format!("systemctl disable {file}"));
        }
        // A unit that is generated from an init script starts at boot if the script does.
        let is_generated = !self.standard_unit_path().any(|it| it.join(&file).exists());
        self.script_disable_command(file.strip_suffix(".service")?).filter(|_| is_generated)
    }

    /// The command that disables an init script, if it has a start link (`S`, two digits and its name).
    fn script_disable_command(&self, name: &str) -> Option<String> {
        let levels = ["rc2.d", "rc3.d", "rc4.d", "rc5.d"];
        let is_match = |link: &str| link.starts_with('S') && link.get(3..) == Some(name);
        self.has_link("etc", &levels, is_match).then(|| format!("update-rc.d {name} disable"))
    }

    fn has_unit(&self, name: &str) -> bool {
        let file = unit_file(name);
        // `db@main` is an instance of the template `db@`.
        let template = file.split_once('@').and_then(|(before, rest)| {
            let (_, kind) = rest.rsplit_once('.')?;
            Some(format!("{before}@.{kind}"))
        });
        let is_bare = file.rsplit_once('.').is_some_and(|(name, _)| name.ends_with('@'));
        let is_safe = !name.is_empty() && !name.contains('/') && !is_bare;
        let has_file = |directory: PathBuf| {
            let files = [Some(&file), template.as_ref()].into_iter().flatten();
            files.map(|file| directory.join(file)).any(|path| path.exists())
        };
        is_safe && self.unit_path().any(has_file)
    }

    fn has_script(&self, name: &str) -> bool {
        let is_safe = !name.is_empty() && !name.contains('/');
        is_safe && is_executable(&self.fs_root.join("etc/init.d").join(name))
    }
}

/// Pacemaker's defaults for systemd units, which have no metadata.
fn systemd_metadata() -> AgentInfo {
    default_metadata("A systemd unit", "100s", "60s")
}

/// Pacemaker's defaults for init scripts.
fn lsb_metadata() -> AgentInfo {
    default_metadata("An LSB init script", "15s", "15s")
}

fn default_metadata(summary: &str, timeout: &str, interval: &str) -> AgentInfo {
    let make_action = |name: &str, attributes: &[(&str, &str)]| Action {
        name: name.to_owned(),
        attributes: attributes
            .iter()
            .map(|(name, value)| ((*name).to_owned(), (*value).to_owned()))
            .collect(),
    };
    let actions = vec![
        make_action("start", &[("timeout", timeout)]),
        make_action("stop", &[("timeout", timeout)]),
        make_action("monitor", &[("timeout", timeout), ("interval", interval)]),
    ];
    AgentInfo { summary: summary.to_owned(), actions, ..AgentInfo::default() }
}

/// The command that runs an action of an OCF agent.
fn ocf_command(program: &Path, action: &str) -> Command {
    let mut command = Command::new(program);
    command
        .arg(action)
        .env("OCF_ROOT", program.ancestors().nth(3).unwrap_or(program))
        .env("OCF_RA_VERSION_MAJOR", "1")
        .env("OCF_RA_VERSION_MINOR", "1")
        .stdin(Stdio::null());
    command
}

/// The prefix of an agent's exit reason (OCF 1.1).
const EXIT_REASON_PREFIX: &str = "ocf-exit-reason:";

fn ocf_validation_error(program: &Path, parameters: &[(&str, &str)]) -> Option<String> {
    let mut secrets = Secrets::from_iter(parameters.iter().copied());
    let mut parameters: Vec<(Text, Text)> =
        parameters.iter().map(|&(name, value)| (name.into(), value.into())).collect();
    let references = parameters.iter_mut().map(|(name, value)| (&*name, value));
    // The nodes may be able to read a secret that this user or host cannot, so its absence is no objection.
    SecretStore::default().resolve("new", references, &mut secrets).ok()?;
    let parameters =
        parameters.iter().map(|(name, value)| (format!("OCF_RESKEY_{name}"), value.as_str()));
    let output = ocf_command(program, "validate-all")
        .env("OCF_RESOURCE_INSTANCE", "new")
        .envs(parameters)
        .output();
    let output = match output {
        Ok(output) if output.status.success() => return None,
        Ok(output) => output,
        Err(error) => return Some(error.to_string()),
    };
    let text = secrets.redact(&String::from_utf8_lossy(&output.stderr));
    let reason = text.lines().rev().find_map(|line| line.strip_prefix(EXIT_REASON_PREFIX));
    let last = reason.or_else(|| text.lines().last()).unwrap_or_default().trim();
    let code = output.status.code().unwrap_or_default();
    Some(format!("{last} (exit code {code})").trim().to_owned())
}

fn fence_validation_error(agent: &str, parameters: &[(&str, &str)]) -> Option<String> {
    let runtime = crate::host::runtime::current_thread_runtime().ok()?;
    let mut given = Params::default();
    parameters.iter().for_each(|(name, value)| given.set(name, value));
    let found = runtime.block_on(Registry::default().validate(agent, &given));
    match found {
        Ok(findings) => findings
            .iter()
            .find(|finding| finding.fatal)
            .map(|finding| format!("{}: {}", finding.parameter, finding.problem)),
        Err(error) => Some(error.to_string()),
    }
}

fn ocf_metadata(program: &Path) -> Option<Metadata> {
    let output = ocf_command(program, "meta-data").stderr(Stdio::null()).output().ok()?;
    Metadata::parse(&String::from_utf8_lossy(&output.stdout)).ok()
}

fn load_ocf_metadata(program: &Path) -> Option<AgentInfo> {
    let metadata = ocf_metadata(program)?;
    let parameters = metadata
        .parameters
        .into_iter()
        .map(|p| Parameter {
            name: p.name,
            required: p.required,
            choices: if p.kind == "boolean" { boolean_choices() } else { p.choices },
            is_deprecated: p.deprecated.is_some(),
            same_as: p.deprecated.and_then(|newer| newer.into_iter().next()),
            default: p.default,
            meaning: if p.longdesc.is_empty() { p.shortdesc } else { p.longdesc },
            kind: None,
        })
        .collect();
    let actions = metadata.actions.into_iter().map(convert_action).collect();
    let (summary, description) = (metadata.shortdesc, metadata.longdesc);
    Some(AgentInfo { summary, description, parameters, actions, ..AgentInfo::default() })
}

fn boolean_choices() -> Vec<String> {
    vec!["true".to_owned(), "false".to_owned()]
}

fn convert_action(spec: rota_runner::metadata::ActionSpec) -> Action {
    let seconds = |time: std::time::Duration| format!("{}s", time.as_secs());
    let attributes = [
        ("timeout", spec.timeout.map(seconds)),
        ("interval", spec.interval.map(seconds)),
        ("depth", spec.depth.map(|depth| depth.to_string())),
        ("role", spec.role),
    ];
    let attributes = attributes
        .into_iter()
        .filter_map(|(name, value)| Some((name.to_owned(), value?)))
        .collect();
    Action { name: spec.name, attributes }
}

fn load_fence_metadata(name: &str) -> Option<AgentInfo> {
    let runtime = crate::host::runtime::current_thread_runtime().ok()?;
    let metadata = runtime.block_on(Registry::default().agent_metadata(name)).ok()?;
    let parameters = metadata
        .parameters
        .iter()
        // Omit the `action` parameter, which the fencer sets itself.
        .filter(|p| p.name != "action")
        .map(|p| Parameter {
            name: p.name.clone(),
            required: p.required,
            same_as: p.obsoletes.clone(),
            default: p.default.clone(),
            meaning: p.shortdesc.clone(),
            kind: Some(ParameterType::from_parameter(p)),
            choices: match ParameterType::from_parameter(p) {
                ParameterType::Boolean => boolean_choices(),
                ParameterType::Select(choices) => choices.iter().map(ToString::to_string).collect(),
                ParameterType::String | ParameterType::Integer | ParameterType::Second => {
                    Vec::new()
                }
            },
            is_deprecated: p.deprecated.is_some(),
        })
        .collect();
    let (summary, description) = (metadata.shortdesc.clone(), metadata.longdesc.clone());
    let (unfences, is_blind) = (unfences(&metadata), !is_trusted(&metadata));
    let actions = Vec::new();
    let at_boot = None;
    Some(AgentInfo { summary, description, parameters, actions, unfences, is_blind, at_boot })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn agents_below(root: &Path) -> HostAgents {
        let live_unit_path = vec![root.join("run/systemd/generator")].into();
        HostAgents { ocf_dir: root.to_owned().into(), fs_root: root.into(), live_unit_path }
    }

    #[test]
    fn units_and_scripts_are_found_by_file_and_typos_are_not() {
        use std::os::unix::fs::PermissionsExt as _;
        let root = tempfile::tempdir().expect("a directory");
        let (units, scripts) =
            (root.path().join("usr/lib/systemd/system"), root.path().join("etc/init.d"));
        let generated = root.path().join("run/systemd/generator");
        for (directory, file) in [
            (&units, "web.service"),
            (&units, "db@.service"),
            (&generated, "php8.2-fpm.service"),
            (&scripts, "haproxy"),
        ] {
            std::fs::create_dir_all(directory).expect("a directory");
            std::fs::write(directory.join(file), "").expect("a file");
        }
        let run = std::fs::Permissions::from_mode(0o755);
        std::fs::set_permissions(scripts.join("haproxy"), run).expect("a program");
        let agents = agents_below(root.path());
        let start = |class: &str, agent: &str| {
            let (class, agent) = (class.to_owned(), agent.to_owned());
            let known = agents.describe(&AgentSpec { class, provider: None, agent })?;
            Some(known.actions.first()?.attributes.first()?.1.clone())
        };
        assert_eq!(start("systemd", "web").as_deref(), Some("100s"));
        assert_eq!(start("systemd", "web.service").as_deref(), Some("100s"));
        assert_eq!(start("systemd", "db@main").as_deref(), Some("100s"));
        assert_eq!(start("systemd", "php8.2-fpm").as_deref(), Some("100s"));
        assert_eq!(start("lsb", "haproxy").as_deref(), Some("15s"));
        assert_eq!(start("service", "web").as_deref(), Some("100s"));
        assert_eq!(start("service", "haproxy").as_deref(), Some("15s"));
        for (class, typo) in [
            ("systemd", "hapoxy"),
            ("systemd", "db@"),
            ("service", "db@.service"),
            ("lsb", "hapoxy"),
            ("service", "x"),
            ("lsb", "../init.d/haproxy"),
        ] {
            assert_eq!(start(class, typo), None, "{class}:{typo}");
        }
        // Templates are not listed.
        let offered: Vec<_> = agents.all("systemd").into_iter().map(|spec| spec.agent).collect();
        assert_eq!(offered, ["php8.2-fpm", "web"]);
    }

    #[test]
    fn services_enabled_at_boot_are_detected_by_their_links() {
        use std::os::unix::fs::symlink;
        let root = tempfile::tempdir().expect("a directory");
        let wants = root.path().join("etc/systemd/system/multi-user.target.wants");
        let level = root.path().join("etc/rc3.d");
        for directory in [&wants, &level] {
            std::fs::create_dir_all(directory).expect("a directory");
        }
        symlink("/lib/systemd/system/web.service", wants.join("web.service")).expect("a link");
        symlink("../init.d/haproxy", level.join("S01haproxy")).expect("a link");
        symlink("../init.d/redis", level.join("K01redis")).expect("a link");
        let agents = agents_below(root.path());
        assert_eq!(
            agents.unit_disable_command("web").as_deref(),
            Some("systemctl disable web.service")
        );
        assert_eq!(agents.unit_disable_command("db@main"), None);
        let script = agents.script_disable_command("haproxy");
        assert_eq!(script.as_deref(), Some("update-rc.d haproxy disable"));
        assert_eq!(agents.unit_disable_command("haproxy"), script);
        assert_eq!(agents.script_disable_command("redis"), None);
    }
}
