//! The gateway's latest replies. They are files in the run directory, so they survive a restart of the daemon.

use std::path::PathBuf;
use std::time::Duration;

use prost::Message;
use rota_cib::Cib;
use rota_host::bundle_replica::HOST_VARIABLE;
use rota_rpc::admin::{CibReply, StatusReply};
use serde_json::{Map, Value, json};
use tokio::sync::Notify;

use super::upstream::Reply;

/// The age at which a view is fetched although no tool asks for it. It is high because a member may serve thousands of
/// nodes, and each run of a monitor renews the views that it reads.
const AGE_MAX: Duration = Duration::from_secs(300);

const STALE_WARNING: &str =
    "this remote node has no connection to the cluster, and shows the last known state";

/// A kind of reply.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum View {
    Cib,
    CibWithHistory,
    Status,
    Private,
}

const VIEWS: [View; 4] = [View::Cib, View::CibWithHistory, View::Status, View::Private];

pub struct Cache {
    run_dir: PathBuf,
    first_use: Notify,
}

impl Cache {
    pub const fn new(run_dir: PathBuf) -> Self {
        Self { run_dir, first_use: Notify::const_new() }
    }

    fn path(&self, view: View) -> PathBuf {
        self.run_dir.join(match view {
            View::Cib => "last-cib",
            View::CibWithHistory => "last-cib-with-history",
            View::Status => "last-status",
            View::Private => "last-private-attributes",
        })
    }

    fn is_used(&self) -> bool {
        VIEWS.into_iter().any(|view| self.path(view).exists())
    }

    /// Returns when the first view has been stored. The others are then needed at once, since an outage may follow.
    pub async fn first_use(&self) {
        self.first_use.notified().await;
    }

    /// The views to fetch. A node whose agents have never called a tool needs none.
    pub fn outdated_views(&self) -> Vec<View> {
        let age = |view| self.path(view).metadata().ok()?.modified().ok()?.elapsed().ok();
        let is_used = self.is_used();
        VIEWS
            .into_iter()
            .filter(|view| is_used && age(*view).is_none_or(|it| it > AGE_MAX))
            .collect()
    }

    /// Keeps a successful reply, and returns it.
    pub fn store<T: Message>(&self, view: View, reply: Reply<T>) -> Reply<T> {
        let (reply, path, was_used) = (reply?, self.path(view), self.is_used());
        if let Err(error) = rota_host::files::replace(&path, &reply.get_ref().encode_to_vec()) {
            tracing::warn!("could not save the cluster state for the agents' tools: {error:#}");
            // An outdated view would be trusted.
            let _ = std::fs::remove_file(path);
        } else if !was_used {
            self.first_use.notify_one();
        }
        Ok(reply)
    }

    pub fn load<T: Message + Default>(&self, view: View) -> Option<T> {
        T::decode(std::fs::read(self.path(view)).ok()?.as_slice()).ok()
    }

    /// The last CIB, without quorum, and this node's name.
    pub fn cib(&self, view: View) -> Option<(Cib, String)> {
        let reply: CibReply = self.load(view)?;
        let mut cib = rota_cib::xml::read_allowing_duplicate_ids(&reply.xml).ok()?;
        cib.header.have_quorum = Some(false);
        Some((cib, reply.via))
    }

    /// The last status, without quorum. It is not parsed into a report, since it may be from another release.
    pub fn status(&self) -> Option<StatusReply> {
        let reply: StatusReply = self.load(View::Status)?;
        let mut status: Map<String, Value> = serde_json::from_str(&reply.json).ok()?;
        status.insert("quorum".into(), json!(false));
        status.insert("warnings".into(), json!([STALE_WARNING]));
        Some(StatusReply { json: Value::Object(status).to_string() })
    }

    /// Whether this CIB ID is that of this node, or of the member that runs its container.
    pub fn is_local_node(&self, id: &str) -> bool {
        let Some((cib, name)) = self.cib(View::Cib) else { return false };
        let names = [name, std::env::var(HOST_VARIABLE).unwrap_or_default()];
        cib.config
            .nodes
            .iter()
            .any(|node| node.id == id && names.iter().any(|it| node.uname == it.as_str()))
    }
}
