//! Two sites of two nodes each, and an arbitrator, with Debian's booth.

use std::path::Path;
use std::time::Duration;

use rota_lab::{BMC_PASSWORD, BMC_USER, Cluster, ExclusivityMonitor, Host, Lab, wait_until};

use crate::common::should_skip;

const WAIT_TIMEOUT: Duration = Duration::from_secs(150);

/// The address of each site's boothd.
const BOOTH_ADDRESSES: [&str; 2] = ["10.10.0.201", "10.10.0.203"];

const BOOTH_SETUP_SCRIPT: &str = r#"set -e
getent group haclient || groupadd -r haclient
getent passwd hacluster || useradd -r -g haclient hacluster
mkdir -p /etc/booth && cd /etc/booth
echo a-key-for-this-test >authkey; chmod 600 authkey; chown hacluster authkey
cat >booth.conf <<END
authfile = /etc/booth/authkey
site = 10.10.0.201
site = 10.10.0.203
arbitrator = 10.10.0.15
ticket = T
  expire = 30
  timeout = 2
  retries = 3
  acquire-after = 10
ticket = M
  mode = manual
END"#;

/// Debian 12's booth waits for `NLMSG_DONE` in a datagram of its own, which Linux has not sent since 6.9. This library
/// supplies it, so that the unmodified programs also run on newer kernels.
const NETLINK_SHIM: &str = r#"#include <errno.h>
#include <linux/netlink.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>

ssize_t recvmsg(int fd, struct msghdr *message, int flags) {
    int domain = 0;
    socklen_t size = sizeof domain;
    char name[16] = "";
    prctl(PR_GET_NAME, name);
    if (strncmp(name, "booth", 5) == 0)
        getsockopt(fd, SOL_SOCKET, SO_DOMAIN, &domain, &size);
    ssize_t length = syscall(SYS_recvmsg, fd, message, domain == AF_NETLINK ? flags | MSG_DONTWAIT : flags);
    if (domain != AF_NETLINK || length >= 0 || errno != EAGAIN)
        return length;
    struct nlmsghdr done = {.nlmsg_len = sizeof done, .nlmsg_type = NLMSG_DONE};
    memcpy(message->msg_iov->iov_base, &done, sizeof done);
    return sizeof done;
}"#;

fn runs_db(proc_dir: &Path) -> bool {
    proc_dir.join("root/run/db.state").exists()
}

struct Sites<'a> {
    lab: &'a Lab,
    cluster: Cluster<'a>,
}

impl<'a> Sites<'a> {
    fn start(lab: &'a Lab) -> Self {
        let sites = Self { lab, cluster: Cluster::attach(lab).unwrap() };
        let tools = sites.cluster.program_path("tools");
        let shim = lab.dir().join("netlink").display().to_string();
        std::fs::write(format!("{shim}.c"), NETLINK_SHIM).unwrap();
        lab.hosts()[0].sh(&format!("cc -shared -fPIC -o {shim}.so {shim}.c")).unwrap();
        for host in lab.hosts() {
            host.sh(&format!("echo {shim}.so >/etc/ld.so.preload")).unwrap();
            host.sh(BOOTH_SETUP_SCRIPT).unwrap();
            sites.cluster.install(host, None).unwrap();
        }
        sites.run(0, &format!("compat install {tools}"));
        lab.hosts()[4].sh("boothd daemon </dev/null >/dev/null 2>&1").unwrap();
        (0..2).for_each(|site| sites.create_site(site));
        for address in BOOTH_ADDRESSES {
            sites.wait_for("boothd answers", || sites.booth(&format!("list -s {address}")).is_ok());
        }
        sites
    }

    fn create_site(&self, site: usize) {
        let [first, second] = self.hosts(site);
        let options = |host: &Host| {
            format!("--no-start --node {} --link 10.10.0.1{}", host.name(), host.number())
        };
        self.run(site, &format!("cluster init site{site} {}", options(first)));
        self.cluster.start_daemon(first).unwrap();
        self.cluster.wait_online(first, 1).unwrap();
        let token = self.run(site, "cluster token");
        let token = token.split_whitespace().last().unwrap();
        self.cluster.run(second, &format!("cluster join {token} {}", options(second))).unwrap();
        self.cluster.start_daemon(second).unwrap();
        self.cluster.wait_online(first, 2).unwrap();
        for (name, number) in [first, second].map(|host| (host.name(), host.number())) {
            self.run(
                site,
                &format!(
                    "stonith create bmc-{name} fence_rota_ipmi ip=10.10.9.1{number} username={BMC_USER} \
                     password={BMC_PASSWORD} cipher=3 pcmk_host_list={name}"
                ),
            );
        }
        let address = BOOTH_ADDRESSES[site];
        for line in [
            "cluster timing 3s",
            &format!(
                "resource create booth-ip ocf:heartbeat:IPaddr2 ip={address} cidr_netmask=24 --group booth"
            ),
            "resource create booth-site ocf:pacemaker:booth-site --group booth",
            "resource create db ocf:heartbeat:Dummy state=/run/db.state --disabled",
            "constraint ticket add T db loss-policy=stop",
            "resource enable db",
        ] {
            self.run(site, line);
        }
    }

