//! Interoperability with independent implementations: OpenIPMI's ipmi_sim and pyghmi as servers, ipmitool and
//! fence_redfish as clients. A test reports a skip if its program is not installed.

use std::path::Path;
use std::process::{Command, Stdio};
use std::time::Duration;

use rota_fencing_devices::ipmi::server::{Behaviour, Power};
use rota_fencing_devices::{Action, DeviceCall, Params, Registry, Reply};
use rota_test_programs::skip;

use crate::common::*;

fn at(port: u16) -> Params {
    login(([127, 0, 0, 1], port).into())
}

async fn off_and_on(params: &Params, power: &Path) {
    let is = || std::fs::read_to_string(power).unwrap().trim().to_owned();
    assert_eq!(run(params, Action::Status).await, Reply::On);
    proven(&run(params, Action::Off).await);
    assert_eq!(is(), "0");
    proven(&run(params, Action::Off).await);
    assert_eq!(run(params, Action::Status).await, Reply::Off);
    assert_eq!(run(params, Action::On).await, Reply::On);
    assert_eq!(is(), "1");
}

#[tokio::test]
async fn our_client_against_ipmi_sim() {
    if !installed("/usr/bin/ipmi_sim") {
        return;
    }
    let directory = tempfile::tempdir().unwrap();
    let (_sim, port) = ipmi_sim(directory.path());
    for cipher in ["3", "auto"] {
        off_and_on(&with(at(port), &[("cipher", cipher)]), &directory.path().join("power")).await;
    }
    // ipmi_sim lacks suite 17, and an explicitly configured suite has no fallback.
    let reply = run(&with(at(port), &[("cipher", "17")]), Action::Off).await;
    assert!(refused(&reply).contains("cipher suite"), "{reply}");
    assert_eq!(
        refused(&run(&with(at(port), &[("password", "no")]), Action::Off).await),
        "wrong password"
    );
    assert_eq!(
        refused(&run(&with(at(port), &[("username", "no")]), Action::Off).await),
        "unknown user name"
    );
    // ipmi_sim accepts cipher suite 0.
    let looked = rota_fencing_devices::ipmi::look(&at(port), LONG).await;
    assert_eq!(looked.session.as_deref(), Some("cipher suite 3, operator"));
    assert!(looked.concerns[0].contains("cipher suite 0"), "{looked:?}");
}

#[tokio::test]
async fn our_client_against_ipmi_sim_whose_program_fails() {
    if !installed("/usr/bin/ipmi_sim") {
        return;
    }
    let directory = tempfile::tempdir().unwrap();
    let (_sim, port) = ipmi_sim(directory.path());
    assert_eq!(run(&at(port), Action::Status).await, Reply::On);
    script(&directory.path().join("power.sh"), "[ $1 = get ] && echo power:1 && exit 0\nexit 1");
    assert!(refused(&run(&at(port), Action::Off).await).contains("0xff"));
}

#[tokio::test]
async fn our_client_against_pyghmi_with_suites_3_and_17() {
    let python = "/usr/bin/python3";
    let Some(bmc) = skip::shared("reference/fencing/pyghmi_bmc/bmc17.py") else { return };
    if !installed(python) || !installed("/usr/lib/python3/dist-packages/pyghmi/__init__.py") {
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
    let _running = Running(child);
    for cipher in ["3", "17", "auto"] {
        let params = with(at(port), &[("cipher", cipher), ("login_timeout", "20")]);
        off_and_on(&params, &directory.path().join("power")).await;
    }
}

#[tokio::test]
async fn ipmitool_against_our_server() {
    if !installed("/usr/bin/ipmitool") {
        return;
    }
    let directory = tempfile::tempdir().unwrap();
    let program = power_program(directory.path()).display().to_string();
    let (_bmc, address) = bmc_with(Power::Program(vec![program]), Behaviour::default()).await;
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
    for (user, rest, word) in [
        ("admin", "-P wrong -C 17 power off", "Unable to establish"),
        ("admin", "-P s3cret-pass -C 0 power off", "no matching cipher suite"),
        ("nobody", "-P s3cret-pass -C 3 power off", "Unable to establish"),
        ("ro", "-P readonly -L USER -C 3 power off", "Insufficient privilege"),
    ] {
        let said = tool(user, rest).await;
        assert!(said.contains(word), "{rest}: {said}");
    }
    assert_eq!(std::fs::read_to_string(directory.path().join("power")).unwrap().trim(), "1");
}

/// `fence_redfish` works with real iDRACs, so this shows that the simulated BMC resembles them.
#[tokio::test]
async fn fence_redfish_against_our_server() {
    if !installed("/usr/sbin/fence_redfish") {
        return;
    }
    let idrac = redfish::serve(Default::default()).await;
    let registry = Registry::default();
    let call = call("fence_redfish", with(idrac.strict, &[("ssl_insecure", "1")]));
    let minute = Duration::from_secs(60);
    assert_eq!(registry.run(&call, Action::Status, minute).await, Reply::On);
    assert_eq!(registry.run(&call, Action::Monitor, minute).await, Reply::Works);
    proven(&registry.run(&call, Action::Off, minute).await);
    assert_eq!(registry.run(&call, Action::On, minute).await, Reply::On);
    assert_eq!(idrac.bmc.log().resets, ["ForceOff", "On"]);
    // The same configuration with our agent's name.
    let ours = DeviceCall { agent: "fence_rota_redfish".into(), plug: "n3".into(), ..call };
    proven(&registry.run(&ours, Action::Off, minute).await);
}

/// `ROTA_SUSHY` names the emulator (`pip install sushy-tools`). Like a real host, its fake host takes a few seconds to
/// change the power state.
#[tokio::test]
async fn our_client_against_sushy_emulator() {
    let Some(program) = std::env::var_os("ROTA_SUSHY") else {
        skip::missing("ROTA_SUSHY does not say where sushy-emulator is");
        return;
    };
    let directory = tempfile::tempdir().unwrap();
    let port = free_port();
    let (certificate, print) = redfish::certificate_files(directory.path());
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
    let _running = Running(child);
    let params = with(redfish::at(port), &[("tls_fingerprint", &print)]);
    let minute = |action| redfish::run_for(60_000, &params, action);
    assert_eq!(minute(Action::Status).await, Reply::On);
    proven(&minute(Action::Off).await);
    assert_eq!(minute(Action::Status).await, Reply::Off);
    proven(&minute(Action::Off).await);
    assert_eq!(minute(Action::On).await, Reply::On);
    let other = with(params.clone(), &[("tls_fingerprint", &"0".repeat(64))]);
    assert!(refused(&redfish::run(&other, Action::Off).await).contains("certificate"));
}
