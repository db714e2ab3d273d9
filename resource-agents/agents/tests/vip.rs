//! Tests `ocf:rota:vip` in network namespaces.

use std::fs;
use std::io::Read as _;
use std::net::{IpAddr, SocketAddr, TcpListener, TcpStream};
use std::os::fd::AsRawFd as _;
use std::time::Duration;

use rota_test_programs::write_program;
use socket2::{Domain, Protocol, Socket, Type};

use crate::hosts::{Host, create_hosts};

const V4: &str = "10.0.0.100";
const V6: &str = "2001:db8::100";
const BOTH: (&str, &str) = ("ip", "10.0.0.100 2001:db8::100");
const SUCCESS: i32 = 0;
const FAILED: i32 = 1;
const STOPPED: i32 = 7;

fn run_vip(host: &Host, action: &str, parameters: &[(&str, &str)]) -> i32 {
    host.run_agent("vip", action, parameters).code
}

fn has_address(host: &Host, ip: &str) -> bool {
    host.run_ip("-brief address").contains(&format!(" {ip}/"))
}

/// Adds `eth1` on a separate link.
fn add_second_interface(host: &Host) {
    host.run_ip("link add eth1 type veth peer name far");
    host.run_ip("link set eth1 up");
    host.run_ip("link set far up");
}

/// A socket that receives all of a host's ARP frames.
fn arp_socket(host: &Host) -> Socket {
    let protocol = Protocol::from(i32::from(0x0806_u16.to_be()));
    let socket = host.in_namespace(|| Socket::new(Domain::PACKET, Type::RAW, Some(protocol)));
    let socket = socket.expect("a raw socket");
    socket.set_read_timeout(Some(Duration::from_secs(10))).expect("a limit");
    socket
}

/// Whether a connection succeeds before the first SYN retransmission, which takes a second.
fn can_connect(client: &Host, ip: &str, port: u16) -> bool {
    let endpoint = SocketAddr::new(ip.parse::<IpAddr>().expect("an address"), port);
    client
        .in_namespace(|| TcpStream::connect_timeout(&endpoint, Duration::from_millis(800)).is_ok())
}

#[test]
fn the_addresses_move_and_clients_follow_at_once() {
    let Some([one, two, client]) = create_hosts() else { return };
    let listeners =
        [&one, &two].map(|host| host.in_namespace(|| TcpListener::bind("[::]:0").unwrap()));
    let [old, new] = listeners.each_ref().map(|listener| listener.local_addr().unwrap().port());

    assert_eq!(run_vip(&one, "start", &[BOTH]), SUCCESS);
    assert!(can_connect(&client, V4, old) && can_connect(&client, V6, old));
    assert_eq!(run_vip(&one, "stop", &[BOTH]), SUCCESS);
    // The client's neighbour cache still points to the first host.
    assert_eq!(run_vip(&two, "start", &[BOTH]), SUCCESS);
    assert!(can_connect(&client, V4, new) && can_connect(&client, V6, new));
}

#[test]
fn announcements_are_repeated_after_the_start() {
    let Some([host, neighbour]) = create_hosts() else { return };
    let mut socket = arp_socket(&neighbour);
    let quickly = [("ip", V4), ("arp_count", "4"), ("arp_interval", "1"), ("run_arping", "no")];
    assert_eq!(run_vip(&host, "start", &quickly), SUCCESS);
    let mut announcements = 0;
    // Each announcement is one ARP request and one reply.
    while announcements < 4 * 2 {
        let mut frame = [0; 64];
        socket.read_exact(&mut frame[..42]).expect("another announcement");
        announcements += usize::from(frame[28..32] == [10, 0, 0, 100]);
    }
}

#[test]
fn start_and_stop_can_be_repeated() {
    let Some([host]) = create_hosts() else { return };
    assert_eq!(run_vip(&host, "monitor", &[BOTH]), STOPPED);
    for _ in 0..2 {
        assert_eq!(run_vip(&host, "start", &[BOTH]), SUCCESS);
        assert_eq!(run_vip(&host, "monitor", &[BOTH]), SUCCESS);
    }
    for _ in 0..2 {
        assert_eq!(run_vip(&host, "stop", &[BOTH]), SUCCESS);
        assert_eq!(run_vip(&host, "monitor", &[BOTH]), STOPPED);
    }
    assert!(has_address(&host, "10.0.0.1") && has_address(&host, "2001:db8::1"));
}

