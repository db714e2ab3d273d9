//! ARP and neighbour discovery on a local network segment, using raw frames. Kernels answer these regardless of user
//! space and IP firewall rules. Requires `CAP_NET_RAW`.

mod address_claims;
pub mod frame;
mod link;
mod segment;

pub use address_claims::{AddressClaimer, announce, find_address_conflict};
pub use link::Link;
pub use segment::NetworkSegment;
