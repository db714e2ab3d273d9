//! Serves the CIB to clients.

use std::sync::Arc;

use rota_cib::Cib;
use rota_engine::status_snapshot::StatusSnapshot;
use rota_rpc::admin::{CibReply, CibRequest};
use tonic::Status;

use super::node_ids::ShownIds;
use crate::access::UserAccess;
use crate::rpc::Detail;

/// The CIB as this node knows it, with the operation history if that is requested.
pub fn current_cib(snapshot: &StatusSnapshot, request: &CibRequest) -> Cib {
    let mut cib = if request.without_history {
        snapshot.cib_without_history()
    } else {
        Arc::unwrap_or_clone(snapshot.cib())
    };
    cib.header.have_quorum = Some(snapshot.quorum);
    cib.header.dc_uuid = snapshot.leader.map(|id| id.to_string().into());
    cib
}

/// Builds a reply with the requested part of the CIB, filtered by ACLs. `local_node` is this node's name. This function
/// blocks.
pub fn encode_reply(
    cib: Cib,
    request: &CibRequest,
    detail: Detail,
    access: &UserAccess,
    local_node: String,
) -> Result<CibReply, Status> {
    let names = ShownIds::new(&cib.config.nodes);
    let mut visible = Arc::unwrap_or_clone(access.readable_cib(Arc::new(cib))?);
    if detail == Detail::Brief {
        (visible.config.resources, visible.config.constraints) = Default::default();
        visible.config.properties.retain(|set| !rota_cib::nvset::is_owners_set(set));
    }
    names.apply(&mut visible);
    let element_ids: Vec<_> = request.about.iter().map(Into::into).collect();
    if !element_ids.is_empty()
        && let Some(excerpt) = visible.config.excerpt(&element_ids)
    {
        visible.config = excerpt;
    }
    let status = match request.packed_status {
        true => std::mem::take(&mut visible.status)
            .encode()
            .map_err(|error| Status::internal(error.to_string()))?,
        false => Vec::new(),
    };
    Ok(CibReply {
        xml: rota_cib::xml::write(&visible).into(),
        via: local_node,
        status: status.into(),
    })
}
