//! A client that changes the configuration during a test.

use std::time::{Duration, Instant};

use rota_lab::{Cluster, Host};

/// Splits a command line.
pub fn split_args(line: &str) -> Vec<String> {
    line.split_whitespace().map(str::to_owned).collect()
}

/// Writes to the configuration while `act` runs. Returns the number of writes and the longest latency.
pub fn with_concurrent_writer(
    cluster: &Cluster<'_>,
    host: &Host,
    act: impl FnOnce(),
) -> (u32, Duration) {
    let (stop, stopped) = std::sync::mpsc::channel::<()>();
    std::thread::scope(|scope| {
        let writer = scope.spawn(move || {
            let (mut count, mut slowest) = (0, Duration::ZERO);
            while stopped.try_recv() == Err(std::sync::mpsc::TryRecvError::Empty) {
                let started_at = Instant::now();
                let line = format!("property set --force written={count}");
                cluster.run_rota(host, &split_args(&line)).expect("no write fails");
                slowest = slowest.max(started_at.elapsed());
                count += 1;
            }
            (count, slowest)
        });
        act();
        drop(stop);
        writer.join().expect("the writer")
    })
}
