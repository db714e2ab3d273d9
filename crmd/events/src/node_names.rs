//! Names the nodes in the errors of fence devices, which the Raft log stores as text with node IDs.

use rota_engine::state::ClusterState;
use rota_types::Text;

/// Replaces `by node ID:` with `by NAME:`. The fencer, which writes these texts, knows only IDs.
pub fn with_node_names(text: &str, state: &ClusterState) -> Text {
    if !text.contains(" by node ") {
        return text.into();
    }
    let named = state.roster.values().fold(text.to_owned(), |text, member| {
        text.replace(&format!(" by node {}:", member.id), &format!(" by {}:", member.name))
    });
    named.into()
}
