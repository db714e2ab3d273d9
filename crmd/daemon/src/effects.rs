//! Carries out what the node wants done, in order.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::process::ExitCode;
use std::sync::Arc;

use rota_ids::NodeId;
use rota_lookout::Lookout;
use rota_membership::Report;
use rota_membership_net::{Handle, PeerAddresses};
use rota_node::entry::Member;
use rota_node::links::on;
use rota_node::{Effect, Event, Followed, Logged, Node, RequestId, Story, Told};
use rota_settings::{Directory, Roster, Settings};
use rota_store::Store;
use tokio::sync::oneshot;

use crate::agents::Agents;
use crate::consistency::{self, Digester};
use crate::devices::Devices;
use crate::ears::Port;
use crate::gone_on::GoneOn;
use crate::keys::Keys;
use crate::node_loop::{Input, Inputs};
use crate::peers::Peers;
use crate::planner::Planner;
use crate::reach::Reach;
use crate::roll_call::RollCall;
use crate::room::Room;
use crate::watchdog::{self, Watchdog};
use crate::{life, older};

/// The exit code of a node that must not go on: its supervisor may start it anew.
const MUST_NOT_GO_ON: u8 = 100;

/// Whether the loop goes on.
pub enum Flow {
    /// It does.
    GoOn,
    /// It ends.
    End(ExitCode),
}

/// The edges of the world.
pub struct Effects {
    /// Agents on this host.
    pub agents: Agents,
    /// Fence devices.
    pub devices: Devices,
    /// Who is in their network.
    pub roll_call: RollCall,
    /// Where plans are made.
    pub planner: Planner,
    /// Where state digests are computed.
    pub digester: Digester,
    /// Who could fence whom.
    pub reach: Reach,
    /// Hosts that the cluster has gone on without.
    pub gone_on: GoneOn,
    /// Room for the log.
    pub room: Room,
    /// The other nodes.
    pub peers: Arc<Peers>,
    /// Heartbeats.
    pub heart: Handle,
    /// Where what this host has done is told.
    pub inputs: Inputs,
    /// The addresses on which this host is reached now.
    pub listening: RefCell<Vec<SocketAddr>>,
    /// Who listens there to peers and newcomers.
    pub ears: Port,
    /// This host's keys.
    pub keys: Arc<Keys>,
    /// Who tells others of what happens.
    pub lookout: Lookout,
    /// This host's watchdog.
    pub watchdog: RefCell<Watchdog>,
    /// This host's files.
    pub directory: Directory,
    /// This host's settings.
    pub settings: Settings,
}

impl Effects {
    /// What the edges themselves must know of an event.
    pub fn notice(&self, event: &Event) {
        if let Event::Membership(report) = event {
            match report {
                Report::BestLinkChanged { peer, link } => self.peers.use_link(*peer, *link),
                Report::PeerHeard { peer, incarnation, birth } => {
                    tracing::info!(%peer, %incarnation, ?birth, "heard");
                }
                Report::PeerLost { peer, silent_for, reason, .. } => {
                    tracing::warn!(%peer, ?silent_for, ?reason, "lost");
                }
                Report::PeerLeft { peer, .. } => tracing::info!(%peer, "said goodbye"),
                Report::PeerAbsent { peer } => tracing::warn!(%peer, "was not heard at all"),
                Report::LinkChanged { peer, link, state } => {
                    tracing::info!(%peer, %link, ?state, "link");
                    self.peers.note_link(*peer, *link, *state);
                }
                Report::Overslept { by } => tracing::warn!(?by, "was not scheduled in time"),
                Report::StillTalking(_)
                | Report::Quiet(_)
                | Report::HearingChanged(_)
                | Report::Departed => {}
            }
        }
    }

