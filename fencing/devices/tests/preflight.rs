//! Device tests that do not change the power state.

use rota_fencing_devices::ipmi;
use rota_fencing_devices::ipmi::server::{Behaviour, Direction, PacketFault};
use rota_fencing_devices::{Registry, Reply};

use crate::common::*;

#[tokio::test]
async fn check_reports_power_cipher_suite_and_round_trip() {
    let (bmc, address) = spawn_bmc(Behaviour::default()).await;
    let report = ipmi::preflight(&login_params(address), LONG_TIMEOUT).await;
    assert_eq!(report.reply, Reply::On);
    assert_eq!(report.session.as_deref(), Some("cipher suite 17, operator"));
    assert!(report.round_trip.is_some());
    assert_eq!(report.warnings, Vec::<&str>::new());
    let log = bmc.log();
    assert_eq!((log.sessions, log.controls), (1, vec![]), "one session, no order");
}

#[tokio::test]
async fn check_warns_about_cipher_suite_0() {
    let open = || Behaviour { zero: true, ..Behaviour::default() };
    let (_bmc, address) = spawn_bmc(open()).await;
    let report = ipmi::preflight(&login_params(address), LONG_TIMEOUT).await;
    assert_eq!(report.reply, Reply::On);
    assert!(report.warnings[0].contains("cipher suite 0"), "{:?}", report.warnings);
    // The warning does not depend on a correct password.
    let report =
        ipmi::preflight(&with_params(login_params(address), &[("password", "no")]), LONG_TIMEOUT)
            .await;
    assert_eq!(expect_refused(&report.reply), "wrong password");
    assert_eq!(report.warnings.len(), 1);
    // A lost response produces no warning.
    let network_faults = Box::new(|way, kind| match (way, kind) {
        (Direction::Out, Some(0x13)) => PacketFault::Lost,
        _ => PacketFault::Pass,
    });
    let (_bmc, address) = spawn_bmc(Behaviour { network_faults, ..open() }).await;
    let params = with_params(login_params(address), &[("login_timeout", "1")]);
    assert_eq!(ipmi::preflight(&params, LONG_TIMEOUT).await.warnings.len(), 0, "nothing was shown");
}

#[tokio::test]
async fn check_rejects_a_read_only_user() {
    let (_bmc, address) = spawn_bmc(Behaviour::default()).await;
    let reader = [("username", "ro"), ("password", "readonly"), ("privlvl", "user")];
    let report = ipmi::preflight(&with_params(login_params(address), &reader), LONG_TIMEOUT).await;
    assert!(expect_refused(&report.reply).contains("not change it"), "{}", report.reply);
}

#[tokio::test]
async fn external_agent_check_queries_status_and_cipher_suite_0() {
    let (_bmc, address) = spawn_bmc(Behaviour { zero: true, ..Behaviour::default() }).await;
    let directory = tempfile::tempdir().unwrap();
    let metadata = r#"<resource-agent name="fence_x"><parameters><parameter name="cipher"/><parameter name="lanplus"/><parameter name="ip"/><parameter name="ipport"/><parameter name="ssl_insecure"/></parameters><actions><action name="off"/><action name="status"/></actions></resource-agent>"#;
    let body = format!(
        "if [ \"$1\" = -o ]; then echo '{metadata}'; exit; fi\ngrep -q action=status && exit 0\nexit 1"
    );
    write_script(&directory.path().join("fence_x"), &body);
    let registry: Registry = registry_in(directory.path());
    let params = login_params(address);
    let params = with_params(params, &[("ssl_insecure", "1")]);
    let report = registry.preflight(&device_call("fence_x", params.clone()), LONG_TIMEOUT).await;
    assert_eq!(report.reply, Reply::On);
    assert_eq!(report.warnings.len(), 2, "{:?}", report.warnings);
    let params = with_params(params, &[("missing_as_off", "1")]);
    let report = registry.preflight(&device_call("fence_x", params), LONG_TIMEOUT).await;
    assert!(report.warnings[1].contains("does not know counts as off"), "{:?}", report.warnings);
}

#[tokio::test]
async fn monitor_tells_a_rejected_ipmi_login_from_other_failures() {
    let (_bmc, address) = spawn_bmc(Behaviour::default()).await;
    for (change, works, is_rejected) in [
        (("password", "operpass"), true, false),
        (("password", "typo"), false, true),
        (("username", "nobody"), false, true),
        (("privlvl", "administrator"), false, false),
        (("ipport", "none"), false, false),
    ] {
        let params = with_params(login_params(address), &[change]);
        let call = rota_fencing_devices::DeviceCall {
            agent: ipmi::NAME.into(),
            params,
            target: None,
            plug: "".into(),
        };
        let result = Registry::default().monitor(&call, LONG_TIMEOUT).await;
        let found = (result.reply == Reply::On, result.is_login_rejected);
        assert_eq!(found, (works, is_rejected), "{change:?}: {result:?}");
    }
}
