//! Runs a range of seeds and prints those that fail or differ, or minimises one document.

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::process::ExitCode;
use std::time::Instant;

use clap::Parser;
use rota_policy_fuzz::admission::check_admission;
use rota_policy_fuzz::compare;
use rota_policy_fuzz::generate::random_cib;
use rota_policy_fuzz::graph::{ActionGraph, Agreement};
use rota_policy_fuzz::invariants::{Outcome, check_invariants};
use rota_policy_fuzz::recorded_suite;
use rota_policy_fuzz::reduce::reduce;
use rota_policy_fuzz::reference::ReferenceScheduler;
use rota_policy_fuzz::xml::Element;

/// Random CIBs: planned, checked, executed, compared.
#[derive(Parser)]
struct Args {
    /// How many seeds.
    #[arg(long, default_value_t = 100)]
    seeds: u64,
    /// The first seed.
    #[arg(long, default_value_t = 1)]
    from: u64,
    /// Compare with this program.
    #[arg(long, num_args = 0..=1, default_missing_value = "crm_simulate")]
    compare: Option<String>,
    /// Compare whole graphs, with all orderings, instead of reports. With --suite, they are read from exp/.
    #[arg(long, conflicts_with = "trial")]
    graphs: bool,
    /// Keep the graphs of the other program in this directory.
    #[arg(long, requires = "graphs")]
    cache: Option<PathBuf>,
    /// Replay each transition through the admission check.
    #[arg(long, conflicts_with_all = ["graphs", "compare", "trial"])]
    admission: bool,
    /// One line a seed that differs, without the texts.
    #[arg(long)]
    brief: bool,
    /// Print the document of this seed.
    #[arg(long)]
    print: Option<u64>,
    /// Make the document of this seed small while it shows the same.
    #[arg(long)]
    reduce: Option<u64>,
    /// Try (or, with --reduce-file, make small) the document in this file.
    #[arg(long)]
    file: Option<PathBuf>,
    /// Compare the recorded cases in this folder (xml/, summary/), the most frequent differences
    /// first.
    #[arg(long)]
    suite: Option<PathBuf>,
    /// Of --suite only cases whose name begins so; one whole name shows its difference.
    #[arg(long, default_value = "")]
    case: String,
    /// Of --suite: do not compare, but hold each case to what must hold for every plan.
    #[arg(long)]
    trial: bool,
    /// Make the document of --file small.
    #[arg(long)]
    reduce_file: bool,
    /// Where the small document goes.
    #[arg(long, default_value = "reduced.xml")]
    output: PathBuf,
}

impl Args {
    fn reference(&self) -> anyhow::Result<ReferenceScheduler> {
        ReferenceScheduler::new(
            self.compare.as_deref().unwrap_or("crm_simulate"),
            self.cache.as_deref(),
        )
    }

    /// Calls `visit` with the name and document of each selected recorded case or seed.
    fn for_each_case(
        &self,
        mut visit: impl FnMut(&str, &str) -> anyhow::Result<()>,
    ) -> anyhow::Result<()> {
        let Some(suite) = &self.suite else {
            let mut seeds = self.from..self.from + self.seeds;
            return seeds.try_for_each(|seed| visit(&seed.to_string(), &random_cib(seed).to_xml()));
        };
        recorded_suite::case_names(suite, &self.case)?.iter().try_for_each(|name| {
            visit(name, &std::fs::read_to_string(suite.join(format!("xml/{name}.xml")))?)
        })
    }
}

/// Compares the graph of each case with the one that `reference` returns for its name and document.
fn compare_graphs(
    args: &Args,
    reference: impl Fn(&str, &str) -> anyhow::Result<ActionGraph>,
) -> anyhow::Result<bool> {
    let (mut counts, mut errors) = (BTreeMap::<Agreement, usize>::new(), 0);
    args.for_each_case(|name, text| {
        match reference(name, text) {
            Ok(theirs) => {
                let result = ActionGraph::plan(text)?.compare(&theirs);
                *counts.entry(result.agreement).or_default() += 1;
                if result.agreement != Agreement::Identical {
                    print!(
                        "{name}: {}\n{}",
                        result.kind,
                        if args.brief { "" } else { &result.details }
                    );
                }
            }
            Err(error) => {
                println!("{name}: {error:#}");
                errors += 1;
            }
        }
        Ok(())
    })?;
    println!("{counts:?}, {errors} without a reference graph");
    Ok(errors == 0 && counts.keys().all(|it| *it == Agreement::Identical))
}

fn replay_cases(args: &Args) -> anyhow::Result<bool> {
    let (mut transitions, mut operations, mut refused) = (0, 0, 0);
    args.for_each_case(|name, text| {
        let report = check_admission(text)?;
        transitions += 1;
        operations += report.operations;
        if let Some(refusal) = report.refusal {
            println!("{name}: {refusal}");
            refused += 1;
        }
        Ok(())
    })?;
    println!(
        "{transitions} transitions, {operations} operations, {refused} transitions with a refusal"
    );
    Ok(refused == 0)
}

