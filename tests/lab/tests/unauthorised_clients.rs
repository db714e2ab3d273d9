//! An unauthorised client, remote or local, causes no outage, no log entry and little memory use.

use std::net::{SocketAddr, TcpStream};
use std::time::{Duration, Instant};

use nix::sys::resource::{Resource, getrlimit, setrlimit};
use rota_lab::{BootstrapOptions, HEARTBEAT_PORT, Host, Lab};
use rota_rpc::join::join_client::JoinClient;
use rota_rpc::join::{JoinReply, JoinRequest};
use rota_rpc::peer::envelope::Body;
use rota_rpc::peer::peer_client::PeerClient;
use rota_rpc::peer::{Envelope, LinksRequest};
use rota_settings::{ANY_MEMBER, CertificateAuthority, SECRET_LEN};
use rota_types::NodeId;
use tokio::task::JoinSet;
use tonic::transport::{Certificate, Channel, ClientTlsConfig, Endpoint, Identity};
use tonic::{Code, Request};

use crate::common::fixture;
use crate::common::fixture::{ClusterFixture, read_number};
use crate::common::skip::should_skip;

const CONNECTIONS: usize = 2_000;
const JOIN_REQUESTS: usize = 10_000;
const ENDLESS_REQUESTS: usize = 120;

/// The permitted growth in kB of the daemon's peak memory, its store and its log.
const GROWTH_MAX: [u64; 3] = [64 << 10, 256, 64];

const SECRET: &str = "S3cr3tXYZ42";

/// A daemon as an attacker knows it: the authority's certificate is no secret.
#[derive(Clone)]
struct TargetDaemon {
    address: SocketAddr,
    ca_pem: String,
}

impl TargetDaemon {
    async fn connect(&self, identity: Option<Identity>) -> Option<Channel> {
        let tls = ClientTlsConfig::new().ca_certificate(Certificate::from_pem(&self.ca_pem));
        let tls = identity.into_iter().fold(tls.domain_name(ANY_MEMBER), ClientTlsConfig::identity);
        let endpoint = Endpoint::from_shared(format!("https://{}", self.address)).ok()?;
        endpoint.tls_config(tls).ok()?.connect().await.ok()
    }

    fn flood_connections(&self) {
        let open = |_| TcpStream::connect(self.address).expect("a connection");
        let held: Vec<TcpStream> = (0..CONNECTIONS).map(open).collect();
        std::thread::sleep(Duration::from_secs(3));
        drop(held);
    }

    /// Each is well-formed, and refused for its secret; every hundredth is of 4 MB.
    async fn flood_join_requests(self) {
        let mut refused = 0;
        for round in 0..JOIN_REQUESTS / 100 {
            let mut client = JoinClient::new(self.connect(None).await.expect("the port answers"));
            for name in (0..100).map(|n| if n < 99 { 8 } else { 4 << 20 }).map(|n| "n".repeat(n)) {
                let secret = vec![round as u8; SECRET_LEN];
                let request = JoinRequest { name, secret, ..JoinRequest::default() };
                let answer = client.join(request).await.expect_err("it was let in");
                refused += usize::from(answer.code() == Code::PermissionDenied);
            }
        }
        assert_eq!(refused, JOIN_REQUESTS - JOIN_REQUESTS / 100, "they did not reach the door");
    }

    /// Endless requests to the join and peer services. The daemon must end each.
    async fn send_endless_requests(self) {
        let mut all = JoinSet::new();
        for number in 0..ENDLESS_REQUESTS {
            let line = self.connect(None).await.expect("the port answers");
            all.spawn(async move {
                if number % 2 == 0 {
                    let envelope = Envelope {
                        from: 2,
                        body: Some(Body::Raft(vec![0; 1 << 20])),
                        ..Envelope::default()
                    };
                    let envelopes = tokio_stream::iter(std::iter::repeat(envelope));
                    return PeerClient::new(line).deliver(envelopes).await.is_err();
                }
                let piece = JoinRequest { csr: vec![0; 60_000], ..JoinRequest::default() };
                let pieces = Request::new(tokio_stream::iter(std::iter::repeat(piece)));
                let mut client = tonic::client::Grpc::new(line);
                let path = "/rota.join.v1.Join/Join".parse().expect("a path");
                let codec = tonic_prost::ProstCodec::<JoinRequest, JoinReply>::default();
                client.ready().await.is_err()
                    || client.client_streaming(pieces, path, codec).await.is_err()
            });
        }
        let ended = tokio::time::timeout(fixture::WAIT_TIMEOUT, all.join_all()).await;
        assert_eq!(ended.expect("they go on for ever"), [true; ENDLESS_REQUESTS]);
    }

    /// Whether the peer service accepts this identity.
    async fn accepts_identity(&self, identity: Identity) -> bool {
        let Some(line) = self.connect(Some(identity)).await else { return false };
        PeerClient::new(line).links(LinksRequest {}).await.is_ok()
    }
}

fn identity(host: &Host) -> Identity {
    let file = |name: &str| host.sh(&format!("cat /etc/rota/{name}")).expect(name);
    Identity::from_pem(file("node.pem"), file("node.key"))
}

