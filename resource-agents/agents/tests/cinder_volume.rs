//! Tests `ocf:rota:cinder-volume` with shell mocks of the service and its database.

use std::fs;
use std::path::PathBuf;
use std::process::Command;

use rota_test_programs::skip;
use rota_test_programs::write_program;

/// A mock of `cinder-manage service list`.
const MANAGE: &str = "#!/bin/sh
[ -e \"$HA_RSCTMP/no-database\" ] && exit 1
[ -e \"$HA_RSCTMP/dead-backend\" ] && [ -e \"$HA_RSCTMP/row\" ] || date -u '+%F %T' >\"$HA_RSCTMP/row\"
echo \"cinder-volume cloud@lvm nova enabled :-) $(cat \"$HA_RSCTMP/row\") 3.17 1.38\"
";

/// A mock service with one backend.
struct MockService(tempfile::TempDir);

impl MockService {
    fn new() -> Self {
        let directory = tempfile::tempdir().unwrap();
        let path = |name: &str| directory.path().join(name);
        fs::create_dir_all(path("cinder.conf.d")).unwrap();
        fs::write(path("cinder.conf"), "[DEFAULT]\nenabled_backends = lvm\n").unwrap();
        fs::write(path("cinder.conf.d/60-rota.conf"), "[DEFAULT]\nhost = cloud\n").unwrap();
        write_program(&path("cinder-manage"), MANAGE);
        write_program(&path("cinder-volume"), "#!/bin/sh\nwhile :; do sleep 0.1; done\n");
        Self(directory)
    }

    fn path(&self, name: &str) -> PathBuf {
        self.0.path().join(name)
    }

    /// The exit code of an action.
    fn call(&self, action: &str) -> i32 {
        self.call_with(action, "").0
    }

    /// The exit code and log of an action with these `additional_parameters`.
    fn call_with(&self, action: &str, options: &str) -> (i32, String) {
        let tools = format!("{}:{}", self.0.path().display(), std::env::var("PATH").unwrap());
        let result = Command::new(env!("CARGO_BIN_EXE_rota-agent"))
            .args(["cinder-volume", action])
            .env("PATH", tools)
            .env("HA_RSCTMP", self.0.path())
            .env("OCF_RESOURCE_INSTANCE", "volumes")
            .env("OCF_RESKEY_CRM_meta_interval", "10000")
            .env("OCF_RESKEY_CRM_meta_timeout", "9000")
            .env("OCF_RESKEY_binary", self.path("cinder-volume"))
            .env("OCF_RESKEY_config", self.path("cinder.conf"))
            .env("OCF_RESKEY_log", self.path("log"))
            .env("OCF_RESKEY_user", "root")
            .env("OCF_RESKEY_additional_parameters", options)
            .output()
            .unwrap();
        (result.status.code().unwrap(), String::from_utf8_lossy(&result.stderr).into_owned())
    }
}

#[test]
fn host_is_read_from_conf_d_and_database_outage_is_tolerated() {
    if !nix::unistd::geteuid().is_root() {
        skip::missing("only root can run a service as somebody");
        return;
    }
    let service = MockService::new();
    let started = service.call("start");
    // Make the next heartbeat check due.
    let state_file =
        fs::File::options().write(true).open(service.path("rota-cinder-volume-volumes"));
    state_file.and_then(|state_file| state_file.set_modified(std::time::UNIX_EPOCH)).unwrap();
    fs::write(service.path("no-database"), "").unwrap();
    let monitored = service.call("monitor");
    assert_eq!([started, monitored, service.call("stop"), service.call("monitor")], [0, 0, 0, 7]);
}

#[test]
fn process_with_a_reused_session_id_is_not_killed() {
    let service = MockService::new();
    let mut shell = Command::new("setsid").args(["sleep", "30"]).spawn().unwrap();
    let session = format!("/proc/{}/cmdline", shell.id());
    while !fs::read(&session).unwrap().starts_with(b"sleep") {
        std::thread::yield_now();
    }
    fs::write(service.path("rota-cinder-volume-volumes"), shell.id().to_string()).unwrap();
    let codes = [service.call("monitor"), service.call("stop")];
    let result = shell.try_wait().unwrap();
    shell.kill().and_then(|()| shell.wait()).unwrap();
    assert_eq!((codes, result), ([1, 0], None));
}

#[test]
fn slow_a_backend_whose_driver_fails_does_not_start() {
    if !nix::unistd::geteuid().is_root() {
        skip::missing("only root can run a service as another user");
        return;
    }
    let service = MockService::new();
    fs::write(service.path("dead-backend"), "").unwrap();
    let (code, log) = service.call_with("start", "");
    assert_eq!([code, service.call("stop")], [1, 0]);
    assert!(log.contains("no heartbeat from cloud@lvm"), "{log}");
}

#[test]
fn slow_the_host_is_found_wherever_oslo_config_finds_it() {
    if !nix::unistd::geteuid().is_root() {
        skip::missing("only root can run a service as another user");
        return;
    }
    for (file, options) in [
        ("cinder-volume.conf.d/a.conf", ""),
        ("extra/a.conf", "--debug --config-file=DIR/extra/a.conf"),
        ("extra/a.conf", "--config-dir DIR/extra"),
    ] {
        let service = MockService::new();
        fs::write(service.path("cinder.conf.d/60-rota.conf"), "[DEFAULT]\nhost = other\n").unwrap();
        fs::create_dir(service.path(file).parent().unwrap()).unwrap();
        fs::write(service.path(file), "[DEFAULT]\nhost: \"cloud\"\n").unwrap();
        let options = options.replace("DIR", service.0.path().to_str().unwrap());
        let (code, log) = service.call_with("start", &options);
        assert_eq!([code, service.call("stop")], [0, 0], "{file} {options}: {log}");
    }
}
