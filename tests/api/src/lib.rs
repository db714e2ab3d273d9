//! Compiles only while the public Rust items of each release keep working. See `README.md`.

#[rustfmt::skip]
#[allow(warnings, clippy::all)]
mod v0_2_0;

#[rustfmt::skip]
#[allow(warnings, clippy::all)]
mod v0_3_0;
