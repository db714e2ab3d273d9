//! Tests `ocf:rota:galera-health` with a mock client. Tests against a real Galera node are manual.

use std::fs;
use std::io::{Read as _, Write as _};
use std::net::TcpStream;
use std::sync::atomic::{AtomicBool, Ordering};
use std::thread;
use std::time::{Duration, Instant};

use rota_test_programs::write_program;

use crate::hosts::{Host, create_hosts};

const SUCCESS: i32 = 0;
const FAILED: i32 = 1;
const STOPPED: i32 = 7;

/// The answer to a balancer's check.
fn http_check(host: &Host) -> String {
    host.in_namespace(|| {
        let mut stream = TcpStream::connect("127.0.0.1:9200").expect("somebody listens");
        stream.set_read_timeout(Some(Duration::from_secs(5))).expect("a limit");
        stream.write_all(b"OPTIONS / HTTP/1.0\r\n\r\n").expect("a question");
        let mut answer = String::new();
        stream.read_to_string(&mut answer).expect("an answer");
        answer
    })
}

#[test]
fn http_status_reflects_node_health() {
    let Some([host]) = create_hosts() else { return };
    let directory = tempfile::tempdir().unwrap();
    let (client, rows) = (directory.path().join("client"), directory.path().join("rows"));
    write_program(&client, &format!("#!/bin/sh\nexec cat {}\n", rows.display()));
    let client = [("client", client.to_str().unwrap())];
    let call = |action: &str| host.run_agent("galera-health", action, &client).code;

    assert_eq!(call("monitor"), STOPPED);
    for _ in 0..2 {
        assert_eq!(call("start"), SUCCESS);
        assert_eq!(call("monitor"), SUCCESS);
    }
    let down = http_check(&host);
    assert!(down.starts_with("HTTP/1.1 503 ") && down.contains("No such file"), "{down}");

    fs::write(&rows, "wsrep_local_state\t4\nwsrep_ready\tON\nread_only\tOFF\n").unwrap();
    // The previous result is cached briefly.
    while http_check(&host) == down {}
    let up = http_check(&host);
    assert!(up.starts_with("HTTP/1.1 200 ") && up.ends_with("\nthis node takes queries\n"), "{up}");

    for _ in 0..2 {
        assert_eq!(call("stop"), SUCCESS);
        assert_eq!(call("monitor"), STOPPED);
    }
}

#[test]
fn rejected_password_keeps_the_node_available() {
    let Some([host]) = create_hosts() else { return };
    let directory = tempfile::tempdir().unwrap();
    let client = directory.path().join("client");
    write_program(&client, "#!/bin/sh\necho 'ERROR 1045 (28000): Access denied'\nexit 1\n");
    let status = "\"status\": {\n\"state\": \"SYNCED\",\n\"comment\": \"Operational\",\n\
                  \"progress\": { \"total\": 0, \"done\": 0 }\n}";
    let status_file = directory.path().join("wsrep_status.json");
    fs::write(&status_file, status).unwrap();
    let parameters =
        [("client", client.to_str().unwrap()), ("datadir", directory.path().to_str().unwrap())];
    let answer = || {
        assert_eq!(host.run_agent("galera-health", "start", &parameters).code, SUCCESS);
        let answer = http_check(&host);
        assert_eq!(host.run_agent("galera-health", "stop", &parameters).code, SUCCESS);
        answer
    };
    let with_file = answer();
    assert!(with_file.starts_with("HTTP/1.1 200 "), "{with_file}");
    fs::remove_file(status_file).unwrap();
    let without = answer();
    assert!(without.starts_with("HTTP/1.1 200 "), "MariaDB before 10.9 writes none: {without}");
}

#[test]
fn slow_http_clients_do_not_delay_other_health_checks() {
    let Some([host]) = create_hosts() else { return };
    let client = [("client", "true")];
    assert_eq!(host.run_agent("galera-health", "start", &client).code, SUCCESS);
    let connect = || TcpStream::connect("127.0.0.1:9200").expect("somebody listens");
    let mut slow: Vec<TcpStream> = host.in_namespace(|| (0..8).map(|_| connect()).collect());
    let answered = AtomicBool::new(false);
    thread::scope(|scope| {
        scope.spawn(|| {
            for _ in 0..30 {
                // Writes fail once the server has closed the connection.
                slow.iter_mut().for_each(|stream| drop(stream.write_all(b"G")));
                thread::sleep(Duration::from_millis(200));
                if answered.load(Ordering::Relaxed) {
                    break;
                }
            }
        });
        let started_at = Instant::now();
        http_check(&host);
        answered.store(true, Ordering::Relaxed);
        assert!(started_at.elapsed() < Duration::from_secs(4), "{:?}", started_at.elapsed());
    });
    assert_eq!(host.run_agent("galera-health", "stop", &client).code, SUCCESS);
}

