//! Devices configured for cluster-glue's `external/ipmi`.

use crate::common::{
    LONG_TIMEOUT, device_call, expect_refused, expect_verified_off, registry_in, spawn_bmc,
    with_params, write_script,
};
use rota_fencing_devices::ipmi::server::Behaviour;
use rota_fencing_devices::{Action, DeviceCall, Params, Registry, Reply};

fn device(extra_params: &[(&str, &str)]) -> DeviceCall {
    let params =
        [("hostname", "N3"), ("ipaddr", "127.0.0.1"), ("userid", "oper"), ("priv", "OPERATOR")];
    DeviceCall {
        plug: "n3".into(),
        ..device_call("external/ipmi", with_params(Params::from(params), extra_params))
    }
}

#[tokio::test]
async fn an_external_ipmi_device_fences_only_its_configured_host() {
    let (bmc, address) = spawn_bmc(Behaviour::default()).await;
    let file = tempfile::NamedTempFile::new().expect("a file");
    std::fs::write(&file, "operpass\n").expect("written");
    let (port, path) = (address.port().to_string(), file.path().to_string_lossy());
    let own = device(&[
        ("interface", "lanplus"),
        ("ipport", &port),
        ("passwd_method", "file"),
        ("passwd", &path),
    ]);
    let registry = Registry::default();
    assert_eq!(registry.validate(&own.agent, &own.params).await, Ok(vec![]));
    let listed = registry.list_targets(&own, LONG_TIMEOUT).await.expect("a list");
    assert_eq!(listed.hosts, [("N3".into(), "N3".into())].into());
    let other = DeviceCall { plug: "n2".into(), ..own.clone() };
    assert!(
        expect_refused(&registry.run(&other, Action::Off, LONG_TIMEOUT).await)
            .contains("controls N3")
    );
    assert_eq!(registry.preflight(&own, LONG_TIMEOUT).await.reply, Reply::On);
    expect_verified_off(&registry.run(&own, Action::Off, LONG_TIMEOUT).await);
    assert_eq!(bmc.log().controls, [0]);
}

#[tokio::test]
async fn interface_lan_uses_fence_ipmilan_and_confirms_with_a_status_query() {
    let dir = tempfile::tempdir().expect("a directory");
    let metadata =
        r#"<resource-agent name="x"><actions><action name="status"/></actions></resource-agent>"#;
    let body = format!("if [ \"$1\" = -o ]; then echo '{metadata}'; else grep -qx password=p; fi");
    write_script(&dir.path().join("fence_ipmilan"), &body);
    let reply =
        registry_in(dir.path()).run(&device(&[("passwd", "p")]), Action::Off, LONG_TIMEOUT).await;
    assert!(
        expect_refused(&reply).contains("a status query reports that the power is on"),
        "{reply}"
    );
}
