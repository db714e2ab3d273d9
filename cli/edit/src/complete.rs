//! Completion of positional arguments from the configuration and agent metadata.

use rota_cib::Config;
use rota_cib::options::{CLUSTER, META, OptionSpec};
use rota_cib::resource::AgentClass;

use super::agents::{AgentMetadata, AgentSpec, parse_agent_spec};

/// The completion candidates for a usage token. The first `command_len` words of `args` name the command, and `partial`
/// is the argument being typed.
pub fn completion_candidates(
    token: &str,
    partial: &str,
    (args, command_len): (&[&str], usize),
    config: &Config,
    agents: &dyn AgentMetadata,
) -> Vec<String> {
    Completer { config, agents, args, command_len }.candidates_for(token, partial)
}

/// Expands usage tokens to candidates.
struct Completer<'a> {
    config: &'a Config,
    agents: &'a dyn AgentMetadata,
    args: &'a [&'a str],
    command_len: usize,
}

impl Completer<'_> {
    /// The candidates for a token: the keyword itself, or existing names.
    fn candidates_for(&self, token: &str, partial: &str) -> Vec<String> {
        if let Some((option, value)) = token.split_once('=')
            && option.starts_with(|c: char| c.is_ascii_lowercase())
        {
            let partial_value = partial.split_once('=').filter(|(name, _)| *name == option);
            return match partial_value {
                None => vec![format!("{option}=")],
                Some((_, partial_value)) => {
                    let values = self.candidates_for(value, partial_value).into_iter();
                    values.map(|value| format!("{option}={value}")).collect()
                }
            };
        }
        let alternatives = token.split('|').flat_map(|one| match one {
            "ID" | "RESOURCE" | "DEVICE" | "OPERATION-ID" => self.resource_ids(),
            "NODE" | "NODE[=SCORE]" | "HOST" | "TARGET" => {
                self.config.nodes.iter().map(|node| node.uname.to_string()).collect()
            }
            "TAG" => self.config.tags.iter().map(|tag| tag.id.to_string()).collect(),
            "GROUP" => {
                let groups = self.config.resources.iter().filter_map(|one| one.group());
                groups.map(|group| group.id.to_string()).collect()
            }
            "FORMAT" => ["text", "json", "cmd"].map(str::to_owned).to_vec(),
            "AGENT" | "[CLASS:[PROVIDER:]]AGENT" => self.agent_names(),
            "NAME=VALUE" | "NAME" => self.option_names(),
            one if one.starts_with(|c: char| c.is_ascii_lowercase()) => vec![one.to_owned()],
            _ => Vec::new(),
        });
        alternatives.collect()
    }

    fn is_stonith_command(&self) -> bool {
        self.args.first() == Some(&"stonith")
    }

    fn resource_ids(&self) -> Vec<String> {
        if self.args.first() == Some(&"constraint") && self.args.contains(&"delete") {
            let constraints = self.config.constraints.iter();
            return constraints.map(|constraint| constraint.id().to_string()).collect();
        }
        let devices: Vec<&str> = self
            .config
            .all_primitives()
            .filter(|one| one.class == Some(AgentClass::Stonith))
            .map(|one| one.id.as_str())
            .collect();
        let all = self.config.resources.iter().flat_map(|resource| resource.ids());
        let matching = all.filter(|id| devices.contains(id) == self.is_stonith_command());
        matching.map(str::to_owned).collect()
    }

    fn agent_names(&self) -> Vec<String> {
        let classes: &[&str] =
            if self.is_stonith_command() { &["stonith"] } else { &["ocf", "systemd", "lsb"] };
        let all = classes.iter().flat_map(|class| self.agents.all(class));
        all.map(|agent| match agent.class.as_str() {
            "stonith" => agent.agent,
            _ => agent.to_string(),
        })
        .collect()
    }

    /// Names of options, with the `=` that follows them.
    fn option_names(&self) -> Vec<String> {
        let names =
            |table: &[OptionSpec]| table.iter().map(|known| known.name.to_owned()).collect();
        let keyword = self.args.iter().rev().find(|word| matches!(**word, "meta" | "op"));
        let names: Vec<String> = match (self.args, keyword) {
            (["property", ..], _) => names(CLUSTER),
            (_, Some(&"meta")) | (["resource", "defaults", ..], _) => names(META),
            (_, Some(_)) => ["interval", "timeout", "on-fail", "role"].map(str::to_owned).to_vec(),
            _ => self.parameter_names(),
        };
        names.into_iter().map(|name| name + "=").collect()
    }

    /// The parameter names of the agent on the command line, or of the named resource's agent.
    fn parameter_names(&self) -> Vec<String> {
        let given = self.args.get(self.command_len..).unwrap_or_default();
        let configured = given.first().and_then(|id| {
            let one = self.config.all_primitives().find(|one| one.id == **id)?;
            Some(AgentSpec {
                class: one.class.as_ref()?.as_str().to_owned(),
                provider: one.provider.as_ref().map(ToString::to_string),
                agent: one.agent.as_ref()?.to_string(),
            })
        });
        let agent = configured.or_else(|| {
            let agent = *given.get(1)?;
            if self.is_stonith_command() {
                let (class, agent) = ("stonith".to_owned(), agent.to_owned());
                return Some(AgentSpec { class, provider: None, agent });
            }
            parse_agent_spec(agent, self.agents).ok()
        });
        let info = agent.and_then(|agent| self.agents.describe(&agent));
        info.map(|info| info.parameters.into_iter().map(|one| one.name).collect())
            .unwrap_or_default()
    }
}
