//! Sessions that are kept open. One test: a process keeps one set of them.

use rota_fencing_devices::Action;
use rota_fencing_devices::ipmi::server::{Behaviour, Fate};
use rota_fencing_devices::ipmi::{keep_warm, keeps_session};

use crate::common::*;

#[tokio::test]
async fn a_kept_session_saves_the_login_and_one_that_was_lost_costs_a_login() {
    const OPEN_SESSION: u8 = 0x10;
    let (bmc, address) = bmc(Behaviour::default()).await;
    let device = [with(login(address), &[("keep_session", "1")])];
    assert!(keeps_session(&device[0]) && !keeps_session(&login(address)));
    for _ in 0..3 {
        assert!(keep_warm(&device).await.is_empty());
    }
    proven(&run(&device[0], Action::Off).await);
    assert_eq!(bmc.log().sessions, 1);

    // Its numbers run out.
    for _ in 0..70 {
        keep_warm(&device).await;
    }
    let before = bmc.log().sessions;
    proven(&run(&device[0], Action::Off).await);
    assert_eq!(bmc.log().sessions, before);

    // The BMC has restarted: nothing passes before another login.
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

    // A session is for one password, and one that is wrong is told of.
    keep_warm(&device).await;
    let wrong = [with(device[0].clone(), &[("password", "another")])];
    refused(&run(&wrong[0], Action::Off).await);
    assert_eq!(keep_warm(&wrong).await, [0]);
}
