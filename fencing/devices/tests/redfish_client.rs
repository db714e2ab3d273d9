//! Tests the Redfish client against a simulated BMC that is slow, busy or stuck, or loses its sessions.
//! `redfish_trust.rs` covers TLS and broken servers, and `interoperability.rs` independent implementations.

use std::time::Duration;

use rota_fencing_devices::redfish::server::{Behaviour, PowerBackend, RequestFault};
use rota_fencing_devices::{Action, DeviceCall, Params, Registry, Reply, redfish};

use crate::common::redfish::{
    run, run_with_timeout, serve, serve_plain, serve_with_name, with_fault_sequence,
    with_permanent_fault,
};
use crate::common::{LONG_TIMEOUT, device_call, expect_refused, expect_verified_off, with_params};

const BUSY: RequestFault =
    RequestFault::Refused(503, "Base.1.12.ServiceTemporarilyUnavailable", "Later.");
const NOT_READY: RequestFault =
    RequestFault::Refused(400, "IDRAC.2.8.SWC0700", "iDRAC is not ready.");
const CONFLICT: RequestFault =
    RequestFault::Refused(409, "IDRAC.2.8.PSU501", "Server is already powered OFF.");

/// Yields until the condition holds.
async fn wait_until(condition: impl Fn() -> bool) {
    while !condition() {
        tokio::time::sleep(Duration::from_millis(1)).await;
    }
}

#[tokio::test]
async fn power_actions_work_with_basic_and_session_authentication() {
    for (auth, sessions) in [("basic", 0), ("session", 5)] {
        let idrac = serve(Behaviour::default()).await;
        let params = with_params(idrac.params, &[("auth", auth)]);
        assert_eq!(run(&params, Action::Status).await, Reply::On);
        expect_verified_off(&run(&params, Action::Off).await);
        assert_eq!(run(&params, Action::Status).await, Reply::Off);
        assert_eq!(run(&params, Action::Monitor).await, Reply::Works);
        assert_eq!(run(&params, Action::On).await, Reply::On);
        assert_eq!(idrac.bmc.log().resets, ["ForceOff", "On"]);
        assert_eq!((idrac.bmc.log().sessions, idrac.bmc.open_sessions()), (sessions, 0));
        assert_eq!(idrac.bmc.log().connections, 5, "one for each call");
    }
}

#[tokio::test]
async fn the_powering_off_state_does_not_confirm_fencing() {
    let idrac = serve(Behaviour { looks_on_the_way: 3, ..Behaviour::default() }).await;
    let reply = run(&idrac.params, Action::Off).await;
    assert!(expect_verified_off(&reply).contains("2 of 5 status queries"), "{reply}");
    idrac.bmc.with_behaviour(|b| b.looks_on_the_way = 1);
    assert_eq!(run(&idrac.params, Action::Status).await, Reply::On);
    assert_eq!(run(&idrac.params, Action::Status).await, Reply::Off);
}

#[tokio::test]
async fn one_off_status_between_on_statuses_does_not_confirm_fencing() {
    let (on, off) = (RequestFault::Says("{\"PowerState\": \"On\"}"), RequestFault::Answered);
    // The second answer of each "off" is the chassis's.
    let states = [on.clone(), on.clone(), off.clone(), off, on];
    let idrac = serve(with_fault_sequence("GET", states)).await;
    let system = [("systems_uri", "/redfish/v1/Systems/System.Embedded.1")];
    let reply = run(&with_params(idrac.params, &system), Action::Off).await;
    // The first state is read before the reset.
    assert!(expect_verified_off(&reply).contains("of 5 status queries"), "{reply}");
}

#[tokio::test]
async fn already_off_is_confirmed_by_status_queries() {
    let idrac = serve_with_name("bmc", PowerBackend::Memory(false), Behaviour::default()).await;
    let reply = run(&idrac.params, Action::Off).await;
    assert!(expect_verified_off(&reply).contains("answered 409 (IDRAC.2.8.PSU501"), "{reply}");
    assert_eq!(idrac.bmc.log().resets, [""; 0]);
}

