//! The local node's published state, and its steps from waiting to membership.

use std::collections::BTreeMap;
use std::thread;
use std::time::{Duration, Instant};

use super::election::{Course, course};
use super::nodes;
use super::position::Position;
use super::server::{Launched, Part, Server};
use super::status::Status;
use super::word::{Waiting, Word};
use crate::mark::Known;
use crate::note::Note;
use crate::ocf::{Call, Failure, OcfCode, State};
use crate::peers;

/// How long a member may be outside the Primary component before the monitor fails. This covers Galera's view change,
/// which begins after 5 s of silence.
const CUT_OFF: Duration = Duration::from_secs(10);

/// How long a promotion waits for the bootstrap to begin. All instances are promoted at once.
const FOUNDER: Duration = Duration::from_secs(15);

/// How long a node waits for another node to finish connecting.
const TURN: Duration = Duration::from_secs(30);

/// How long a promotion waits for a bootstrap in progress. If the bootstrap node's agent was killed, it never reports
/// success, and recovery may have to wait until all promotions have ended.
const READY: Duration = Duration::from_secs(600);

/// The polling interval for the server's status and the other nodes' states.
const ASK: Duration = Duration::from_millis(150);

/// How often the progress of a start is logged.
const REPORT: Duration = Duration::from_secs(10);

/// The bootstrap node is promoted first if not all instances can be promoted at once.
const FOUNDER_SCORE: u32 = 100;
const MEMBER_SCORE: u32 = 50;

/// What a waiting node can do now.
enum Outlook {
    /// Bootstrap the cluster.
    Found,
    /// Join a node that is running or about to run.
    Join,
    /// Wait for votes, which take a moment.
    Votes,
    /// Wait, for this reason.
    NotYet(String),
}

/// This node.
pub struct Node<'a> {
    call: &'a Call,
    /// Its server.
    pub server: Server<'a>,
    note: Note,
    attribute: String,
}

impl<'a> Node<'a> {
    /// The local node for this call.
    ///
    /// # Errors
    /// If a parameter is missing.
    pub fn of(call: &'a Call) -> Result<Self, Failure> {
        let resource = call.resource();
        let note = Note::of(call, "galera");
        let attribute = format!("{resource}-galera");
        Ok(Self { call, server: Server::of(call)?, note, attribute })
    }

    /// The node's state from its local state file. The node attribute may be older.
    pub fn word(&self) -> Option<Word> {
        self.note.read()?.parse().ok()
    }

    fn say(&self, word: &Word) -> Result<(), Failure> {
        self.note.write(&word.to_string())?;
        peers::say(&self.attribute, &word.to_string())
    }

    /// Withdraws the promotion score and the published state. Errors are ignored, so that the server is stopped anyway.
    pub fn fall_silent(&self) {
        peers::not_needed(peers::withdraw_soon(self.call));
        peers::not_needed(peers::unsay_soon(self.call, &self.attribute));
    }

    /// Removes the local state file.
    pub fn forget(&self) -> Result<(), Failure> {
        self.note.remove()
    }

    /// Publishes the data's position and enters the waiting state.
    pub fn begin_to_wait(&self) -> Result<(), Failure> {
        let position = match self.server.position() {
            Ok(position) => position,
            Err(unread) if unread.is_damage && self.has_cluster()? => {
                eprintln!(
                    "{}; a state transfer from another node will replace this node's damaged \
                     database",
                    unread.why
                );
                Position::Damaged
            }
            Err(unread) => return Err(unread.why),
        };
        let waiting = Waiting::new(position);
        eprintln!(
            "this node reports its last Galera transaction (cluster UUID and sequence number) as {}",
            waiting.position
        );
        let word = Word::Waits(waiting).to_string();
        self.note.write(&word)?;
        // If this fails, the next election step publishes the state.
        peers::not_needed(peers::say(&self.attribute, &word));
        Ok(())
    }

    /// Reads the other nodes' states, votes, and sets or withdraws the promotion score. Waits only for votes, and at
    /// most for `patience`.
    pub fn look_around(&self, patience: Duration) -> Result<(), Failure> {
        let begun = Instant::now();
        loop {
            match self.step()? {
                Outlook::Found => return peers::offer(self.call, FOUNDER_SCORE),
                Outlook::Join => return peers::offer(self.call, MEMBER_SCORE),
                Outlook::Votes if begun.elapsed() < patience => thread::sleep(ASK),
                Outlook::Votes => return peers::withdraw(self.call),
                Outlook::NotYet(reason) => {
                    eprintln!(
                        "Galera is not started yet: {reason}. To bootstrap anyway, choose the \
                         node with the newest data: rota compat attrd_updater -n {} -U yes -N \
                         NODE",
                        self.order()
                    );
                    return peers::withdraw(self.call);
                }
            }
        }
    }