#[test]
fn start_adds_all_addresses_or_none() {
    let Some([host, other]) = create_hosts() else { return };
    for (ip, reason) in [
        ("10.0.0.100 192.0.2.7", "192.0.2.7 is in no network of this host"),
        ("10.0.0.100 10.0.0.2", "the virtual IP 10.0.0.2 is in use by"),
        ("10.0.0.100 2001:db8::2", "the virtual IP 2001:db8::2 is in use by"),
    ] {
        let outcome = host.run_agent("vip", "start", &[("ip", ip)]);
        assert_eq!(outcome.code, FAILED, "{outcome:?}");
        assert!(outcome.reason.starts_with(reason), "{outcome:?}");
        assert!(!has_address(&host, V4), "{ip}");
    }
    // Duplicate address detection can be disabled.
    let anyway = [("ip", "10.0.0.2 2001:db8::2"), ("run_arping", "no"), ("nodad", "yes")];
    assert_eq!(run_vip(&host, "start", &anyway), SUCCESS);
    assert!(has_address(&other, "10.0.0.2"));
}

/// Fabrics with ARP suppression do so.
#[test]
fn arp_reply_on_behalf_of_a_dead_host_does_not_fail_the_start() {
    let Some([host, switch]) = create_hosts() else { return };
    let mut socket = arp_socket(&switch);
    let endpoint = switch.in_namespace(|| {
        let all =
            nix::ifaddrs::getifaddrs().unwrap().filter(|entry| entry.interface_name == "eth0");
        all.filter_map(|entry| entry.address?.as_link_addr().copied()).next().unwrap()
    });
    nix::sys::socket::bind(socket.as_raw_fd(), &endpoint).unwrap();
    let dead = [2, 0, 0, 0, 0, 9];
    let started = std::thread::spawn(move || {
        let mut frame = [0; 42];
        // Wait for the broadcast request for the address.
        while frame[..6] != [0xff; 6] || frame[38..] != [10, 0, 0, 100] {
            socket.read_exact(&mut frame).expect("a question");
        }
        let asker: [u8; 6] = frame[6..12].try_into().unwrap();
        let head = [0x08, 0x06, 0, 1, 8, 0, 6, 4, 0, 2];
        let answer = [&asker[..], &dead, &head, &dead, &[10, 0, 0, 100], &asker, &[0; 4]].concat();
        socket.send(&answer).unwrap();
        // A unicast request to the dead host shows that the agent received the reply.
        while frame[..6] != dead {
            socket.read_exact(&mut frame).expect("a question to the dead host");
        }
    });
    assert_eq!(run_vip(&host, "start", &[("ip", V4)]), SUCCESS);
    started.join().unwrap();
}

#[test]
fn monitor_detects_missing_address_wrong_interface_and_link_down() {
    let Some([host]) = create_hosts() else { return };
    add_second_interface(&host);
    let on_eth0 = [BOTH, ("nic", "eth0")];
    let check = |ip_args: &str, reason: &str| {
        assert_eq!(run_vip(&host, "start", &on_eth0), SUCCESS, "before {ip_args}");
        host.run_ip(ip_args);
        let outcome = host.run_agent("vip", "monitor", &on_eth0);
        assert_eq!((outcome.code, outcome.reason.as_str()), (FAILED, reason), "{ip_args}");
    };
    check(
        "address del 10.0.0.100/24 dev eth0",
        "the virtual IP 10.0.0.100 is missing from this host",
    );
    check(
        "address add 10.0.0.100/24 dev eth1",
        "the virtual IP 10.0.0.100 is on interface eth1, not on eth0",
    );
    check("link set eth0 down", "the virtual IP 2001:db8::100 is missing from this host");
    let v4_only = host.run_agent("vip", "monitor", &[("ip", V4)]);
    assert_eq!((v4_only.code, v4_only.reason.as_str()), (FAILED, "eth0 is down"));
    // The start fails on an interface that is down.
    assert_eq!(run_vip(&host, "stop", &[("ip", V4)]), SUCCESS);
    let start = host.run_agent("vip", "start", &[("ip", V4)]);
    assert_eq!((start.code, start.reason.as_str()), (FAILED, "eth0 is down"));
}

