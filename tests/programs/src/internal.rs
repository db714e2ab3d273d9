//! Items that only the workspace needs. They are not public API, and change between releases.

pub use crate::loopback::{Daemon, LoopbackHost, wait_until};
