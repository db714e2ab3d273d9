//! The parameters and meta attributes that the cluster manager passes in the environment.

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::time::{Duration, Instant};

use rota_instance::OcfCode;

use super::{AgentMetadata, Failure, ParameterType};

/// One call of an agent.
pub struct AgentCall {
    meta: &'static AgentMetadata,
    environment: BTreeMap<String, String>,
    started_at: Instant,
}

impl AgentCall {
    /// Creates an agent call from its environment variables.
    pub fn new(
        meta: &'static AgentMetadata,
        environment: impl IntoIterator<Item = (String, String)>,
    ) -> Self {
        Self { meta, environment: environment.into_iter().collect(), started_at: Instant::now() }
    }

    /// An environment variable. An empty value counts as unset.
    pub fn env_var(&self, name: &str) -> Option<&str> {
        self.environment.get(name).map(String::as_str).filter(|value| !value.is_empty())
    }

    /// The name of the resource, without the number of an anonymous clone's instance.
    pub fn resource(&self) -> &str {
        let instance = self.env_var("OCF_RESOURCE_INSTANCE").unwrap_or("default");
        instance.split_once(':').map_or(instance, |(resource, _)| resource)
    }

    /// This node's name, as the cluster has it.
    pub fn node(&self) -> String {
        let named = self.meta_attribute("on_node").map(str::to_owned);
        let host = || nix::unistd::gethostname().ok().and_then(|name| name.into_string().ok());
        named.or_else(host).unwrap_or_default()
    }

    /// A `CRM_meta_` attribute, such as `notify_type`.
    pub fn meta_attribute(&self, name: &str) -> Option<&str> {
        self.env_var(&format!("OCF_RESKEY_CRM_meta_{name}"))
    }

    /// Whether the call has no interval. For a monitor that means a probe, which must only report the state.
    pub fn is_probe(&self) -> bool {
        self.meta_attribute("interval").is_none_or(|interval| interval == "0")
    }

    /// Whether this call is the post notification for `action`, such as `stop`.
    pub fn is_post_notify(&self, action: &str) -> bool {
        self.meta_attribute("notify_type") == Some("post")
            && self.meta_attribute("notify_operation") == Some(action)
    }

    /// The remaining timeout, less a reserve of a tenth (at most 5 s) for finishing cleanly. The timeout defaults to a
    /// day.
    pub fn time_left(&self) -> Duration {
        let given = self.meta_attribute("timeout").and_then(|timeout| timeout.parse().ok());
        let given = given.map_or(Duration::from_secs(86_400), Duration::from_millis);
        let reserve = (given / 10).min(Duration::from_secs(5));
        (given - reserve).saturating_sub(self.started_at.elapsed())
    }

    /// The directory for state files, which is empty after a boot.
    pub fn state_directory(&self) -> PathBuf {
        let path = self.env_var("HA_RSCTMP").unwrap_or("/run/resource-agents");
        PathBuf::from(path)
    }

    /// A parameter's text, or its default.
    pub fn param(&self, name: &str) -> Option<&str> {
        let default = self.meta.parameters.iter().find(|parameter| parameter.name == name);
        self.env_var(&format!("OCF_RESKEY_{name}"))
            .or_else(|| default.and_then(|parameter| parameter.default))
            .map(str::trim)
            .filter(|text| !text.is_empty())
    }

    /// The value of a required parameter. After [`Self::validate_params`], it cannot be missing.
    pub fn required_param(&self, name: &str) -> Result<&str, Failure> {
        self.param(name).ok_or_else(|| Failure::misconfigured(format!("'{name}' is not set")))
    }

    /// A non-negative integer parameter.
    pub fn integer_param(&self, name: &str) -> Result<Option<u64>, Failure> {
        let read = |text: &str| {
            text.parse().map_err(|_| {
                Failure::misconfigured(format!("'{name}' must be a whole number, not '{text}'"))
            })
        };
        self.param(name).map(read).transpose()
    }

    /// A boolean parameter. False if it is unset and has no default.
    pub fn bool_param(&self, name: &str) -> Result<bool, Failure> {
        match self.param(name).map(str::to_ascii_lowercase).as_deref() {
            Some("1" | "true" | "yes" | "on" | "y" | "t") => Ok(true),
            None | Some("0" | "false" | "no" | "off" | "n" | "f") => Ok(false),
            Some(other) => Err(Failure::misconfigured(format!(
                "'{name}' must be true or false, not '{other}'"
            ))),
        }
    }

    /// Checks required parameters and value types against the metadata.
    pub fn validate_params(&self) -> Result<(), Failure> {
        for parameter in self.meta.parameters {
            let name = parameter.name;
            if parameter.required {
                self.required_param(name)?;
            }
            match parameter.kind {
                ParameterType::Text => {}
                ParameterType::Integer => drop(self.integer_param(name)?),
                ParameterType::Boolean => drop(self.bool_param(name)?),
                ParameterType::Choice(choices) => {
                    if let Some(text) = self.param(name).filter(|text| !choices.contains(text)) {
                        let all = choices.join(", ");
                        let reason = format!("'{name}' must be one of {all}, not '{text}'");
                        return Err(Failure::new(OcfCode::NotConfigured, reason));
                    }
                }
            }
        }
        Ok(())
    }
}