#[test]
fn stop_removes_the_address_from_any_interface_and_keeps_others() {
    let Some([host]) = create_hosts() else { return };
    add_second_interface(&host);
    host.in_namespace(|| {
        fs::write("/proc/sys/net/ipv4/conf/eth1/promote_secondaries", "0").unwrap()
    });
    host.run_ip("address add 10.9.0.100/24 dev eth1");
    host.run_ip("address add 10.9.0.101/24 dev eth1");
    // Real servers behind an LVS director have the address on loopback.
    host.run_ip("address add 10.9.0.100/32 dev lo");
    assert_eq!(run_vip(&host, "stop", &[("ip", "10.9.0.100"), ("nic", "eth0")]), SUCCESS);
    assert!(!host.run_ip("-brief address show dev eth1").contains("10.9.0.100/"));
    assert!(has_address(&host, "10.9.0.101"));
    assert!(host.run_ip("-brief address show dev lo").contains("10.9.0.100/"));
}

#[test]
fn stop_succeeds_with_an_invalid_address() {
    let Some([host]) = create_hosts() else { return };
    assert_eq!(run_vip(&host, "start", &[("ip", "10.0.0.300")]), 6);
    assert_eq!(run_vip(&host, "stop", &[("ip", "10.0.0.300")]), SUCCESS);
}

#[test]
fn failed_check_fails_the_monitor_or_lowers_the_score() {
    let Some([host, peer]) = create_hosts() else { return };
    peer.run_ip("address add fe80::2/64 dev eth0 nodad");
    host.run_ip("address add fe80::1/64 dev eth0 nodad");
    let directory = tempfile::tempdir().unwrap();
    let path = |name: &str| directory.path().join(name).display().to_string();
    let (track_file, score_file) = (path("complaints"), path("told"));
    let tool = path("attrd_updater");
    write_program(tool.as_ref(), &format!("#!/bin/sh\necho told \"$@\" >{score_file}\n"));
    let search = format!("{}:/usr/sbin:/usr/bin:/sbin:/bin", directory.path().display());

    assert_eq!(run_vip(&host, "start", &[("ip", V4)]), SUCCESS);
    let check = |parameter: (&str, &str), reason: &str, score: &str| {
        let outcome = host.run_agent("vip", "monitor", &[("ip", V4), parameter]);
        let code = if reason.is_empty() { SUCCESS } else { FAILED };
        assert_eq!((outcome.code, outcome.reason.as_str()), (code, reason), "{parameter:?}");
        let weighed = [
            ("ip", V4),
            parameter,
            ("track_weight", "20"),
            ("PATH", &search),
            ("HA_RSCTMP", &path("run")),
        ];
        assert_eq!(run_vip(&host, "monitor", &weighed), SUCCESS, "{parameter:?}");
        assert_eq!(
            fs::read_to_string(&score_file).unwrap(),
            format!("told -n track-tested --update={score}\n")
        );
    };
    check(("track_interface", "eth0 lo"), "", "100");
    check(("track_interface", "eth0 eth7"), "there is no interface eth7", "80");
    check(("track_route", "10.0.0.0/24 10.0.0.77"), "", "100");
    check(("track_route", "10.0.0.0/28"), "there is no route to 10.0.0.0/28", "80");
    check(("track_peer", "10.0.0.2 2001:db8::2 fe80::2%eth0"), "", "100");
    check(
        ("track_peer", "10.0.0.2 10.0.0.9"),
        "the tracked peer 10.0.0.9 has answered none of 3 pings",
        "80",
    );
    check(
        ("track_peer", "2001:db8::9"),
        "the tracked peer 2001:db8::9 has answered none of 3 pings",
        "80",
    );
    let no_way = "could not ping the tracked peer 192.0.2.1: Network is unreachable (os error 101)";
    check(("track_peer", "192.0.2.1"), no_way, "80");
    check(("track_script", "exit 0"), "", "100");
    check(("track_script", "echo no; exit 3"), "'echo no; exit 3': exit status: 3, no", "80");
    check(("track_file", &track_file), "", "100");
    fs::write(&track_file, "3\n").unwrap();
    check(("track_file", &track_file), &format!("{track_file} says 3"), "40");
    // A negative score would ban the address everywhere if all nodes had the same fault.
    fs::write(&track_file, "9\n").unwrap();
    check(("track_file", &track_file), &format!("{track_file} says 9"), "0");
}

