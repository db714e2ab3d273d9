//! This node among the others: what it has said, and the way from waiting to serving.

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
use crate::ocf::{Call, Code, Failure, State};
use crate::peers;

/// How long a member may be cut off before that is a failure: as long as Galera needs to agree on
/// who is left, which it does after 5 s of silence.
const CUT_OFF: Duration = Duration::from_secs(10);

/// How long somebody who is promoted waits for a founder who has not begun. All are promoted at once.
const FOUNDER: Duration = Duration::from_secs(15);

/// How long a node waits for another one that connects.
const TURN: Duration = Duration::from_secs(30);

/// How long somebody who is promoted waits for a founder who has begun. One whose agent was killed
/// never says that it serves, and the cluster manager may mend that only when all promotions have ended.
const READY: Duration = Duration::from_secs(600);

/// How often a server that starts is asked how it is, and the others for their words.
const ASK: Duration = Duration::from_millis(150);

/// How often the progress of a start is written down.
const REPORT: Duration = Duration::from_secs(10);

/// Founders first, where not all can be promoted at once.
const FOUNDER_SCORE: u32 = 100;
const MEMBER_SCORE: u32 = 50;

/// What a waiting node can do now.
enum Outlook {
    /// Found the cluster.
    Found,
    /// Join somebody who serves, or will soon.
    Join,
    /// Wait for votes, which take a moment.
    Votes,
    /// Wait; for what.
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
    /// The node that is called.
    ///
    /// # Errors
    /// When a parameter is missing.
    pub fn of(call: &'a Call) -> Result<Self, Failure> {
        let resource = call.resource();
        let note = Note::of(call, "galera");
        let attribute = format!("{resource}-galera");
        Ok(Self { call, server: Server::of(call)?, note, attribute })
    }

    /// Its last word, by its own note: what the cluster manager remembers may be older.
    pub fn word(&self) -> Option<Word> {
        self.note.read()?.parse().ok()
    }

    fn say(&self, word: &Word) -> Result<(), Failure> {
        self.note.write(&word.to_string())?;
        peers::say(&self.attribute, &word.to_string())
    }

    /// Says nothing any more and cannot be promoted. The server is ended with or without that.
    pub fn fall_silent(&self) {
        peers::not_needed(peers::withdraw_soon(self.call));
        peers::not_needed(peers::unsay_soon(self.call, &self.attribute));
    }

    /// Nothing is left of it here.
    pub fn forget(&self) -> Result<(), Failure> {
        self.note.remove()
    }

    /// Says how new its data is, and that its server stays stopped.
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
        // What the others have not heard is said at the next look.
        peers::not_needed(peers::say(&self.attribute, &word));
        Ok(())
    }

    /// Looks what the others say, votes, and offers itself for promotion when it is time.
    /// For votes it waits as long as `patience`, for nothing else.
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

    /// Finds out what comes next; a vote or a new wait is carried out at once.
    fn step(&self) -> Result<Outlook, Failure> {
        let mut own = self.own_wait()?;
        let me = self.call.node();
        let mut words = self.words()?;
        let known = words.insert(me.clone(), Word::Waits(own.clone()));
        // The cluster manager may have been restarted, and have forgotten it.
        if known.as_ref() != words.get(&me) {
            self.say(&Word::Waits(own.clone()))?;
        }
        match course(&me, &nodes::of(self.call)?, &words) {
            Course::Found => return Ok(Outlook::Found),
            Course::Join => return Ok(Outlook::Join),
            Course::Expect => return Ok(Outlook::Votes),
            // An order can be taken back, for another node's sake.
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

    /// An administrator's word for this node, see the agent's description.
    fn order(&self) -> String {
        format!("{}-found", self.call.resource())
    }

    fn is_told(&self) -> Result<bool, Failure> {
        let orders = peers::words(&self.order())?;
        Ok(orders.get(&self.call.node()).is_some_and(|order| order == "yes"))
    }

    /// Becomes a member of the cluster, or founds it.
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

    /// It has all data, and the others may count on it.
    fn settle(&self) {
        peers::not_needed(self.server.mark.write(Known::Served));
        peers::not_needed(self.say_it_serves());
    }

    /// Nobody has to wait for a founder whose server has ended.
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

    /// It was for this time, and would be wrong the next.
    fn forget_order(&self) -> Result<(), Failure> {
        if self.is_told()? { peers::unsay(&self.order()) } else { Ok(()) }
    }

    fn join(&self) -> Result<(), Failure> {
        let own = self.own_wait()?;
        self.take_turn(&own)?;
        let started = self.server.start(Part::Member, &own.position);
        let joined = started.and_then(|server| self.become_member(server));
        // Nobody has to wait for the turn of one that has given up.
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

    /// Waits until no other server connects, and says that its own does. Of two that connect at the
    /// same time one is taken in and the other is kept waiting for 5 s and more, so nobody waits much
    /// longer for a turn.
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
                // Of those who have said so together the first by name goes on.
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

    /// Whether a server that was started has all that the others have. Before that it does not even refuse
    /// anybody.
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

    /// Whether the server is a working member, as far as it says. It may be cut off for a moment, while
    /// the others agree on who is left.
    pub fn check_serves(&self) -> Result<State, Failure> {
        let begun = Instant::now();
        let patience = CUT_OFF.min(self.call.time_left());
        let mut can_be_joined = true;
        let mut asked = 0;
        loop {
            asked += 1;
            let reason = match self.server.status() {
                Ok(Status::Synced | Status::Gives) => {
                    // Before there were marks it was started without one.
                    peers::not_needed(self.server.mark.write(Known::Served));
                    peers::not_needed(self.remind());
                    return Ok(State::Promoted);
                }
                // Who changes a password does not want all servers ended.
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
            // One answer that is late is no failure, where there is time for another one.
            let may_ask_again = asked < 2 && self.call.time_left() > CUT_OFF + ASK;
            if begun.elapsed() >= patience && !may_ask_again || self.server.has_ended() {
                return Err(Failure::new(Code::FailedPromoted, reason));
            }
            thread::sleep(ASK);
        }
    }

    /// Takes back that it serves.
    pub fn serves_no_more(&self) -> Result<(), Failure> {
        peers::unsay(&self.attribute)
    }

    /// Says again that it serves when that was forgotten, or could not be said; forgets an order that
    /// could not be forgotten.
    fn remind(&self) -> Result<(), Failure> {
        if self.words()?.get(&self.call.node()) == Some(&Word::Serves) {
            return self.forget_order();
        }
        self.say_it_serves()
    }
}
