//! A renamed resource leaves an orphan, and both names can address the same service.

use rota_ids::leaf;
use rota_instance::{Limits, Op};

use crate::protocol::entry::Request;
use crate::state::ClusterState;
use crate::table::Key;

impl ClusterState {
    /// If the request stops or demotes an orphan, the configured instances that may be the same service.
    pub(super) fn aliases_affected_by(&self, request: &Request) -> Vec<Key> {
        let (Request { key: orphan, intent, limits }, config) = (request, &self.cib.config);
        // An orphan has the default limits. Testing them first avoids most searches of the configuration.
        let ends_orphan = matches!(intent.op, Op::Stop | Op::Demote)
            && *limits == Limits::default()
            && config.resource_holding(leaf(&orphan.name)).is_none();
        let Some(table) = self.table().filter(|_| ends_orphan) else { return Vec::new() };
        let configured = config.resources.iter().flat_map(|it| it.primitives());
        let keys = configured.flat_map(|it| table.rows_of(&it.id)).map(|(key, _)| key);
        keys.filter(|key| table.may_be_alias(key, orphan)).cloned().collect()
    }
}
