//! Interoperability with independent implementations: OpenIPMI's ipmi_sim and pyghmi as servers, ipmitool and
//! fence_redfish as clients. A test reports a skip if its program is not installed.

use std::path::Path;
use std::process::{Command, Stdio};
use std::time::Duration;

use rota_fencing_devices::ipmi::server::{Behaviour, PowerBackend};
use rota_fencing_devices::{Action, DeviceCall, Params, Registry, Reply};
use rota_test_programs::skip;

use crate::common::*;

fn params_for_port(port: u16) -> Params {
    login_params(([127, 0, 0, 1], port).into())
}

async fn assert_power_cycle(params: &Params, power: &Path) {
    let power_state = || std::fs::read_to_string(power).unwrap().trim().to_owned();
    assert_eq!(run(params, Action::Status).await, Reply::On);
    expect_verified_off(&run(params, Action::Off).await);
    assert_eq!(power_state(), "0");
    expect_verified_off(&run(params, Action::Off).await);
    assert_eq!(run(params, Action::Status).await, Reply::Off);
    assert_eq!(run(params, Action::On).await, Reply::On);
    assert_eq!(power_state(), "1");
}

#[tokio::test]
async fn the_ipmi_client_interoperates_with_ipmi_sim() {
    if !is_installed("/usr/bin/ipmi_sim") {
        return;
    }
    let directory = tempfile::tempdir().unwrap();
    let (_sim, port) = ipmi_sim(directory.path());
    for cipher in ["3", "auto"] {
        assert_power_cycle(
            &with_params(params_for_port(port), &[("cipher", cipher)]),
            &directory.path().join("power"),
        )
        .await;
    }
    // ipmi_sim lacks suite 17, and an explicitly configured suite has no fallback.
    let reply = run(&with_params(params_for_port(port), &[("cipher", "17")]), Action::Off).await;
    assert!(expect_refused(&reply).contains("cipher suite"), "{reply}");
    assert_eq!(
        expect_refused(
            &run(&with_params(params_for_port(port), &[("password", "no")]), Action::Off).await
        ),
        "wrong password"
    );
    assert_eq!(
        expect_refused(
            &run(&with_params(params_for_port(port), &[("username", "no")]), Action::Off).await
        ),
        "unknown user name"
    );
    // ipmi_sim accepts cipher suite 0.
    let report = rota_fencing_devices::ipmi::preflight(&params_for_port(port), LONG_TIMEOUT).await;
    assert_eq!(report.session.as_deref(), Some("cipher suite 3, operator"));
    assert!(report.warnings[0].contains("cipher suite 0"), "{report:?}");
}

#[tokio::test]
async fn a_failing_power_program_in_ipmi_sim_is_reported_as_a_refusal() {
    if !is_installed("/usr/bin/ipmi_sim") {
        return;
    }
    let directory = tempfile::tempdir().unwrap();
    let (_sim, port) = ipmi_sim(directory.path());
    assert_eq!(run(&params_for_port(port), Action::Status).await, Reply::On);
    write_script(
        &directory.path().join("power.sh"),
        "[ $1 = get ] && echo power:1 && exit 0\nexit 1",
    );
    assert!(expect_refused(&run(&params_for_port(port), Action::Off).await).contains("0xff"));
}

#[tokio::test]
async fn the_ipmi_client_interoperates_with_pyghmi_using_suites_3_and_17() {
    let python = "/usr/bin/python3";
    let Some(bmc) = skip::reference_data("reference/fencing/pyghmi_bmc/bmc17.py") else { return };
    if !is_installed(python) || !is_installed("/usr/lib/python3/dist-packages/pyghmi/__init__.py") {
        return;
    }
    let directory = tempfile::tempdir().unwrap();
    let program = power_program(directory.path());
    let port = free_port();
    let child = Command::new(python)
        .arg(bmc)
        .args([&port.to_string(), &program.display().to_string(), "3,17", "oper:operpass"])
        .stdout(Stdio::null())
        .stderr(Stdio::null())
        .spawn()
        .unwrap();
    let _running = ChildGuard(child);
    for cipher in ["3", "17", "auto"] {
        let params =
            with_params(params_for_port(port), &[("cipher", cipher), ("login_timeout", "20")]);
        assert_power_cycle(&params, &directory.path().join("power")).await;
    }
}

