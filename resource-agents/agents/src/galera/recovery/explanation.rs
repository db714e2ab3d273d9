//! Tells the administrator what the agent waits for, and the way out.

use super::decision::Wait;

/// The names that a message needs.
pub(super) struct Names<'a> {
    pub(super) unit: &'a str,
    /// The attribute with which the administrator chooses the bootstrap node.
    pub(super) force_attribute: &'a str,
}

/// The message for the cluster's status, or `None` if a Primary component exists. A recovery that progresses normally
/// has only one message, because each change makes the warning disappear for one monitor interval.
pub(super) fn explain(wait: &Wait, names: &Names<'_>) -> Option<String> {
    let Names { unit, force_attribute } = names;
    let choose = format!("rota compat attrd_updater -n {force_attribute} -U yes -N NODE");
    let without = format!("or bootstrap without its newer transactions: {choose}");
    let cause = match wait {
        Wait::Healthy => return None,
        Wait::Grace | Wait::Bootstrap => "recovery is in progress".to_owned(),
        Wait::Positions(nodes) => format!("waiting for the position of {}", nodes.join(", ")),
        Wait::Absent(nodes) => format!(
            "waiting for {}, which may have newer data. Start the node and this resource on it, \
             {without}",
            nodes.join(", ")
        ),
        Wait::Stopped(nodes) => format!(
            "{unit} is stopped on {}. To recover, start that unit, {without}",
            nodes.join(", ")
        ),
        Wait::Busy(nodes) => format!(
            "the deployment tool has worked on the server on {} in the last ten minutes, or the \
             server runs outside {unit}. Recovery waits until that ends",
            nodes.join(", ")
        ),
        Wait::Unknown(nodes) => {
            let nodes = nodes.join(", ");
            return Some(format!(
                "Galera's state on {nodes} is unknown, so recovery is suspended; see this \
                 resource's warning for {nodes}"
            ));
        }
        Wait::Unreadable(nodes) => format!(
            "could not read the position of {}, which may have newer data. Repair it, {without}",
            nodes.join(", ")
        ),
        Wait::Undecided(reason) => format!("{reason}. To choose a node: {choose}"),
    };
    Some(format!("Galera has no Primary component: {cause}"))
}