#[test]
fn returning_node_gets_its_priority_after_the_preempt_delay() {
    let Some([host]) = create_hosts() else { return };
    let directory = tempfile::tempdir().unwrap();
    let path = |name: &str| directory.path().join(name).display().to_string();
    let (track_file, score_file, state_dir) = (path("complaints"), path("told"), path("run"));
    write_program(
        path("attrd_updater").as_ref(),
        &format!("#!/bin/sh\necho \"$3\" >{score_file}\n"),
    );
    let search = format!("{}:/usr/bin:/bin", directory.path().display());
    let name = nix::unistd::gethostname().unwrap().into_string().unwrap();
    let priority = format!("other:7 {name}:150");
    let score = |action: &str, delay: &str| {
        let own = [("priority", &*priority), ("preempt_delay", delay), ("track_file", &track_file)];
        let common = [("ip", V4), ("PATH", &search), ("HA_RSCTMP", &state_dir)];
        run_vip(&host, action, &[own, common].concat());
        fs::read_to_string(&score_file).unwrap().trim().trim_start_matches("--update=").to_owned()
    };
    assert_eq!(score("monitor", "1"), "0");
    std::thread::sleep(Duration::from_secs(1));
    assert_eq!(score("monitor", "3600"), "0");
    assert_eq!(score("monitor", "1"), "150");
    // Each fault restarts the delay.
    fs::write(&track_file, "1").unwrap();
    assert_eq!(score("monitor", "0"), "0");
    fs::remove_file(&track_file).unwrap();
    assert_eq!(score("monitor", "1"), "0");
    // The node that has the address gets its priority without the delay.
    assert_eq!(score("start", "3600"), "150");
    assert_eq!(score("monitor", "3600"), "150");
    let peers = ["router", "fe80::1", "10.0.0.0/24", "224.0.0.1", V4].map(|ip| ("track_peer", ip));
    for wrong in [("priority", "150"), ("preempt_delay", "5")].into_iter().chain(peers) {
        assert_eq!(run_vip(&host, "validate-all", &[("ip", V4), wrong]), 6, "{wrong:?}");
    }
}

#[test]
fn overlong_label_is_a_node_local_error() {
    let Some([host]) = create_hosts() else { return };
    let parameters = [("ip", V4), ("iflabel", "for-old-programs")];
    // Interface names differ between nodes, and code 6 would stop the address everywhere.
    assert_eq!(run_vip(&host, "start", &parameters), 2);
}

#[test]
fn checks_change_state_only_after_fall_failures_or_rise_passes() {
    let Some([host]) = create_hosts() else { return };
    let directory = tempfile::tempdir().unwrap();
    let path = |name: &str| directory.path().join(name).display().to_string();
    let (flag, score_file, state_dir) = (path("flag"), path("told"), path("run"));
    write_program(
        path("attrd_updater").as_ref(),
        &format!("#!/bin/sh\necho \"$3\" >{score_file}\n"),
    );
    let search = format!("{}:/usr/bin:/bin", directory.path().display());
    let call = |action: &str, result: char, more: &[(&str, &str)]| {
        fs::write(&flag, result.to_string()).unwrap();
        let common =
            [("ip", V4), ("PATH", &search), ("HA_RSCTMP", &state_dir), ("track_file", &flag)];
        run_vip(&host, action, &[&common, more].concat())
    };
    let fall = [("track_fall", "2")];
    assert_eq!([call("start", '1', &fall), call("start", '0', &fall)], [1, 0]);
    let codes: Vec<i32> = "10110".chars().map(|result| call("monitor", result, &fall)).collect();
    assert_eq!(codes, [0, 0, 0, 1, 0]);

    let weighted = [("track_fall", "2"), ("track_rise", "3"), ("track_weight", "40")];
    let score = |result| {
        assert_eq!(call("monitor", result, &weighted), 0);
        fs::read_to_string(&score_file).unwrap().trim().trim_start_matches("--update=").to_owned()
    };
    let scores: Vec<String> = "11001000".chars().map(score).collect();
    assert_eq!(scores, ["100", "60", "60", "60", "60", "60", "60", "100"]);
    assert_eq!(call("validate-all", '0', &[("track_rise", "2")]), 6);
}