#[tokio::test]
async fn ipmitool_interoperates_with_the_simulated_bmc() {
    if !is_installed("/usr/bin/ipmitool") {
        return;
    }
    let directory = tempfile::tempdir().unwrap();
    let program = power_program(directory.path()).display().to_string();
    let (_bmc, address) =
        spawn_bmc_with(PowerBackend::Program(vec![program]), Behaviour::default()).await;
    let tool = |user: &str, arguments: &str| {
        let line = format!(
            "-I lanplus -H 127.0.0.1 -p {} -N 1 -R 2 -U {user} {arguments}",
            address.port()
        );
        async move {
            let out = tokio::process::Command::new("/usr/bin/ipmitool")
                .args(line.split(' '))
                .output()
                .await
                .unwrap();
            String::from_utf8_lossy(&[out.stdout, out.stderr].concat()).trim().to_owned()
        }
    };
    let admin = |rest: &str| tool("admin", &format!("-P s3cret-pass {rest}"));
    for suite in ["-C 3", "-C 17"] {
        assert_eq!(admin(&format!("{suite} power status")).await, "Chassis Power is on");
        assert_eq!(admin(&format!("{suite} power off")).await, "Chassis Power Control: Down/Off");
        assert_eq!(admin(&format!("{suite} power status")).await, "Chassis Power is off");
        assert_eq!(admin(&format!("{suite} power on")).await, "Chassis Power Control: Up/On");
    }
    // It asks for the suites by itself without -C, and picks one that works.
    assert_eq!(admin("power status").await, "Chassis Power is on");
    for (user, rest, expected) in [
        ("admin", "-P wrong -C 17 power off", "Unable to establish"),
        ("admin", "-P s3cret-pass -C 0 power off", "no matching cipher suite"),
        ("nobody", "-P s3cret-pass -C 3 power off", "Unable to establish"),
        ("ro", "-P readonly -L USER -C 3 power off", "Insufficient privilege"),
    ] {
        let output = tool(user, rest).await;
        assert!(output.contains(expected), "{rest}: {output}");
    }
    assert_eq!(std::fs::read_to_string(directory.path().join("power")).unwrap().trim(), "1");
}

/// `fence_redfish` works with real iDRACs, so this shows that the simulated BMC resembles them.
#[tokio::test]
async fn fence_redfish_interoperates_with_the_simulated_bmc() {
    if !is_installed("/usr/sbin/fence_redfish") {
        return;
    }
    let idrac = redfish::serve(Default::default()).await;
    let registry = Registry::default();
    let call =
        device_call("fence_redfish", with_params(idrac.unpinned_params, &[("ssl_insecure", "1")]));
    let minute = Duration::from_secs(60);
    assert_eq!(registry.run(&call, Action::Status, minute).await, Reply::On);
    assert_eq!(registry.run(&call, Action::Monitor, minute).await, Reply::Works);
    expect_verified_off(&registry.run(&call, Action::Off, minute).await);
    assert_eq!(registry.run(&call, Action::On, minute).await, Reply::On);
    assert_eq!(idrac.bmc.log().resets, ["ForceOff", "On"]);
    // The same configuration with our agent's name.
    let ours = DeviceCall { agent: "fence_rota_redfish".into(), plug: "n3".into(), ..call };
    expect_verified_off(&registry.run(&ours, Action::Off, minute).await);
}

/// `ROTA_SUSHY` names the emulator (`pip install sushy-tools`). Like a real host, its fake host takes a few seconds to
/// change the power state.
#[tokio::test]
async fn the_redfish_client_interoperates_with_sushy_emulator() {
    let Some(program) = std::env::var_os("ROTA_SUSHY") else {
        skip::missing("ROTA_SUSHY does not say where sushy-emulator is");
        return;
    };
    let directory = tempfile::tempdir().unwrap();
    let port = free_port();
    let (certificate, fingerprint) = redfish::certificate_files(directory.path());
    let config = format!(
        "SUSHY_EMULATOR_LISTEN_IP = '127.0.0.1'\nSUSHY_EMULATOR_LISTEN_PORT = {port}\n\
         SUSHY_EMULATOR_SSL_CERT = '{0}/cert.pem'\nSUSHY_EMULATOR_SSL_KEY = '{0}/key.pem'\n\
         SUSHY_EMULATOR_FAKE_DRIVER = True\nSUSHY_EMULATOR_STATE_DIR = '{0}'\n\
         SUSHY_EMULATOR_FAKE_SYSTEMS = [{{'uuid': 'one', 'name': 'one', 'power_state': 'On', 'nics': []}}]\n",
        certificate.display()
    );
    std::fs::write(directory.path().join("sushy.conf"), config).unwrap();
    let child = Command::new(program)
        .args(["--config", "sushy.conf"])
        .current_dir(directory.path())
        .stdout(Stdio::null())
        .stderr(Stdio::null())
        .spawn()
        .unwrap();
    let _running = ChildGuard(child);
    let params = with_params(redfish::params_for_port(port), &[("tls_fingerprint", &fingerprint)]);
    let minute = |action| redfish::run_with_timeout(60_000, &params, action);
    assert_eq!(minute(Action::Status).await, Reply::On);
    expect_verified_off(&minute(Action::Off).await);
    assert_eq!(minute(Action::Status).await, Reply::Off);
    expect_verified_off(&minute(Action::Off).await);
    assert_eq!(minute(Action::On).await, Reply::On);
    let other = with_params(params.clone(), &[("tls_fingerprint", &"0".repeat(64))]);
    assert!(expect_refused(&redfish::run(&other, Action::Off).await).contains("certificate"));
}
