use super::*;

struct TestHost {
    root: tempfile::TempDir,
    boot: HostBoot,
}

impl TestHost {
    fn new() -> Self {
        let root = tempfile::tempdir().unwrap();
        let host =
            Self { root, boot: HostBoot { kernel_boot_id: "k1".into(), init_start_ticks: 7 } };
        fs::create_dir_all(host.run_dir()).unwrap();
        host
    }

    fn run_dir(&self) -> PathBuf {
        self.root.path().join("run")
    }

    fn start(&self) -> Result<Incarnation> {
        let state = self.root.path().join("state");
        let mut started =
            register_start_in(&self.run_dir(), &state, &self.config_marker(), self.boot.clone())?;
        started.persist()?;
        Ok(started.incarnation)
    }

    fn config_marker(&self) -> PathBuf {
        self.root.path().join("last-boot")
    }

    fn empty_run_dir(&self) {
        fs::remove_dir_all(self.run_dir()).unwrap();
        fs::create_dir_all(self.run_dir()).unwrap();
    }
}

#[test]
fn each_daemon_start_increments_the_start_number() {
    let host = TestHost::new();
    let first = host.start().unwrap();
    let second = host.start().unwrap();
    assert_eq!((first.boot, second.start), (second.boot, StartId(2)));
}

#[test]
fn emptying_the_run_directory_is_not_a_reboot() {
    let host = TestHost::new();
    let first = host.start().unwrap();
    host.start().unwrap();
    host.empty_run_dir();
    let third = host.start().unwrap();
    assert_eq!((third.boot, third.start), (first.boot, StartId(3)));
}

#[test]
fn emptying_run_and_state_directories_is_not_a_reboot() {
    let host = TestHost::new();
    let first = host.start().unwrap();
    host.start().unwrap();
    host.empty_run_dir();
    fs::remove_dir_all(host.root.path().join("state")).unwrap();
    let third = host.start().unwrap();
    assert_eq!((third.boot, third.start), (first.boot, StartId(3)));
}

#[test]
fn a_new_kernel_boot_id_or_init_process_is_a_reboot() {
    for boot in [("k2", 7), ("k1", 8)] {
        let mut host = TestHost::new();
        let first = host.start().unwrap();
        host.empty_run_dir();
        host.boot = HostBoot { kernel_boot_id: boot.0.into(), init_start_ticks: boot.1 };
        let second = host.start().unwrap();
        assert_ne!(first.boot, second.boot);
        assert_eq!(second.start, StartId(1));
    }
}

#[test]
fn reboot_is_detected_despite_a_persistent_run_directory() {
    let mut host = TestHost::new();
    let first = host.start().unwrap();
    fs::write(host.run_dir().join("memory"), "what ran before").unwrap();
    host.boot.kernel_boot_id = "k2".into();
    let second = host.start().unwrap();
    assert_ne!(first.boot, second.boot);
    assert!(!host.run_dir().join("memory").exists());
    assert_eq!(host.start().unwrap().boot, second.boot);
}

/// An old state directory is restored while resources run.
#[test]
fn restoring_an_old_state_directory_is_not_a_reboot() {
    let mut host = TestHost::new();
    host.start().unwrap();
    let old = fs::read(host.root.path().join("state/boot")).unwrap();
    host.empty_run_dir();
    host.boot.kernel_boot_id = "k2".into();
    let second = host.start().unwrap();
    fs::write(host.root.path().join("state/boot"), old).unwrap();
    assert_eq!(host.start().unwrap().boot, second.boot);
}

#[test]
fn a_full_run_directory_does_not_prevent_a_restart() {
    let host = TestHost::new();
    let first = host.start().unwrap();
    fs::create_dir(host.run_dir().join(".starts.new")).unwrap();
    let second = host.start().unwrap();
    assert_eq!((second.boot, second.start), (first.boot, StartId(2)));
    assert_eq!(host.start().unwrap().start, StartId(3));
}

#[test]
fn a_full_disk_does_not_prevent_a_restart() {
    let host = TestHost::new();
    let first = host.start().unwrap();
    fs::create_dir(host.root.path().join("state/.boot.new")).unwrap();
    let state = host.root.path().join("state");
    let mut started =
        register_start_in(&host.run_dir(), &state, &host.config_marker(), host.boot.clone())
            .unwrap();
    started.persist_or_log();
    assert_eq!((started.incarnation.boot, started.incarnation.start), (first.boot, StartId(2)));
}

#[test]
fn a_damaged_marker_is_an_error_and_not_a_reboot() {
    for damaged in ["run/boot", "run/starts", "state/boot"] {
        let host = TestHost::new();
        host.start().unwrap();
        fs::write(host.root.path().join(damaged), "\u{0}?").unwrap();
        assert!(host.start().is_err(), "{damaged}");
    }
}

#[test]
fn the_start_time_is_parsed_after_any_process_name() {
    let rest = (3..=30).map(|field| field.to_string()).collect::<Vec<_>>().join(" ");
    assert_eq!(parse_start_time(&format!("1 (a) b) ) {rest}")), Some(22));
}
