//! The replicated state of link changes.

use std::collections::{BTreeMap, BTreeSet};
use std::net::SocketAddr;

use rota_ids::{NodeId, NodeName, Text};
use rota_membership::LINKS_MAX;

use crate::protocol::entry::Member;
use crate::protocol::links::{LinkOutcome, LinkTrial, LinkWish, NO_LINK, on};

use super::{ApplyError, ClusterState, LinkError, News};

impl ClusterState {
    /// Starts the test of a requested link change.
    pub(super) fn links_wanted(&mut self, wish: &LinkWish) -> Result<(), LinkError> {
        if self.links.as_ref().is_some_and(|trial| trial.outcome.is_none()) {
            return Err(LinkError::ChangeInProgress);
        }
        let (link, addresses) = match wish {
            LinkWish::Add(addresses) => (self.free_link()?, self.addresses(addresses)?),
            LinkWish::Remove(link) => (*link, BTreeMap::new()),
            LinkWish::Update(link, addresses) => (*link, self.addresses(addresses)?),
        };
        let missing = self
            .roster
            .values()
            .find(|member| !addresses.contains_key(&member.id))
            .map(|m| &m.name);
        match (wish, missing) {
            (LinkWish::Add(_), Some(name)) => {
                return Err(LinkError::AddressMissing { name: name.clone() });
            }
            (LinkWish::Remove(_) | LinkWish::Update(..), _) => self.may_do_without(link)?,
            (LinkWish::Add(_), None) => {}
        }
        let number = self.links.as_ref().map_or(1, |trial| trial.number + 1);
        let (agreed, outcome) = (BTreeSet::new(), None);
        self.links = Some(LinkTrial { number, link, addresses, agreed, outcome });
        Ok(())
    }

    /// Why addresses cannot change now. An offline node knows only the old ones, and could never reach its peers once
    /// all of them had changed.
    pub(crate) fn why_no_update(&self, wish: &LinkWish) -> Option<ApplyError> {
        let LinkWish::Update(_, addresses) = wish else { return None };
        let is_away = |member: &&Member| !self.view.members.contains_key(&member.id);
        let away = &self.roster.values().find(is_away)?.name;
        let moved = addresses.keys().cloned().collect();
        Some(LinkError::PeerOffline { peer: away.clone(), moved }.into())
    }

    /// Why a new node cannot use these addresses. It would be the same host as another node, and be fenced in its
    /// place.
    pub(crate) fn why_not_at(&self, name: &NodeName, links: &[SocketAddr]) -> Option<ApplyError> {
        // A duplicate name is rejected when the entry is applied.
        let others = self.roster.values().filter(|member| member.name != *name);
        let mut known = others.flat_map(|member| member.links.iter().map(|at| (&member.name, at)));
        let (user, address) = known.find(|(_, at)| **at != NO_LINK && links.contains(at))?;
        Some(LinkError::JoinAddressInUse { address: *address, owner: user.clone() }.into())
    }

    fn free_link(&self) -> Result<u8, LinkError> {
        let is_free = |link: &u8| {
            self.roster.values().all(|member| on(&member.links, usize::from(*link)).is_none())
        };
        (0..).take(LINKS_MAX).find(is_free).ok_or(LinkError::TooManyLinks)
    }

    /// The numbers of the existing links.
    pub fn link_numbers(&self) -> Vec<u8> {
        let is_there = |link: &u8| {
            self.roster.values().any(|member| on(&member.links, usize::from(*link)).is_some())
        };
        (0..).take(LINKS_MAX).filter(is_there).collect()
    }

    /// Assigns a new node's addresses to the existing link numbers.
    pub(super) fn placed(&self, given: &[SocketAddr]) -> Result<Vec<SocketAddr>, LinkError> {
        let known = self.link_numbers();
        if given.len() != known.len() {
            return Err(LinkError::LinkCountMismatch { expected: known.len(), given: given.len() });
        }
        let mut links = vec![NO_LINK; known.last().map_or(0, |last| usize::from(*last) + 1)];
        for (link, address) in known.into_iter().zip(given) {
            links[usize::from(link)] = *address;
        }
        Ok(links)
    }

    pub(crate) fn has_link(&self, link: u8) -> Result<(), LinkError> {
        let known = self.link_numbers();
        if known.contains(&link) {
            return Ok(());
        }

        Err(LinkError::UnknownLink { link, existing: known })
    }

    fn may_do_without(&self, link: u8) -> Result<(), LinkError> {
        self.has_link(link)?;
        if self.link_numbers().len() == 1 {
            return Err(LinkError::OnlyLink { link });
        }
        Ok(())
    }

    /// Resolves and checks the addresses. An offline node cannot test its address, and might be unreachable when it
    /// returns.
    fn addresses(
        &self,
        wanted: &BTreeMap<NodeName, SocketAddr>,
    ) -> Result<BTreeMap<NodeId, SocketAddr>, LinkError> {
        let mut addresses = BTreeMap::new();
        for (name, address) in wanted {
            let Some(member) = self.node_named(name) else {
                return Err(LinkError::UnknownNode { name: name.clone() });
            };
            if !self.view.members.contains_key(&member.id) {
                return Err(LinkError::NodeOffline { name: name.clone(), address: *address });
            }
            let user = self.roster.values().find(|one| one.links.contains(address));
            if let Some(user) = user {
                let name = &user.name;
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

    /// Records a member's test result.
    pub(super) fn links_tried(
        &mut self,
        node: NodeId,
        number: u64,
        refused: Option<&Text>,
        news: &mut Vec<News>,
    ) {
        let Some(trial) = self.links.as_mut().filter(|trial| trial.outcome.is_none()) else {
            return;
        };
        if trial.number != number {
            return;
        }
        match refused {
            Some(why) => trial.outcome = Some(LinkOutcome::Refused(why.clone())),
            None => {
                trial.agreed.insert(node);
                self.go_on_with_links(news);
            }
        }
    }

    /// Stops waiting for lost members. The change fails if one of them was to get a new address.
    pub(super) fn links_in_new_view(&mut self, news: &mut Vec<News>) {
        let Some(trial) = self.links.as_ref().filter(|trial| trial.outcome.is_none()) else {
            return;
        };
        let is_away = |node: &&NodeId| !self.view.members.contains_key(*node);
        if let Some(away) = trial.addresses.keys().find(is_away) {
            let name = self.name_of(*away).map_or_else(|| away.to_string(), ToString::to_string);
            let why = format!("{name} went offline during the change; nothing was changed").into();
            self.links.as_mut().into_iter().for_each(|trial| {
                trial.outcome = Some(LinkOutcome::Refused(Text::clone(&why)));
            });
            return;
        }
        self.go_on_with_links(news);
    }

    fn go_on_with_links(&mut self, news: &mut Vec<News>) {
        let Some(trial) = &mut self.links else { return };
        if !self.view.members.keys().all(|node| trial.agreed.contains(node)) {
            return;
        }
        trial.outcome = Some(LinkOutcome::Done);
        let place = usize::from(trial.link);
        if trial.addresses.is_empty() {
            // The next link with this number is another network.
            self.link_priorities.remove(&rota_ids::LinkId(trial.link));
        }
        for member in self.roster.values_mut() {
            let new = match trial.addresses.get(&member.id) {
                Some(new) => *new,
                None if trial.addresses.is_empty() => NO_LINK,
                None => continue,
            };
            if member.links.len() <= place {
                member.links.resize(place + 1, NO_LINK);
            }
            member.links[place] = new;
            while member.links.last() == Some(&NO_LINK) {
                member.links.pop();
            }
        }
        news.push(News::Roster);
    }
}
