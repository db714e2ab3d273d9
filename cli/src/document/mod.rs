//! CIB documents as XML.

pub mod patchset;
