//! The key bindings that run commands. Help, the footer and key handling all use this table.

use rota_status::ResourceReport;

use super::screen::Pane;

/// The option that previews a command.
pub const DRY_RUN_FLAG: &str = "--dry-run";

/// A key that runs a `rota` command on the selected node or resource.
pub struct KeyBinding {
    /// The character that triggers the command.
    pub key: char,
    /// The pane (nodes or resources) in which the key is active.
    pane: Pane,
    /// The command, to which the selected name is appended.
    pub command: &'static str,
    /// Whether the command changes the cluster, and so is previewed first.
    pub changes_cluster: bool,
    /// Whether the command applies to the selected resource's top-level parent.
    targets_top_level: bool,
}

impl KeyBinding {
    const fn for_node(key: char, command: &'static str) -> Self {
        Self { key, pane: Pane::Nodes, command, changes_cluster: true, targets_top_level: false }
    }

    const fn for_resource(key: char, command: &'static str) -> Self {
        Self { pane: Pane::Resources, ..Self::for_node(key, command) }
    }

    /// The last word of the command.
    pub fn name(&self) -> &'static str {
        self.command.rsplit(' ').next().unwrap_or_default()
    }

    /// The resource id to pass to the command when `resource` is selected.
    pub fn target_id(&self, resource: &ResourceReport) -> String {
        let target =
            resource.parents.first().filter(|_| self.targets_top_level).unwrap_or(&resource.id);
        target.split(':').next().unwrap_or_default().to_owned()
    }
}

const KEY_BINDINGS: [KeyBinding; 9] = [
    KeyBinding::for_node('s', "node standby"),
    KeyBinding::for_node('u', "node unstandby"),
    KeyBinding::for_node('m', "node maintenance"),
    KeyBinding::for_node('e', "node unmaintenance"),
    KeyBinding { changes_cluster: false, ..KeyBinding::for_resource('w', "resource why") },
    KeyBinding { targets_top_level: true, ..KeyBinding::for_resource('m', "resource move") },
    KeyBinding::for_resource('d', "resource disable"),
    KeyBinding::for_resource('e', "resource enable"),
    KeyBinding::for_resource('c', "resource cleanup"),
];

/// The key bindings that are active in `pane`.
pub fn bindings_for(pane: Pane) -> impl Iterator<Item = &'static KeyBinding> {
    KEY_BINDINGS.iter().filter(move |binding| binding.pane == pane)
}