/// Some BMCs offer only what would change the power.
#[tokio::test]
async fn already_off_is_confirmed_without_force_off_on_offer() {
    let offering = |resets| Behaviour { resets, ..Behaviour::default() };
    let idrac = serve_with_name("bmc", PowerBackend::Memory(false), offering(vec!["On"])).await;
    expect_verified_off(&run(&idrac.params, Action::Off).await);
    let idrac = serve_with_name("bmc", PowerBackend::Memory(true), offering(vec!["On"])).await;
    expect_refused(&run(&idrac.params, Action::Off).await);
}

#[tokio::test]
async fn unanswered_reset_is_confirmed_by_status_queries() {
    let (_bmc, params) = serve_plain(with_permanent_fault("POST", RequestFault::Unanswered)).await;
    let reply = run(&with_params(params, &[("login_timeout", "2")]), Action::Off).await;
    assert!(expect_verified_off(&reply).contains("gave no answer to ForceOff"), "{reply}");
}

#[tokio::test]
async fn only_resets_that_the_bmc_offers_are_asked_for() {
    for resets_apart in [false, true] {
        let offering = |resets| Behaviour { resets, resets_apart, ..Behaviour::default() };
        let idrac = serve(offering(vec!["ForceOff", "ForceOn"])).await;
        expect_verified_off(&run(&idrac.params, Action::Off).await);
        assert_eq!(run(&idrac.params, Action::On).await, Reply::On);
        assert_eq!(idrac.bmc.log().resets, ["ForceOff", "ForceOn"]);
        // A restart or graceful shutdown is no substitute. The monitor reports this before fencing is needed.
        let weak = serve(offering(vec!["GracefulShutdown", "ForceRestart"])).await;
        for action in [Action::Off, Action::Monitor] {
            let reply = run(&weak.params, action).await;
            let expected =
                "offers no ForceOff for System.Embedded.1, only GracefulShutdown, ForceRestart";
            assert!(expect_refused(&reply).ends_with(expected), "{reply}");
        }
        assert_eq!(weak.bmc.log().resets, [""; 0]);
    }
}

#[tokio::test]
async fn a_wrong_password_is_tried_once() {
    for auth in ["basic", "session"] {
        let idrac = serve(Behaviour::default()).await;
        let wrong = with_params(idrac.params, &[("auth", auth), ("password", "another")]);
        let reply = run(&wrong, Action::Off).await;
        assert!(
            expect_refused(&reply).contains("wrong user name or password; not tried again"),
            "{reply}"
        );
        assert_eq!(idrac.bmc.log().strangers, 1, "{auth}");
    }
}

#[tokio::test]
async fn missing_privilege_is_reported() {
    let idrac = serve(Behaviour::default()).await;
    let reader = with_params(idrac.params, &[("username", "ro"), ("password", "readonly")]);
    let reply = run(&reader, Action::Off).await;
    assert!(expect_refused(&reply).contains("403 (Base.1.12.InsufficientPrivilege"), "{reply}");
    assert_eq!(run(&reader, Action::Status).await, Reply::On);
}

async fn assert_off_times_out(behaviour: Behaviour, why: &str) {
    let idrac = serve(behaviour).await;
    let reply = run_with_timeout(2000, &idrac.params, Action::Off).await;
    assert!(matches!(&reply, Reply::TimedOut { why: w } if w.contains(why)), "{reply}");
}

#[tokio::test]
async fn a_timeout_during_a_status_query_reports_the_last_power_state() {
    let mut since_reset = 0;
    let falls_silent = Box::new(move |method: &str, _: &str| {
        since_reset += u32::from(since_reset > 0 || method == "POST");
        if since_reset > 2 { RequestFault::Unanswered } else { RequestFault::Answered }
    });
    let stuck =
        Behaviour { ignores_commands: true, fault_injector: falls_silent, ..Behaviour::default() };
    assert_off_times_out(stuck, "accepted ForceOff, the power is on").await;
}

