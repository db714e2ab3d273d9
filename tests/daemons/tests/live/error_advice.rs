//! Common mistakes get an error code and advice.

use super::*;

/// Each line has a command, its error code, and part of the advice.
const MISTAKES: &str = "\
resurce | unknown-command | did you mean 'resource'
resource creat x | unknown-command | did you mean 'create'
property batch-limit=5 | unknown-command | set batch-limit=5
resource disable a --wiat | unknown-option | did you mean '--wait'
resource create x ocf:pacemaker:Dummy --clone | refused | write clone
resource stop a | not-here | rota resource disable a
cluster standby n1 | not-here | rota node standby n1
configure edit | not-here | rota cluster cib FILE
stonith sbd enable | not-here | stonith-watchdog-timeout
quorum device add | usage | model disk
crm_mon -1 | usage | rota compat crm_mon -1
resource create x | usage | rota resource create ID
resource unclone a b | usage | rota resource unclone ID
resource cleanup --node n1 | refused | write node=
resource cleanup --all | refused | omit the resource
resource failcount show a n1 | refused | write node=n1
status -1 | usage | rota compat crm_mon -1
history --since 1h --since 2h | refused | give it once
cluster report r --from garbage | usage | 2h
status nonsense | refused | rota
man resource | usage | usage: rota man
resource disable g11 | not-found | did you mean 'g1'
node standby n11 | not-found | did you mean 'n1'
constraint location a prefers m1 | not-found | n1
constraint delete firts | not-found | did you mean 'first'
resource create a ocf:pacemaker:Dummy | taken | choose another id
resource create x ocf:pacemaker:Dumy | doubted | did you mean 'Dummy'
resource update a fak=1 | doubted | did you mean 'fake'
resource update a fake = 1 | refused | without blanks
resource op add a moniter | doubted | did you mean 'monitor'
resource op add a monitor interval=onesecond | doubted | give
resource meta a target-role=Stoped | doubted | Stopped
resource meta a resource-stickyness=1 | doubted | resource-stickiness
property set no-quorum-policy=ignor | doubted | ignore
property set stonith-enable=true | doubted | stonith-enabled
constraint location a prefers n1=many | refused | INFINITY
constraint location a rule rack equals 1 | refused | eq
constraint location a rule date gt tomorrow | refused | 2030-01-31
resource move a | refused | rota
resource disable a --wait=soon | refused | --wait=30
resource config --output-format yaml | refused | json
stonith fence n2 | refused | rota status
cluster node remove n2 | refused | rota status
cluster cib-push nothing.xml | file | nothing.xml
cluster cib-push broken.xml | document | line 1
cluster cib-push old.xml | stale | diff-against=
-f old.xml stonith fence n1 | only-live | without -f
history undo first | usage | rota history
history --since yesterdy | usage | 2h
cluster token --valid soon | usage | 30min";

#[test]
fn mistakes_get_an_error_code_and_advice() {
    let Some(cluster) = sample_cluster() else { return };
    std::fs::write(cluster.path("broken.xml"), "<cib><configuration>").unwrap();
    cluster.run_ok("cluster cib old.xml");
    cluster.run_ok("property set batch-limit=9");
    let before = cluster.run_ok("config");
    let unanswered = MISTAKES.lines().filter_map(|line| {
        let [args, code, advice] = line.split(" | ").collect::<Vec<_>>()[..] else {
            panic!("{line}")
        };
        let (exit, output) = cluster.run(args);
        let is_answered =
            output.starts_with(&format!("rota: [{code}] ")) && output.contains(advice);
        (exit == 0 || !is_answered).then(|| format!("{line}\n    {exit}: {output}"))
    });
    let unanswered: String = unanswered.collect();
    assert!(unanswered.is_empty(), "{unanswered}");
    assert_eq!(cluster.run_ok("config"), before);
}
