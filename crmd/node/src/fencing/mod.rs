//! A node's part in fencing: device configuration, device requests and pending power-ons.

mod attempts;
pub mod configured;
mod names;
mod power_on;
mod progress;
mod restart;
pub mod strangers;
mod two_node;
mod unfencing;

pub use attempts::{Asked, Driven};
pub use power_on::{Kept, Owed, Seen};
pub use progress::progress;
pub use restart::RestartCheck;
pub use two_node::{Race, Split};
pub use unfencing::{Doors, Step};
