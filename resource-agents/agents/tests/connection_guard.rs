//! Tests `ocf:rota:connection-guard` with real connections.

use std::io::{self, ErrorKind, Read as _};
use std::net::{TcpListener, TcpStream, UdpSocket};
use std::time::Duration;

use rota_test_programs::write_program;

use crate::hosts::{Host, create_hosts};

/// The agent's instance on the node `a`.
struct Guard<'a>(&'a Host, tempfile::TempDir);

impl Guard<'_> {
    fn call(&self, action: &str, more: &[(&str, &str)]) -> i32 {
        let directory = self.1.path().to_str().unwrap();
        let recorder = format!("#!/bin/sh\nprintf '%s\\n' \"$*\" >>{directory}/updates\n");
        write_program(&self.1.path().join("attrd_updater"), &recorder);
        let search = format!("{directory}:/usr/sbin:/usr/bin:/sbin:/bin");
        let common = [
            ("PATH", search.as_str()),
            ("HA_RSCTMP", directory),
            ("address_map", "a:10.0.0.1;b:10.0.0.2"),
            ("CRM_meta_on_node", "a"),
        ];
        self.0.run_agent("connection-guard", action, &[&common, more].concat()).code
    }

    fn notify(&self, action: &str) {
        let nodes = format!("CRM_meta_notify_{action}_uname");
        let event = [
            ("CRM_meta_notify_type", "post"),
            ("CRM_meta_notify_operation", action),
            (&nodes, "b "),
        ];
        assert_eq!(self.call("notify", &event), 0);
    }
}

fn connect(host: &Host, to: &str) -> io::Result<TcpStream> {
    host.in_namespace(|| TcpStream::connect_timeout(&to.parse().unwrap(), Duration::from_secs(10)))
}

fn listen(host: &Host, port: u16) -> TcpListener {
    host.in_namespace(|| TcpListener::bind(("0.0.0.0", port)).unwrap())
}

fn is_open(mut stream: &TcpStream) -> bool {
    stream.set_nonblocking(true).unwrap();
    stream.read(&mut [0]).is_err_and(|error| error.kind() == ErrorKind::WouldBlock)
}

#[test]
fn only_service_connections_with_a_lost_node_are_closed() {
    let Some([a, b, c]) = create_hosts() else { return };
    let guard = Guard(&a, tempfile::tempdir().unwrap());
    let listeners = [listen(&a, 3306), listen(&b, 5672), listen(&b, 7610), listen(&c, 5672)];
    let _client = connect(&b, "10.0.0.1:3306").unwrap();
    let incoming = listeners[0].accept().unwrap().0;
    let [broker, cluster, other] =
        ["10.0.0.2:5672", "10.0.0.2:7610", "10.0.0.3:5672"].map(|to| connect(&a, to).unwrap());
    let open = || [&incoming, &broker, &cluster, &other].map(is_open);
    assert_eq!(["monitor", "start", "monitor"].map(|action| guard.call(action, &[])), [7, 0, 0]);

    guard.notify("stop");
    b.in_namespace(|| std::fs::write("/proc/sys/net/ipv4/icmp_echo_ignore_all", "1").unwrap());
    guard.notify("stop");
    assert_eq!(open(), [true; 4], "a node in standby keeps its connections");

    b.run_ip("link set eth0 down");
    guard.notify("stop");
    assert_eq!(open(), [false, false, true, true]);
}

#[test]
fn a_node_without_its_link_closes_its_own_ends() {
    let Some([a, b]) = create_hosts() else { return };
    let guard = Guard(&a, tempfile::tempdir().unwrap());
    let _listeners = [listen(&b, 5672), listen(&b, 7610), listen(&a, 5672)];
    a.run_ip("link set lo up");
    let streams =
        ["10.0.0.2:5672", "10.0.0.2:7610", "10.0.0.1:5672"].map(|to| connect(&a, to).unwrap());
    assert_eq!(guard.call("start", &[]), 0);
    a.run_ip("link set eth0 down");
    assert_eq!(guard.call("monitor", &[]), 1);
    assert_eq!(streams.each_ref().map(is_open), [false, true, true]);
    connect(&a, "10.0.0.1:5672").unwrap();
}