#[test]
fn start_reports_a_port_in_use() {
    let Some([host]) = create_hosts() else { return };
    let _listener = host.in_namespace(|| std::net::TcpListener::bind("0.0.0.0:9200").unwrap());
    let result = host.run_agent("galera-health", "start", &[]);
    assert_eq!(result.code, FAILED);
    assert!(result.reason.starts_with("0.0.0.0:9200: Address already in use"), "{result:?}");
}

#[test]
fn the_health_responder_listens_only_on_its_nodes_address() {
    let Some([host]) = create_hosts() else { return };
    let call = |action: &str, map: &str| {
        let parameters = [("address_map", map), ("CRM_meta_on_node", "a"), ("client", "false")];
        host.run_agent("galera-health", action, &parameters).code
    };
    let listening = || {
        ["10.0.0.1:9200", "127.0.0.1:9200"]
            .map(|at| host.in_namespace(|| TcpStream::connect(at).is_ok()))
    };
    assert_eq!([call("start", "b:10.0.0.2"), call("start", "a")], [2, 6]);
    let started = (call("start", "a:10.0.0.1;b:10.0.0.2"), listening());
    let reloaded = (call("reload-agent", "a:127.0.0.1"), listening());
    assert_eq!(call("stop", ""), SUCCESS);
    assert_eq!([started, reloaded], [(SUCCESS, [true, false]), (SUCCESS, [false, true])]);
}

#[test]
fn a_busy_database_stays_available() {
    let Some([host]) = create_hosts() else { return };
    let directory = tempfile::tempdir().unwrap();
    let (client, busy) = (directory.path().join("client"), directory.path().join("client.busy"));
    let rows = r"wsrep_local_state\t4\nwsrep_ready\tON\nread_only\tOFF";
    write_program(
        &client,
        &format!("#!/bin/sh\nwhile [ -e $0.busy ]; do sleep 0.1; done\nprintf '{rows}'\n"),
    );
    let call = |action| {
        host.run_agent("galera-health", action, &[("client", client.to_str().unwrap())]).code
    };
    assert_eq!([call("start"), call("monitor")], [SUCCESS; 2]);
    fs::write(busy, "").unwrap();
    thread::sleep(Duration::from_millis(600));
    let answers = [http_check(&host), http_check(&host)];
    assert_eq!([call("monitor"), call("stop")], [SUCCESS; 2]);
    assert!(answers.iter().all(|answer| answer.starts_with("HTTP/1.1 200 ")), "{answers:?}");
}

#[test]
fn slow_a_stop_closes_idle_sessions_and_waits_for_busy_ones() {
    let Some([host]) = create_hosts() else { return };
    let parameters = [("listen", "10.0.0.1:9200"), ("client", "true"), ("drain", "30")];
    let database = host.in_namespace(|| std::net::TcpListener::bind("10.0.0.1:3306").unwrap());
    let connect = || host.in_namespace(|| TcpStream::connect("10.0.0.1:3306"));
    let session = || (connect().unwrap(), database.accept().unwrap().0);
    let ((mut busy, mut server), (mut idle, _idle_server)) = (session(), session());
    assert_eq!(host.run_agent("galera-health", "start", &parameters).code, SUCCESS);
    thread::sleep(Duration::from_millis(50));
    busy.write_all(b"?").and_then(|()| server.read_exact(&mut [0])).unwrap();
    idle.set_read_timeout(Some(Duration::from_secs(20))).unwrap();
    thread::scope(|scope| {
        let stop = scope.spawn(|| host.run_agent("galera-health", "stop", &parameters).code);
        assert_eq!(idle.read(&mut [0]).unwrap_err().kind(), std::io::ErrorKind::ConnectionReset);
        assert!(connect().is_err());
        thread::sleep(Duration::from_millis(500));
        server.write_all(b"!").and_then(|()| busy.read_exact(&mut [0])).unwrap();
        assert_eq!(stop.join().unwrap(), SUCCESS);
    });
    connect().unwrap();
}
