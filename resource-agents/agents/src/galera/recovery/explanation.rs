//! Tells the administrator what the agent waits for, and the way out.
//!
//! The cluster keeps only 200 characters of a message, which must include the nodes' names and the command.

use super::decision::Wait;

/// The names that a message needs.
pub(super) struct Names<'a> {
    pub(super) unit: &'a str,
    /// The attribute with which the administrator chooses the bootstrap node.
    pub(super) force_attribute: &'a str,
}

/// The message for the cluster's status, or `None` if a Primary component exists. A recovery that progresses normally
/// has few messages, because each change makes the warning disappear for one monitor interval.
pub(super) fn explain(wait: &Wait, names: &Names<'_>) -> Option<String> {
    let Names { unit, force_attribute } = names;
    let force = format!("rota compat attrd_updater -n {force_attribute} -U yes -N NODE");
    let cause = match wait {
        Wait::Healthy => return None,
        Wait::Grace | Wait::Bootstrap => "recovery is in progress".to_owned(),
        Wait::Positions(nodes) => format!("waiting for the position of {}", nodes.join(", ")),
        Wait::Absent(nodes) => format!(
            "waiting for {}, which may have newer data. Start it, or lose that data: {force}",
            nodes.join(", ")
        ),
        Wait::Stopped(nodes) => {
            format!("{unit} is stopped on {}. To recover, start that unit", nodes.join(", "))
        }
        Wait::Busy(nodes) => format!(
            "recovery waits, because the deployment tool has worked on {} in the last ten \
             minutes, or the server runs outside its unit",
            nodes.join(", ")
        ),
        Wait::Unknown(nodes) => {
            return Some(format!(
                "Galera's state on {} is unknown, so recovery is suspended; see the warning for \
                 that node",
                nodes.join(", ")
            ));
        }
        Wait::Unreadable(nodes) => format!(
            "could not read the position of {}. Repair it, or lose its data: {force}",
            nodes.join(", ")
        ),
        // The reason can be long, so it comes last.
        Wait::Undecided(reason) => format!("choose a node ({force}): {reason}"),
    };
    Some(format!("Galera is down: {cause}"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn messages_fit_into_the_status() {
        let names =
            Names { unit: "kolla-mariadb-container", force_attribute: "galera-recovery-bootstrap" };
        let nodes = ["controller-01", "controller-02"].map(String::from).to_vec();
        for wait in [Wait::Absent, Wait::Stopped, Wait::Busy, Wait::Unknown, Wait::Unreadable] {
            let message = explain(&wait(nodes.clone()), &names).unwrap();
            assert!(message.len() <= 200, "{message}");
        }
    }
}
