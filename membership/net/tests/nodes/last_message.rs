//! A host's notice that its daemon is dead.

use std::sync::mpsc;

use rota_membership_net::{Config, send_last_message, start_with_last_messages};
use rota_types::NodeId;

use super::support::{Node, WAIT_TIMEOUT, config, key, make_incarnation, start_node};

#[test]
fn only_an_authentic_and_current_message_is_reported_and_only_once() {
    let ((report, reports), (message, messages)) = (mpsc::channel(), mpsc::channel());
    let handle = start_with_last_messages(
        config(50, 1, 2),
        Box::new(move |it| drop(report.send(it))),
        Box::new(move |node, dead| message.send((node, dead)).unwrap()),
    );
    let receiver = Node { handle: handle.unwrap(), reports };
    let run = |start| Config { incarnation: make_incarnation(2, start), ..config(50, 2, 2) };
    let daemon = start_node(run(5));
    receiver.wait_until_reachable(2);
    assert!(send_last_message(&run(5)).is_err(), "the running daemon holds the ports");
    daemon.handle.stop();

    send_last_message(&Config { keys: key(8), ..run(7) }).unwrap();
    send_last_message(&run(4)).unwrap();
    // The last start failed before its first heartbeat.
    for start in [5, 6] {
        send_last_message(&run(start)).unwrap();
        let expected = (NodeId(2), make_incarnation(2, start));
        assert_eq!(messages.recv_timeout(WAIT_TIMEOUT), Ok(expected));
    }
}

#[test]
fn heartbeats_of_the_same_incarnation_still_pass() {
    let receiver = start_node(config(51, 1, 2));
    send_last_message(&config(51, 2, 2)).unwrap();
    let _daemon = start_node(config(51, 2, 2));
    receiver.wait_until_reachable(2);
    assert_eq!(receiver.handle.status().unwrap().counters.rejected(), 0);
}