#[test]
fn a_stop_drains_open_connections_and_delays_new_ones() {
    use std::io::{ErrorKind, Read as _, Write as _};
    use std::net::{SocketAddr, TcpListener, TcpStream};
    use std::time::Duration;

    let Some([host, client]) = create_hosts() else { return };
    for ip in ["10.0.0.100", "2001:db8::100"] {
        let parameters = [("ip", ip), ("drain", "600"), ("drain_ports", "80,443")];
        assert_eq!(run_vip(&host, "start", &parameters), 0);
        let address = SocketAddr::new(ip.parse().unwrap(), 80);
        let listener = host.in_namespace(|| TcpListener::bind(address).unwrap());
        let mut open = client.in_namespace(|| TcpStream::connect(address).unwrap());
        let (mut served, _) = listener.accept().unwrap();
        std::thread::scope(|scope| {
            let stop = scope.spawn(|| run_vip(&host, "stop", &parameters));
            let refusal = loop {
                match client
                    .in_namespace(|| TcpStream::connect_timeout(&address, Duration::from_secs(1)))
                {
                    Ok(_) => drop(listener.accept().unwrap()),
                    Err(error) => break error.kind(),
                }
            };
            assert_eq!(refusal, ErrorKind::TimedOut);
            assert!(!stop.is_finished());
            served.write_all(b"response").unwrap();
            drop((served, listener));
            let mut response = String::new();
            open.read_to_string(&mut response).unwrap();
            assert_eq!((&*response, stop.join().unwrap()), ("response", 0));
        });
        assert_eq!(run_vip(&host, "monitor", &parameters), 7);
    }
    let tables =
        host.in_namespace(|| std::process::Command::new("nft").args(["list", "tables"]).output());
    assert_eq!(tables.unwrap().stdout, b"");
}

#[test]
fn link_local_address_belongs_to_its_interface() {
    let Some([host]) = create_hosts() else { return };
    add_second_interface(&host);
    for ip in ["fe80::1/64", "169.254.0.1/16"] {
        let [first, second] = ["eth0", "eth1"].map(|nic| [("ip", ip), ("nic", nic)]);
        assert_eq!(run_vip(&host, "start", &first), SUCCESS);
        for (action, code) in
            [("monitor", STOPPED), ("start", SUCCESS), ("stop", SUCCESS), ("monitor", STOPPED)]
        {
            assert_eq!(run_vip(&host, action, &second), code, "{action} {ip}");
            assert_eq!(run_vip(&host, "monitor", &first), SUCCESS, "after {action} {ip}");
        }
    }
}

#[test]
fn labels_and_route_metrics_are_not_parsed() {
    let Some([host]) = create_hosts() else { return };
    let mut add = std::process::Command::new("sh");
    add.args(["-c", r"ip address add 10.0.0.50/24 dev eth0 label $(printf 'eth0:b\374ro')"]);
    assert!(host.in_namespace(|| add.status().unwrap().success()));
    host.run_ip("route replace 10.0.0.0/24 dev eth0 congctl reno");
    for ip in [V4, "10.0.0.50"] {
        for action in ["start", "monitor", "stop"] {
            assert_eq!(run_vip(&host, action, &[("ip", ip)]), SUCCESS, "{action} {ip}");
        }
        assert!(!has_address(&host, ip));
    }
}

#[test]
fn drain_of_a_link_local_address_ignores_other_interfaces() {
    let Some([host, client]) = create_hosts() else { return };
    add_second_interface(&host);
    client.in_namespace(|| {
        host.run_ip(&format!("link set far netns {} name eth1 up", nix::unistd::gettid()))
    });
    let listener = host.in_namespace(|| TcpListener::bind("[::]:80").unwrap());
    let connect = |nic: &str| {
        let link = client.run_ip(&format!("-oneline link show {nic}"));
        let address = format!("[fe80::1%{}]:80", link.split(':').next().unwrap()).parse().unwrap();
        client.in_namespace(|| TcpStream::connect_timeout(&address, Duration::from_secs(1)))
    };
    let parameters =
        |nic| [("ip", "fe80::1/64"), ("nic", nic), ("drain", "600"), ("CRM_meta_timeout", "60000")];
    let [_other, drained] = ["eth0", "eth1"].map(|nic| {
        client.run_ip(&format!("address add fe80::2/64 dev {nic} nodad"));
        assert_eq!(run_vip(&host, "start", &parameters(nic)), SUCCESS);
        (connect(nic).unwrap(), listener.accept().unwrap())
    });
    std::thread::scope(|scope| {
        let stop = scope.spawn(|| run_vip(&host, "stop", &parameters("eth1")));
        while connect("eth1").is_ok() {
            listener.accept().unwrap();
        }
        assert!(connect("eth0").is_ok() && !stop.is_finished());
        drop(drained);
        let closed_at = std::time::Instant::now();
        assert_eq!(stop.join().unwrap(), SUCCESS);
        assert!(closed_at.elapsed() < Duration::from_secs(15));
    });
}

