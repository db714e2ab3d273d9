//! Fencing as the node does it: what the configuration says of devices, what is asked of whom, and
//! what is owed afterwards.

mod attempts;
pub mod configured;
mod doors;
mod names;
mod owed;
mod race;
pub mod strangers;

pub use attempts::{Asked, Driven};
pub use doors::{Doors, Step};
pub use owed::{Kept, Owed, Seen};
pub use race::Race;
