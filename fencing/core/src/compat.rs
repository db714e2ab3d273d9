//! Items that only earlier releases used. New code must not use them.

pub use rota_ids::duration::parse as duration;