    /// Runs one election step, publishing any vote or new token.
    fn step(&self) -> Result<Outlook, Failure> {
        let mut own = self.own_wait()?;
        let me = self.call.node();
        let mut words = self.words()?;
        let known = words.insert(me.clone(), Word::Waits(own.clone()));
        // The attribute may have been lost in a restart of the cluster manager.
        if known.as_ref() != words.get(&me) {
            self.say(&Word::Waits(own.clone()))?;
        }
        match course(&me, &nodes::of(self.call)?, &words) {
            Course::Found => return Ok(Outlook::Found),
            Course::Join => return Ok(Outlook::Join),
            Course::Expect => return Ok(Outlook::Votes),
            // The administrator may withdraw the override to choose another node.
            Course::Wait(reason) => match self.is_told()? {
                is_told if is_told == own.is_told => return Ok(Outlook::NotYet(reason)),
                is_told => own.is_told = is_told,
            },
            Course::Follow(token) => own.follows = Some(token),
            Course::WaitAnew => {
                own = Waiting { is_told: own.is_told, ..Waiting::new(own.position) }
            }
        }
        self.say(&Word::Waits(own))?;
        Ok(Outlook::Votes)
    }

    fn words(&self) -> Result<BTreeMap<String, Word>, Failure> {
        let words = peers::words(&self.attribute)?.into_iter();
        Ok(words.filter_map(|(node, word)| Some((node, word.parse().ok()?))).collect())
    }

    /// The attribute with which the administrator chooses the bootstrap node.
    fn order(&self) -> String {
        format!("{}-found", self.call.resource())
    }

    fn is_told(&self) -> Result<bool, Failure> {
        let orders = peers::words(&self.order())?;
        Ok(orders.get(&self.call.node()).is_some_and(|order| order == "yes"))
    }

    /// Joins or bootstraps the Galera cluster.
    pub fn serve(&self) -> Result<(), Failure> {
        let begun = Instant::now();
        loop {
            let reason = match self.step()? {
                Outlook::Found => return self.found(),
                Outlook::Join if self.has_cluster()? => return self.join(),
                Outlook::Join if self.somebody(&Word::Founds)? => {
                    if begun.elapsed() >= READY || self.call.time_left().is_zero() {
                        return Err(Failure::generic(
                            "the node that bootstraps the Galera cluster is not ready yet",
                        ));
                    }
                    thread::sleep(ASK);
                    continue;
                }
                Outlook::Join => "the Galera bootstrap has not started".to_owned(),
                Outlook::Votes => {
                    "the nodes have not yet agreed on which of them bootstraps".to_owned()
                }
                Outlook::NotYet(reason) => reason,
            };
            if begun.elapsed() >= FOUNDER {
                return Err(Failure::generic(format!(
                    "there is no Galera cluster to join: {reason}"
                )));
            }
            thread::sleep(ASK);
        }
    }

    /// Whether there is a cluster that can be joined.
    pub fn has_cluster(&self) -> Result<bool, Failure> {
        self.somebody(&Word::Serves)
    }

    fn somebody(&self, says: &Word) -> Result<bool, Failure> {
        let me = self.call.node();
        Ok(self.words()?.iter().any(|(node, word)| *node != me && word == says))
    }

    fn found(&self) -> Result<(), Failure> {
        let own = self.own_wait()?;
        self.say(&Word::Founds)?;
        eprintln!("bootstrapping the Galera cluster from the data of {}", own.position);
        let part = if own.is_told { Part::Beginner } else { Part::Founder };
        let started = self.server.start(part, &own.position);
        self.or_take_back(started.and_then(|mut server| {
            while !self.is_synced(&mut server)? {
                thread::sleep(ASK);
            }
            Ok(())
        }))?;
        self.settle();
        Ok(())
    }

    /// Records and publishes that the server is synced.
    fn settle(&self) {
        peers::not_needed(self.server.mark.write(Known::Served));
        peers::not_needed(self.say_it_serves());
    }

    /// Withdraws the published state if the bootstrap server has exited, so that other nodes stop waiting.
    fn or_take_back(&self, done: Result<(), Failure>) -> Result<(), Failure> {
        if done.is_err() && self.server.has_ended() {
            peers::not_needed(peers::unsay(&self.attribute));
        }
        done
    }

    fn say_it_serves(&self) -> Result<(), Failure> {
        self.say(&Word::Serves)?;
        self.forget_order()
    }

    /// Clears the administrator's override, which would be wrong for the next bootstrap.
    fn forget_order(&self) -> Result<(), Failure> {
        if self.is_told()? { peers::unsay(&self.order()) } else { Ok(()) }
    }

    fn join(&self) -> Result<(), Failure> {
        let own = self.own_wait()?;
        self.take_turn(&own)?;
        let started = self.server.start(Part::Member, &own.position);
        let joined = started.and_then(|server| self.become_member(server));
        // Other nodes must not wait for a node that failed to join.
        joined.inspect_err(|_| peers::not_needed(peers::unsay(&self.attribute)))?;
        self.settle();
        Ok(())
    }

