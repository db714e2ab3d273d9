//! Serves the CIB to clients.

use std::sync::Arc;

use rota_node::sight::Sight;
use rota_wire::admin::{CibReply, CibRequest};
use tonic::Status;

use crate::access::Access;

/// The requested part of the CIB, filtered by ACLs. `via` is this node. Blocks.
pub fn reply(
    sight: &Sight,
    request: &CibRequest,
    access: &Access,
    via: String,
) -> Result<CibReply, Status> {
    let mut cib = if request.without_history {
        sight.state.cib.without_history()
    } else {
        Arc::unwrap_or_clone(sight.cib())
    };
    cib.header.have_quorum = Some(sight.quorum);
    cib.header.dc_uuid = sight.leader.map(|id| id.to_string().into());
    let mut visible = Arc::unwrap_or_clone(access.visible(Arc::new(cib))?);
    let about: Vec<_> = request.about.iter().map(Into::into).collect();
    if !about.is_empty()
        && let Some(excerpt) = visible.config.excerpt(&about)
    {
        visible.config = excerpt;
    }
    let status = match request.packed_status {
        true => std::mem::take(&mut visible.status)
            .encode()
            .map_err(|error| Status::internal(error.to_string()))?,
        false => Vec::new(),
    };
    Ok(CibReply { xml: rota_cib::xml::write(&visible).into(), via, status: status.into() })
}
