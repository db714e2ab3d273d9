//! Clients that write continuously and record their acknowledged writes.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::thread::JoinHandle;
use std::time::Duration;

use rota_lab::Host;

/// Between two writes of one client.
const WRITE_INTERVAL: Duration = Duration::from_millis(100);

/// One writer per host.
pub struct Writers {
    stop: Arc<AtomicBool>,
    threads: Vec<JoinHandle<(String, u64, u64)>>,
}

/// For each writer's attribute, the last acknowledged value and the number of acknowledged writes.
pub struct AcknowledgedWrites(BTreeMap<String, (u64, u64)>);

impl Writers {
    /// Begins to write, on each host by its own daemon.
    pub fn start(hosts: &[Arc<Host>]) -> Self {
        let stop = Arc::new(AtomicBool::new(false));
        let threads = hosts
            .iter()
            .map(|host| {
                let (host, stop) = (Arc::clone(host), Arc::clone(&stop));
                std::thread::spawn(move || run_writer(&host, &stop))
            })
            .collect();
        Self { stop, threads }
    }

    /// Ends all writing.
    pub fn stop(self) -> AcknowledgedWrites {
        self.stop.store(true, Ordering::Relaxed);
        let ended = self.threads.into_iter().map(|thread| thread.join().expect("a writer"));
        AcknowledgedWrites(ended.map(|(name, last, count)| (name, (last, count))).collect())
    }
}

impl AcknowledgedWrites {
    /// The number of acknowledged changes.
    pub fn count(&self) -> u64 {
        self.0.values().map(|(_, count)| count).sum()
    }

    /// The acknowledged writes that `cib` lacks. A higher value is valid, since its reply may have been lost.
    pub fn missing_from(&self, cib: &str) -> Vec<String> {
        let there = |name: &str| {
            let pair = format!("name=\"{name}\" value=\"");
            let (_, rest) = cib.split_once(&pair)?;
            rest.split('"').next()?.parse::<u64>().ok()
        };
        let is_lost = |(name, (last, _)): (&String, &(u64, u64))| {
            let found = there(name);
            found
                .is_none_or(|found| found < *last)
                .then(|| format!("{name}: answered {last}, there is {found:?}"))
        };
        self.0.iter().filter(|(_, (last, _))| *last > 0).filter_map(is_lost).collect()
    }
}

fn run_writer(host: &Host, stop: &AtomicBool) -> (String, u64, u64) {
    let name = format!("written-by-{}", host.name());
    let (mut last, mut count) = (0, 0);
    for number in 1.. {
        if stop.load(Ordering::Relaxed) {
            break;
        }
        let line = format!(
            "timeout 5 $(sed -n 's/^tools_dir = \"\\(.*\\)\"/\\1/p' /etc/rota/rotad.toml)/crm_attribute \
             --node node1 --lifetime forever --name {name} --update {number}"
        );
        if host.sh(&line).is_ok() {
            (last, count) = (number, count + 1);
        }
        std::thread::sleep(WRITE_INTERVAL);
    }
    (name, last, count)
}