    fn hosts(&self, site: usize) -> [&'a Host; 2] {
        [&self.lab.hosts()[2 * site], &self.lab.hosts()[2 * site + 1]]
    }

    #[track_caller]
    fn run(&self, site: usize, line: &str) -> String {
        self.cluster.run(self.hosts(site)[0], line).unwrap()
    }

    fn booth(&self, arguments: &str) -> anyhow::Result<String> {
        self.lab.hosts()[4].sh(&format!("timeout 90 booth {arguments}"))
    }

    fn status(&self, site: usize) -> String {
        self.cluster.run(self.hosts(site)[0], "status").unwrap_or_else(|error| error.to_string())
    }

    fn is_active(&self, site: usize) -> bool {
        self.hosts(site).iter().any(|host| host.init_proc_dir().is_some_and(|it| runs_db(&it)))
    }

    #[track_caller]
    fn wait_for(&self, description: &str, predicate: impl Fn() -> bool) {
        let result = wait_until(description, WAIT_TIMEOUT, || {
            std::thread::sleep(Duration::from_millis(300));
            Ok(predicate())
        });
        let history =
            |site| self.cluster.run(self.hosts(site)[0], "history --limit 30").unwrap_or_default();
        assert!(
            result.is_ok(),
            "{description}\n{}{}{}{}",
            self.status(0),
            history(0),
            self.status(1),
            history(1)
        );
    }

    /// Waits until a site is healthy, and knows that the other one holds the ticket.
    #[track_caller]
    fn wait_until_standby(&self, site: usize) {
        self.wait_for("the site is on standby", || {
            let status = self.status(site);
            assert!(!status.contains("--grant"), "{status}");
            status.contains("2 of 2 nodes online")
                && status.contains("not granted here, owner")
                && !status.contains("db is not running")
                && self.booth(&format!("list -s {}", BOOTH_ADDRESSES[site])).is_ok_and(|it| {
                    it.contains(&format!("ticket: T, leader: {}", BOOTH_ADDRESSES[1 - site]))
                })
        });
        assert!(self.is_active(1 - site) && !self.is_active(site));
    }

    fn signal_boothd(&self, site: usize, signal: &str) {
        let signalled = self
            .hosts(site)
            .into_iter()
            .filter(|host| host.sh(&format!("kill -{signal} $(pidof boothd)")).is_ok());
        assert_eq!(signalled.count(), 1);
    }
}

#[test]
fn a_service_is_never_active_at_both_sites() {
    if should_skip() {
        return;
    }
    let lab = Lab::start(5).unwrap();
    let monitor = ExclusivityMonitor::start(lab.hosts(), &[("db", runs_db)]);
    let sites = Sites::start(&lab);
    let assert_takeover = |site: usize, fault: &str| {
        sites.wait_for(fault, || sites.is_active(site));
        assert_eq!(monitor.violations(), Vec::<String>::new(), "{fault}");
        println!("{fault}: site {site} runs the service");
    };
    sites.booth(&format!("grant -s {} T", BOOTH_ADDRESSES[0])).unwrap();
    assert_takeover(0, "the ticket is granted");
    sites.wait_until_standby(1);

    let [node3, node4] = sites.hosts(1);
    lab.partition(&[&sites.hosts(0), &[node3, node4, &lab.hosts()[4]]]).unwrap();
    assert_takeover(1, "site 0 is isolated");
    lab.heal().unwrap();
    sites.wait_until_standby(0);

    sites.hosts(1).iter().for_each(|host| host.power_off().unwrap());
    assert_takeover(0, "site 1 loses power");
    sites.hosts(1).iter().for_each(|host| host.power_on().unwrap());
    sites.wait_until_standby(1);
    assert!(sites.run(1, "history").contains("because the whole cluster was restarted"));

    sites.signal_boothd(0, "STOP");
    assert_takeover(1, "the boothd of site 0 is frozen");
    assert!(sites.run(0, "history").contains("because it expired"));
    sites.signal_boothd(0, "CONT");
    sites.wait_until_standby(0);
    assert_eq!(monitor.violations(), Vec::<String>::new());

    sites.run(0, "compat crm_ticket -t M -S ignore-expiry -v true");
    sites.booth(&format!("grant -s {} M", BOOTH_ADDRESSES[0])).unwrap();
    sites.wait_for("the manual ticket is granted", || {
        sites.run(0, "compat crm_ticket -l").contains("M\tgranted")
    });
    sites.run(0, "wait --timeout 60");
    let details = sites.run(0, "compat crm_ticket -L");
    println!("{details}{}{}", sites.status(0), sites.run(0, "history --changes --limit 15"));
    assert!(details.contains("M\tgranted"), "{details}");
}