    /// Carries an effect out.
    pub fn carry_out(
        &self,
        effect: Effect,
        asked: &mut BTreeMap<RequestId, oneshot::Sender<Told>>,
    ) -> Flow {
        match effect {
            Effect::Raft { to, message } => self.peers.send_raft(to, message),
            Effect::Peer { to, message } => self.peers.send(to, &message),
            Effect::RunAgent { run, op } => self.agents.run(run, *op),
            Effect::CancelAgent(run) => self.agents.cancel(run),
            Effect::ForgetRun(run) => self.agents.forget(run),
            Effect::Plan(job) => self.planner.ask(job),
            Effect::Digest(job) => self.digester.submit(job),
            Effect::Diverged(diverged) => consistency::record(&self.settings.state_dir, diverged),
            Effect::RunDevice(order) => self.devices.run(*order),
            Effect::CancelDevice(attempt) => self.devices.cancel(attempt),
            Effect::RollCall { race, rival, devices } => self.roll_call.call(race, rival, &devices),
            Effect::Tell { request, told } => {
                if let Some(answer) = asked.remove(&request) {
                    // The client may have gone away meanwhile.
                    let _ = answer.send(told);
                }
            }
            Effect::Roster(members) => self.meet(&members),
            Effect::Keys(change) => {
                if let Err(error) = self.keys.follow(&change, &self.heart) {
                    tracing::error!("the new keys cannot be taken: {error:#}");
                }
            }
            Effect::TryLinks(trial) => {
                let (number, refused) = (trial.number, self.refuses(&trial));
                let followed = Followed::Links { number, refused };
                self.inputs.send(Input::Event(Event::Followed(followed)));
            }
            Effect::KeepLevel(level) => older::keep_level(&self.settings.state_dir, level),
            Effect::LostAfter(time) => self.retime(time),
            Effect::Prefer(priorities) => self.prefer(priorities),
            Effect::LinkMode(mode) => self.peers.use_mode(mode),
            Effect::Named(name) => self.keep_name(&name),
            Effect::Remember(memory) => self.remember(&memory),
            Effect::FeedWatchdog { timeout_s, until } => {
                if let Some(shown) = self.watchdog.borrow_mut().feed(timeout_s, until) {
                    self.inputs.send(Input::Event(Event::Followed(Followed::Watchdog(shown))));
                }
            }
            Effect::StopWatchdog => self.watchdog.borrow_mut().stop(),
            Effect::ResetHost => watchdog::reset_host(&self.settings),
            Effect::Depart => {
                tracing::info!("leaving");
                if let Err(error) = self.heart.leave() {
                    tracing::error!(%error, "goodbye could not be said");
                    return Flow::End(ExitCode::FAILURE);
                }
            }
            Effect::Die(why) => {
                tracing::error!("{why}");
                return Flow::End(ExitCode::from(MUST_NOT_GO_ON));
            }
            Effect::Tale(story) => tell(&story),
            Effect::Log(logged) => {
                if let Logged::Planned { plan, .. } = &logged {
                    self.planner.told(plan);
                }
                self.lookout.see(logged);
            }
        }
        Flow::GoOn
    }

    fn meet(&self, members: &[Member]) {
        if members.is_empty() {
            // A newcomer knows its peers from the join until the log tells it more.
            return;
        }
        if let Some(own) = members.iter().find(|member| member.id == self.settings.node_id) {
            self.listen_on(&own.links);
        }
        let others = members.iter().filter(|member| member.id != self.settings.node_id);
        let others = others.take(rota_membership::NODES_MAX - 1);
        let addresses: Vec<PeerAddresses> = others
            .map(|member| PeerAddresses {
                peer: member.id,
                addresses: (0..member.links.len()).map(|link| on(&member.links, link)).collect(),
            })
            .collect();
        if let Err(error) = self.heart.configure(addresses) {
            tracing::error!(%error, "peers cannot be listened to");
        }
        self.peers.meet(members);
        let of_port = |node: &Node<Store>, effects: &Self| effects.ears.meet(node.state());
        self.inputs.send(Input::Look(Box::new(of_port)));
        let members = members
            .iter()
            .map(|member| rota_settings::Member {
                node_id: member.id,
                name: member.name.to_string(),
                links: member.links.clone(),
            })
            .collect();
        if let Err(error) = self.directory.write_roster(&Roster { members }) {
            tracing::error!(%error, "the list of nodes cannot be kept");
        }
    }

    fn remember(&self, memory: &[u8]) {
        let path = self.settings.run_dir.join("memory");
        if let Err(error) = life::replace(&path, memory) {
            // What is missing is looked for; what is old would be believed.
            let _ = std::fs::remove_file(&path);
            tracing::error!("what a restarted daemon must know cannot be kept: {error:#}");
        }
    }

    /// All goodbyes are said; what the daemon ends with.
    pub fn departed(&self) -> ExitCode {
        life::has_left(&self.settings.run_dir);
        self.room.exit_code()
    }

    /// This node's number.
    pub fn me(&self) -> NodeId {
        self.settings.node_id
    }
}

fn tell(story: &Story) {
    match story {
        Story::Stuck { .. } | Story::PlanRefused { .. } | Story::QuorumLost => {
            tracing::error!("{story}");
        }
        Story::Fencing { .. }
        | Story::NotFollowing { .. }
        | Story::NobodyFollows
        | Story::VotesAlone { .. }
        | Story::LeftOut { .. }
        | Story::OtherMemory { .. }
        | Story::MemoryLost { .. }
        | Story::Refused { .. }
        | Story::Proven { .. }
        | Story::PlanIsSlow { .. }
        | Story::Ended { unexpected: true, .. } => {
            tracing::warn!("{story}");
        }
        Story::Leader { .. }
        | Story::InCharge { .. }
        | Story::View { .. }
        | Story::Planned { .. }
        | Story::Finished { .. }
        | Story::Ordered { .. }
        | Story::Ended { unexpected: false, .. }
        | Story::StaysFor { .. }
        | Story::QuorumBack => tracing::info!("{story}"),
    }
}