#[tokio::test]
async fn stuck_or_busy_bmc_times_out_with_the_cause() {
    let stuck = Behaviour { ignores_commands: true, ..Behaviour::default() };
    let slow = Behaviour { looks_on_the_way: 1000, ..Behaviour::default() };
    tokio::join!(
        assert_off_times_out(stuck, "accepted ForceOff, the power is on"),
        assert_off_times_out(slow, "accepted ForceOff, the power is turning off (PoweringOff)"),
        assert_off_times_out(
            with_permanent_fault("GET", BUSY),
            "503 (Base.1.12.ServiceTemporarilyUnavailable"
        ),
        assert_off_times_out(with_permanent_fault("GET", NOT_READY), "400 (IDRAC.2.8.SWC0700"),
        assert_off_times_out(with_permanent_fault("POST", BUSY), "to ForceOff, the power is on"),
        assert_off_times_out(with_permanent_fault("POST", CONFLICT), "409 (IDRAC.2.8.PSU501"),
    );
}

#[tokio::test]
async fn a_bmc_that_was_busy_is_asked_again() {
    for method in ["GET", "POST"] {
        let idrac = serve(with_fault_sequence(method, [BUSY, NOT_READY])).await;
        expect_verified_off(&run(&idrac.params, Action::Off).await);
    }
}

#[tokio::test]
async fn a_bmc_with_several_systems_requires_one_to_be_configured() {
    let systems = vec!["Blade1", "Blade2", "Blade3"];
    let chassis = serve(Behaviour { systems, ..Behaviour::default() }).await;
    for plug in [[].as_slice(), &[("plug", "n3")]] {
        let reply = run(&with_params(chassis.params.clone(), plug), Action::Off).await;
        assert!(
            expect_refused(&reply).contains("has 3 systems, /redfish/v1/Systems/Blade1, "),
            "{reply}"
        );
    }
    assert_eq!(chassis.bmc.log().resets, [""; 0]);
    // Such a device is for several hosts, and is monitored and listed without one of them.
    assert_eq!(run(&chassis.params, Action::Monitor).await, Reply::Works);
    let listed = redfish::list(&chassis.params, LONG_TIMEOUT).await.unwrap();
    assert!(listed.keys().map(|name| name.as_str()).eq(["Blade1", "Blade2", "Blade3"]));
    for chosen in [("plug", "Blade2"), ("systems_uri", "/redfish/v1/Systems/Blade2/")] {
        let reply = run(&with_params(chassis.params.clone(), &[chosen]), Action::Off).await;
        assert!(expect_verified_off(&reply).contains("for Blade2"), "{reply}");
    }
}

#[tokio::test]
async fn the_last_blade_is_not_switched_off_in_place_of_one_that_was_pulled() {
    let chassis = serve(Behaviour { systems: vec!["Blade2"], ..Behaviour::default() }).await;
    for how in ["several", "dynamic-list"] {
        let params = with_params(chassis.params.clone(), &[("pcmk_host_check", how)]);
        let of = |plug: &str| with_params(params.clone(), &[("plug", plug)]);
        let reply = run(&of("Blade1"), Action::Off).await;
        assert!(
            expect_refused(&reply).contains("has no Redfish system 'Blade1', only "),
            "{reply}"
        );
        assert_eq!(run(&params, Action::Monitor).await, Reply::Works);
    }
    assert_eq!(chassis.bmc.log().resets, [""; 0]);
    let params =
        with_params(chassis.params.clone(), &[("pcmk_host_check", "several"), ("plug", "Blade2")]);
    assert!(expect_verified_off(&run(&params, Action::Off).await).contains("for Blade2"));
    let listed = redfish::list(&chassis.params, LONG_TIMEOUT).await.unwrap();
    assert!(listed.keys().map(|name| name.as_str()).eq(["Blade2"]));
}

#[tokio::test]
async fn host_check_status_works_only_with_several_systems() {
    let check = [("pcmk_host_check", "status")];
    let off = async |params: &Params, plug: &str| {
        let params = with_params(params.clone(), &check);
        let call = DeviceCall {
            plug: plug.into(),
            target: Some(plug.into()),
            ..device_call(redfish::NAME, params)
        };
        Registry::default().run(&call, Action::Off, LONG_TIMEOUT).await
    };
    let chassis = serve(Behaviour { systems: vec!["n1", "n2"], ..Behaviour::default() }).await;
    assert!(expect_refused(&off(&chassis.params, "n3").await).contains("reports no status for n3"));
    assert!(expect_verified_off(&off(&chassis.params, "n2").await).contains("for n2"));
    let idrac = serve(Behaviour::default()).await;
    assert!(
        expect_refused(&off(&idrac.params, "n3").await)
            .contains("even for a host that does not exist")
    );
    assert_eq!(idrac.bmc.log().resets, [""; 0]);
}

