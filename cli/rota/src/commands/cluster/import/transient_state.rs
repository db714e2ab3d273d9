//! The part of Pacemaker's status that probes cannot recover: tickets and transient node attributes.

use rota_cib::change::{AttributeChange, AttributeKind, Change, Lifetime, NewValue, TicketAction};
use rota_cib::status::TicketState;
use rota_cib::{Cib, Text};
use rota_client::client::{Client, OpHistory};
use rota_client::out;
use rota_client::status_view::node_id;
use rota_edit::error::Error;
use rota_protocol::request::ClientRequest;
use rota_protocol::ticket::TicketUpdate;
use rota_types::shell::quote;

/// The tickets, transient node attributes and fail counts in an exported CIB.
pub struct TransientState<'c> {
    tickets: &'c [TicketState],
    /// The transient node attributes, each as `[node, name, value]`.
    attributes: Vec<[&'c Text; 3]>,
    fail_counts: Vec<[&'c Text; 3]>,
    /// Whether the file was written in maintenance mode. Otherwise its tickets and promotion scores may be stale.
    in_maintenance: bool,
}

impl<'c> TransientState<'c> {
    /// Collects tickets, transient attributes and fail counts, omitting Pacemaker's internal attributes.
    pub fn from_cib(cib: &'c Cib, in_maintenance: bool) -> Self {
        let all = cib.status.nodes.iter().flat_map(|node| {
            let pairs = node.attributes.iter().flat_map(|set| &set.pairs);
            pairs.filter_map(|pair| Some([&node.uname, pair.name.as_ref()?, pair.value.as_ref()?]))
        });
        let is_internal = |name: &str| {
            name.starts_with('#')
                || name.starts_with("last-failure-")
                || ["shutdown", "terminate", "probe_complete"].contains(&name)
        };
        let (fail_counts, attributes) = all
            .filter(|[_, name, _]| !is_internal(name))
            .partition(|[_, name, _]| name.starts_with("fail-count-"));
        Self { tickets: &cib.status.tickets, attributes, fail_counts, in_maintenance }
    }

    /// One line per ticket, attribute and fail count, saying whether it is imported.
    pub fn describe(&self) -> Vec<String> {
        let verb = if self.in_maintenance {
            "carried over"
        } else {
            "carried over only from a CIB in maintenance mode"
        };
        let tickets = self.tickets.iter().map(|ticket| {
            let state = if ticket.granted == Some(true) { "granted" } else { "revoked" };
            let expiry =
                if ticket.expires().is_some() { "; it expires unless booth renews it" } else { "" };
            format!("{verb}: ticket {} ({state}){expiry}", ticket.id)
        });
        let attributes = self
            .attributes
            .iter()
            .map(|[node, name, _]| format!("{verb}: attribute {name} of {node}"));
        tickets.chain(attributes).chain(self.omissions()).collect()
    }

    /// One line per fail count, since those are not imported.
    pub fn omissions(&self) -> Vec<String> {
        let counts = self.fail_counts.iter().map(|[node, name, value]| {
            format!("left out: {name}={value} of {node}; the resource may move back there")
        });
        counts.collect()
    }

    /// The shell commands that set the tickets, and the attributes of `members`, in a Pacemaker cluster.
    pub fn pacemaker_commands(&self, members: &[&str]) -> String {
        let mut script = String::new();
        for [node, name, value] in
            self.attributes.iter().filter(|it| members.contains(&it[0].as_str()))
        {
            let [node, name, value] = [node, name, value].map(|it| quote(it));
            script +=
                &format!("crm_attribute -l reboot --node={node} --name={name} --update={value}\n");
        }
        for ticket in self.tickets {
            let state = if ticket.granted == Some(true) { "--grant" } else { "--revoke" };
            let mode = if ticket.standby == Some(true) { "--standby" } else { "--activate" };
            let others = ticket.other.iter().map(|(name, value)| {
                format!("--set-attr={} --attr-value={}", quote(name), quote(value))
            });
            for options in [state.to_owned(), mode.to_owned()].into_iter().chain(others) {
                script += &format!("crm_ticket --force --ticket={} {options}\n", quote(&ticket.id));
            }
        }
        script
    }

    /// Restores the attributes and tickets, and runs `configure`. Rolls them back if that fails.
    pub fn restore_and(
        &self,
        client: &mut Client,
        configure: impl FnOnce(&mut Client) -> Result<(), Error>,
    ) -> Result<(), Error> {
        let (current, _) = client.cib_and_local_node(OpHistory::Omit)?;
        let undo = self.restore(client, &current)?;
        let result = configure(client);
        // After a timeout, the configuration may still commit.
        if !matches!(result, Ok(()) | Err(Error::NoDaemon(_) | Error::TimedOut(_))) {
            undo.iter().try_for_each(|change| client.commit_change(change).map(drop))?;
        }
        result
    }

    /// Writes only the attributes and tickets that the cluster lacks, so that a repeated import keeps newer values.
    /// Returns the changes that undo the writes.
    fn restore(&self, client: &mut Client, current: &Cib) -> Result<Vec<Change>, Error> {
        let mut undo = Vec::new();
        if !self.in_maintenance {
            return Ok(undo);
        }
        for &[uname, name, value] in &self.attributes {
            let Some(node) = node_id(current, uname) else {
                out!("left out: attribute {name} of {uname}, which has not joined");
                continue;
            };
            let mut sets = current
                .status
                .nodes
                .iter()
                .filter(|state| state.id == node)
                .flat_map(|state| &state.attributes);
            if sets.any(|set| set.get(name).is_some()) {
                continue;
            }
            let unset = AttributeChange {
                node,
                name: name.clone(),
                value: NewValue::Unset,
                lifetime: Lifetime::UntilReboot,
                kind: AttributeKind::Plain,
                set: None,
            };
            client.commit_change(&Change::SetAttribute(AttributeChange {
                value: NewValue::Set(value.clone()),
                ..unset.clone()
            }))?;
            undo.push(Change::SetAttribute(unset));
        }
        for ticket in self
            .tickets
            .iter()
            .filter(|ticket| current.status.tickets.iter().all(|known| known.id != ticket.id))
        {
            let others = ticket
                .other
                .iter()
                .map(|(name, value)| TicketAction::Attribute(name.clone(), Some(value.clone())));
            let grant = if ticket.granted == Some(true) {
                TicketAction::Grant
            } else {
                TicketAction::Revoke
            };
            let actions =
                [grant].into_iter().chain(ticket.standby.map(TicketAction::Standby)).chain(others);
            let update = TicketUpdate::new(ticket.id.clone(), actions.collect());
            client.submit(&ClientRequest::Ticket(update))?;
            undo.push(Change::Ticket { id: ticket.id.clone(), action: TicketAction::Forget });
        }
        Ok(undo)
    }
}
