//! Selects the system to act on, and reads its power state and reset types.

use serde_json::Value;

use super::client::Client;
use crate::failure::DeviceFailure;
use crate::limits::PAGES_MAX;
use crate::sanitize::sanitize_line;

/// The Redfish `Resource.PowerState`, or the reason to doubt a system's `Off`. Only `Off` counts as off.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum PowerState {
    On,
    Off,
    PoweringOn,
    PoweringOff,
    Paused,
    /// No state was reported. Some BMCs omit it while they start.
    Unknown,
    /// The system reports `Off`, but its chassis has power.
    ChassisOn,
    /// The system reports `Off`, but not yet for long enough, and no chassis confirms it.
    Settling,
}

impl PowerState {
    /// The state that a system or a chassis reports.
    pub(super) fn of(resource: &Value) -> Self {
        match resource["PowerState"].as_str() {
            Some("On") => Self::On,
            Some("Off") => Self::Off,
            Some("PoweringOn") => Self::PoweringOn,
            Some("PoweringOff") => Self::PoweringOff,
            Some("Paused") => Self::Paused,
            Some(_) | None => Self::Unknown,
        }
    }

    /// Whether this is a transitional state.
    pub(crate) const fn is_transitional(self) -> bool {
        matches!(self, Self::PoweringOn | Self::PoweringOff | Self::Settling)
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
            Self::Unknown => "unknown to the BMC",
            Self::ChassisOn => "still on in the chassis, although the system is reported as off",
            Self::Settling => "reported as off, but not yet for long enough to rely on that",
        })
    }
}

/// A Redfish `ComputerSystem`, as last read from the BMC.
pub(crate) struct System {
    pub path: String,
    pub power: PowerState,
    /// The URI of the reset action.
    pub reset_uri: String,
    /// The paths of the chassis that contain the system.
    pub chassis: Vec<String>,
    allowed_resets: AllowedResets,
}

/// The allowed reset types.
enum AllowedResets {
    Listed(Vec<String>),
    /// The allowed reset types must be read from the `ActionInfo` resource at this path.
    InActionInfo(String),
    /// The BMC does not list its allowed reset types.
    Unlisted,
}

impl System {
    fn new(path: String, system: &Value) -> Self {
        let reset = &system["Actions"]["#ComputerSystem.Reset"];
        let target = reset["target"].as_str().map(str::to_owned);
        let allowed_resets = match &reset["ResetType@Redfish.AllowableValues"] {
            Value::Array(values) => AllowedResets::Listed(strings(values)),
            _ => match reset["@Redfish.ActionInfo"].as_str() {
                Some(path) => AllowedResets::InActionInfo(path.into()),
                None => AllowedResets::Unlisted,
            },
        };
        Self {
            power: PowerState::of(system),
            chassis: linked_paths(&system["Links"]["Chassis"]),
            reset_uri: target.unwrap_or_else(|| format!("{path}/Actions/ComputerSystem.Reset")),
            allowed_resets,
            path,
        }
    }

    /// The system's name, which is the last segment of its path.
    pub(crate) fn name(&self) -> &str {
        system_name(&self.path)
    }

    /// The first of these resets that the BMC allows. If it lists none, the first is tried.
    pub(crate) async fn select_reset_type<'a>(
        &self,
        bmc: &mut Client,
        wanted: &[&'a str],
    ) -> Result<&'a str, DeviceFailure> {
        let read;
        let allowed = match &self.allowed_resets {
            AllowedResets::Listed(values) => values,
            AllowedResets::InActionInfo(path) => {
                read = parse_reset_types(&bmc.read_optional(path).await.unwrap_or_default());
                &read
            }
            AllowedResets::Unlisted => return Ok(wanted[0]),
        };
        if allowed.is_empty() {
            return Ok(wanted[0]);
        }
        let found = wanted.iter().find(|wanted| allowed.iter().any(|value| value == *wanted));
        found.copied().ok_or_else(|| {
            DeviceFailure::Refused(format!(
                "{} offers no {} for {}, only {}",
                bmc.address(),
                wanted.join(" or "),
                self.name(),
                sanitize_line(&allowed.join(", "))
            ))
        })
    }
}

