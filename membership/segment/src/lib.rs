//! ARP and neighbour discovery on a local network segment, using raw frames. Kernels answer these regardless of user
//! space and IP firewall rules. Requires `CAP_NET_RAW`.

mod claims;
pub mod frame;
mod link;
mod segment;

pub use claims::{announce, holder};
pub use link::Link;
pub use segment::Segment;
