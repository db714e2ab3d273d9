//! The local broker's startup and its maintenance of the RabbitMQ cluster.

mod joining;

use std::collections::BTreeMap;
use std::process::Child;
use std::thread;
use std::time::{Duration, Instant};

use super::copies;
use super::formation::{Course, Word, course, strangers, unknown};
use super::meta::START;
use super::server::{Answer, Server};
use crate::mark::Known;
use crate::note::Note;
use crate::ocf::{Call, Failure};
use crate::peers;
use crate::process::done;

/// How long a start waits for other instances, which may be starting concurrently. Any later start may be ordered after
/// this one.
const OTHERS: Duration = Duration::from_secs(5);

/// How long a server may run without listening. Besides booting, this happens while it waits for the nodes that stopped
/// last (it gives up after 5 min), and in a minority partition.
const SILENCE: Duration = Duration::from_secs(START as u64);

/// The polling interval during a start.
const LOOK: Duration = Duration::from_millis(250);

/// The node's phase, as recorded in its state file.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Phase {
    /// The node has no data, and its server stays stopped until it can join or bootstrap a cluster.
    Waits,
    /// The server was started without data, to join a cluster.
    Joins,
    /// The server is not listening. The state file's mtime is when it started or stopped listening.
    Boots,
    /// The server has answered.
    Serves,
}

