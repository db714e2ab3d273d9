//! A cluster sends a password that a BMC has rejected only to fence, because a few failed logins lock the account.

use std::sync::Arc;
use std::sync::atomic::{AtomicU32, Ordering};

use rota_fencing_devices::redfish::server::{Account, Behaviour, Bmc, PowerBackend, RequestFault};
use tokio::net::TcpListener;
use tokio::runtime::{Builder, Runtime};

use super::Cluster;

/// Three nodes, and the fence device `bmc` for the third.
struct Fixture {
    cluster: Cluster,
    bmc: Arc<Bmc>,
    _runtime: Runtime,
}

impl Fixture {
    fn with_password(password: &str) -> Option<Self> {
        let cluster = Cluster::unconfigured_hosts()?;
        cluster.set_up_three_nodes();
        let runtime = Builder::new_multi_thread().worker_threads(1).enable_all().build().unwrap();
        let listener = runtime.block_on(TcpListener::bind("127.0.0.1:0")).unwrap();
        let port = listener.local_addr().unwrap().port();
        let accounts = vec![Account::new("admin", "right", 4)];
        let bmc = Bmc::new(accounts, PowerBackend::Memory(true), Behaviour::default());
        runtime.spawn(Arc::clone(&bmc).serve(listener, None));
        let create = format!(
            "stonith create bmc fence_rota_redfish ip=127.0.0.1 ipport={port} plain_http=1 username=admin \
             password={password} pcmk_host_list=n3 op monitor interval=1s"
        );
        cluster.run_ok_on("n1", &create);
        Some(Self { cluster, bmc, _runtime: runtime })
    }

    /// Waits until the cluster is idle, and checks the device from every node. Returns the exit code and output.
    fn check(&self) -> (i32, String) {
        self.cluster.run_ok_on("n1", "wait --timeout=60");
        self.cluster.run_on("n1", "stonith check bmc")
    }

    /// Makes the BMC reject every password, and waits for the monitor to notice. Returns the count of rejections.
    fn revoke_password(&self) -> Arc<AtomicU32> {
        let rejections = Arc::new(AtomicU32::new(0));
        let count = Arc::clone(&rejections);
        self.bmc.with_behaviour(|behaviour| {
            behaviour.fault_injector = Box::new(move |_, _| {
                count.fetch_add(1, Ordering::SeqCst);
                RequestFault::Refused(401, "Base.1.12.AccessDenied", "Access is denied.")
            });
        });
        self.cluster.wait_for_output("n1", "resource failcount show", |it| it.contains("bmc"));
        rejections
    }

    fn restore_password(&self) {
        self.bmc.with_behaviour(|behaviour| {
            behaviour.fault_injector = Behaviour::default().fault_injector
        });
    }
}

#[test]
fn a_mistyped_password_is_sent_once_until_a_cleanup_or_a_change() {
    let Some(fixture) = Fixture::with_password("typo") else { return };
    for (command, failed_logins) in
        [("status", 1), ("stonith cleanup bmc", 2), ("stonith update bmc password=another", 3)]
    {
        fixture.cluster.run_ok_on("n1", command);
        let (code, output) = fixture.check();
        assert!(code == 2 && output.contains("rota stonith cleanup bmc"), "{command}: {output}");
        assert_eq!(fixture.bmc.log().strangers, failed_logins, "{command}");
    }
    fixture.cluster.run_ok_on("n1", "stonith update bmc password=right");
    let (code, output) = fixture.check();
    assert_eq!(code, 0, "{output}");
}

#[test]
fn a_password_that_the_monitor_finds_revoked_is_sent_again_after_a_change_and_for_fencing() {
    let Some(fixture) = Fixture::with_password("right") else { return };
    assert_eq!(fixture.check().0, 0);
    let rejections = fixture.revoke_password();
    assert_eq!(fixture.check().0, 2);
    // A monitor that was in progress repeats its request once.
    assert!(rejections.load(Ordering::SeqCst) <= 2, "{rejections:?}");

    fixture.restore_password();
    fixture.cluster.run_ok_on("n1", "stonith update bmc login_timeout=9");
    let (code, output) = fixture.check();
    assert_eq!(code, 0, "{output}");

    fixture.revoke_password();
    assert_eq!(fixture.check().0, 2);
    fixture.restore_password();
    fixture.cluster.power_cut("n3");
    fixture.cluster.wait_for_output("n1", "status", |_| !fixture.bmc.log().resets.is_empty());
    assert_eq!(fixture.bmc.log().resets[0], "ForceOff");
}
