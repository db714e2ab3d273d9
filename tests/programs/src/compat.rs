//! Items that only earlier releases used. New code must not use them.

pub(crate) mod root_aliases {
    pub use crate::{LogBuffer as Log, reserve_port as own_port};
}

pub(crate) mod skip_aliases {
    pub use crate::skip::reference_data as shared;
}
