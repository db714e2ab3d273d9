//! What counts as off, with BMCs that report it early or wrongly.

use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

use rota_fencing::off_state::SETTLING_TIME;
use rota_fencing_devices::redfish::server::{Behaviour, Chassis, RequestFault};
use rota_fencing_devices::{Action, Params, Reply};

use crate::common::redfish::{run, run_with_timeout, serve_plain};
use crate::common::{LONG_TIMEOUT, device_call, expect_verified_off, registry_in, write_script};

#[tokio::test]
async fn a_system_is_not_off_while_its_chassis_has_power() {
    let (bmc, params) = serve_plain(Behaviour {
        reports_off: true,
        ignores_commands: true,
        ..Behaviour::default()
    })
    .await;
    assert_eq!(run(&params, Action::Status).await, Reply::On);
    let reply = run_with_timeout(1_000, &params, Action::Off).await;
    assert!(
        matches!(&reply, Reply::TimedOut { why } if why.contains("still on in the chassis")),
        "{reply}"
    );

    bmc.with_behaviour(|it| it.ignores_commands = false);
    expect_verified_off(&run(&params, Action::Off).await);
    assert_eq!(run_with_timeout(3_000, &params, Action::Status).await, Reply::Off);
}

#[tokio::test]
async fn without_a_chassis_of_its_own_a_system_is_off_after_the_settling_time() {
    let check = async |chassis| {
        let (bmc, params) = serve_plain(Behaviour { chassis, ..Behaviour::default() }).await;
        let began = Instant::now();
        expect_verified_off(&run_with_timeout(60_000, &params, Action::Off).await);
        assert!(began.elapsed() >= SETTLING_TIME, "{chassis:?}");
        assert_eq!(bmc.log().resets, ["ForceOff"]);
        let early = run_with_timeout(1_000, &params, Action::Status).await;
        assert!(matches!(early, Reply::TimedOut { .. }), "{chassis:?}: {early}");
        assert_eq!(run_with_timeout(60_000, &params, Action::Status).await, Reply::Off);
    };
    tokio::join!(check(Chassis::Missing), check(Chassis::Shared), check(Chassis::Enclosure));
}

/// A BMC that restarts may forget the power-off, and then report its running host as off.
#[tokio::test]
async fn a_power_off_is_repeated_once_if_the_bmc_was_unreachable_after_it() {
    let check = async |fault: RequestFault| {
        let resets = Arc::new(Mutex::new(Vec::new()));
        let times = Arc::clone(&resets);
        let restarts = Box::new(move |method: &str, path: &str| {
            let mut times = times.lock().unwrap();
            if method == "POST" && path.ends_with("Reset") {
                times.push(Instant::now());
            } else if times.last().is_some_and(|at| at.elapsed() < Duration::from_secs(3)) {
                return fault.clone();
            }
            RequestFault::Answered
        });
        let (_bmc, params) =
            serve_plain(Behaviour { fault_injector: restarts, ..Behaviour::default() }).await;
        expect_verified_off(&run_with_timeout(60_000, &params, Action::Off).await);
        assert_eq!(resets.lock().unwrap().len(), 2);
    };
    let starting = RequestFault::Refused(503, "ServiceTemporarilyUnavailable", "starting");
    tokio::join!(check(RequestFault::BrokenOff), check(starting));
}

/// The agent reads only the system's state, which says "off" for a moment here.
#[tokio::test]
async fn an_off_from_fence_redfish_must_last() {
    let directory = tempfile::tempdir().unwrap();
    let metadata = r#"<resource-agent name="fence_redfish"><actions><action name="status"/></actions></resource-agent>"#;
    let body = format!(
        "[ \"$2\" = metadata ] && exec echo '{metadata}'\n\
         grep -q '^action=status$' && mkdir {}/asked && exit 2\nexit 0",
        directory.path().display()
    );
    write_script(&directory.path().join("fence_redfish"), &body);
    let call = device_call("fence_redfish", Params::default());
    let timeout = LONG_TIMEOUT + Duration::from_secs(10);
    let reply = registry_in(directory.path()).run(&call, Action::Off, timeout).await;
    assert!(matches!(&reply, Reply::Refused { why } if why.contains("the power is on")), "{reply}");
}
