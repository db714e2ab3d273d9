//! Runs the node's exchanges with a pair's tie-breaker.

pub mod disk;

use std::path::PathBuf;

use rota_engine::Input;
use rota_protocol::quorum_device::{DeviceKey, DeviceStore, Exchange};
use rota_tiebreaker::Connection;
use tokio::sync::mpsc;

use crate::inputs::{InputSender, LoopInput};
use disk::SharedDisk;

/// Has one task for the current tie-breaker, so that a hung disk does not block its replacement.
pub struct TieBreakerClient {
    inputs: InputSender,
    run_dir: PathBuf,
    task: Option<(DeviceKey, mpsc::UnboundedSender<Exchange>)>,
}

impl TieBreakerClient {
    /// A client that starts its task at the first exchange.
    pub const fn new(inputs: InputSender, run_dir: PathBuf) -> Self {
        Self { inputs, run_dir, task: None }
    }

    /// Begins an exchange. The node gets its result.
    pub fn begin(&mut self, exchange: Exchange) {
        let key = exchange.device.key;
        self.task.take_if(|(current, _)| *current != key);
        let (_, queue) = self.task.get_or_insert_with(|| {
            let (queue, exchanges) = mpsc::unbounded_channel();
            let disk = SharedDisk::new(&self.run_dir, key.as_bytes());
            tokio::spawn(run_exchanges(exchanges, disk, self.inputs.clone()));
            (key, queue)
        });
        // The task ends only with the daemon.
        let _ = queue.send(exchange);
    }

    /// Closes the store of a tie-breaker that has been removed, so that its disk can be detached.
    pub fn close(&mut self) {
        self.task = None;
    }
}

async fn run_exchanges(
    mut exchanges: mpsc::UnboundedReceiver<Exchange>,
    mut disk: SharedDisk,
    inputs: InputSender,
) {
    let (mut connection, mut has_failed) = (Connection::default(), false);
    while let Some(exchange) = exchanges.recv().await {
        let (key, store) = (exchange.device.key, exchange.device.store.clone());
        let result = match store {
            DeviceStore::Disk(_) => disk.exchange(exchange).await,
            _ => connection.exchange(exchange).await.map_err(|error| error.to_string().into()),
        };
        match (&result, std::mem::replace(&mut has_failed, result.is_err())) {
            (Err(error), false) => {
                tracing::warn!("could not use the tie-breaker ({store}): {error}")
            }
            (Ok(_), true) => tracing::info!("the tie-breaker ({store}) is usable again"),
            _ => {}
        }
        inputs.send(LoopInput::Node(Input::TieBreakerReplied(key, result)));
    }
}
