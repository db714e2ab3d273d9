//! A command has one meaning: on the cluster, on a file, in a dry run and in undo. `ROTA_SEQUENCES` sets the number
//! of random sequences.

use std::collections::BTreeSet;
use std::fs;

use rota_cib::{Config, xml};
use rota_test_programs::random::{Random, count_from_env};

use super::Cluster;

const AGENT: &str = "ocf:test:file --no-default-ops";

/// A cluster with the resources `a` to `d`. Each has a file in `running/` while it runs.
fn start_cluster() -> Option<(Cluster, tempfile::TempDir)> {
    let ocf = tempfile::tempdir().unwrap();
    let root = ocf.path().display();
    for directory in ["resource.d/test", "running"] {
        fs::create_dir_all(ocf.path().join(directory)).unwrap();
    }
    let agent = format!(
        "#!/bin/sh\nf={root}/running/${{OCF_RESOURCE_INSTANCE%:*}}\ncase $1 in\n\
         monitor) [ -e $f ] || exit 7 ;;\nstart) : >$f ;;\nstop) rm -f $f ;;\nesac\n"
    );
    rota_test_programs::write_program(&ocf.path().join("resource.d/test/file"), &agent);
    let cluster = Cluster::with_settings(&format!("ocf_root = \"{root}\"\n"))?;
    cluster.run_ok("property set stonith-enabled=false");
    for id in ["a", "b", "c", "d"] {
        cluster.run_ok(&format!("resource create {id} {AGENT} --force"));
    }
    Some((cluster, ocf))
}

fn read_exported_config(cluster: &Cluster) -> Config {
    xml::read(&fs::read(cluster.path("c.xml")).unwrap()).unwrap().config
}

/// Waits for the cluster, and exports its CIB to `c.xml`.
fn export(cluster: &Cluster) -> Config {
    cluster.run_ok("wait 60");
    cluster.run_ok("cluster cib c.xml");
    read_exported_config(cluster)
}

/// The numbers of the newest history entries, once the history has reached the version in `c.xml`.
fn newest_entries(cluster: &Cluster, count: usize) -> Vec<String> {
    let epoch = xml::read(&fs::read(cluster.path("c.xml")).unwrap()).unwrap().header.version.epoch;
    let query = format!("history --changes --output-format json --limit {}", count.max(1));
    let mut answers = (0..200).map(|_| cluster.run_ok(&query));
    let lines = answers
        .find(|lines| lines.contains(&format!("\"to\":[0,{epoch}]")))
        .expect("the history lags");
    let entries =
        lines.lines().rev().map(|line| serde_json::from_str::<serde_json::Value>(line).unwrap());
    entries.map(|entry| entry["number"].as_str().unwrap().to_owned()).collect()
}

/// Runs the commands in every way, then reverts them one by one.
fn assert_modes_agree(cluster: &Cluster, ocf: &tempfile::TempDir, lines: &[String]) {
    let running = || {
        BTreeSet::from_iter(
            fs::read_dir(ocf.path().join("running")).unwrap().map(|file| file.unwrap().file_name()),
        )
    };
    let mut configs = vec![export(cluster)];
    for line in lines {
        let case = format!("'{line}' of {lines:?}");
        let (code, _) = cluster.run(&format!("-f c.xml {line}"));
        let (dry_code, forecast) = cluster.run(&format!("{line} --dry-run"));
        let mut expected = running();
        for args in forecast
            .lines()
            .map(|line| Vec::from_iter(line.split([' ', ':']).filter(|word| !word.is_empty())))
        {
            match args[..] {
                ["Start", id, ..] => expected.insert(id.into()),
                ["Stop", id, ..] => expected.remove(std::ffi::OsStr::new(id)),
                _ => false,
            };
        }
        let (live_code, output) = cluster.run(line);
        assert_eq!([dry_code, live_code], [code; 2], "{case}: {output}");
        configs.push(read_exported_config(cluster));
        assert!(configs.last() == Some(&export(cluster)), "live differs from the file: {case}");
        assert_eq!(running(), expected, "{case}: {forecast}");
    }
    configs.dedup();
    configs.pop();
    for (number, before) in newest_entries(cluster, configs.len()).iter().zip(configs.iter().rev())
    {
        cluster.run_ok(&format!("history undo {number} --yes"));
        assert!(export(cluster) == *before, "undo of {number} in {lines:?}");
    }
}

#[test]
fn slow_undoing_a_deletion_restores_group_order_and_constraints() {
    let Some((cluster, ocf)) = start_cluster() else { return };
    let lines = [
        "resource group add g a b",
        "constraint order c then d",
        "resource delete a",
        "resource delete c",
    ];
    assert_modes_agree(&cluster, &ocf, &lines.map(str::to_owned));
}

#[test]
fn slow_random_edit_sequences_give_the_same_result_in_every_mode() {
    const PER_CLUSTER: u64 = 4;
    for first in
        (0..count_from_env("ROTA_SEQUENCES", PER_CLUSTER)).filter(|seed| seed % PER_CLUSTER == 0)
    {
        let Some((cluster, ocf)) = start_cluster() else { return };
        for seed in first..first + PER_CLUSTER {
            assert_modes_agree(
                &cluster,
                &ocf,
                &Random::new(seed).edits(&format!("{AGENT} --force")),
            );
        }
    }
}
