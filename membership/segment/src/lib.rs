//! The neighbours on one network segment, asked in raw frames: kernels answer these by themselves, whatever
//! their programs and the rules of their IP firewalls do. It takes `CAP_NET_RAW`.

mod claims;
pub mod frame;
mod link;
mod segment;

pub use claims::{announce, holder};
pub use link::Link;
pub use segment::Segment;
