//! The replicated state of link changes.

use std::collections::{BTreeMap, BTreeSet};
use std::net::SocketAddr;

use rota_membership::{LINKS_MAX, View};
use rota_types::{LinkId, NodeId, NodeName, Text};

use super::roster::Directory;
use super::{ClusterState, LinkError};
use crate::protocol::entry::Roster;
use crate::protocol::links::{LinkChangeRequest, LinkOutcome, LinkTrial, NO_LINK, address_on_link};

/// The link change under test, and the link priorities.
pub(crate) struct Links<'a> {
    trial: &'a mut Option<LinkTrial>,
    priorities: &'a mut BTreeMap<LinkId, u8>,
    roster: &'a Roster,
    view: &'a View,
    directory: Directory<'a>,
}

impl<'a> Links<'a> {
    pub fn new(state: &'a mut ClusterState) -> Self {
        Self {
            trial: &mut state.links,
            priorities: &mut state.link_priorities,
            roster: &state.roster,
            view: &state.view,
            directory: Directory::new(&state.roster, &state.remotes),
        }
    }

    /// Starts the test of a requested link change.
    pub fn start_trial(&mut self, request: &LinkChangeRequest) -> Result<(), LinkError> {
        if self.trial.as_ref().is_some_and(|trial| trial.outcome.is_none()) {
            return Err(LinkError::ChangeInProgress);
        }
        let (link, addresses) = match request {
            LinkChangeRequest::Add(addresses) => {
                (self.first_unused_link()?, self.resolve_addresses(addresses)?)
            }
            LinkChangeRequest::Remove(link) => (*link, BTreeMap::new()),
            LinkChangeRequest::Update(link, addresses) => {
                (*link, self.resolve_addresses(addresses)?)
            }
        };
        let missing = self
            .roster
            .values()
            .find(|member| !addresses.contains_key(&member.id))
            .map(|m| &m.name);
        match (request, missing) {
            (LinkChangeRequest::Add(_), Some(name)) => {
                return Err(LinkError::AddressMissing { name: name.clone() });
            }
            (LinkChangeRequest::Remove(_) | LinkChangeRequest::Update(..), _) => {
                self.check_redundant(link)?
            }
            (LinkChangeRequest::Add(_), None) => {}
        }
        let number = self.trial.as_ref().map_or(1, |trial| trial.number + 1);
        let (agreed, outcome) = (BTreeSet::new(), None);
        *self.trial = Some(LinkTrial { number, link, addresses, agreed, outcome });
        Ok(())
    }

    /// Records a member's test result. Returns the change if it has now passed.
    pub fn record_test(
        &mut self,
        node: NodeId,
        number: u64,
        failure: Option<&Text>,
    ) -> Option<LinkTrial> {
        let trial = self.trial.as_mut().filter(|it| it.outcome.is_none() && it.number == number)?;
        if let Some(reason) = failure {
            trial.outcome = Some(LinkOutcome::Refused(reason.clone()));
            return None;
        }
        trial.agreed.insert(node);
        self.finish_if_agreed()
    }

    /// Stops the link test from waiting for lost members, and fails it if one of them would get a new address. Returns
    /// the link change if it has now passed.
    pub fn on_membership(&mut self) -> Option<LinkTrial> {
        let trial = self.trial.as_mut().filter(|trial| trial.outcome.is_none())?;
        if let Some(offline) = trial.addresses.keys().find(|it| !self.view.members.contains_key(it))
        {
            let name = self
                .directory
                .name_of(*offline)
                .map_or_else(|| offline.to_string(), ToString::to_string);
            let reason = format!("{name} went offline during the change; nothing was changed");
            trial.outcome = Some(LinkOutcome::Refused(reason.into()));
            return None;
        }
        self.finish_if_agreed()
    }

    fn finish_if_agreed(&mut self) -> Option<LinkTrial> {
        let trial = self.trial.as_mut()?;
        debug_assert_eq!(trial.outcome, None);
        if !self.view.members.keys().all(|node| trial.agreed.contains(node)) {
            return None;
        }
        trial.outcome = Some(LinkOutcome::Done);
        if trial.addresses.is_empty() {
            // Drop the removed link's priority, because a later link with this number is a different network.
            self.priorities.remove(&LinkId(trial.link));
        }
        Some(trial.clone())
    }

    pub fn set_priority(&mut self, link: u8, priority: u8) -> Result<(), LinkError> {
        self.check_exists(link)?;
        self.priorities.insert(LinkId(link), priority);
        self.priorities.retain(|_, priority| *priority > 0);
        Ok(())
    }

    /// Assigns a new node's addresses to the existing link numbers.
    pub fn assign_addresses(&self, addresses: &[SocketAddr]) -> Result<Vec<SocketAddr>, LinkError> {
        let known = link_numbers(self.roster);
        if addresses.len() != known.len() {
            return Err(LinkError::LinkCountMismatch {
                expected: known.len(),
                given: addresses.len(),
            });
        }
        let mut links = vec![NO_LINK; known.last().map_or(0, |last| usize::from(*last) + 1)];
        for (link, address) in known.into_iter().zip(addresses) {
            links[usize::from(link)] = *address;
        }
        Ok(links)
    }

    fn first_unused_link(&self) -> Result<u8, LinkError> {
        let is_free = |link: &u8| {
            self.roster
                .values()
                .all(|member| address_on_link(&member.links, usize::from(*link)).is_none())
        };
        (0..).take(LINKS_MAX).find(is_free).ok_or(LinkError::TooManyLinks)
    }

    fn check_exists(&self, link: u8) -> Result<(), LinkError> {
        let known = link_numbers(self.roster);
        if known.contains(&link) {
            return Ok(());
        }

        Err(LinkError::UnknownLink { link, existing: known })
    }

    fn check_redundant(&self, link: u8) -> Result<(), LinkError> {
        self.check_exists(link)?;
        if link_numbers(self.roster).len() == 1 {
            return Err(LinkError::OnlyLink { link });
        }
        Ok(())
    }

    /// Resolves and checks the addresses. An offline node cannot test its address, and might be unreachable when it
    /// returns.
    fn resolve_addresses(
        &self,
        by_name: &BTreeMap<NodeName, SocketAddr>,
    ) -> Result<BTreeMap<NodeId, SocketAddr>, LinkError> {
        let mut addresses = BTreeMap::new();
        for (name, address) in by_name {
            let Some(member) = self.directory.node_named(name) else {
                return Err(LinkError::UnknownNode { name: name.clone() });
            };
            if !self.view.members.contains_key(&member.id) {
                return Err(LinkError::NodeOffline { name: name.clone(), address: *address });
            }
            let owner = self.roster.values().find(|other| other.links.contains(address));
            if let Some(owner) = owner {
                let name = &owner.name;
                return Err(LinkError::AddressInUse { address: *address, name: name.clone() });
            }
            if addresses.values().any(|known| known == address) {
                return Err(LinkError::DuplicateAddress { address: *address });
            }
            addresses.insert(member.id, *address);
        }
        if addresses.is_empty() {
            return Err(LinkError::NoAddress);
        }
        Ok(addresses)
    }
}

/// The numbers of the existing links.
pub(super) fn link_numbers(roster: &Roster) -> Vec<u8> {
    let exists = |link: &u8| {
        roster.values().any(|member| address_on_link(&member.links, usize::from(*link)).is_some())
    };
    (0..).take(LINKS_MAX).filter(exists).collect()
}
