//! `rota cluster rolling --command` and `rota cluster report`. Reboots are tested in the lab.

use std::fs;
use std::process::{Command, Stdio};

use rota_test_programs::write_program;

use crate::cli_cluster::{Cluster, rota_program};

/// Three nodes with the service `web`. The stand-in for ssh runs any shell command.
fn start_cluster() -> Option<Cluster> {
    let cluster = Cluster::unconfigured_hosts()?;
    let root = cluster.directory.path().display();
    let agent = format!(
        "#!/bin/sh\nf={root}/$OCF_RESOURCE_INSTANCE-on-$OCF_RESKEY_CRM_meta_on_node\ncase $1 in\n\
         monitor) [ ! -e $f.missing ] || exit 5; [ -e $f ] || exit 7 ;;\n\
         start) [ ! -e {root}/broken -a ! -e $f.broken ] && touch $f ;;\nstop) rm -f $f ;;\nesac\n"
    );
    fs::create_dir_all(cluster.path("resource.d/test")).unwrap();
    write_program(&cluster.path("resource.d/test/file"), &agent);
    for node in ["n1", "n2", "n3"] {
        let settings = cluster.path(&format!("{node}/rotad.toml.d"));
        fs::create_dir_all(&settings).unwrap();
        fs::write(settings.join("test.toml"), format!("ocf_root = \"{root}\"\n")).unwrap();
    }
    let rsh = format!(
        "#!/bin/sh\ncd {root}\n[ ! -e $1-unreachable ] || {{ echo no route >&2; exit 255; }}\n\
         export ROTA_CONFIG={root}/$1 ROTA_SOCKET={root}/$1/run/rota.sock\nshift\n\
         [ \"$1\" = rota ] || exec sh -c \"$1\"\nshift\nexec {} \"$@\"\n",
        rota_program(),
    );
    write_program(&cluster.path("rsh"), &rsh);
    cluster.set_up_three_nodes();
    cluster.run_ok_on("n1", "property set stonith-enabled=false");
    cluster
        .run_ok_on("n1", "resource create web ocf:test:file password=first-secret --force --wait");
    cluster.wait_for_output("n1", "quorum", |output| output.contains("Total votes:      3"));
    Some(cluster)
}

#[track_caller]
fn assert_rolling(cluster: &Cluster, args: &str, code: i32, message: &str) {
    let found = cluster.run_on("n1", &format!("cluster rolling {args}"));
    assert!(found.0 == code && found.1.contains(message), "{args}: {found:?}");
}

#[test]
fn a_rolling_command_runs_on_drained_nodes_stops_at_a_failure_and_resumes_elsewhere() {
    let Some(cluster) = start_cluster() else { return };
    write_program(
        &cluster.path("job"),
        "#!/bin/sh\n[ ! -e web-on-$ROTA_NODE -a -e web-on-* -a ! -e $ROTA_NODE-fails ] && echo $ROTA_NODE >>done\n",
    );
    let done = || fs::read_to_string(cluster.path("done")).unwrap_or_default();
    let start = "start --all --command ./job --timeout 60";
    assert_rolling(&cluster, "start --command ./job", 64, "--all");
    assert_rolling(&cluster, "start --all", 64, "--command");
    assert_rolling(&cluster, "start --all --command=", 64, "empty");
    for (change, revert, message) in [
        (
            "constraint location web rule score=-INFINITY #uname ne n1",
            "constraint delete location-web",
            "web stays down",
        ),
        ("resource unmanage web", "resource manage web", "unmanaged"),
        ("node standby n3", "node unstandby n3", "n3 is offline, in standby"),
    ] {
        cluster.run_ok_on("n1", change);
        assert_rolling(&cluster, start, 1, message);
        cluster.run_ok_on("n1", revert);
    }
    assert_rolling(&cluster, &format!("{start} --dry-run"), 0, "Order: n2 n3 n1");
    assert_eq!(done(), "");

    fs::write(cluster.path("n3-fails"), "").unwrap();
    assert_rolling(&cluster, start, 1, "the command failed on n3");
    assert_rolling(&cluster, "status", 2, "n1: queued\nn3: draining\n");
    assert_rolling(&cluster, start, 1, "unfinished");
    assert_rolling(&cluster, "resume", 64, "--command");
    assert_eq!(done(), "n2\n");
    let stopped = "has stopped: the command failed on n3";
    for view in ["cluster rolling status", "status", "health", "history"] {
        cluster.wait_for_output("n2", view, |output| output.contains(stopped));
    }
    fs::remove_file(cluster.path("n3-fails")).unwrap();
    cluster.run_ok_on("n2", "cluster rolling resume --command ./job --timeout 60");
    assert_eq!(done(), "n2\nn3\nn1\n");
    assert!(cluster.run_ok_on("n2", "status nodes").contains("Online: n1 n2 n3"));

    cluster.wait_for_output("n1", "cluster rolling", |it| it.contains("The last one is complete"));
    assert!(!cluster.run_ok_on("n2", "status").contains("rolling"));

    // The command breaks a service, which shows only when the node leaves standby.
    cluster.run_ok_on("n1", "resource create cache ocf:test:file clone --force --wait");
    assert_rolling(&cluster, "start --all --command >broken --timeout 60", 1, "failed on n2");
    assert_rolling(&cluster, "resume --command true --timeout 2", 124, "3 of 4 instances");
    assert_rolling(&cluster, "abort", 0, "No rolling maintenance");
    cluster.run_ok_on("n1", "cluster stop n2");
    assert_rolling(&cluster, "start n3 --command true --force", 1, "would lose quorum");
}

