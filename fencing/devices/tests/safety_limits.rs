//! A device must not act for a host that it does not control, and must always reply.

use std::time::{Duration, Instant};

use rota_fencing_devices::ipmi::{NAME, server::Behaviour};
use rota_fencing_devices::{Action, Registry, Reply};
use rota_test_programs::skip;

use crate::common::*;

#[tokio::test]
async fn bmc_configured_for_several_hosts_powers_none_off() {
    let (_bmc, address) = spawn_bmc(Behaviour::default()).await;
    let params = with_params(login_params(address), &[("pcmk_host_check", "several")]);
    let registry = Registry::default();
    for action in [Action::Monitor, Action::Off] {
        let reply = registry.run(&device_call(NAME, params.clone()), action, LONG_TIMEOUT).await;
        assert!(expect_refused(&reply).contains("create one device for each"), "{reply}");
    }
    let report = registry.preflight(&device_call(NAME, params), LONG_TIMEOUT).await;
    assert!(expect_refused(&report.reply).contains("create one device for each"));
    let alone =
        registry.run(&device_call(NAME, login_params(address)), Action::Status, LONG_TIMEOUT).await;
    assert_eq!(alone, Reply::On);
}

/// Simulates an agent stuck in the kernel. A tracer receives its exit first, so it cannot be reaped after the kill.
#[tokio::test]
async fn unkillable_agent_does_not_delay_the_reply() {
    if !is_installed("/usr/bin/python3") {
        return;
    }
    let directory = tempfile::tempdir().unwrap();
    let at = directory.path().display();
    let tracer = "import ctypes, sys, time\n\
                  seized = ctypes.CDLL(None).ptrace(0x4206, int(sys.argv[1]), None, None)\n\
                  open(sys.argv[2], \"w\").write(str(seized))\n\
                  time.sleep(8)\n";
    std::fs::write(directory.path().join("tracer.py"), tracer).unwrap();
    let metadata = "<resource-agent name=\"fence_stuck\"><parameters/><actions/></resource-agent>";
    let body = format!(
        "if [ \"$2\" = metadata ]; then echo '{metadata}'; exit 0; fi\n\
         setsid /usr/bin/python3 {at}/tracer.py $$ {at}/seized </dev/null >/dev/null 2>&1 &\n\
         sleep 1000"
    );
    write_script(&directory.path().join("fence_stuck"), &body);
    let registry = registry_in(directory.path());
    let call = device_call("fence_stuck", [("ip", "10.0.0.1")].into());
    let began = Instant::now();
    let reply = registry.run(&call, Action::Off, Duration::from_secs(3)).await;
    let took = began.elapsed();
    if std::fs::read_to_string(directory.path().join("seized")).unwrap_or_default() != "0" {
        skip::unsupported("the kernel does not permit ptrace");
        return;
    }
    assert!(matches!(reply, Reply::TimedOut { .. }), "{reply}");
    assert!(took < Duration::from_secs(6), "{took:?}");
}
