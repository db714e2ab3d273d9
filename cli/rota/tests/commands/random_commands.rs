//! Commands made of random words never panic, and never make a configuration that is invalid or
//! cannot be read again.

use std::panic::{AssertUnwindSafe, catch_unwind};

use rota_cib::validate::errors;
use rota_cib::{Cib, xml};
use rota_edit::Context;
use rota_test_programs::random::Random;

use super::run;

/// Beginnings of commands; random words follow.
const COMMAND_PREFIXES: [&str; 81] = [
    "resource create a ocf:pacemaker:Dummy",
    "resource create b ocf:pacemaker:Stateful promotable",
    "resource create c IPaddr2 ip=1",
    "resource create d ocf:pacemaker:Dummy --group g",
    "resource create e ocf:pacemaker:Dummy clone",
    "resource create",
    "resource delete",
    "resource update",
    "resource meta",
    "resource enable",
    "resource disable",
    "resource manage",
    "resource unmanage",
    "resource move",
    "resource ban",
    "resource clear",
    "resource group add g",
    "resource group add",
    "resource group remove",
    "resource clone",
    "resource promotable",
    "resource unclone",
    "resource op add",
    "resource op remove",
    "resource op defaults set create",
    "resource defaults",
    "resource utilization",
    "resource cleanup",
    "resource config",
    "stonith create f fence_ipmilan ip=1",
    "stonith level add",
    "stonith level remove",
    "stonith delete",
    "constraint location",
    "constraint location a rule",
    "constraint order",
    "constraint order set",
    "constraint colocation add",
    "constraint colocation set",
    "constraint ticket add",
    "constraint delete",
    "constraint config",
    "node standby",
    "node attribute",
    "property set",
    "property describe",
    "status query resource a",
    "status query resource a is-state",
    "stonith level",
    "tag update",
    "constraint order a then b-clone",
    "constraint order promote b-clone then stop g",
    "constraint colocation add a with g",
    "constraint colocation add c with Promoted b-clone 5",
    "constraint location a prefers n1",
    "constraint location g rule x eq 1 or date gt 2030-01-01",
    "constraint order set a g set c",
    "constraint colocation set a c setoptions score=5",
    "constraint ticket add t a",
    "resource update a fake=1",
    "resource meta g priority=1",
    "resource group add g a",
    "resource group add h c",
    "resource group remove g",
    "resource clone g",
    "resource clone a",
    "resource unclone g-clone",
    "resource unclone e",
    "resource op add a monitor interval=77s",
    "resource disable g",
    "resource ban a n1",
    "resource move c n2",
    "stonith level add 1 n1 f",
    "tag create t a c",
    "tag update t remove a",
    "tag delete t",
    "property set maintenance-mode=true",
    "node utilization n1 cpu=4",
    "resource defaults update priority=1",
    "resource delete d",
    "resource defaults set create meta priority=1 rule resource ocf:: or resource ocf::x",
];

/// Words that may follow.
const ARGUMENTS: [&str; 72] = [
    "a",
    "b",
    "c",
    "d",
    "e",
    "f",
    "g",
    "h",
    "a-clone",
    "b-clone",
    "e-clone",
    "n1",
    "n2",
    "n3",
    "n9",
    "1",
    "op",
    "meta",
    "clone",
    "promotable",
    "group",
    "bundle",
    "monitor",
    "start",
    "interval=10s",
    "interval=",
    "timeout=5s",
    "role=Promoted",
    "fake=1",
    "fake=",
    "=",
    "x=y",
    "x",
    "prefers",
    "avoids",
    "n1=100",
    "rule",
    "score=5",
    "score=x",
    "defined",
    "and",
    "or",
    "(",
    ")",
    "date",
    "gt",
    "lt",
    "in_range",
    "to",
    "2030-01-01",
    "duration",
    "hours=1",
    "then",
    "with",
    "Promoted",
    "set",
    "setoptions",
    "sequential=false",
    "kind=Optional",
    "id=own",
    "id=a",
    "add",
    "remove",
    "create",
    "delete",
    "update",
    "--force",
    "--promoted",
    "--full",
    "--before",
    "--all",
    "stonith-enabled=false",
];

fn random_command(random: &mut Random) -> Vec<String> {
    let mut args: Vec<String> =
        random.pick(&COMMAND_PREFIXES).split(' ').map(str::to_owned).collect();
    // Few words: most longer commands would be refused.
    for _ in 0..random.below(3) + random.below(3) {
        args.push(random.pick(&ARGUMENTS).to_owned());
    }
    args
}

fn base_cib() -> Cib {
    let nodes = (1..4).map(|n| format!("<node id=\"{n}\" uname=\"n{n}\"/>")).collect::<String>();
    let document = format!(
        "<cib validate-with=\"pacemaker-3.9\"><configuration><crm_config/><nodes>{nodes}</nodes>\
         <resources/><constraints/></configuration><status/></cib>"
    );
    let mut cib = xml::read(document.as_bytes()).expect("a readable base");
    for prefix in COMMAND_PREFIXES.iter().filter(|line| line.starts_with("resource create ")) {
        let args: Vec<String> = prefix.split(' ').map(str::to_owned).collect();
        let context = Context { local_node: Some("n1"), ..super::file_context(&cib) };
        cib.config = run(&args, &context).expect(prefix).config.expect(prefix);
    }
    cib
}

#[test]
fn random_commands_leave_a_valid_configuration() {
    let mut accepted = 0;
    for seed in 1..=200_u64 {
        let (mut cib, mut random) = (base_cib(), Random::new(seed - 1));
        for _ in 0..150 {
            let args = random_command(&mut random);
            let context = Context { local_node: Some("n1"), ..super::file_context(&cib) };
            let result = catch_unwind(AssertUnwindSafe(|| run(&args, &context)));
            let Ok(result) = result else { panic!("seed {seed}: {args:?} panicked") };
            let Ok(outcome) = result else { continue };
            accepted += 1;
            let Some(config) = outcome.config else { continue };
            let before = errors(&cib.config);
            let mut new = errors(&config);
            new.retain(|finding| !before.contains(finding));
            assert!(new.is_empty() || outcome.force, "seed {seed}: {args:?}: {new:?}");
            cib.config = config;
            match xml::read(xml::write(&cib).as_bytes()) {
                Ok(again) => assert_eq!(again.config, cib.config, "seed {seed}: {args:?}"),
                Err(e) => panic!("seed {seed}: {args:?}: {e}: {}", e.problem),
            }
        }
    }
    println!("{accepted} commands accepted");
    assert!(accepted > 1500, "only {accepted} commands were accepted");
}