#[test]
fn slow_a_rolling_maintenance_has_one_runner_and_its_commands_never_overlap() {
    let Some(cluster) = start_cluster() else { return };
    write_program(
        &cluster.path("job"),
        "#!/bin/sh\necho begin >>calls\nwhile [ ! -e go -a -e job ]; do sleep 0.1; done\necho end >>calls\n",
    );
    let calls = || fs::read_to_string(cluster.path("calls")).unwrap_or_default();
    let mut first = Command::new(cluster.path("rsh"))
        .args("n1 rota cluster rolling start n2 --command ./job".split(' '))
        .env("ROTA_RSH", cluster.path("rsh"))
        .stdout(Stdio::null())
        .spawn()
        .unwrap();
    cluster.wait_for_output("n3", "cluster rolling", |it| {
        it.contains("is running") && calls() == "begin\n"
    });
    let resume = "cluster rolling resume --command ./job --timeout 60";
    let (code, output) = cluster.run_on("n3", resume);
    assert!(code == 1 && output.contains("already running"), "{output}");

    // The command on n2 outlives its runner.
    first.kill().unwrap();
    first.wait().unwrap();
    let results = std::thread::scope(|scope| {
        let cluster = &cluster;
        let runs = ["n1", "n3"].map(|node| scope.spawn(move || cluster.run_on(node, resume)));
        cluster.wait_for_output("n2", "history", |history| {
            history.matches("runs a rolling maintenance").count() == 2
                && runs.iter().any(|run| run.is_finished())
        });
        std::thread::sleep(std::time::Duration::from_secs(3));
        let before_the_end = calls();
        fs::write(cluster.path("go"), "").unwrap();
        assert_eq!(before_the_end, "begin\n");
        runs.map(|run| run.join().unwrap())
    });
    let refused = |(code, output): &(i32, String)| *code != 0 && output.contains("already running");
    assert_eq!(results.iter().filter(|it| it.0 == 0).count(), 1, "{results:?}");
    assert!(results.iter().any(refused), "{results:?}");
    assert_eq!(calls(), "begin\nend\nbegin\nend\n");
    // The first runner has renewed its lease, which is no further command.
    let history = cluster.run_ok_on("n2", "history --limit=9999");
    assert_eq!(history.matches("ran 'rota cluster rolling start").count(), 1, "{history}");
    assert!(cluster.run_ok_on("n2", "status nodes").contains("Online: n1 n2 n3"));

    // An abort does not end the maintenance before its command.
    ["go", "calls"].iter().for_each(|file| fs::remove_file(cluster.path(file)).unwrap());
    std::thread::scope(|scope| {
        let run = scope.spawn(|| cluster.run_on("n1", "cluster rolling start n2 --command ./job"));
        cluster.wait_for_output("n3", "cluster rolling", |_| calls() == "begin\n");
        let abort = scope.spawn(|| cluster.run_ok_on("n3", "cluster rolling abort"));
        cluster.wait_for_output("n3", "cluster rolling", |it| it.contains("was aborted"));
        let next = cluster.run_on("n1", "cluster rolling start n1 --command true");
        fs::write(cluster.path("go"), "").unwrap();
        assert!(next.0 == 1 && next.1.contains("unfinished"), "{next:?}");
        assert!(abort.join().unwrap().contains("n2 stays in standby"));
        assert_ne!(run.join().unwrap().0, 0);
    });
}