impl Client {
    /// The target system. If the BMC has several, one must be configured.
    pub(crate) async fn target_system(&mut self) -> Result<System, DeviceFailure> {
        let path = match &self.options.system_path {
            Some(path) => path.clone(),
            None => self.select_system_path().await?,
        };
        self.get_system(&path).await
    }

    /// Reads the current state of the system at `path`.
    pub(crate) async fn get_system(&mut self, path: &str) -> Result<System, DeviceFailure> {
        let system = self.get_resource(path).await?;
        Ok(System::new(path.to_owned(), &system))
    }

    /// The paths of all systems. Retries while the list is empty, as it is on iDRACs for minutes after some changes.
    pub(crate) async fn system_paths(&mut self) -> Result<Vec<String>, DeviceFailure> {
        let root = self.get_resource(&format!("{}/", self.options.service_root)).await?;
        let all = match root["Systems"]["@odata.id"].as_str() {
            Some(path) => path.to_owned(),
            None => format!("{}/Systems", self.options.service_root),
        };
        let mut tries = 0;
        loop {
            let paths = self.members(&all).await?;
            if !paths.is_empty() {
                return Ok(paths);
            }
            self.back_off(&mut tries, &format!("{} lists no system", self.address())).await?;
        }
    }

    /// The paths of a collection's members, from all of its pages.
    pub(super) async fn members(&mut self, collection: &str) -> Result<Vec<String>, DeviceFailure> {
        let (mut paths, mut page) = (Vec::new(), collection.to_owned());
        for _ in 0..PAGES_MAX {
            let list = self.get_resource(&page).await?;
            paths.extend(linked_paths(&list["Members"]));
            // Some services link to a next page even from the last one.
            let is_complete = list["Members@odata.count"] == paths.len() && page != collection;
            match list["Members@odata.nextLink"].as_str().filter(|next| !next.is_empty()) {
                Some(next) if !is_complete => page = self.same_origin_path(next)?,
                _ => return Ok(paths),
            }
        }
        let (address, collection) = (self.address(), sanitize_line(collection));
        Err(DeviceFailure::Refused(format!(
            "gave up reading the Redfish list {collection} from the BMC at {address}: it has more than \
             {PAGES_MAX} pages"
        )))
    }

    async fn select_system_path(&mut self) -> Result<String, DeviceFailure> {
        let mut systems = self.system_paths().await?;
        let is_lenient = !self.options.require_plug_match;
        if systems.len() == 1 && is_lenient {
            return Ok(systems.remove(0));
        }
        let plug = self.options.plug.as_deref().unwrap_or_default();
        match systems.iter().find(|path| system_name(path) == plug) {
            Some(path) => Ok(path.clone()),
            None if systems.len() == 1 => Err(DeviceFailure::Refused(format!(
                "the BMC at {} has no Redfish system '{}', only {}. Correct that id in the device's 'plug' or \
                 'pcmk_host_map' parameter. For a BMC with one system, 'pcmk_host_list' is enough",
                self.address(),
                sanitize_line(plug),
                sanitize_line(&systems[0])
            ))),
            None => Err(DeviceFailure::Refused(format!(
                "the BMC at {} has {} systems, {}: select the one to fence with the device \
                 parameter systems_uri or plug",
                self.address(),
                systems.len(),
                sanitize_line(&systems.join(", "))
            ))),
        }
    }
}

/// The paths in an array of links.
pub(super) fn linked_paths(links: &Value) -> Vec<String> {
    let paths = links.as_array().into_iter().flatten().filter_map(|it| it["@odata.id"].as_str());
    paths.map(|path| path.trim_end_matches('/').to_owned()).collect()
}

/// The values of an ActionInfo's parameter ResetType.
fn parse_reset_types(info: &Value) -> Vec<String> {
    let parameters = info["Parameters"].as_array().into_iter().flatten();
    let mut resets = parameters.filter(|parameter| parameter["Name"] == "ResetType");
    let values = resets.next().and_then(|reset| reset["AllowableValues"].as_array());
    values.map(|values| strings(values)).unwrap_or_default()
}

fn strings(values: &[Value]) -> Vec<String> {
    values.iter().filter_map(Value::as_str).map(str::to_owned).collect()
}

/// A system's name, which is the last segment of its path.
pub(crate) fn system_name(path: &str) -> &str {
    path.rsplit('/').next().unwrap_or(path)
}
