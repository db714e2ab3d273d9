//! A single-node cluster for testing how a node handles requests.

use rota_engine::entry::Member;

use rota_engine::state::ClusterState;
use rota_engine::{ClientRequest, Config, Input, Node, Now, Output, RequestId};
use rota_raft::{MemStore, Replica, StoreId};
use rota_types::{BootId, Incarnation, Moment, NodeId, StartId, WallTime};

pub const NOW: WallTime = WallTime(1_000_000);

pub fn incarnation(boot: u64) -> Incarnation {
    Incarnation { boot: BootId(boot), start: StartId(1) }
}

/// A cluster of one, which leads.
pub struct SingleNodeCluster {
    pub node: Node,
    pub now_ms: u64,
}

impl SingleNodeCluster {
    pub fn new() -> Self {
        let links = vec![([10, 0, 0, 1], 7610).into()];
        let member = Member { id: NodeId(1), name: "n1".into(), links };
        let state = ClusterState::bootstrap(
            "lab".into(),
            member,
            incarnation(1),
            NOW,
            rota_engine::level::LATEST,
        )
        .encode()
        .expect("a state has bytes");
        let config = rota_raft::Config::new(NodeId(1));
        let store: Box<dyn rota_raft::LogStore> = Box::new(MemStore::new(StoreId(1)));
        let replica = Replica::bootstrap(config, store, state).expect("an empty store");
        let config = Config {
            me: NodeId(1),
            name: "n1".into(),
            incarnation: incarnation(1),
            cluster: "lab".into(),
            memory: None,
        };
        let node = Node::new(config, replica, Now { moment: Moment::from_millis(0), wall: NOW });
        let mut alone = Self { node, now_ms: 0 };
        for _ in 0..200 {
            alone.step(Input::Tick);
        }
        assert!(alone.node.is_quorate(), "one of one leads");
        alone
    }

    pub fn step(&mut self, input: Input) -> Vec<Output> {
        self.now_ms += 50;
        let now = Now { moment: Moment::from_millis(self.now_ms), wall: NOW };
        self.node.handle(now, input).expect("it goes on");
        let mut outputs = self.node.take_outputs(now).expect("it goes on");
        while self.node.has_more_effects() {
            outputs.extend(self.node.take_outputs(now).expect("it goes on"));
        }
        outputs
    }

    pub fn last_log_index(&self) -> u64 {
        self.node.replica().last_index().0
    }

    /// Adds node 2 to the roster, because messages from unknown nodes are ignored.
    pub fn add_second_node(&mut self) {
        let digest = [2; 32];
        let expires = WallTime(NOW.0 + 60);
        let links = vec![([10, 0, 0, 2], 7610).into()];
        for ask in [
            ClientRequest::Token { digest, expires },
            ClientRequest::Admit { digest, name: "n2".into(), links, witness: false },
        ] {
            let request = RequestId(self.now_ms);
            self.step(Input::Request { id: request, request: ask.into() });
        }
        self.step(Input::Tick);
        assert!(self.node.member(NodeId(2)).is_some(), "it is admitted");
    }
}