fn memory_and_disk_usage(fixture: &ClusterFixture<'_>, host: &Host) -> [u64; 3] {
    let size = |path: &str| read_number(host, &format!("du -sk --apparent-size {path} | cut -f1"));
    [
        fixture.daemon_status_value(host, "VmHWM"),
        size("/var/lib/rota/log"),
        size("/var/log/rota/rotad.log"),
    ]
}

fn run_as_client(lab: &Lab, attack: impl Future<Output = ()> + Send) {
    let runtime = || tokio::runtime::Builder::new_current_thread().enable_all().build();
    lab.as_client(|| runtime().expect("a runtime").block_on(attack)).expect("the attack");
}

fn assert_other_user_denied(fixture: &ClusterFixture<'_>, host: &Host) {
    let nobody = "setpriv --reuid=65534 --regid=65534 --clear-groups";
    let rota = "$(sed -n 's/^tools_dir = \"\\(.*\\)\"/\\1/p' /etc/rota/rotad.toml)/../rota";
    for line in
        ["status", "cluster cib", "cluster token", "stonith fence node2", "cluster keys rotate"]
    {
        let output = host.sh(&format!("{nobody} {rota} {line}")).expect_err(line).to_string();
        assert!(output.contains("only root and the group haclient"), "{output}");
    }
    assert!(fixture.run(host, "cluster cib").contains(SECRET));
    let places = "/etc/rota /var/lib/rota /run/rota /var/log/rota /proc/[0-9]*/environ";
    let search = format!("grep -rlsa -D skip -e {SECRET} -e 'PRIVATE KEY' {places} || true");
    assert_ne!(host.sh(&search).expect("grep"), "", "there is nothing to be found");
    assert_eq!(host.sh(&format!("{nobody} {search}")).expect("grep"), "");
    let keys =
        format!("{nobody} find /etc/rota /var/lib/rota -type f -readable 2>/dev/null || true");
    let readable = host.sh(&keys).expect("find");
    assert!(![".key", ".ring", ".redb"].iter().any(|kind| readable.contains(kind)), "{readable}");
}

#[test]
fn unauthorised_floods_cause_no_outage_no_log_entry_and_little_memory_use() {
    if should_skip() {
        return;
    }
    let (_, most) = getrlimit(Resource::RLIMIT_NOFILE).unwrap();
    setrlimit(Resource::RLIMIT_NOFILE, most, most).unwrap();
    let lab = Lab::start(4).unwrap();
    let fixture = ClusterFixture::start(&lab, BootstrapOptions::default());
    let (first, removed) = (fixture.host(1), identity(fixture.host(4)));
    fixture.run(fixture.host(4), "cluster stop");
    fixture.run(first, "stonith delete fence-node4");
    fixture.run(first, "cluster node remove node4");
    let device =
        "stonith create spare fence_rota_ipmi ip=10.10.9.99 username=u pcmk_host_list=node3";
    fixture.run(first, &format!("{device} password={SECRET} --disabled --force"));
    fixture.cluster.settle(first).unwrap();

    let host = fixture.vip_host();
    let address = ([10, 10, 0, 10 + host.number()], HEARTBEAT_PORT).into();
    let target = TargetDaemon { address, ca_pem: host.sh("cat /etc/rota/ca.pem").unwrap() };
    let foreign = CertificateAuthority::generate("lab").unwrap().issue(NodeId(2)).unwrap();
    let foreign = Identity::from_pem(foreign.certificate, foreign.key);
    let member = identity(fixture.host(usize::from(host.number()) % 3 + 1));
    let state = || {
        let processes = "cat /run/rotad-supervised.pid; pgrep -f '[r]ota-lab-tool names 7778'";
        let version = fixture.run(host, "cluster cib").lines().next().map(str::to_owned);
        (
            fixture.cluster.membership_id(host).unwrap(),
            version,
            host.sh(processes).unwrap(),
            lab.boot_counts(),
        )
    };
    let (before, at_first, from) = (state(), memory_and_disk_usage(&fixture, host), Instant::now());
    println!("kB of memory at its highest, store, log: {at_first:?}");
    let after = |description: &str| {
        let now = memory_and_disk_usage(&fixture, host);
        println!(
            "after {description}: {now:?}; the longest gap is {:?}",
            fixture.probe.outage_since(from)
        );
        assert_eq!(state(), before, "{description}");
        assert!((0..3).all(|at| now[at] <= at_first[at] + GROWTH_MAX[at]), "{description}");
    };
    lab.as_client(|| target.flood_connections()).unwrap();
    after("connections");
    run_as_client(&lab, target.clone().flood_join_requests());
    after("joins");
    run_as_client(&lab, target.clone().send_endless_requests());
    after("endless bodies");
    run_as_client(&lab, async {
        assert!(target.accepts_identity(member).await, "nobody at all is answered");
        for _ in 0..100 {
            assert!(!target.accepts_identity(foreign.clone()).await, "a foreign certificate");
            assert!(!target.accepts_identity(removed.clone()).await, "that of a removed node");
        }
    });
    after("certificates");
    assert_other_user_denied(&fixture, host);
    after("another user");
    fixture.probe.ensure_sole_responder(host.name(), from).unwrap();
}
