//! BMCs that restart while their host runs, or return after a power cut, at the default settings.

use std::thread::sleep;
use std::time::{Duration, Instant};

use rota_lab::{BMC_PASSWORD, BMC_USER, Lab};

use crate::common::{should_skip, start_vip_cluster};

const INTERRUPTION: Duration = Duration::from_secs(3);
const HEAD_START: Duration = Duration::from_millis(500);

fn ride_out_a_restart_and_recover_from_a_power_cut(agent: &str) {
    let lab = Lab::start(3).unwrap();
    let (cluster, probe, holder) = start_vip_cluster(&lab);
    let host = lab.host(&holder).unwrap();
    let via = lab.hosts().iter().find(|it| it.name() != holder).unwrap();
    lab.restart_bmc_with_redfish(host, false).unwrap();
    let create = format!(
        "stonith create bmc {agent} ip=10.10.9.{} username={BMC_USER} password={BMC_PASSWORD} \
         pcmk_host_list={holder} --wait=60",
        10 + host.number()
    );
    cluster.run(via, &format!("stonith delete fence-{holder}")).unwrap();
    cluster.run(via, &create).unwrap();
    // The device checks that follow a change would find the wrong "off" by themselves.
    sleep(Duration::from_secs(40));

    let (boots, from) = (lab.boot_counts(), Instant::now());
    lab.bmc_off(host);
    lab.isolate(host).unwrap();
    // The BMC answers before the host does.
    sleep(INTERRUPTION - HEAD_START);
    lab.restart_bmc_with_redfish(host, true).unwrap();
    sleep(HEAD_START);
    lab.heal().unwrap();
    sleep(Duration::from_secs(15));
    lab.isolate(host).unwrap();
    sleep(INTERRUPTION);
    lab.heal().unwrap();
    sleep(Duration::from_secs(42));
    assert_eq!(cluster.run(via, "stonith history").unwrap().trim(), "");
    assert_eq!(lab.boot_counts(), boots);
    probe.ensure_sole_responder(&holder, from).unwrap();

    lab.bmc_off(host);
    let from = Instant::now();
    host.power_off().unwrap();
    sleep(Duration::from_secs(15));
    assert!(
        probe.responders_since(from).iter().all(|it| *it == holder),
        "recovered without fencing"
    );
    lab.restart_bmc_with_redfish(host, false).unwrap();
    probe.wait_for_failover(&holder, from, Duration::from_secs(120)).unwrap();
}

#[test]
fn an_ipmi_bmc_that_restarts_gets_no_running_host_fenced() {
    if !should_skip() {
        ride_out_a_restart_and_recover_from_a_power_cut("fence_rota_ipmi");
    }
}

#[test]
fn a_redfish_bmc_that_restarts_gets_no_running_host_fenced() {
    if !should_skip() {
        ride_out_a_restart_and_recover_from_a_power_cut("fence_rota_redfish plain_http=1");
    }
}