    fn become_member(&self, mut server: Launched<'_>) -> Result<(), Failure> {
        let (mut is_connected, mut reported) = (false, Instant::now());
        while !self.is_synced(&mut server)? {
            if !is_connected && server.is_connected() {
                is_connected = true;
                peers::not_needed(self.say(&Word::Joins));
            }
            if reported.elapsed() >= REPORT {
                reported = Instant::now();
                eprintln!("{}", server.progress());
                if matches!(self.has_cluster(), Ok(false)) {
                    return Err(Failure::generic(
                        "the Galera cluster stopped while this node was joining it",
                    ));
                }
            }
            thread::sleep(ASK);
        }
        Ok(())
    }

    /// Waits until no other server is connecting, then publishes that this one is. If two connect at once, Galera
    /// delays one by 5 s or more, so waiting much longer than that for a turn is pointless.
    fn take_turn(&self, own: &Waiting) -> Result<(), Failure> {
        let begun = Instant::now();
        let me = self.call.node();
        let connecting = |words: BTreeMap<String, Word>| {
            words.into_iter().find(|(node, word)| *node != me && *word == Word::Connects)
        };
        while begun.elapsed() < TURN {
            if !self.has_cluster()? {
                return Err(Failure::generic(
                    "the Galera cluster stopped while this node was joining it",
                ));
            }
            if connecting(self.words()?).is_none() {
                self.say(&Word::Connects)?;
                // If several nodes claimed the turn at once, the first by name proceeds.
                if connecting(self.words()?).is_none_or(|(other, _)| me < other) {
                    return Ok(());
                }
                self.say(&Word::Waits(own.clone()))?;
            }
            thread::sleep(ASK);
        }
        self.say(&Word::Connects)
    }

    fn own_wait(&self) -> Result<Waiting, Failure> {
        match self.word() {
            Some(Word::Waits(own)) => Ok(own),
            _ => Err(Failure::generic(
                "the Galera resource must be started on this node before it can join or bootstrap",
            )),
        }
    }

    /// Whether the started server is synced. A refused login counts, because the server does not respond at all before
    /// then.
    fn is_synced(&self, server: &mut Launched<'_>) -> Result<bool, Failure> {
        if matches!(self.server.status(), Ok(Status::Synced | Status::Refuses(_))) {
            return Ok(true);
        }
        if let Some(why) = server.why_ended() {
            return Err(Failure::generic(format!("the database server exited: {why}")));
        }
        if self.call.time_left().is_zero() {
            let reason = format!(
                "the server did not become ready within the promote timeout: {}",
                server.progress()
            );
            return Err(Failure::generic(reason));
        }
        Ok(false)
    }

    /// Checks that the server is a working member, tolerating a brief interruption during a view change.
    pub fn check_serves(&self) -> Result<State, Failure> {
        let begun = Instant::now();
        let patience = CUT_OFF.min(self.call.time_left());
        let mut can_be_joined = true;
        let mut asked = 0;
        loop {
            asked += 1;
            let reason = match self.server.status() {
                Ok(Status::Synced | Status::Gives) => {
                    // The server may have been started by an agent version that wrote no marker.
                    peers::not_needed(self.server.mark.write(Known::Served));
                    peers::not_needed(self.remind());
                    return Ok(State::Promoted);
                }
                // A password change must not stop every server.
                Ok(Status::Refuses(why)) => {
                    peers::not_needed(self.remind());
                    return Ok(State::DegradedPromoted(format!(
                        "could not check whether the server is in the primary component: \
                             set check_user and check_passwd ({why})"
                    )));
                }
                Ok(Status::Apart(how)) => {
                    if std::mem::take(&mut can_be_joined) {
                        peers::not_needed(peers::unsay(&self.attribute));
                    }
                    format!("the server is not a member of the Galera cluster: {how}")
                }
                Err(failure) => failure.reason,
            };
            // Retry after one slow response if there is time.
            let may_ask_again = asked < 2 && self.call.time_left() > CUT_OFF + ASK;
            if begun.elapsed() >= patience && !may_ask_again || self.server.has_ended() {
                return Err(Failure::new(OcfCode::FailedPromoted, reason));
            }
            thread::sleep(ASK);
        }
    }

    /// Withdraws the published state.
    pub fn serves_no_more(&self) -> Result<(), Failure> {
        peers::unsay(&self.attribute)
    }

    /// Republishes the serving state if it was lost, and clears a leftover bootstrap override.
    fn remind(&self) -> Result<(), Failure> {
        if self.words()?.get(&self.call.node()) == Some(&Word::Serves) {
            return self.forget_order();
        }
        self.say_it_serves()
    }
}
