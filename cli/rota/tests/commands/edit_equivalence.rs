//! The commits that a command sends to a cluster equal its edit of a file, and reverting them restores the
//! configuration. `live::equivalence` checks the same with a daemon, on fewer sequences.

use rota_cib::change::{Author, Change, Configure, apply, diff};
use rota_cib::{Cib, Config, xml};
use rota_client::transaction::merge::merge;
use rota_edit::Outcome;
use rota_edit::error::UserError;
use rota_test_programs::random::Random;
use rota_types::WallTime;

use super::stories::split_args;
use super::{file_context, run};

const AGENT: &str = "ocf:pacemaker:Dummy --no-default-ops";

pub fn execute(cib: &Cib, line: &str) -> Result<(Cib, Outcome), UserError> {
    let (mut after, outcome) = (cib.clone(), run(&split_args(line), &file_context(cib))?);
    for change in outcome.changes_to_commit(cib, Author::default()) {
        apply(&mut after, &change, WallTime(0)).expect(line);
    }
    Ok((after, outcome))
}

fn with_config(cib: &Cib, config: &Config) -> Cib {
    let (mut after, edits) = (cib.clone(), diff(&cib.config, config));
    apply(
        &mut after,
        &Change::Configure(Configure { edits, force: true, ..Configure::default() }),
        WallTime(0),
    )
    .unwrap();
    after
}

#[test]
fn slow_stop_phase_dry_run_and_undo_agree_with_the_file_edit() {
    let empty =
        "<cib><configuration><nodes><node id='1' uname='n1'/></nodes></configuration></cib>";
    let create = |cib, id| execute(&cib, &format!("resource create {id} {AGENT}")).unwrap().0;
    let base = ["a", "b", "c", "d"].into_iter().fold(xml::read(empty.as_bytes()).unwrap(), create);
    let unrelated = |cib: &Cib| execute(cib, "node attribute n1 later=1").unwrap().0;
    let mut deletions = 0;
    for seed in 0..2_000 {
        let (mut cib, lines) = (base.clone(), Random::new(seed).edits(AGENT));
        for line in &lines {
            let case = format!("seed {seed}, '{line}' of {lines:?}");
            let (file, dry) = (execute(&cib, line), execute(&cib, &format!("{line} --dry-run")));
            assert_eq!(file.as_ref().err(), dry.as_ref().err(), "{case}");
            let (Ok((file, outcome)), Ok((untouched, forecast))) = (file, dry) else { continue };
            assert!(untouched == cib && forecast.messages == outcome.messages, "{case}");
            let steps = [cib.config.clone(), file.config.clone()];
            deletions += usize::from(!outcome.deleted.is_empty());
            let revert = |now: Cib, step: &[Config]| {
                with_config(&now, &merge(&step[1], &step[0], &now).expect(&case))
            };
            assert!(
                steps.windows(2).rev().fold(unrelated(&file), revert).config
                    == unrelated(&cib).config,
                "undo: {case}"
            );
            cib = file;
        }
    }
    assert!(deletions > 1_000, "{deletions}");
}
