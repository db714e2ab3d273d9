//! The former name of [`rota_xml`].

pub use rota_xml::*;
