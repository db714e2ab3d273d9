//! The former name of [`rota_monitoring`].

pub use rota_monitoring::*;