impl Phase {
    fn text(self) -> &'static str {
        match self {
            Self::Waits => "waits",
            Self::Joins => "joins",
            Self::Boots => "boots",
            Self::Serves => "serves",
        }
    }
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
    pub fn of(call: &'a Call) -> Result<Self, Failure> {
        let resource = call.resource();
        let note = Note::of(call, "rabbitmq");
        let attribute = format!("{resource}-rabbitmq");
        Ok(Self { call, server: Server::of(call)?, note, attribute })
    }

    /// The current phase, or `None` if the resource is not started.
    pub fn phase(&self) -> Option<Phase> {
        let text = self.note.read()?;
        let all = [Phase::Waits, Phase::Joins, Phase::Boots, Phase::Serves];
        all.into_iter().find(|phase| phase.text() == text)
    }

    fn enter(&self, phase: Phase) -> Result<(), Failure> {
        self.note.write(phase.text())
    }

    /// Removes the local state file.
    pub fn forget(&self) -> Result<(), Failure> {
        self.note.remove()
    }

    fn words(&self) -> Result<BTreeMap<String, Word>, Failure> {
        let words = peers::words(&self.attribute)?.into_iter();
        Ok(words.filter_map(|(node, word)| Some((node, Word::read(&word)?))).collect())
    }

    /// Publishes the state if it has changed. A serving node appends its member list.
    fn say(&self, word: Word) -> Result<(), Failure> {
        let mut text = word.text().to_owned();
        if word == Word::Serves {
            text = [vec![text], self.members()?].concat().join(",");
        }
        if peers::words(&self.attribute)?.get(&self.call.node()) == Some(&text) {
            return Ok(());
        }
        peers::say(&self.attribute, &text)
    }

    /// Withdraws the published state. Errors are ignored, so that the server is stopped anyway.
    pub fn fall_silent(&self) {
        peers::not_needed(peers::unsay_soon(self.call, &self.attribute));
    }

    fn nodes(&self) -> Result<Vec<String>, Failure> {
        let Some(nodes) = self.call.text("nodes") else { return peers::nodes() };
        Ok(nodes.split([',', ' ']).filter(|node| !node.is_empty()).map(str::to_owned).collect())
    }

    /// Whether the RabbitMQ cluster has two brokers, and is not about to get more.
    pub fn has_two_brokers(&self) -> bool {
        let is_pair = |names: Result<Vec<String>, Failure>| names.is_ok_and(|all| all.len() == 2);
        is_pair(self.members()) && is_pair(self.nodes())
    }

    /// Starts the server when it is known which cluster it belongs to.
    pub fn launch(&self) -> Result<Launch, Failure> {
        // A node that wrongly looks empty would be removed from the cluster, along with the queues that only it has.
        self.server.mark().check_disk()?;
        let me = self.call.node();
        let members = self.members()?;
        if members.is_empty() {
            self.server.check_name()?;
        }
        let is_blank = self.is_blank(&members)?;
        let (word, phase, peers) = if members.is_empty() || is_blank {
            self.say(Word::Empty)?;
            let mut words = self.words()?;
            words.insert(me.clone(), Word::Empty);
            match course(&me, &self.nodes()?, &words) {
                Course::Found => {
                    self.server.mark().remove()?;
                    (Word::Founds, Phase::Boots, vec![me])
                }
                Course::Join(peers) => {
                    if is_blank {
                        self.move_aside(&peers)?;
                    }
                    self.leave_old_place()?;
                    self.server.mark().write(Known::Joins)?;
                    (Word::Member, Phase::Joins, peers)
                }
                Course::Expect => return Ok(Launch::Soon),
                Course::Wait(reason) => return Ok(Launch::Later(reason)),
            }
        } else {
            self.check_is_no_stranger(&members)?;
            (Word::Member, Phase::Boots, vec![me])
        };
        self.say(word)?;
        self.enter(phase)?;
        Ok(Launch::Done(self.server.start(&peers)?))
    }

    /// The cluster's members, or none if the node has no data. Until Khepri has been queried, all possible members.
    fn members(&self) -> Result<Vec<String>, Failure> {
        let database = self.server.database();
        let members = database.members()?;
        if members.is_empty() && database.is_khepri() {
            return Ok(self.nodes()?.iter().map(|node| Server::name_on(node)).collect());
        }
        Ok(members)
    }

    /// Queries and saves Khepri's member list, which costs a second of CPU time.
    fn list_members(&self) -> Result<(), Failure> {
        let database = self.server.database();
        if !database.is_khepri() {
            return Ok(());
        }
        let mut tool = Server::tool("rabbitmqctl");
        tool.args(["-q", "eval", "rabbit_nodes:list_members()."]);
        let said = done(&mut tool, self.call.time_left())?;
        let listed = said.rsplit_once('[').map(|(_, members)| format!("[{members}"));
        let listed = listed.ok_or_else(|| {
            Failure::generic(format!(
                "could not read RabbitMQ's member list from this output: {said}"
            ))
        })?;
        database.list(&listed).map_err(|error| Failure::generic(error.to_string()))
    }

    /// Refreshes Khepri's member list if a serving node is missing from it.
    fn list_newcomers(&self) -> Result<(), Failure> {
        if !self.server.database().is_khepri() {
            return Ok(());
        }
        let listed = self.server.database().members()?;
        let mut words = self.words()?.into_iter();
        let is_new = |node: &str| !listed.contains(&Server::name_on(node));
        let has_news =
            listed.is_empty() || words.any(|(node, word)| word == Word::Serves && is_new(&node));
        if has_news { self.list_members() } else { Ok(()) }
    }

    /// Starts the server and waits until it responds or is known to be waiting for other brokers.
    pub fn start(&self) -> Result<(), Failure> {
        let begun = Instant::now();
        self.enter(Phase::Waits)?;
        let mut child = None;
        while self.server.answer()? != Answer::Serves {
            let missing = match &mut child {
                Some(child) => {
                    self.check_lives(child)?;
                    self.missing().unwrap_or_default()
                }
                None => match self.launch()? {
                    Launch::Done(launched) => {
                        child = Some(launched);
                        None
                    }
                    Launch::Soon => None,
                    Launch::Later(reason) => Some(reason),
                },
            };
            if let Some(reason) = missing.filter(|_| begun.elapsed() >= OTHERS) {
                eprintln!("RabbitMQ is waiting for other brokers: {reason}");
                return Ok(());
            }
            if self.call.time_left().is_zero() {
                return Err(Failure::generic(
                    "the RabbitMQ server did not answer within the start timeout",
                ));
            }
            thread::sleep(LOOK);
        }
        self.keep()
    }

    fn check_lives(&self, child: &mut Child) -> Result<(), Failure> {
        match child.try_wait() {
            Ok(Some(how)) => {
                let log = self.call.needed("log")?;
                Err(Failure::generic(format!("the RabbitMQ server exited, {how}: see {log}")))
            }
            _ => Ok(()),
        }
    }

    /// Names the members that are not started, if no broker is serving. No broker can then start without those that
    /// stopped last.
    fn missing(&self) -> Result<Option<String>, Failure> {
        let words = self.words()?;
        if words.values().any(|word| *word == Word::Serves) {
            return Ok(None);
        }
        let started: Vec<String> = words.into_keys().collect();
        let missing = unknown(&self.members()?, &started);
        Ok((!missing.is_empty()).then(|| format!("{} is not started", missing.join(", "))))
    }

    /// Maintenance while the server is serving: publishes the state and removes members that have left the cluster.
    pub fn keep(&self) -> Result<(), Failure> {
        let (phase, mark) = (self.phase(), self.server.mark());
        if phase != Some(Phase::Serves) {
            self.server.check_place()?;
        }
        // A marker that cannot be read or written must not stop a working server.
        let mut known = mark.read().unwrap_or_default();
        if phase == Some(Phase::Joins) || known == Some(Known::Joins) {
            self.list_members()?;
            self.check_has_joined()?;
            known = Some(Known::Grows);
        } else {
            // After a full outage, this node may have started before the others.
            if let (Ok(members), Ok(_)) = (self.members(), self.words()) {
                self.check_is_no_stranger(&members)?;
            }
            let is_known = phase == Some(Phase::Serves);
            peers::not_needed(if is_known { self.list_newcomers() } else { self.list_members() });
        }
        peers::not_needed(mark.write(known.unwrap_or(Known::Served)));
        if known == Some(Known::Grows) {
            peers::not_needed(copies::begin(self.call));
        }
        if phase != Some(Phase::Serves) {
            self.enter(Phase::Serves)?;
        }
        if let Err(error) = self.server.database().remember() {
            eprintln!("could not save a copy of RabbitMQ's member list: {error}");
        }
        peers::not_needed(self.say(Word::Serves).and_then(|()| self.forget_the_removed()));
        Ok(())
    }

    /// Removes members that are no longer cluster nodes. Only the first serving node does this.
    fn forget_the_removed(&self) -> Result<(), Failure> {
        let serving = self.words()?.into_iter().find(|(_, word)| *word == Word::Serves);
        if serving.is_some_and(|(first, _)| first != self.call.node()) {
            return Ok(());
        }
        let strangers = strangers(&self.members()?, &peers::nodes()?);
        for gone in &strangers {
            eprintln!("{gone} is no longer a cluster node; removing it from RabbitMQ");
            let mut tool = Server::tool("rabbitmqctl");
            done(tool.args(["forget_cluster_node", gone]), self.call.time_left())?;
        }
        if strangers.is_empty() { Ok(()) } else { self.list_members() }
    }

    /// Explains why a running server is not listening.
    ///
    /// # Errors
    /// If that has lasted too long.
    pub fn check_patience(&self) -> Result<String, Failure> {
        if !matches!(self.phase(), Some(Phase::Boots | Phase::Joins)) {
            peers::not_needed(self.say(Word::Member));
            self.enter(Phase::Boots)?;
            let why = "the RabbitMQ server no longer accepts connections: it may be partitioned \
                 from the other brokers";
            return Ok(why.to_owned());
        }
        let since = self.note.written()?;
        if since.elapsed().unwrap_or_default() >= SILENCE {
            return Err(Failure::generic(
                "the RabbitMQ server is running but has not accepted connections for an hour",
            ));
        }
        let missing = self.missing().unwrap_or_default();
        Ok(missing.map_or_else(
            || "the RabbitMQ server does not accept connections yet".to_owned(),
            |missing| format!("the RabbitMQ server is waiting for other brokers: {missing}"),
        ))
    }
}

/// The result of a launch attempt.
pub enum Launch {
    /// The server is started.
    Done(Child),
    /// Another node is bootstrapping the cluster.
    Soon,
    /// The node may have to wait for a long time, for this reason.
    Later(String),
}