#[test]
fn new_connections_are_refused_until_the_node_returns() {
    let Some([a, b]) = create_hosts() else { return };
    let (guard, _listener) = (Guard(&a, tempfile::tempdir().unwrap()), listen(&b, 5672));
    let receiver = a.in_namespace(|| UdpSocket::bind("10.0.0.1:9").unwrap());
    receiver.set_read_timeout(Some(Duration::from_secs(10))).unwrap();
    let send_packet = || {
        b.in_namespace(|| {
            UdpSocket::bind("0.0.0.0:0").unwrap().send_to(b"x", "10.0.0.1:9").unwrap()
        });
        receiver.recv(&mut [0]).unwrap();
    };
    let endings: [&dyn Fn(); 3] =
        [&send_packet, &|| guard.notify("start"), &|| assert_eq!(guard.call("stop", &[]), 0)];
    assert_eq!(guard.call("start", &[]), 0);
    for end_refusal in endings {
        b.run_ip("address del 10.0.0.2/24 dev eth0");
        guard.notify("stop");
        for _ in 0..2 {
            assert_eq!(
                connect(&a, "10.0.0.2:5672").unwrap_err().kind(),
                ErrorKind::ConnectionRefused
            );
            assert_eq!(guard.call("monitor", &[]), 0);
        }
        a.run_ip("neighbour flush all");
        b.run_ip("address add 10.0.0.2/24 dev eth0");
        end_refusal();
        connect(&a, "10.0.0.2:5672").unwrap();
    }
}

#[test]
fn the_guard_rejects_cluster_ports_and_fails_without_its_link() {
    let Some([a]) = create_hosts() else { return };
    let guard = Guard(&a, tempfile::tempdir().unwrap());
    for invalid in
        [("ports", "5672,7610"), ("ports", "x"), ("ports", ","), ("address_map", "a:::1")]
    {
        assert_eq!(guard.call("start", &[invalid]), 6, "{invalid:?}");
    }
    assert_eq!(guard.call("start", &[]), 0);
    a.run_ip("link set eth0 down");
    assert_eq!(["monitor", "stop", "start"].map(|action| guard.call(action, &[])), [1, 0, 1]);
}

#[test]
fn only_a_lost_link_sets_the_node_attribute() {
    let Some([a]) = create_hosts() else { return };
    let guard = Guard(&a, tempfile::tempdir().unwrap());
    let is_set = || {
        let updates = std::fs::read_to_string(guard.1.path().join("updates")).unwrap();
        updates.lines().last() == Some("-n tested-link-down -U true")
    };
    assert_eq!((guard.call("start", &[]), is_set()), (0, false));
    a.run_ip("link set eth0 down");
    assert_eq!((guard.call("monitor", &[]), is_set()), (1, true));
    assert_eq!((guard.call("stop", &[]), is_set()), (0, true));

    a.run_ip("link set eth0 up");
    write_program(&guard.1.path().join("nft"), "#!/bin/sh\nexit 1\n");
    // The kernel reports the carrier up to a second later.
    std::thread::sleep(Duration::from_secs(2));
    assert_eq!((guard.call("start", &[]), is_set()), (1, false));
}

#[test]
fn the_link_may_be_a_tunnel() {
    let Some([host]) = create_hosts() else { return };
    let _tunnel = host.add_tunnel();
    let guard = Guard(&host, tempfile::tempdir().unwrap());
    let on_tunnel = [("address_map", "a:10.0.2.1;b:10.0.2.2")];
    assert_eq!(["start", "monitor"].map(|action| guard.call(action, &on_tunnel)), [0, 0]);
    host.run_ip("link set tun0 down");
    assert_eq!(guard.call("monitor", &on_tunnel), 1);
}