#[test]
fn an_address_runs_on_an_interface_without_a_link_layer_address() {
    let Some([host]) = create_hosts() else { return };
    let tunnel = host.add_tunnel();
    let (routed, named) = ([("ip", "10.0.2.10")], [("ip", "10.0.2.10"), ("nic", "tun0")]);
    for parameters in [&routed[..], &named] {
        let codes = ["start", "monitor", "stop", "monitor", "start"];
        let codes = codes.map(|action| run_vip(&host, action, parameters));
        assert_eq!(codes, [SUCCESS, SUCCESS, SUCCESS, STOPPED, SUCCESS], "{parameters:?}");
    }
    assert!(host.run_ip("-brief address show tun0").contains(" 10.0.2.10/24"));
    assert_eq!(run_vip(&host, "stop", &named), SUCCESS);
    drop(tunnel);
    assert_eq!(host.run_agent("vip", "start", &named).reason, "there is no interface tun0");
}

#[test]
fn every_parameter_accepts_an_alternative_interface_name() {
    const NAME: &str = "enp1s0f0-longer-than-a-name";
    let Some([host, neighbour]) = create_hosts() else { return };
    host.run_ip(&format!("link property add dev eth0 altname first altname {NAME}"));
    neighbour.run_ip("address add fe80::2/64 dev eth0 nodad");
    host.run_ip("address add fe80::1/64 dev eth0 nodad");
    let peer = format!("fe80::2%{NAME}");
    let parameters = [
        ("ip", "10.0.0.100 fe80::100/64"),
        ("nic", NAME),
        ("iflabel", "web"),
        ("track_interface", NAME),
        ("track_peer", &peer),
    ];
    for action in ["start", "start", "monitor"] {
        let outcome = host.run_agent("vip", action, &parameters);
        assert_eq!(outcome.code, SUCCESS, "{action}: {outcome:?}");
    }
    assert!(host.run_ip("address").contains("eth0:web"));
    assert_eq!(run_vip(&host, "stop", &parameters), SUCCESS);
    assert!(!has_address(&host, V4) && !has_address(&host, "fe80::100"));
}

#[test]
fn an_interface_name_that_is_not_utf8_fails_no_action() {
    let Some([host]) = create_hosts() else { return };
    let script = r#"ip link add "$(printf 'a\377')" type veth peer name far
        ip link property add dev far altname "$(printf 'b\377')""#;
    let added =
        host.in_namespace(|| std::process::Command::new("sh").args(["-ec", script]).status());
    assert!(added.unwrap().success());
    for action in ["start", "monitor", "stop"] {
        assert_eq!(run_vip(&host, action, &[("ip", V4)]), SUCCESS, "{action}");
    }
}

#[test]
fn a_monitor_reports_another_host_that_has_the_address() {
    const DEGRADED: i32 = 190;
    let Some([host, other]) = create_hosts() else { return };
    assert_eq!(run_vip(&host, "start", &[BOTH]), SUCCESS);
    for address in [format!("{V4}/32"), format!("{V6}/128 nodad")] {
        other.run_ip(&format!("address add {address} dev eth0"));
        let outcome = host.run_agent("vip", "monitor", &[BOTH]);
        assert!(outcome.code == DEGRADED && outcome.reason.contains("in use by"), "{outcome:?}");
        let unchecked = [BOTH, ("run_arping", "false"), ("nodad", "true")];
        assert_eq!(run_vip(&host, "monitor", &unchecked), SUCCESS);
        other.run_ip(&format!("address del {} dev eth0", address.trim_end_matches(" nodad")));
        assert_eq!(run_vip(&host, "monitor", &[BOTH]), SUCCESS);
    }
}
