//! Whole nodes on loopback: real sockets, real threads, real keys.

#[cfg(test)]
mod failed_sends;
#[cfg(test)]
mod invalid_datagrams;
#[cfg(test)]
mod last_message;
#[cfg(test)]
mod loopback;
#[cfg(test)]
mod support;
