//! The parameters and meta attributes that the cluster manager passes in the environment.

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::time::{Duration, Instant};

use rota_instance::OcfCode;

use super::{Failure, Kind, Meta};

/// One call of an agent.
pub struct Call {
    meta: &'static Meta,
    environment: BTreeMap<String, String>,
    began: Instant,
}

impl Call {
    /// A call with this environment.
    pub fn new(
        meta: &'static Meta,
        environment: impl IntoIterator<Item = (String, String)>,
    ) -> Self {
        Self { meta, environment: environment.into_iter().collect(), began: Instant::now() }
    }

    /// An environment variable. An empty value counts as unset.
    pub fn variable(&self, name: &str) -> Option<&str> {
        self.environment.get(name).map(String::as_str).filter(|value| !value.is_empty())
    }

    /// The name of the resource, without the number of an anonymous clone's instance.
    pub fn resource(&self) -> &str {
        let instance = self.variable("OCF_RESOURCE_INSTANCE").unwrap_or("default");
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
        self.variable(&format!("OCF_RESKEY_CRM_meta_{name}"))
    }

    /// Whether the call has no interval. For a monitor that means a probe, which must only report the state.
    pub fn is_probe(&self) -> bool {
        self.meta_attribute("interval").is_none_or(|interval| interval == "0")
    }

    /// Whether this notification says that an action, such as `stop`, was done.
    pub fn is_after(&self, action: &str) -> bool {
        self.meta_attribute("notify_type") == Some("post")
            && self.meta_attribute("notify_operation") == Some(action)
    }

    /// The remaining timeout, less a reserve of a tenth (at most 5 s) for finishing cleanly. The timeout defaults to a
    /// day.
    pub fn time_left(&self) -> Duration {
        let given = self.meta_attribute("timeout").and_then(|timeout| timeout.parse().ok());
        let given = given.map_or(Duration::from_secs(86_400), Duration::from_millis);
        let kept = (given / 10).min(Duration::from_secs(5));
        (given - kept).saturating_sub(self.began.elapsed())
    }

    /// The directory for state files, which is empty after a boot.
    pub fn state_directory(&self) -> PathBuf {
        let path = self.variable("HA_RSCTMP").unwrap_or("/run/resource-agents");
        PathBuf::from(path)
    }

    /// A parameter's text, or its default.
    pub fn text(&self, name: &str) -> Option<&str> {
        let default = self.meta.parameters.iter().find(|parameter| parameter.name == name);
        self.variable(&format!("OCF_RESKEY_{name}"))
            .or_else(|| default.and_then(|parameter| parameter.default))
            .map(str::trim)
            .filter(|text| !text.is_empty())
    }

    /// A parameter that cannot be missing after [`Self::check`].
    pub fn needed(&self, name: &str) -> Result<&str, Failure> {
        self.text(name).ok_or_else(|| Failure::configured(format!("'{name}' is not set")))
    }

    /// A non-negative integer parameter.
    pub fn integer(&self, name: &str) -> Result<Option<u64>, Failure> {
        let read = |text: &str| {
            text.parse().map_err(|_| {
                Failure::configured(format!("'{name}' must be a whole number, not '{text}'"))
            })
        };
        self.text(name).map(read).transpose()
    }

    /// A boolean parameter. False if it is unset and has no default.
    pub fn boolean(&self, name: &str) -> Result<bool, Failure> {
        match self.text(name).map(str::to_ascii_lowercase).as_deref() {
            Some("1" | "true" | "yes" | "on" | "y" | "t") => Ok(true),
            None | Some("0" | "false" | "no" | "off" | "n" | "f") => Ok(false),
            Some(other) => {
                Err(Failure::configured(format!("'{name}' must be true or false, not '{other}'")))
            }
        }
    }

    /// Checks required parameters and value types against the metadata.
    pub fn check(&self) -> Result<(), Failure> {
        for parameter in self.meta.parameters {
            let name = parameter.name;
            if parameter.required {
                self.needed(name)?;
            }
            match parameter.kind {
                Kind::Text => {}
                Kind::Integer => drop(self.integer(name)?),
                Kind::Boolean => drop(self.boolean(name)?),
                Kind::Choice(words) => {
                    if let Some(text) = self.text(name).filter(|text| !words.contains(text)) {
                        let all = words.join(", ");
                        let reason = format!("'{name}' must be one of {all}, not '{text}'");
                        return Err(Failure::new(OcfCode::NotConfigured, reason));
                    }
                }
            }
        }
        Ok(())
    }
}
