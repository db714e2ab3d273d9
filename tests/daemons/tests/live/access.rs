//! Access control for non-root users.

use super::*;

#[test]
fn acls_apply_to_non_root_users() {
    let group = Group::from_name("haclient").unwrap().filter(|_| geteuid().is_root());
    let Some((user, group)) = User::from_name("nobody").unwrap().zip(group) else {
        return skip::missing("it takes root and the group haclient");
    };
    let Some(cluster) = Cluster::start() else { return };
    for directory in ["", "etc"] {
        std::fs::set_permissions(cluster.path(directory), Permissions::from_mode(0o755)).unwrap();
    }
    let may = |args: &str| {
        // The program may be in a directory that only root can enter.
        let mut command = Command::new("/proc/self/fd/0");
        command
            .arg0("rota")
            .stdin(std::fs::File::open(rota_program()).unwrap())
            .args(args.split(' '));
        command.uid(user.uid.as_raw()).gid(group.gid.as_raw()).current_dir("/");
        let result =
            command.env("ROTA_SOCKET", cluster.path("etc/run/rota.sock")).output().unwrap();
        result
            .status
            .success()
            .then_some(())
            .ok_or_else(|| String::from_utf8(result.stderr).unwrap())
    };
    cluster.run_ok("resource create web ocf:test:None --force --disabled");
    assert_eq!(may("property set batch-limit=7"), Ok(()));
    cluster.run_ok("acl role create reader read xpath /cib");
    cluster.run_ok("acl role create operator write id web");
    cluster.run_ok("acl user create nobody reader");
    cluster.run_ok("acl enable");
    for args in ["property set batch-limit=8", "stonith fence n1", "resource unmanage web"] {
        assert!(may(args).is_err_and(|why| why.contains("roles")), "{args}: {:?}", may(args));
    }
    cluster.run_ok("acl role assign operator to nobody");
    assert_eq!(may("resource unmanage web"), Ok(()));
    // Hidden elements neither block a user's edit nor get lost in it.
    for made in ["a --group g", "b --group g", "c --group g", "d clone"] {
        let (id, place) = made.split_once(' ').unwrap();
        cluster.run_ok(&format!("resource create {id} ocf:test:None {place} --force --disabled"));
    }
    cluster.run_ok("acl permission add operator write id g deny id b deny id d");
    cluster.run_ok("acl permission add operator read xpath //nvpair[@name='target-role']");
    assert_eq!(may("status"), Ok(()));
    assert_eq!(may("resource meta c priority=1"), Ok(()));
    assert_eq!(cluster.run_ok("resource group list"), "g: a b c\n");
}

#[test]
fn fence_device_cannot_reference_a_password_that_others_can_read() {
    let Some(cluster) = Cluster::start() else { return };
    cluster.run_ok("resource create db ocf:test:None password=s3cret --force --disabled");
    let device = "<primitive id='f' class='stonith' type='fence_x'><instance_attributes \
                  id-ref='db-instance_attributes'/></primitive></resources>";
    let document = cluster.run_ok("cluster cib").replace("</resources>", device);
    std::fs::write(cluster.path("lent.xml"), document).unwrap();
    cluster.assert_fails(
        "cluster cib-push lent.xml --force",
        "f takes its password from a place that users other",
    );
}

#[test]
fn the_acls_of_the_named_user_apply_to_root() {
    let Some(cluster) = Cluster::start() else { return };
    for line in
        ["acl role create reading read xpath /cib", "acl user create reader reading", "acl enable"]
    {
        cluster.run_ok(line);
    }
    for (user, command, code) in [
        ("reader", "-Q", 0),
        ("stranger", "-Q", 4),
        ("reader", "-D -A //acl_target", 4),
        ("hacluster", "-D -A //acl_target", 0),
    ] {
        let (found, output) = cluster.run(&format!("compat cibadmin -U {user} {command}"));
        assert_eq!(found, code, "{user} {command}: {output}");
    }
}
