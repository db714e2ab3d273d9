//! Parameters that every fence device takes, whatever its agent.

use super::OptionSpec;
use super::OptionType::{Choice, Duration, Integer, Text};

/// Parameters of fence devices that the fencer itself reads.
pub const FENCE_DEVICE: &[OptionSpec] = &[
    OptionSpec::new("pcmk_host_map", Text, "", "Node-to-plug mapping, such as node1:1;node2:2,3"),
    OptionSpec::new("pcmk_host_list", Text, "", "Nodes that the device can fence"),
    OptionSpec::new(
        "pcmk_host_check",
        Choice(&["dynamic-list", "static-list", "status", "none"]),
        "",
        "How to determine which nodes the device can fence",
    ),
    OptionSpec::new(
        "pcmk_host_argument",
        Text,
        "",
        "The agent's parameter for the target; by default port or plug",
    ),
    OptionSpec::new("pcmk_delay_max", Duration, "0", "Maximum random delay before fencing"),
    OptionSpec::new(
        "pcmk_delay_base",
        Text,
        "0",
        "Fixed delay before fencing, or NODE:DELAY pairs",
    ),
    OptionSpec::new(
        "pcmk_action_limit",
        Integer,
        "1",
        "Concurrent actions on the device; -1 is unlimited",
    ),
    OptionSpec::new("pcmk_reboot_action", Text, "reboot", "The agent action to use for reboot"),
    OptionSpec::new("pcmk_reboot_timeout", Duration, "", "How long a reboot may take"),
    OptionSpec::new("pcmk_reboot_retries", Integer, "2", "Attempts to reboot within that time"),
    OptionSpec::new("pcmk_off_action", Text, "off", "The agent action to use for off"),
    OptionSpec::new("pcmk_off_timeout", Duration, "", "How long a power-off may take"),
    OptionSpec::new("pcmk_off_retries", Integer, "2", "Power-off attempts within that time"),
    OptionSpec::new("pcmk_on_action", Text, "on", "The agent action to use for on"),
    OptionSpec::new("pcmk_on_timeout", Duration, "", "How long a power-on may take"),
    OptionSpec::new("pcmk_on_retries", Integer, "2", "Power-on attempts within that time"),
    OptionSpec::new("pcmk_list_action", Text, "list", "The agent action to use for list"),
    OptionSpec::new("pcmk_list_timeout", Duration, "", "How long listing the targets may take"),
    OptionSpec::new("pcmk_list_retries", Integer, "2", "Attempts to list within that time"),
    OptionSpec::new("pcmk_monitor_action", Text, "monitor", "The agent action to use for monitor"),
    OptionSpec::new("pcmk_monitor_timeout", Duration, "", "How long a monitor may take"),
    OptionSpec::new("pcmk_monitor_retries", Integer, "2", "Attempts to monitor within that time"),
    OptionSpec::new("pcmk_status_action", Text, "status", "The agent action to use for status"),
    OptionSpec::new("pcmk_status_timeout", Duration, "", "How long a status query may take"),
    OptionSpec::new(
        "pcmk_status_retries",
        Integer,
        "2",
        "Attempts to get a status within that time",
    ),
    OptionSpec::new(
        "provides",
        Text,
        "",
        "'unfencing' if a node must be unfenced before resources start",
    ),
    OptionSpec::new("stonith-timeout", Duration, "", "How long actions of this device may take"),
];
