//! Powers a host off over a persistent session, as the daemon does with `keep_session=1`. Used by
//! `tests/bench/fencing`.
//!
//! Reads `NAME=VALUE` lines from standard input and prints the device's reply.

use std::time::Duration;

use rota_fencing_devices::{Action, Params, ipmi};

#[tokio::main(flavor = "current_thread")]
async fn main() {
    let mut params = Params::default();
    for line in std::io::stdin().lines().map_while(Result::ok) {
        if let Some((name, value)) = line.split_once('=') {
            params.set(name, value);
        }
    }
    ipmi::refresh_sessions(std::slice::from_ref(&params)).await;
    println!("{}", ipmi::run(&params, Action::Off, Duration::from_secs(20)).await);
}