/// The kind and details of a document's failure or difference, if any. A reduction preserves the kind.
fn find_failure(args: &Args, text: &str) -> anyhow::Result<Option<(String, String)>> {
    if args.admission {
        return Ok(check_admission(text)?.refusal.map(|it| ("not admitted".into(), it + "\n")));
    }
    if args.graphs {
        let result = ActionGraph::plan(text)?.compare(&args.reference()?.graph(text)?);
        return Ok(
            (result.agreement != Agreement::Identical).then_some((result.kind, result.details))
        );
    }
    let outcome = match check_invariants(text) {
        Ok(outcome) => outcome,
        Err(problem) => return Ok(Some((problem.kind(), format!("{problem:?}\n")))),
    };
    match &args.compare {
        Some(program) => compare_with(program, text, &outcome),
        None => Ok(None),
    }
}

fn compare_with(
    program: &str,
    text: &str,
    ours: &Outcome,
) -> anyhow::Result<Option<(String, String)>> {
    let theirs = compare::run_crm_simulate(program, text)?;
    let kind = compare::difference_kind(ours, &theirs);
    Ok(kind.map(|kind| (kind, compare::side_by_side(ours, &theirs))))
}

fn minimise(args: &Args, document: &Element) -> anyhow::Result<bool> {
    let Some((kind, _)) = find_failure(args, &document.to_xml())? else {
        println!("nothing to be seen");
        return Ok(true);
    };
    let small = reduce(
        document,
        |candidate| matches!(find_failure(args, &candidate.to_xml()), Ok(Some((now, _))) if now == kind),
    );
    std::fs::write(&args.output, small.to_xml())?;
    println!("{kind}: {} elements left of {}", small.count(), document.count());
    if let Some((_, text)) = find_failure(args, &small.to_xml())? {
        print!("{text}");
    }
    Ok(false)
}

fn run_seeds(args: &Args) -> anyhow::Result<bool> {
    let began = Instant::now();
    let mut failed = Vec::new();
    for seed in args.from..args.from + args.seeds {
        match find_failure(args, &random_cib(seed).to_xml()) {
            Ok(None) => {}
            Ok(Some((kind, text))) => {
                println!("seed {seed}: {kind}");
                if !args.brief {
                    print!("{text}");
                }
                failed.push(seed);
            }
            Err(error) => {
                println!("seed {seed}: {error:#}");
                failed.push(seed);
            }
        }
    }
    let seconds = began.elapsed().as_secs_f64();
    println!("{} seeds, {seconds:.1} s, {} of them fail or differ", args.seeds, failed.len());
    Ok(failed.is_empty())
}

fn compare_suite(suite: &std::path::Path, case: &str) -> anyhow::Result<bool> {
    if suite.join("xml").join(format!("{case}.xml")).is_file() {
        let found = recorded_suite::compare_case(suite, case)?;
        if let Some((kind, text)) = &found {
            print!("{kind}\n{text}");
        }
        return Ok(found.is_none());
    }
    let (count, kinds) = recorded_suite::compare_all(suite, case)?;
    let mut kinds: Vec<_> = kinds.into_iter().collect();
    kinds.sort_by_key(|(_, names)| std::cmp::Reverse(names.len()));
    for (kind, names) in &kinds {
        println!("{} {kind}: {}", names.len(), names.join(" "));
    }
    let differ: usize = kinds.iter().map(|(_, names)| names.len()).sum();
    println!("{differ} of {count} cases differ");
    Ok(differ == 0)
}

fn check_suite(suite: &std::path::Path, prefix: &str) -> anyhow::Result<bool> {
    let names = recorded_suite::case_names(suite, prefix)?;
    let mut failed = 0;
    for name in &names {
        let text = std::fs::read_to_string(suite.join("xml").join(format!("{name}.xml")))?;
        if let Err(problem) = check_invariants(&text) {
            println!("{name}: {}", problem.kind());
            failed += 1;
        }
    }
    println!("{failed} of {} cases fail", names.len());
    Ok(failed == 0)
}

fn run(args: &Args) -> anyhow::Result<bool> {
    if let Some(suite) = &args.suite {
        return if args.admission {
            replay_cases(args)
        } else if args.graphs {
            compare_graphs(args, |name, _| {
                ActionGraph::parse(&std::fs::read_to_string(suite.join(format!("exp/{name}.exp")))?)
            })
        } else if args.trial {
            check_suite(suite, &args.case)
        } else {
            compare_suite(suite, &args.case)
        };
    }
    if let Some(seed) = args.print {
        print!("{}", random_cib(seed).to_xml());
        return Ok(true);
    }
    if let Some(seed) = args.reduce {
        return minimise(args, &random_cib(seed));
    }
    if let Some(file) = &args.file {
        let text = std::fs::read_to_string(file)?;
        if args.reduce_file {
            return minimise(args, &Element::parse(&text)?);
        }
        let found = find_failure(args, &text)?;
        if let Some((kind, text)) = &found {
            print!("{kind}\n{text}");
        }
        return Ok(found.is_none());
    }
    if args.graphs {
        let reference = args.reference()?;
        return compare_graphs(args, |_, text| reference.graph(text));
    }
    if args.admission { replay_cases(args) } else { run_seeds(args) }
}

fn main() -> ExitCode {
    let args = Args::parse();
    match run(&args) {
        Ok(true) => ExitCode::SUCCESS,
        Ok(false) => ExitCode::FAILURE,
        Err(error) => {
            eprintln!("rota-policy-fuzz: {error:#}");
            ExitCode::from(2)
        }
    }
}
