//! The environment that resource, alert and fence agents have in common.

use std::collections::BTreeMap;
use std::path::Path;

const STANDARD_PATH: &str = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin:/usr/ucb";

/// The variables of every agent, which inherits none from the daemon. Rota's `tools` come first in `PATH`, so that no
/// agent calls another cluster manager's. They reach the daemon through `socket`.
pub fn agent_environment(tools: Option<&Path>, socket: Option<&Path>) -> BTreeMap<String, String> {
    let path = tools.map_or_else(
        || STANDARD_PATH.to_owned(),
        |tools| format!("{}:{STANDARD_PATH}", tools.display()),
    );
    let socket = socket.map(|socket| ("ROTA_SOCKET", socket.display().to_string()));
    let all = [("LC_ALL", "C".to_owned()), ("PATH", path)].into_iter().chain(socket);
    all.map(|(name, value)| (name.to_owned(), value)).collect()
}
