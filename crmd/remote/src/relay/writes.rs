//! The attribute writes that the cached CIB lacks: those committed since it was read, and those that await a gateway.

use std::sync::{Mutex, MutexGuard, PoisonError};

use rota_cib::Cib;
use rota_cib::change::{AttributeChange, NewValue, apply_attribute};
use rota_host::clock::now;
use rota_protocol::refusal::{Refusal, RefusalKind};
use rota_rpc::admin::{ChangeReply, ChangeRequest};
use rota_settings::MONITOR_KEY;
use tonic::Request;
use tonic::metadata::MetadataValue;

use super::upstream::{Reply, Retry, Upstream};

/// The number of attributes whose writes can be deferred.
const DEFERRED_MAX: usize = 1_024;

#[derive(Default)]
pub struct AttributeWrites {
    lists: Mutex<Lists>,
    /// Held while deferred writes are sent, so that a newer value cannot overtake them.
    flushing: tokio::sync::Mutex<()>,
}

/// Each list has at most one write for each attribute.
#[derive(Default)]
struct Lists {
    committed: Vec<AttributeChange>,
    deferred: Vec<AttributeChange>,
}

impl AttributeWrites {
    fn lists(&self) -> MutexGuard<'_, Lists> {
        self.lists.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Sends a tool's write. Returns `None` if there is no gateway with quorum.
    pub async fn send(
        &self,
        upstream: &Upstream,
        request: Request<ChangeRequest>,
        write: &AttributeChange,
    ) -> Option<Reply<ChangeReply>> {
        if !is_increment(write) {
            remove_attribute(&mut self.lists().deferred, write);
        }
        self.flush(upstream).await;
        self.commit(upstream, request, write).await
    }

    /// Queues a write. Returns `false` if it cannot be deferred.
    pub fn defer(&self, write: AttributeChange) -> bool {
        let deferred = &mut self.lists().deferred;
        if is_increment(&write) || deferred.len() >= DEFERRED_MAX {
            return false;
        }
        remove_attribute(deferred, &write);
        deferred.push(write);
        true
    }

    /// Sends the deferred writes in order, for as long as there is a gateway.
    pub async fn flush(&self, upstream: &Upstream) {
        let _flushing = self.flushing.lock().await;
        while upstream.has_gateway() {
            let Some(write) = self.lists().deferred.first().cloned() else { return };
            let change = write.encode_as_change().unwrap_or_default();
            let mut request = Request::new(ChangeRequest { change });
            // A monitor may be waiting for this write.
            request.metadata_mut().insert(MONITOR_KEY, MetadataValue::from_static("1"));
            let Some(reply) = self.commit(upstream, request, &write).await else { return };
            let error =
                reply.map_or_else(|it| it.message().to_owned(), |it| it.into_inner().refused);
            if !error.is_empty() {
                tracing::warn!(attribute = %write.name, error, "a deferred attribute update failed");
            }
            self.lists().deferred.retain(|it| *it != write);
        }
    }

    async fn commit(
        &self,
        upstream: &Upstream,
        request: Request<ChangeRequest>,
        write: &AttributeChange,
    ) -> Option<Reply<ChangeReply>> {
        let retry = if is_increment(write) { Retry::UnlessSent } else { Retry::Always };
        let reply = upstream
            .call(request, retry, |mut admin, it| async move { admin.change(it).await })
            .await?;
        match reply.as_ref().map(|it| it.get_ref().refused.as_str()) {
            Ok("") => {
                let committed = &mut self.lists().committed;
                remove_attribute(committed, write);
                committed.push(write.clone());
            }
            // Members of release 0.2.0 send the kind of a refusal only as text.
            Ok(text) if Refusal::from_text(text).kind == RefusalKind::NoQuorum => return None,
            Ok(_) | Err(_) => {}
        }
        Some(reply)
    }

    pub fn committed(&self) -> Vec<AttributeChange> {
        self.lists().committed.clone()
    }

    /// Forgets writes that the cached CIB now includes.
    pub fn forget_committed(&self, writes: &[AttributeChange]) {
        self.lists().committed.retain(|it| !writes.contains(it));
    }

    /// Lets an agent read its own writes from the cached CIB.
    pub fn apply_to(&self, cib: &mut Cib) {
        let lists = self.lists();
        for write in lists.committed.iter().chain(&lists.deferred) {
            // The cluster would refuse an invalid write too.
            let _ = apply_attribute(cib, write, now().wall);
        }
    }
}

const fn is_increment(write: &AttributeChange) -> bool {
    matches!(write.value, NewValue::Add(_))
}

fn remove_attribute(list: &mut Vec<AttributeChange>, of: &AttributeChange) {
    list.retain(|it| {
        (&it.node, &it.name, it.lifetime, it.kind) != (&of.node, &of.name, of.lifetime, of.kind)
    });
}
