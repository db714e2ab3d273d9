//! What of fencing is owed: requests without an answer, and nodes that are to be on again.

use rota_fencing::{HistoryEntry, Outcome, Proof, Verdict};
use rota_ids::{Incarnation, NodeName, Text, WallTime};
use serde::{Deserialize, Serialize};

use super::{ClusterState, News};
use crate::protocol::entry::Member;
use crate::protocol::level;

/// A request for fencing by somebody.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct FenceAsked {
    /// off, reboot or on.
    pub wish: rota_fencing::Wish,
    /// Who asks.
    pub by: Text,
    /// The life that is to end: that of the moment of asking. Another boot answers the request.
    pub life: Option<Incarnation>,
}

impl ClusterState {
    /// What the fencer has to say.
    pub(super) fn take_note(&mut self, note: &HistoryEntry, at: WallTime) {
        self.switching_on_ended(note);
        self.note_what_is_owed(note, at);
        let is_said = self.last_of_fencing(&note.target).is_some_and(HistoryEntry::is_taken_back);
        if !(is_said && note.outcome == Outcome::Withdrawn) {
            self.fencing.push(at, note.clone());
        }
    }

    /// What the history holds last of a node.
    pub(crate) fn last_of_fencing(&self, target: &NodeName) -> Option<&HistoryEntry> {
        self.fencing.iter().rev().map(|note| &note.entry).find(|note| note.target == *target)
    }

    /// What somebody has asked for is wanted no longer. What the cluster needs by itself goes on.
    pub(super) fn take_back(
        &mut self,
        target: &NodeName,
        by: &Text,
        at: WallTime,
        news: &mut Vec<News>,
    ) -> Result<Option<Member>, Text> {
        if self.watchdog_of(target).is_some_and(|armed| armed.is_doomed) {
            return Err(
                format!("it is too late: the watchdog of {target} is not fed any more").into()
            );
        }
        let Some(asked) = self.fence_asked.remove(target) else {
            return Err(format!(
                "nobody's wish to fence {target} stands; for a node that is lost see 'rota stonith confirm'"
            )
            .into());
        };
        let note = HistoryEntry::taken_back(target.clone(), asked.life, asked.wish, by.clone());
        self.fencing.push(at, note);
        news.push(News::FenceTakenBack);
        Ok(None)
    }

    /// A request to switch on has no verdict that answers it: it is over when that was tried, or
    /// every leader to come would try it again.
    fn switching_on_ended(&mut self, note: &HistoryEntry) {
        let was_tried = match note.outcome {
            Outcome::TurnedOn | Outcome::OnFailed { .. } | Outcome::Withdrawn => true,
            Outcome::Proven(_) | Outcome::Exhausted { .. } => false,
        };
        let is_on = |asked: &FenceAsked| asked.wish == rota_fencing::Wish::On;
        if was_tried && self.fence_asked.get(&note.target).is_some_and(is_on) {
            self.fence_asked.remove(&note.target);
        }
    }

    /// A verdict answers whoever asked. Who wanted the node to stay off wants that of all leaders to come: one
    /// of them may have it fenced once more, for a life that was lost before.
    pub(super) fn fencing_is_answered(&mut self, verdict: &Verdict, at: WallTime) {
        if self.is_wish_for_another_boot(verdict) {
            return;
        }
        let Some(asked) = self.fence_asked.remove(&verdict.target) else { return };
        let is_off = matches!(verdict.proof, Proof::PoweredOff { .. });
        if is_off && asked.wish == rota_fencing::Wish::Off {
            self.left_off.insert(verdict.target.clone());
        }
        // The DC before may have switched this very boot off a moment ago, and nobody misses who is no member.
        if matches!(verdict.proof, Proof::NewBoot { .. })
            && asked.wish == rota_fencing::Wish::Reboot
            && self.member_life(&verdict.target).is_none()
            && self.level() >= level::LEFT_RUNNING
        {
            self.switched_on.insert(verdict.target.clone(), at);
        }
    }

