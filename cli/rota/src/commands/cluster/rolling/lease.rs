//! This command's ownership of the replicated job.
//!
//! Below feature level 34 there is no job. The maintenance then runs without an owner, and claims the job as soon as
//! the upgrade is finalized.

use std::sync::mpsc::{RecvTimeoutError, Sender, channel};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use rota_client::client::Client;
use rota_client::host::clock::now;
use rota_client::out;
use rota_edit::error::Error;
use rota_protocol::request::ClientRequest;
use rota_protocol::rolling::{
    RollingCheckpoint, RollingConflict, RollingJob, RollingResult, RollingUpdate, Runner,
};
use rota_types::NodeName;

const RENEWAL_INTERVAL: Duration = Duration::from_secs(2);

/// Renews the lease in the background, until it is ended or dropped.
pub(super) struct Lease {
    holder: Arc<Mutex<Holder>>,
    _renewals: Sender<()>,
}

struct Holder {
    runner: Runner,
    standing: Standing,
    checkpoint: Option<RollingCheckpoint>,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Standing {
    Owner,
    Superseded,
    Ended,
}

/// Identifies this process.
pub(super) fn runner(node: NodeName) -> Runner {
    Runner { node, pid: std::process::id(), began: now() }
}

fn current_job() -> Result<Option<RollingJob>, Error> {
    let mut client = Client::connect()?;
    client.catch_up()?;
    Ok(client.status()?.rolling_job)
}

/// Waits out the lease of a runner that has died.
///
/// # Errors
/// If the lease is renewed or claimed meanwhile.
pub(super) fn wait_until_vacant() -> Result<(), Error> {
    let Some(first) = current_job()?.filter(|job| job.is_running(now())) else { return Ok(()) };
    out!("waiting: {} holds the lease", first.owner());
    while let Some(job) = current_job()?.filter(|job| job.is_running(now())) {
        if job != first {
            return Err(Error::Refused(RollingConflict::Owned(job.owner()).to_string()));
        }
        std::thread::sleep(RENEWAL_INTERVAL / 4);
    }
    Ok(())
}

impl Lease {
    /// Takes the job.
    pub fn claim(node: NodeName) -> Result<Self, Error> {
        wait_until_vacant()?;
        let mut holder =
            Holder { runner: runner(node), standing: Standing::Owner, checkpoint: None };
        holder.submit(&RollingUpdate::Claim(holder.runner.clone()))?;
        holder.checkpoint = current_job()?.and_then(|job| job.checkpoint);
        let (holder, (renewals, ended)) = (Arc::new(Mutex::new(holder)), channel());
        let shared = Arc::clone(&holder);
        std::thread::spawn(move || {
            while ended.recv_timeout(RENEWAL_INTERVAL) == Err(RecvTimeoutError::Timeout) {
                // The local daemon may be restarting. The next step renews again, and fails if it cannot.
                let _ = lock(&shared).renew();
            }
        });
        Ok(Self { holder, _renewals: renewals })
    }

    /// What is recorded about the node, if it is the one being maintained.
    pub fn checkpoint(&self, node: &str) -> Option<RollingCheckpoint> {
        lock(&self.holder).checkpoint.clone().filter(|it| it.node.as_str() == node)
    }

    /// Records a checkpoint, and confirms that this command still owns the job.
    pub fn record(&self, checkpoint: Option<RollingCheckpoint>) -> Result<(), Error> {
        let mut holder = lock(&self.holder);
        holder.checkpoint = checkpoint;
        holder.renew()
    }

    /// Confirms that this command still owns the job.
    pub fn confirm(&self) -> Result<(), Error> {
        lock(&self.holder).renew()
    }

    /// Fails if a renewal has found that the job was aborted or taken over.
    pub fn check(&self) -> Result<(), Error> {
        // A renewal holds the lock while it waits for quorum, which must not delay the caller's timeout.
        self.holder.try_lock().map_or(Ok(()), |holder| holder.check())
    }

    /// Gives the job up. If the result cannot be recorded, the lease expires instead.
    pub fn end(&self, result: RollingResult) {
        let mut holder = lock(&self.holder);
        if std::mem::replace(&mut holder.standing, Standing::Ended) != Standing::Owner {
            return;
        }
        let request =
            ClientRequest::Rolling(Box::new(RollingUpdate::End(holder.runner.clone(), result)));
        if let Err(error) = Client::connect().and_then(|it| it.submit(&request)) {
            eprintln!("Warning: failed to record the result of the rolling maintenance: {error}");
        }
    }
}

fn lock(holder: &Mutex<Holder>) -> MutexGuard<'_, Holder> {
    holder.lock().unwrap_or_else(PoisonError::into_inner)
}

impl Holder {
    fn check(&self) -> Result<(), Error> {
        match self.standing {
            Standing::Superseded => Err(Error::Stale(RollingConflict::Superseded.to_string())),
            Standing::Owner | Standing::Ended => Ok(()),
        }
    }

    fn renew(&mut self) -> Result<(), Error> {
        if self.standing == Standing::Owner {
            self.submit(&RollingUpdate::Renew(self.runner.clone(), self.checkpoint.clone()))?;
        }
        self.check()
    }

    fn submit(&mut self, update: &RollingUpdate) -> Result<(), Error> {
        let request = ClientRequest::Rolling(Box::new(update.clone()));
        Client::connect()?.submit(&request).inspect_err(|error| {
            if matches!(error, Error::Stale(_)) {
                self.standing = Standing::Superseded;
            }
        })
    }
}
