//! The former name of [`rota_arp`].

pub use rota_arp::*;
