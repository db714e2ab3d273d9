//! Applies cluster-wide changes: keys, links and timing.

use rota_ids::{NodeId, WallTime};
use rota_membership::View;

use crate::protocol::entry::{Entry, Member};
use crate::protocol::level::ATTRIBUTE;

use super::{ApplyError, ClusterState, News};

impl ClusterState {
    /// Applies the request for a cluster-wide change, or a node's progress with one.
    pub(super) fn together(
        &mut self,
        entry: &Entry,
        news: &mut Vec<News>,
    ) -> Result<(), ApplyError> {
        match entry {
            Entry::TokenMade { digest, expires } => self.keep_token(*digest, *expires),
            Entry::KeysMade(keys) => self.keys_wanted(keys)?,
            Entry::KeysFollowed { node, number, step } => self.keys_followed(*node, *number, *step),
            Entry::LinksWanted(wish) => self.links_wanted(wish)?,
            Entry::LinksTried { node, number, refused } => {
                self.links_tried(*node, *number, refused.as_ref(), news);
            }
            Entry::LostAfter(time) => self.retime(*time)?,
            Entry::Finalize { level } => {
                self.unversioned = None;
                self.reached = self.reached.max(*level);
                self.activate_table();
                news.push(News::Doubt);
            }
            _ => {}
        }
        Ok(())
    }

    /// Installs a membership. Changes stop waiting for lost nodes, and a restarted daemon may run another release.
    pub(super) fn regroup(
        &mut self,
        view: &View,
        at: WallTime,
        news: &mut Vec<News>,
    ) -> Result<Option<Member>, ApplyError> {
        let answer = self.install(view, at, news)?;
        let begun: Vec<NodeId> = news
            .iter()
            .filter_map(|news| match news {
                News::View(change) => Some(change.joined.iter().chain(&change.restarted)),
                _ => None,
            })
            .flat_map(|nodes| nodes.map(|(node, _)| *node))
            .collect();
        for node in begun {
            let Some(name) = self.name_of(node).cloned() else { continue };
            if let Some(known) = self.private.get_mut(&name) {
                known.remove(ATTRIBUTE);
            }
        }
        self.private.retain(|_, known| !known.is_empty());
        self.links_in_new_view(news);
        Ok(answer)
    }
}
