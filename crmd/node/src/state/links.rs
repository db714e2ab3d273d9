//! The replicated state of link changes.

use std::collections::{BTreeMap, BTreeSet};
use std::net::SocketAddr;

use rota_ids::{NodeId, NodeName, Text};
use rota_membership::LINKS_MAX;

use crate::protocol::entry::Member;
use crate::protocol::links::{LinkOutcome, LinkTrial, LinkWish, NO_LINK, on};

use super::{ClusterState, News};

impl ClusterState {
    /// Starts the test of a requested link change.
    pub(super) fn links_wanted(&mut self, wish: &LinkWish) -> Result<(), Text> {
        if self.links.as_ref().is_some_and(|trial| trial.outcome.is_none()) {
            return Err("another link change is in progress; try again in a moment".into());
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
                return Err(Text::from(format!(
                    "{name} has no address on the new link: give NODE=ADDRESS for every node"
                )));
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
    pub(crate) fn why_no_update(&self, wish: &LinkWish) -> Option<Text> {
        let LinkWish::Update(_, addresses) = wish else { return None };
        let is_away = |member: &&Member| !self.view.members.contains_key(&member.id);
        let away = &self.roster.values().find(is_away)?.name;
        let moved: Vec<&str> = addresses.keys().map(|name| name.as_str()).collect();
        Some(Text::from(format!(
            "{away} is offline, and would use the old address of {} when it returns: start it first, or remove it \
             with 'rota cluster node remove {away}'",
            moved.join(", ")
        )))
    }

    /// Why a new node cannot use these addresses. It would be the same host as another node, and be fenced in its
    /// place.
    pub(crate) fn why_not_at(&self, name: &NodeName, links: &[SocketAddr]) -> Option<Text> {
        // A duplicate name is rejected when the entry is applied.
        let others = self.roster.values().filter(|member| member.name != *name);
        let mut known = others.flat_map(|member| member.links.iter().map(|at| (&member.name, at)));
        let (user, address) = known.find(|(_, at)| **at != NO_LINK && links.contains(at))?;
        Some(Text::from(format!(
            "{address} is an address of {user}, which is still a node: 'rota cluster node remove {user}' on a member \
             first"
        )))
    }

    fn free_link(&self) -> Result<u8, Text> {
        let is_free = |link: &u8| {
            self.roster.values().all(|member| on(&member.links, usize::from(*link)).is_none())
        };
        (0..).take(LINKS_MAX).find(is_free).ok_or_else(|| {
            format!("there are {LINKS_MAX} links already, and no more are possible").into()
        })
    }

    /// The numbers of the existing links.
    pub fn link_numbers(&self) -> Vec<u8> {
        let is_there = |link: &u8| {
            self.roster.values().any(|member| on(&member.links, usize::from(*link)).is_some())
        };
        (0..).take(LINKS_MAX).filter(is_there).collect()
    }

    /// Assigns a new node's addresses to the existing link numbers.
    pub(super) fn placed(&self, given: &[SocketAddr]) -> Result<Vec<SocketAddr>, Text> {
        let known = self.link_numbers();
        if given.len() != known.len() {
            return Err(Text::from(format!(
                "this cluster has {} links, but the new node has {}; give --link once for each",
                known.len(),
                given.len()
            )));
        }
        let mut links = vec![NO_LINK; known.last().map_or(0, |last| usize::from(*last) + 1)];
        for (link, address) in known.into_iter().zip(given) {
            links[usize::from(link)] = *address;
        }
        Ok(links)
    }

    pub(crate) fn has_link(&self, link: u8) -> Result<(), Text> {
        let known = self.link_numbers();
        if known.contains(&link) {
            return Ok(());
        }
        let known: Vec<String> = known.iter().map(u8::to_string).collect();
        Err(format!("there is no link {link}; the links are numbered {}", known.join(", ")).into())
    }

    fn may_do_without(&self, link: u8) -> Result<(), Text> {
        self.has_link(link)?;
        if self.link_numbers().len() == 1 {
            return Err(Text::from(format!(
                "link {link} is the only link. Add another one first: 'rota cluster link add NODE=ADDRESS…'"
            )));
        }
        Ok(())
    }

    /// Resolves and checks the addresses. An offline node cannot test its address, and might be unreachable when it
    /// returns.
    fn addresses(
        &self,
        wanted: &BTreeMap<NodeName, SocketAddr>,
    ) -> Result<BTreeMap<NodeId, SocketAddr>, Text> {
        let mut addresses = BTreeMap::new();
        for (name, address) in wanted {
            let Some(member) = self.node_named(name) else {
                return Err(format!("{name} is not a node; 'rota status' lists them").into());
            };
            if !self.view.members.contains_key(&member.id) {
                return Err(Text::from(format!(
                    "{name} is offline, so its address {} cannot be verified: start it first, or remove it with \
                     'rota cluster node remove {name}'",
                    address.ip()
                )));
            }
            let user = self.roster.values().find(|one| one.links.contains(address));
            if let Some(user) = user {
                let name = &user.name;
                return Err(format!("{address} is already an address of {name}").into());
            }
            if addresses.values().any(|known| known == address) {
                return Err(format!("{address} was given twice").into());
            }
            addresses.insert(member.id, *address);
        }
        if addresses.is_empty() {
            return Err(
                "no address was given for the link: give the nodes' addresses as NODE=ADDRESS"
                    .into(),
            );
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
