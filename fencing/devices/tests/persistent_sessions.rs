//! Persistent IPMI sessions. There is only one test, because the set of sessions is global to the process.

use rota_fencing_devices::Action;
use rota_fencing_devices::ipmi::server::{Behaviour, PacketFault};
use rota_fencing_devices::ipmi::{keeps_session, refresh_sessions};

use crate::common::*;

#[tokio::test]
async fn persistent_session_skips_the_login_and_is_replaced_when_lost() {
    const OPEN_SESSION: u8 = 0x10;
    let (bmc, address) = spawn_bmc(Behaviour::default()).await;
    let device = [with_params(login_params(address), &[("keep_session", "1")])];
    assert!(keeps_session(&device[0]) && !keeps_session(&login_params(address)));
    for _ in 0..3 {
        assert!(refresh_sessions(&device).await.is_empty());
    }
    expect_verified_off(&run(&device[0], Action::Off).await);
    assert_eq!(bmc.log().sessions, 1);

    // Exhaust the request sequence numbers.
    for _ in 0..70 {
        refresh_sessions(&device).await;
    }
    let before = bmc.log().sessions;
    expect_verified_off(&run(&device[0], Action::Off).await);
    assert_eq!(bmc.log().sessions, before);

    // Simulate a BMC restart: drop everything until the next login.
    refresh_sessions(&device).await;
    let mut is_open = false;
    bmc.with_behaviour(|behaviour| {
        behaviour.network_faults = Box::new(move |_, kind| {
            is_open |= kind == Some(OPEN_SESSION);
            if is_open { PacketFault::Pass } else { PacketFault::Lost }
        });
    });
    expect_verified_off(&run(&device[0], Action::Off).await);
    assert_eq!(bmc.log().sessions, before + 2);

    // A session is not reused with another password, and a wrong password is reported.
    refresh_sessions(&device).await;
    let wrong = [with_params(device[0].clone(), &[("password", "another")])];
    expect_refused(&run(&wrong[0], Action::Off).await);
    assert_eq!(refresh_sessions(&wrong).await, [0]);
}