#[test]
fn slow_a_rolling_update_that_breaks_a_service_stops_and_leaves_it_running() {
    let Some(cluster) = start_cluster() else { return };
    cluster.run_ok_on("n1", "constraint location web prefers n1");
    cluster.run_ok_on("n1", "wait");
    let start = "start --all --timeout 60 --command";
    write_program(&cluster.path("uninstall"), "#!/bin/sh\ntouch web-on-$ROTA_NODE.missing\n");
    assert_rolling(&cluster, &format!("{start} ./uninstall"), 1, "n2 can no longer run web");
    assert_rolling(&cluster, "resume --command true", 1, "n2 can no longer run web");
    assert_rolling(&cluster, "status", 2, "n1: queued\nn2: draining\nn3: queued\n");
    fs::remove_file(cluster.path("web-on-n2.missing")).unwrap();

    // A start that fails shows only when the service leaves the last node that can run it.
    write_program(&cluster.path("break"), "#!/bin/sh\ntouch web-on-$ROTA_NODE.broken\n");
    let undone = "the drain of n1 caused an outage and was undone; the services run again";
    assert_rolling(&cluster, "resume --timeout 60 --command ./break", 1, undone);
    assert!(cluster.path("web-on-n1").exists() && !cluster.path("web-on-n1.broken").exists());
    assert!(cluster.run_ok_on("n2", "status nodes").contains("Online: n1 n2 n3"));
    assert_rolling(&cluster, "status", 2, "n1: queued\n");
}

#[test]
fn a_report_has_the_files_of_all_nodes_and_no_password() {
    let Some(cluster) = start_cluster() else { return };
    let report = |args: &str| {
        cluster.run_ok_on("n1", &format!("cluster report all --overwrite {args}"));
        let tar = |mode| {
            Command::new("tar").arg(mode).arg(cluster.path("all.tar.gz")).output().unwrap().stdout
        };
        ["-tf", "-xOf"].map(|mode| String::from_utf8(tar(mode)).unwrap())
    };
    cluster.run_ok_on("n1", "resource update web password=second-secret --wait");
    cluster.run_ok_on("n1", "resource bundle create box container podman image=i options=DB_PASSWORD=third-secret --disabled");
    let [names, content] = report("");
    for directory in [".", "./nodes/n2", "./nodes/n3"] {
        for file in ["cib.xml", "status.json", "history.txt", "rotad.log", "rotad.toml"] {
            assert!(names.contains(&format!("{directory}/{file}")), "{names}");
        }
    }
    assert!(
        names.lines().any(|name| name.contains("scheduler/") && name.ends_with(".xml")),
        "{names}"
    );
    assert_eq!(content.lines().find(|line| line.contains("-secret")), None);
    assert!(!report("n2")[0].contains("n3"));
    assert!(!report("--to 2020-01-01")[0].contains("scheduler/"));

    // A stopped daemon cannot tell which words in its log are passwords.
    cluster.run_ok_on("n1", "cluster stop n2");
    fs::write(cluster.path("n2/rotad.log"), "login with second-secret failed\n").unwrap();
    fs::write(cluster.path("n3-unreachable"), "").unwrap();
    let [names, content] = report("");
    assert!(names.contains("n2/no-daemon.txt") && names.contains("n3/error.txt"), "{names}");
    assert!(content.contains("login with ******** failed"));
}
