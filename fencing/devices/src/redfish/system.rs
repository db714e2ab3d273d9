//! Selects the system to act on, and reads its power state and reset types.

use serde_json::Value;

use super::client::Client;
use crate::failure::Failure;
use crate::limits::PAGES_MAX;
use crate::words::for_a_line;

/// The Redfish `Resource.PowerState`. Only `Off` counts as off.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum PowerState {
    On,
    Off,
    PoweringOn,
    PoweringOff,
    Paused,
    /// No state was reported. Some BMCs omit it while they start.
    Unsaid,
}

impl PowerState {
    fn of(system: &Value) -> Self {
        match system["PowerState"].as_str() {
            Some("On") => Self::On,
            Some("Off") => Self::Off,
            Some("PoweringOn") => Self::PoweringOn,
            Some("PoweringOff") => Self::PoweringOff,
            Some("Paused") => Self::Paused,
            Some(_) | None => Self::Unsaid,
        }
    }

    /// Whether this is a transitional state.
    pub(crate) const fn is_moving(self) -> bool {
        matches!(self, Self::PoweringOn | Self::PoweringOff)
    }
}

impl std::fmt::Display for PowerState {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str(match self {
            Self::On => "on",
            Self::Off => "off",
            Self::PoweringOn => "turning on (PoweringOn)",
            Self::PoweringOff => "turning off (PoweringOff)",
            Self::Paused => "paused",
            Self::Unsaid => "unknown to the BMC",
        })
    }
}

/// A system, as it was when the BMC was asked.
pub(crate) struct System {
    pub path: String,
    pub power: PowerState,
    /// The URI of the reset action.
    pub target: String,
    allowed: Allowed,
}

/// The allowed reset types.
enum Allowed {
    These(Vec<String>),
    /// To be read from this resource.
    At(String),
    /// The BMC does not list them.
    Unsaid,
}

impl System {
    fn new(path: String, system: &Value) -> Self {
        let reset = &system["Actions"]["#ComputerSystem.Reset"];
        let target = reset["target"].as_str().map(str::to_owned);
        let allowed = match &reset["ResetType@Redfish.AllowableValues"] {
            Value::Array(values) => Allowed::These(strings(values)),
            _ => match reset["@Redfish.ActionInfo"].as_str() {
                Some(path) => Allowed::At(path.into()),
                None => Allowed::Unsaid,
            },
        };
        Self {
            power: PowerState::of(system),
            target: target.unwrap_or_else(|| format!("{path}/Actions/ComputerSystem.Reset")),
            allowed,
            path,
        }
    }

    /// The name at the end of its path.
    pub(crate) fn name(&self) -> &str {
        name(&self.path)
    }

    /// The first of these resets that the BMC allows. If it lists none, the first is tried.
    pub(crate) async fn reset<'a>(
        &self,
        bmc: &mut Client,
        wanted: &[&'a str],
    ) -> Result<&'a str, Failure> {
        let read;
        let allowed = match &self.allowed {
            Allowed::These(values) => values,
            Allowed::At(path) => {
                read = resets(&bmc.read_optional(path).await.unwrap_or_default());
                &read
            }
            Allowed::Unsaid => return Ok(wanted[0]),
        };
        if allowed.is_empty() {
            return Ok(wanted[0]);
        }
        let found = wanted.iter().find(|wanted| allowed.iter().any(|value| value == *wanted));
        found.copied().ok_or_else(|| {
            Failure::Refused(format!(
                "{} offers no {} for {}, only {}",
                bmc.address(),
                wanted.join(" or "),
                self.name(),
                for_a_line(&allowed.join(", "))
            ))
        })
    }
}

impl Client {
    /// The target system. If the BMC has several, one must be configured.
    pub(crate) async fn system(&mut self) -> Result<System, Failure> {
        let path = match &self.options.system {
            Some(path) => path.clone(),
            None => self.chosen().await?,
        };
        self.look(&path).await
    }

    /// The system at this path, as it is now.
    pub(crate) async fn look(&mut self, path: &str) -> Result<System, Failure> {
        let system = self.read(path).await?;
        Ok(System::new(path.to_owned(), &system))
    }

    /// The paths of all systems, at least one: iDRACs list none for minutes after some changes.
    pub(crate) async fn systems(&mut self) -> Result<Vec<String>, Failure> {
        let root = self.read(&format!("{}/", self.options.root)).await?;
        let all = match root["Systems"]["@odata.id"].as_str() {
            Some(path) => path.to_owned(),
            None => format!("{}/Systems", self.options.root),
        };
        let mut tries = 0;
        loop {
            let paths = self.members(&all).await?;
            if !paths.is_empty() {
                return Ok(paths);
            }
            self.pause(&mut tries, &format!("{} lists no system", self.address())).await?;
        }
    }

    /// The paths of a collection's members, from all of its pages.
    pub(super) async fn members(&mut self, collection: &str) -> Result<Vec<String>, Failure> {
        let (mut paths, mut page) = (Vec::new(), collection.to_owned());
        for _ in 0..PAGES_MAX {
            let list = self.read(&page).await?;
            let members = list["Members"].as_array().map_or(&[][..], Vec::as_slice);
            let found = members.iter().filter_map(|member| member["@odata.id"].as_str());
            paths.extend(found.map(|path| path.trim_end_matches('/').to_owned()));
            // Some services link to a next page even from the last one.
            let is_complete = list["Members@odata.count"] == paths.len() && page != collection;
            match list["Members@odata.nextLink"].as_str().filter(|next| !next.is_empty()) {
                Some(next) if !is_complete => page = self.own_path(next)?,
                _ => return Ok(paths),
            }
        }
        let (address, collection) = (self.address(), for_a_line(collection));
        Err(Failure::Refused(format!(
            "gave up reading the Redfish list {collection} from the BMC at {address}: it has more than \
             {PAGES_MAX} pages"
        )))
    }

    async fn chosen(&mut self) -> Result<String, Failure> {
        let mut systems = self.systems().await?;
        let is_lenient = !self.options.by_name;
        if systems.len() == 1 && is_lenient {
            return Ok(systems.remove(0));
        }
        let plug = self.options.plug.as_deref().unwrap_or_default();
        match systems.iter().find(|path| name(path) == plug) {
            Some(path) => Ok(path.clone()),
            None if systems.len() == 1 => Err(Failure::Refused(format!(
                "the BMC at {} has no Redfish system '{}', only {}. Correct that id in the device's 'plug' or \
                 'pcmk_host_map' parameter. For a BMC with one system, 'pcmk_host_list' is enough",
                self.address(),
                for_a_line(plug),
                for_a_line(&systems[0])
            ))),
            None => Err(Failure::Refused(format!(
                "the BMC at {} has {} systems, {}: select the one to fence with the device \
                 parameter systems_uri or plug",
                self.address(),
                systems.len(),
                for_a_line(&systems.join(", "))
            ))),
        }
    }
}

/// The values of an ActionInfo's parameter ResetType.
fn resets(info: &Value) -> Vec<String> {
    let parameters = info["Parameters"].as_array().into_iter().flatten();
    let mut resets = parameters.filter(|parameter| parameter["Name"] == "ResetType");
    let values = resets.next().and_then(|reset| reset["AllowableValues"].as_array());
    values.map(|values| strings(values)).unwrap_or_default()
}

fn strings(values: &[Value]) -> Vec<String> {
    values.iter().filter_map(Value::as_str).map(str::to_owned).collect()
}

/// A system's name, which is the last segment of its path.
pub(crate) fn name(path: &str) -> &str {
    path.rsplit('/').next().unwrap_or(path)
}
