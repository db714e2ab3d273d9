//! The events that the history stores as attributes with reserved names.

use std::time::Duration;

use rota_protocol::command::CommandRecord;
use rota_types::NodeName;

use super::HistoryEvent;

/// An interruption is stored as this attribute, with the value `MILLISECONDS` or `MILLISECONDS xCOUNT`.
const INTERRUPTION_ATTRIBUTE: &str = "#interruption (ms)";

/// A command is stored as this attribute, with its record as JSON.
const COMMAND_ATTRIBUTE: &str = "#command";

impl HistoryEvent {
    /// The event that a command has begun or ended on a node.
    pub fn command(node: NodeName, command: &CommandRecord) -> Self {
        let value = serde_json::to_string(command).ok().map(Into::into);
        Self::Attribute { node, name: COMMAND_ATTRIBUTE.into(), value }
    }

    /// The arguments of [`Self::command`], if that made this event.
    pub fn as_command(&self) -> Option<(&NodeName, CommandRecord)> {
        let Self::Attribute { node, name, value } = self else { return None };
        let value = value.as_deref().filter(|_| name == COMMAND_ATTRIBUTE)?;
        Some((node, serde_json::from_str(value).ok()?))
    }

    /// The event that a member was silent `count` times without being lost.
    pub fn interruption(node: NodeName, count: u32, longest: Duration) -> Self {
        let repeats = if count > 1 { format!(" x{count}") } else { String::new() };
        let value = format!("{}{repeats}", longest.as_millis());
        Self::Attribute { node, name: INTERRUPTION_ATTRIBUTE.into(), value: Some(value.into()) }
    }

    /// The arguments of [`Self::interruption`], if that made this event.
    pub fn as_interruption(&self) -> Option<(&NodeName, u32, Duration)> {
        let Self::Attribute { node, name, value } = self else { return None };
        let value = value.as_deref().filter(|_| name == INTERRUPTION_ATTRIBUTE)?;
        let (millis, count) = value.split_once(" x").unwrap_or((value, "1"));
        Some((node, count.parse().ok()?, Duration::from_millis(millis.parse().ok()?)))
    }
}
