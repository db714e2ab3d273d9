//! The former name of [`rota_verifier`].

pub use rota_verifier::*;