#[tokio::test]
async fn retry_pauses_do_not_count_toward_the_login_timeout() {
    let (_bmc, params) = serve_plain(with_fault_sequence("GET", [BUSY, BUSY, BUSY, BUSY])).await;
    // Shorter than the pause after the fourth.
    let hasty = with_params(params, &[("login_timeout", "700ms")]);
    assert_eq!(run(&hasty, Action::Status).await, Reply::On);
}

#[tokio::test]
async fn empty_system_list_is_retried() {
    const NONE: RequestFault = RequestFault::Says("{\"Members\": []}");
    const ROOT: RequestFault = RequestFault::Answered;
    let idrac = serve(with_fault_sequence("GET", [ROOT, NONE, NONE])).await;
    assert_eq!(run(&idrac.params, Action::Status).await, Reply::On);
}

#[tokio::test]
async fn a_power_state_that_the_bmc_does_not_know_is_neither_on_nor_off() {
    const UNKNOWN: RequestFault = RequestFault::Says("{\"PowerState\": null}");
    let idrac = serve(with_fault_sequence("GET", [UNKNOWN, UNKNOWN])).await;
    let system = [("systems_uri", "/redfish/v1/Systems/System.Embedded.1")];
    let params = with_params(idrac.params, &system);
    assert_eq!(run(&params, Action::Status).await, Reply::On);
    idrac
        .bmc
        .with_behaviour(|b| b.fault_injector = with_permanent_fault("GET", UNKNOWN).fault_injector);
    let reply = run_with_timeout(1000, &params, Action::Status).await;
    assert!(matches!(&reply, Reply::TimedOut { why } if why.contains("does not know")), "{reply}");
}

#[tokio::test]
async fn login_falls_back_to_basic_authentication_and_reports_it() {
    let idrac = serve(Behaviour { sessions_max: 0, ..Behaviour::default() }).await;
    let reply = run(&with_params(idrac.params, &[("auth", "session")]), Action::Off).await;
    let expected =
        "basic authentication, because no session could be opened: 503 (IDRAC.2.8.RAC0218";
    assert!(expect_verified_off(&reply).contains(expected), "{reply}");
    // If the service root has no sessions link, no login is attempted.
    let idrac = serve(with_fault_sequence("GET", [RequestFault::Says("{}")])).await;
    let reply = run(&with_params(idrac.params, &[("auth", "session")]), Action::Off).await;
    assert!(expect_verified_off(&reply).ends_with("the BMC offers no sessions"), "{reply}");
    assert_eq!((idrac.bmc.log().sessions, idrac.bmc.log().strangers), (0, 0));
}

#[tokio::test]
async fn expired_session_is_reopened() {
    let idrac = serve(Behaviour { looks_on_the_way: 1000, ..Behaviour::default() }).await;
    let (bmc, params) = (idrac.bmc, with_params(idrac.params, &[("auth", "session")]));
    let waiting = tokio::spawn(async move { run(&params, Action::Off).await });
    wait_until(|| bmc.log().power_queries >= 3).await;
    bmc.clear_sessions();
    bmc.with_behaviour(|b| b.looks_on_the_way = 0);
    expect_verified_off(&waiting.await.unwrap());
    assert_eq!((bmc.log().sessions, bmc.log().strangers, bmc.open_sessions()), (2, 1, 0));
}

#[tokio::test]
async fn no_session_is_left_behind() {
    // Covers a refusal, a timeout and a cancellation.
    let idrac = serve(Behaviour { ignores_commands: true, ..Behaviour::default() }).await;
    let session = with_params(idrac.params, &[("auth", "session")]);
    let lost = with_params(session.clone(), &[("systems_uri", "/redfish/v1/Systems/other")]);
    expect_refused(&run(&lost, Action::Off).await);
    let reply = run_with_timeout(3000, &session, Action::Off).await;
    assert!(matches!(reply, Reply::TimedOut { .. }), "{reply}");
    assert_eq!((idrac.bmc.log().sessions, idrac.bmc.open_sessions()), (2, 0));
    let call = tokio::spawn(async move { run(&session, Action::Off).await });
    wait_until(|| idrac.bmc.open_sessions() == 1).await;
    call.abort();
    wait_until(|| idrac.bmc.open_sessions() == 0).await;
}

