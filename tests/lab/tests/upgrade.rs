//! Three hosts are upgraded one by one over two levels, and back as far as that goes, while somebody writes and the
//! address fails over. `tests/lab/older` makes the older daemons.

use std::path::{Path, PathBuf};
use std::sync::Mutex;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use rota_lab::{Founding, Host, Lab, wait_until};

use crate::common::life;
use crate::common::life::{Life, SOON};
use crate::common::skip::{skip, skipped};

/// The latest level that has brought a command.
const RENAMES: u64 = 15;

struct Upgrade<'a> {
    life: Life<'a>,
    /// Where the writer asks: on a host to which nothing is being done.
    via: Mutex<&'a Host>,
    is_over: AtomicBool,
}

/// Ends the writer, also when the test fails.
struct Ends<'a>(&'a AtomicBool);

impl Drop for Ends<'_> {
    fn drop(&mut self) {
        self.0.store(true, Ordering::Relaxed);
    }
}

impl Upgrade<'_> {
    /// The last number that was written, and the longest time that one took.
    fn write(&self) -> (u64, Duration) {
        let (mut number, mut longest) = (0, Duration::ZERO);
        while !self.is_over.load(Ordering::Relaxed) {
            let (via, from) = (self.via.lock().expect("the writer's host"), Instant::now());
            number += 1;
            self.life.write(*via, number);
            longest = longest.max(from.elapsed());
            drop(via);
            std::thread::sleep(Duration::from_millis(50));
        }
        (number, longest)
    }

    fn spare(&self, host: &Host) {
        let next = self.life.host(usize::from(host.number()) % 3 + 1);
        *self.via.lock().expect("no write has failed") = next;
    }

    /// How often the daemon of a host has logged this.
    fn logged(host: &Host, words: &str) -> u64 {
        life::number(host, &format!("grep -c '{words}' /var/log/rota/rotad.log || true"))
    }

    /// Puts a daemon on a host, and waits until the one that runs there has said this of it.
    fn offer(&self, number: usize, daemon: Option<&Path>, says: &str) {
        let host = self.life.host(number);
        self.spare(host);
        let before = Self::logged(host, says);
        self.life.cluster.install(host, daemon).expect("a daemon");
        self.life.cluster.replace_daemon(host).expect("a signal");
        wait_until(says, SOON, || Ok(Self::logged(host, says) > before)).expect(says);
        self.life.whole();
        // Who is restarted more often is held for one that keeps dying.
        std::thread::sleep(Duration::from_secs(2));
    }

    fn install(&self, hosts: &[usize], daemon: Option<&Path>) {
        hosts.iter().for_each(|number| self.offer(*number, daemon, "heartbeats began"));
    }

    /// The cluster's level, and who holds it back, as a host with the newest daemon says it.
    fn level(&self) -> (u64, String) {
        let said = self.life.run(self.life.host(1), "upgrade status --output-format json");
        let said: serde_json::Value = serde_json::from_str(&said).expect("JSON");
        (said["level"].as_u64().expect("a level"), said["held_back_by"].to_string())
    }

    fn go_through(&self, oldest: &Path, older: &Path) {
        let life = &self.life;
        let (boots, from) = (life.lab.boots(), Instant::now());
        // Three levels at once, and all the way back.
        self.install(&[1], None);
        self.install(&[2], Some(older));
        let (first, behind) = self.level();
        assert_eq!(behind, r#"["node2","node3"]"#);
        if first < RENAMES {
            let refused =
                life.cluster.run(life.host(1), "cluster rename new").expect_err("too soon");
            assert!(refused.to_string().contains("node3 runs an older Rota"), "{refused}");
        }
        self.install(&[2, 1], Some(oldest));
        self.install(&[3, 2], Some(older));
        self.install(&[1], None);
        assert_eq!(self.level().0, first + 1);
        self.install(&[2], None);
        assert_eq!(life.lab.boots(), boots, "somebody was fenced");
        life.probe.only(life.holder().name(), from).expect("nothing has moved");
        println!("seven daemons replaced: the longest gap is {:?}", life.probe.outage_since(from));

        let (holder, mut boots, from) = (life.holder(), boots, Instant::now());
        self.spare(holder);
        holder.power_off().expect("it is off");
        let (_, outage) = life.probe.moved(holder.name(), from, SOON).expect("another one answers");
        println!("a power-cut between two levels: {outage:?}");
        life.whole();
        boots[usize::from(holder.number()) - 1] += 1;

        self.install(&[2], Some(older));
        self.install(&[2, 3], None);
        assert_eq!(self.level(), (first + 2, "[]".to_owned()));
        life.run(life.host(1), "cluster rename new");
        self.offer(3, Some(older), "cannot take over");
        assert_eq!(life.lab.boots(), boots, "somebody was fenced");
    }
}

#[test]
fn hosts_are_upgraded_over_two_levels_and_back_and_no_write_fails() {
    let older: Vec<PathBuf> =
        std::env::var_os("ROTA_OLDER").iter().flat_map(std::env::split_paths).collect();
    if skipped() || skip((older.len() != 2).then(|| "needs ROTA_OLDER (tests/lab/older)".into())) {
        return;
    }
    let lab = Lab::up(3).unwrap();
    let life = Life::begin(&lab, Founding { daemon: Some(&older[0]), witness: false });
    let upgrade = Upgrade { via: Mutex::new(life.host(1)), life, is_over: AtomicBool::new(false) };
    let (written, longest) = std::thread::scope(|scope| {
        let (writer, ends) = (scope.spawn(|| upgrade.write()), Ends(&upgrade.is_over));
        upgrade.go_through(&older[0], &older[1]);
        drop(ends);
        writer.join().expect("no write has failed")
    });
    println!("{written} writes, none failed; the longest took {longest:?}");
    upgrade.life.whole();
    assert!(lab.hosts().iter().all(|host| upgrade.life.has(host, written)));
}
