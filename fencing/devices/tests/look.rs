//! Device tests that do not change the power state.

use rota_fencing_devices::ipmi;
use rota_fencing_devices::ipmi::server::{Behaviour, Fate, Way};
use rota_fencing_devices::{Registry, Reply};

use crate::common::*;

#[tokio::test]
async fn check_reports_power_cipher_suite_and_round_trip() {
    let (bmc, address) = bmc(Behaviour::default()).await;
    let looked = ipmi::look(&login(address), LONG).await;
    assert_eq!(looked.reply, Reply::On);
    assert_eq!(looked.session.as_deref(), Some("cipher suite 17, operator"));
    assert!(looked.round_trip.is_some());
    assert_eq!(looked.concerns, Vec::<&str>::new());
    let log = bmc.log();
    assert_eq!((log.sessions, log.controls), (1, vec![]), "one session, no order");
}

#[tokio::test]
async fn check_warns_about_cipher_suite_0() {
    let open = || Behaviour { zero: true, ..Behaviour::default() };
    let (_bmc, address) = bmc(open()).await;
    let looked = ipmi::look(&login(address), LONG).await;
    assert_eq!(looked.reply, Reply::On);
    assert!(looked.concerns[0].contains("cipher suite 0"), "{:?}", looked.concerns);
    // The warning does not depend on a correct password.
    let looked = ipmi::look(&with(login(address), &[("password", "no")]), LONG).await;
    assert_eq!(refused(&looked.reply), "wrong password");
    assert_eq!(looked.concerns.len(), 1);
    // A lost response produces no warning.
    let weather = Box::new(|way, kind| match (way, kind) {
        (Way::Out, Some(0x13)) => Fate::Lost,
        _ => Fate::Pass,
    });
    let (_bmc, address) = bmc(Behaviour { weather, ..open() }).await;
    let params = with(login(address), &[("login_timeout", "1")]);
    assert_eq!(ipmi::look(&params, LONG).await.concerns.len(), 0, "nothing was shown");
}

#[tokio::test]
async fn check_rejects_a_read_only_user() {
    let (_bmc, address) = bmc(Behaviour::default()).await;
    let reader = [("username", "ro"), ("password", "readonly"), ("privlvl", "user")];
    let looked = ipmi::look(&with(login(address), &reader), LONG).await;
    assert!(refused(&looked.reply).contains("not change it"), "{}", looked.reply);
}

#[tokio::test]
async fn external_agent_check_queries_status_and_cipher_suite_0() {
    let (_bmc, address) = bmc(Behaviour { zero: true, ..Behaviour::default() }).await;
    let directory = tempfile::tempdir().unwrap();
    let metadata = r#"<resource-agent name="fence_x"><parameters><parameter name="cipher"/><parameter name="lanplus"/><parameter name="ip"/><parameter name="ipport"/><parameter name="ssl_insecure"/></parameters><actions><action name="off"/><action name="status"/></actions></resource-agent>"#;
    let body = format!(
        "if [ \"$1\" = -o ]; then echo '{metadata}'; exit; fi\ngrep -q action=status && exit 0\nexit 1"
    );
    script(&directory.path().join("fence_x"), &body);
    let registry: Registry = agents_in(directory.path());
    let params = login(address);
    let params = with(params, &[("ssl_insecure", "1")]);
    let looked = registry.look(&call("fence_x", params.clone()), LONG).await;
    assert_eq!(looked.reply, Reply::On);
    assert_eq!(looked.concerns.len(), 2, "{:?}", looked.concerns);
    let params = with(params, &[("missing_as_off", "1")]);
    let looked = registry.look(&call("fence_x", params), LONG).await;
    assert!(looked.concerns[1].contains("does not know counts as off"), "{:?}", looked.concerns);
}