#[tokio::test]
async fn check_reports_the_certificate_without_changing_power() {
    let served = serve(Behaviour::default()).await;
    for login in ["basic", "session"] {
        let report = redfish::preflight(
            &with_params(served.params.clone(), &[("auth", login)]),
            LONG_TIMEOUT,
        )
        .await;
        assert_eq!(report.reply, Reply::On);
        let session = report.session.unwrap_or_default();
        assert!(session.starts_with("TLS, pinned certificate "), "{session}");
        assert!(report.round_trip.is_some());
        // This BMC has no account service.
        assert!(matches!(&report.warnings[..], [only] if only.contains("could not verify")));
    }
    let insecure = with_params(served.unpinned_params, &[("tls_insecure", "1")]);
    let report = redfish::preflight(&insecure, LONG_TIMEOUT).await;
    assert!(report.warnings[0].contains("tls_fingerprint="), "{:?}", report.warnings);
    assert_eq!(run(&served.params, Action::Status).await, Reply::On);
    let graceful_only =
        Behaviour { resets: vec!["On", "GracefulShutdown"], ..Behaviour::default() };
    let report = redfish::preflight(&serve(graceful_only).await.params, LONG_TIMEOUT).await;
    assert!(expect_refused(&report.reply).contains("offers no ForceOff"), "{}", report.reply);
}

#[tokio::test]
async fn a_configured_plug_must_match_even_if_only_one_system_is_listed() {
    let list = ("pcmk_host_list", "n3");
    let cases: [(&[(&str, &str)], bool); 7] = [
        (&[("pcmk_host_map", "n3:2")], false),
        (&[("pcmk_host_map", "n3:n3")], false),
        (&[list, ("plug", "2")], false),
        (&[list, ("port", "n3")], false),
        (&[("pcmk_host_map", "n3:1")], true),
        (&[list], true),
        // After a node was renamed.
        (&[("pcmk_host_map", "n3:old"), ("nodename", "old")], true),
    ];
    for (hosts, is_fenced) in cases {
        let served = serve(Behaviour { systems: vec!["1"], ..Behaviour::default() }).await;
        let params = with_params(served.params, hosts);
        let (device, _) =
            rota_fencing::Device::from_params("f".into(), redfish::NAME, params.iter());
        let plug = device.targets.plug(&"n3".into()).expect("a plug");
        let call = DeviceCall { plug, ..device_call(redfish::NAME, device.params.into()) };
        let checked = Registry::default().preflight(&call, LONG_TIMEOUT).await.reply;
        assert_eq!(checked == Reply::On, is_fenced, "{hosts:?}: {checked}");
        let reply = Registry::default().run(&call, Action::Off, LONG_TIMEOUT).await;
        assert_eq!(matches!(reply, Reply::ProvenOff { .. }), is_fenced, "{hosts:?}: {reply}");
        assert_eq!(served.bmc.log().resets.len(), usize::from(is_fenced), "{hosts:?}");
    }
}

#[tokio::test]
async fn every_page_of_the_systems_is_read() {
    const FIRST: RequestFault = RequestFault::Says(
        r#"{"Members": [{"@odata.id": "/redfish/v1/Systems/1"}], "Members@odata.nextLink": "/redfish/v1/Systems?$skip=1"}"#,
    );
    const SECOND: RequestFault =
        RequestFault::Says(r#"{"Members": [{"@odata.id": "/redfish/v1/Systems/2"}]}"#);
    let paged = || {
        serve(Behaviour {
            systems: vec!["1", "2"],
            ..with_fault_sequence("GET", [RequestFault::Answered, FIRST, SECOND])
        })
    };
    assert!(
        expect_refused(&run(&paged().await.params, Action::Off).await).contains("has 2 systems")
    );
    let reply = run(&with_params(paged().await.params, &[("plug", "2")]), Action::Off).await;
    assert!(expect_verified_off(&reply).contains("for 2,"), "{reply}");
    let endless = serve(with_permanent_fault("GET", FIRST)).await;
    assert!(expect_refused(&run(&endless.params, Action::Off).await).contains("pages"));
}
