//! Completion of positional arguments from the configuration and agent metadata.

use rota_cib::Config;
use rota_cib::options::{CLUSTER, Known, META};
use rota_cib::resource::AgentClass;

use super::agents::{AgentMetadata, AgentSpec, parse};

/// The values for a usage token. The first `named` of `words` name the command; `last` is the partial argument.
pub fn candidates(
    token: &str,
    last: &str,
    (words, named): (&[&str], usize),
    config: &Config,
    agents: &dyn AgentMetadata,
) -> Vec<String> {
    Completer { config, agents, words, named }.meant_by(token, last)
}

/// Expands usage tokens to candidates.
struct Completer<'a> {
    config: &'a Config,
    agents: &'a dyn AgentMetadata,
    words: &'a [&'a str],
    named: usize,
}

impl Completer<'_> {
    /// The candidates for a token: the keyword itself, or existing names.
    fn meant_by(&self, token: &str, last: &str) -> Vec<String> {
        if let Some((option, value)) = token.split_once('=')
            && option.starts_with(|c: char| c.is_ascii_lowercase())
        {
            let begun = last.split_once('=').filter(|(name, _)| *name == option);
            return match begun {
                None => vec![format!("{option}=")],
                Some((_, begun)) => {
                    let values = self.meant_by(value, begun).into_iter();
                    values.map(|value| format!("{option}={value}")).collect()
                }
            };
        }
        let alternatives = token.split('|').flat_map(|one| match one {
            "ID" | "RESOURCE" | "DEVICE" | "OPERATION-ID" => self.resources(),
            "NODE" | "NODE[=SCORE]" | "HOST" | "TARGET" => {
                self.config.nodes.iter().map(|node| node.uname.to_string()).collect()
            }
            "TAG" => self.config.tags.iter().map(|tag| tag.id.to_string()).collect(),
            "GROUP" => {
                let groups = self.config.resources.iter().filter_map(|one| one.group());
                groups.map(|group| group.id.to_string()).collect()
            }
            "FORMAT" => ["text", "json", "cmd"].map(str::to_owned).to_vec(),
            "AGENT" | "[CLASS:[PROVIDER:]]AGENT" => self.all_agents(),
            "NAME=VALUE" | "NAME" => self.options(),
            one if one.starts_with(|c: char| c.is_ascii_lowercase()) => vec![one.to_owned()],
            _ => Vec::new(),
        });
        alternatives.collect()
    }

    fn is_about_devices(&self) -> bool {
        self.words.first() == Some(&"stonith")
    }

    fn resources(&self) -> Vec<String> {
        if self.words.first() == Some(&"constraint") && self.words.contains(&"delete") {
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
        let wanted = all.filter(|id| devices.contains(id) == self.is_about_devices());
        wanted.map(str::to_owned).collect()
    }

    fn all_agents(&self) -> Vec<String> {
        let classes: &[&str] =
            if self.is_about_devices() { &["stonith"] } else { &["ocf", "systemd", "lsb"] };
        let all = classes.iter().flat_map(|class| self.agents.all(class));
        all.map(|agent| match agent.class.as_str() {
            "stonith" => agent.agent,
            _ => agent.to_string(),
        })
        .collect()
    }

    /// Names of options, with the `=` that follows them.
    fn options(&self) -> Vec<String> {
        let names = |table: &[Known]| table.iter().map(|known| known.name.to_owned()).collect();
        let keyword = self.words.iter().rev().find(|word| matches!(**word, "meta" | "op"));
        let names: Vec<String> = match (self.words, keyword) {
            (["property", ..], _) => names(CLUSTER),
            (_, Some(&"meta")) | (["resource", "defaults", ..], _) => names(META),
            (_, Some(_)) => ["interval", "timeout", "on-fail", "role"].map(str::to_owned).to_vec(),
            _ => self.parameters(),
        };
        names.into_iter().map(|name| name + "=").collect()
    }

    /// Parameters of the agent that is named, or that the named resource has.
    fn parameters(&self) -> Vec<String> {
        let given = self.words.get(self.named..).unwrap_or_default();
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
            if self.is_about_devices() {
                let (class, agent) = ("stonith".to_owned(), agent.to_owned());
                return Some(AgentSpec { class, provider: None, agent });
            }
            parse(agent, self.agents).ok()
        });
        let info = agent.and_then(|agent| self.agents.describe(&agent));
        info.map(|info| info.parameters.into_iter().map(|one| one.name).collect())
            .unwrap_or_default()
    }
}
