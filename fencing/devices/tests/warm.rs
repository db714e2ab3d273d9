//! Persistent IPMI sessions. There is only one test, because the set of sessions is global to the process.

use rota_fencing_devices::Action;
use rota_fencing_devices::ipmi::server::{Behaviour, Fate};
use rota_fencing_devices::ipmi::{keep_warm, keeps_session};

use crate::common::*;

#[tokio::test]
async fn persistent_session_skips_the_login_and_is_replaced_when_lost() {
    const OPEN_SESSION: u8 = 0x10;
    let (bmc, address) = bmc(Behaviour::default()).await;
    let device = [with(login(address), &[("keep_session", "1")])];
    assert!(keeps_session(&device[0]) && !keeps_session(&login(address)));
    for _ in 0..3 {
        assert!(keep_warm(&device).await.is_empty());
    }
    proven(&run(&device[0], Action::Off).await);
    assert_eq!(bmc.log().sessions, 1);

    // Exhaust the request sequence numbers.
    for _ in 0..70 {
        keep_warm(&device).await;
    }
    let before = bmc.log().sessions;
    proven(&run(&device[0], Action::Off).await);
    assert_eq!(bmc.log().sessions, before);

    // Simulate a BMC restart: drop everything until the next login.
    keep_warm(&device).await;
    let mut is_open = false;
    bmc.behave(|how| {
        how.weather = Box::new(move |_, kind| {
            is_open |= kind == Some(OPEN_SESSION);
            if is_open { Fate::Pass } else { Fate::Lost }
        });
    });
    proven(&run(&device[0], Action::Off).await);
    assert_eq!(bmc.log().sessions, before + 2);

    // A session is not reused with another password, and a wrong password is reported.
    keep_warm(&device).await;
    let wrong = [with(device[0].clone(), &[("password", "another")])];
    refused(&run(&wrong[0], Action::Off).await);
    assert_eq!(keep_warm(&wrong).await, [0]);
}
