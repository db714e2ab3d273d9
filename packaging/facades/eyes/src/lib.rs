//! The former name of [`rota_events`].

pub use rota_events::*;
