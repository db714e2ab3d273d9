//! The CIB as a client asks for it.

use std::sync::Arc;

use rota_node::sight::Sight;
use rota_wire::admin::{CibReply, CibRequest};
use tonic::Status;

use crate::access::Access;

/// What somebody may see of the part that was asked for; `via` is this node. Call it where nobody waits for
/// anything else.
///
/// # Errors
/// When they may see nothing.
pub fn answer(
    sight: &Sight,
    asked: &CibRequest,
    access: &Access,
    via: String,
) -> Result<CibReply, Status> {
    let mut cib = if asked.without_history {
        sight.state.cib.without_history()
    } else {
        Arc::unwrap_or_clone(sight.cib())
    };
    cib.header.have_quorum = Some(sight.quorum);
    cib.header.dc_uuid = sight.leader.map(|id| id.to_string().into());
    let mut seen = Arc::unwrap_or_clone(access.visible(Arc::new(cib))?);
    let about: Vec<_> = asked.about.iter().map(Into::into).collect();
    if !about.is_empty()
        && let Some(excerpt) = seen.config.excerpt(&about)
    {
        seen.config = excerpt;
    }
    let status = match asked.packed_status {
        true => rmp_serde::to_vec_named(&std::mem::take(&mut seen.status))
            .map_err(|error| Status::internal(error.to_string()))?,
        false => Vec::new(),
    };
    Ok(CibReply { xml: rota_cib::xml::write(&seen).into(), via, status: status.into() })
}