    /// Whether somebody wants another boot ended than the one of this verdict: it may have begun since, and be heard
    /// though it is no member yet. A word and a watchdog speak of the host, whatever it had booted.
    fn is_wish_for_another_boot(&self, verdict: &Verdict) -> bool {
        let asked = self.fence_asked.get(&verdict.target).filter(|asked| asked.wish.needs_off());
        let lives = asked.and_then(|asked| asked.life).zip(verdict.incarnation);
        self.level() >= level::WISHES
            && matches!(verdict.proof, Proof::PoweredOff { .. } | Proof::NewBoot { .. })
            && lives.is_some_and(|(wished, ended)| wished.boot != ended.boot)
    }

    /// A reboot is over when the node is on again; until then every leader owes it that.
    fn note_what_is_owed(&mut self, note: &HistoryEntry, at: WallTime) {
        use rota_fencing::Wish;
        match (&note.outcome, note.wish) {
            (Outcome::Proven(Proof::PoweredOff { .. }), Wish::Reboot) => {
                self.owes_on.insert(note.target.clone());
                self.switched_on.remove(&note.target);
            }
            (Outcome::Proven(Proof::PoweredOff { .. }), Wish::Off) => {
                self.owes_on.remove(&note.target);
                self.switched_on.remove(&note.target);
                self.left_off.insert(note.target.clone());
            }
            // The end of a reboot that is older than the wish to leave it off.
            (Outcome::TurnedOn, Wish::Reboot)
                if self.left_off.contains(&note.target) && self.level() >= level::UNSEEN =>
            {
                self.owes_on.remove(&note.target);
                self.switched_on.remove(&note.target);
            }
            (Outcome::TurnedOn, _) => {
                self.owes_on.remove(&note.target);
                self.left_off.remove(&note.target);
                // The first time counts: it is switched on some few times more.
                self.switched_on.entry(note.target.clone()).or_insert(at);
            }
            (
                Outcome::Proven(_)
                | Outcome::OnFailed { .. }
                | Outcome::Exhausted { .. }
                | Outcome::Withdrawn,
                _,
            ) => {}
        }
    }

    /// Whom every leader has to switch on. Not one that somebody has come to want off since: the verdict on the
    /// reboot may have answered that wish, with no note of its own.
    pub fn owed_on(&self) -> impl Iterator<Item = &NodeName> {
        self.owes_on.difference(&self.left_off)
    }

    /// Whether a leader has this node proven off, or will when it is silent. No plan asks that for a witness, nor
    /// for anybody unless the cluster `fences`.
    pub(crate) fn is_to_be_off(&self, target: &NodeName, fences: bool) -> bool {
        let is_asked = |asked: &FenceAsked| asked.wish.needs_off();
        let is_awaited = |id| self.unclean.contains_key(&id) || self.view.members.contains_key(&id);
        let is_planned = |id| fences && is_awaited(id) && !self.runs_nothing(id);
        self.fence_asked.get(target).is_some_and(is_asked)
            || self.node_named(target).is_some_and(|member| is_planned(member.id))
    }

    /// The life of a node that is a member now.
    pub(super) fn member_life(&self, target: &NodeName) -> Option<Incarnation> {
        let node = self.node_named(target).filter(|_| self.level() >= level::LOCKS)?.id;
        self.view.members.get(&node).copied()
    }

    pub(super) fn fence_asked(&mut self, target: &NodeName, asked: FenceAsked) -> Result<(), Text> {
        if self.node_named(target).is_none() {
            return Err(Text::from(format!(
                "{target} is not a node of this cluster; 'rota status' lists them"
            )));
        }
        if asked.wish != rota_fencing::Wish::Off {
            // It is to be on in the end. The next DC would find it off, and hold that for what is wanted.
            self.left_off.remove(target);
        }
        self.fence_asked.insert(target.clone(), asked);
        Ok(())
    }
}
