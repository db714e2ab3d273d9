//! What the programs need from the operating system: child processes, atomic files, ARP, and their own version.

pub mod arp;
pub mod atomic_file;
pub mod process;
pub mod version;
