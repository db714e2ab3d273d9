//! Runs many seeds and prints those that fail, or runs one seed with its log.

use std::process::ExitCode;
use std::time::Instant;

use clap::Parser;
use rota_sim::chaos::FaultProfile;
use rota_sim::clock::SECOND;
use rota_sim::injected_bugs::InjectedBug;
use rota_sim::quorum::QuorumSetup;
use rota_sim::run::{RunOptions, run_with_quorum};
use rota_sim::setup::ClusterSetup;
use rota_sim::{
    BlipRun, ReplicatedPair, operator, remotes, run_with_advice, run_with_blips, run_with_database,
};

#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

/// One seed, one world: the real nodes on simulated hosts.
#[derive(Parser)]
struct Args {
    /// How many seeds.
    #[arg(long, default_value_t = 100)]
    seeds: u64,
    /// The first seed.
    #[arg(long, default_value_t = 1)]
    from: u64,
    /// Minutes of the world's time for each.
    #[arg(long, default_value_t = 10)]
    minutes: u64,
    /// Run this seed alone.
    #[arg(long)]
    seed: Option<u64>,
    /// Print the whole story of the seed.
    #[arg(long)]
    verbose: bool,
    /// Lines of the story that are printed of a seed that fails.
    #[arg(long, default_value_t = 60)]
    tail: usize,
    /// Print the Cib as a leader has it at the end.
    #[arg(long)]
    cib: bool,
    /// Leave the world as it is at this second, to look at it with --cib.
    #[arg(long)]
    until: Option<f64>,
    /// So many hosts, whatever the seed says.
    #[arg(long)]
    hosts: Option<usize>,
    /// The last host is a witness: it votes, and runs no services.
    #[arg(long)]
    witness: bool,
    /// The two hosts have a tie-breaker, which is sometimes slow or unreachable.
    #[arg(long, requires = "hosts", conflicts_with_all = ["remotes", "operator"])]
    tie_breaker: bool,
    /// The votes shrink as hosts go offline, and prefer the last two hosts.
    #[arg(long, conflicts_with_all = ["remotes", "operator"])]
    last_man_standing: bool,
    /// Hosts have watchdogs, which are waited for so many seconds where no card answers.
    #[arg(long)]
    watchdog: Option<u32>,
    /// Their devices give so many seconds at most, whatever they are asked for.
    #[arg(long, requires = "watchdog")]
    watchdog_has: Option<u32>,
    /// BMCs report "off" early, and wrongly after a restart. With --watchdog, some watchdogs fire late.
    #[arg(long, conflicts_with_all = ["remotes", "operator", "blips", "supplies"])]
    firmware: bool,
    /// A node counts as lost after so many milliseconds.
    #[arg(long)]
    detection_time: Option<u64>,
    /// Administrators take back half of what they ask to be fenced.
    #[arg(long)]
    regrets: bool,
    /// Wall clocks jump, and failures are forgotten after a while.
    #[arg(long)]
    walls: bool,
    /// Agents that write, hang, lie and fail, services of every kind, and administrators at work.
    #[arg(long)]
    rough: bool,
    /// More ties: clones after and beside others, and services that must be apart.
    #[arg(long, requires = "rough")]
    tangled: bool,
    /// The last host lacks the agents of some services, which are kept from it.
    #[arg(long, requires = "rough")]
    segregated: bool,
    /// A service migrates again and again, and faults are aimed at that.
    #[arg(long, requires = "rough")]
    moving: bool,
    /// It is looked for meanwhile, by agents that answer long after they have looked.
    #[arg(long, requires = "moving")]
    hasty: bool,
    /// A primary reloads, is demoted and stopped again and again, and administrators do not wait for that.
    #[arg(long, requires = "rough")]
    meddling: bool,
    /// Services migrate on a network of their own, which no cut reaches.
    #[arg(long)]
    migrates_apart: bool,
    /// Logs are replaced by snapshots all the time.
    #[arg(long)]
    short_logs: bool,
    /// Disks often stall, fill up or fail their syncs, alone or together.
    #[arg(long)]
    disks: bool,
    /// Each host has two power supplies, and lives on by one of them.
    #[arg(long)]
    supplies: bool,
    /// Daemons are killed while they have a host switched off.
    #[arg(long)]
    drivers: bool,
    /// All hosts run a program of this level.
    #[arg(long, default_value_t = rota_engine::level::LATEST)]
    level: u32,
    /// Remote and guest nodes, with faults of their own.
    #[arg(long, conflicts_with = "rough")]
    remotes: bool,
    /// Operator actions and single faults, one at a time. Unjustified fencing, restarts and outages fail the seed.
    #[arg(long, conflicts_with_all = ["rough", "remotes", "disks", "walls", "regrets", "drivers", "detection_time", "migrates_apart"])]
    operator: bool,
    /// Only short disturbances, and one real failure at the end. Any power-off or stop before it fails the seed.
    #[arg(long, conflicts_with_all = ["rough", "operator", "disks", "walls", "regrets", "drivers"])]
    blips: bool,
    /// With two hosts: an operator follows the advice of their status.
    #[arg(long, requires = "hosts", conflicts_with_all = ["remotes", "operator", "blips"])]
    advice: bool,
    /// Two hosts with a replicated database, in splits during which fencing fails for a while.
    #[arg(long, conflicts_with_all = ["hosts", "rough", "remotes", "operator", "blips", "unfenced"])]
    database: bool,
    /// Fencing is disabled.
    #[arg(long)]
    unfenced: bool,
    /// Measure the cost of fleets with these numbers of remote nodes.
    #[arg(long, value_delimiter = ',')]
    fleets: Vec<usize>,
    /// Give each host of those fleets a fence device of its own.
    #[arg(long, requires = "fleets")]
    device_per_host: bool,
    /// Put this bug into each world.
    #[arg(long)]
    bug: Option<InjectedBug>,
    /// End after so many failing seeds.
    #[arg(long, default_value_t = 1)]
    failures: u64,
}

fn run_options(args: &Args, seed: u64) -> RunOptions {
    let (mut setup, mut profile) = if args.rough {
        (
            ClusterSetup::extended_from_seed(seed).with_agent_options(seed),
            FaultProfile::extended_from_seed(seed),
        )
    } else if args.database {
        (ReplicatedPair::setup(), FaultProfile::NO_FAULTS)
    } else {
        (ClusterSetup::from_seed(seed), FaultProfile::from_seed(seed))
    };
    setup.hosts = args.hosts.unwrap_or(setup.hosts);
    setup.witness = args.witness;
    setup.fences &= !args.unfenced;
    setup.watchdog_s = args.watchdog;
    setup.watchdog_has_s = args.watchdog_has.unwrap_or(setup.watchdog_has_s);
    profile.regrets = args.regrets;
    profile.firmware = if args.firmware { 3 } else { 0 };
    profile.hasty = args.hasty;
    profile.drivers = args.drivers;
    if args.tangled {
        setup = setup.with_extra_constraints(seed);
    }
    setup.supplies = args.supplies;
    if args.short_logs {
        setup = setup.with_frequent_snapshots(seed);
    }
    if args.moving {
        (setup, profile) = (setup.with_migratable(), profile.with_migrations());
    }
    if args.meddling {
        (setup, profile) = (setup.with_promotable(), profile.with_role_interference());
    }
    if args.disks {
        profile = profile.with_disk_faults();
    }
    if args.segregated {
        setup = setup.segregated(seed);
    }
    if args.walls {
        setup.forgets_failures = true;
        profile.walls = 3;
    }
    let (setup, profile) = (Some(setup), Some(profile));
    let until = args.until.map(|second| (second * SECOND as f64) as u64);
    RunOptions {
        verbose: args.verbose,
        bug: args.bug,
        level: args.level,
        migrates_apart: args.migrates_apart,
        setup,
        profile,
        until,
        detection_time: args.detection_time.map(std::time::Duration::from_millis),
        ..RunOptions::new(seed, args.minutes)
    }
}

/// The CPU seconds that this thread has used. Other load on the machine does not count.
fn cpu_seconds() -> f64 {
    let statistics = std::fs::read_to_string("/proc/thread-self/schedstat").unwrap_or_default();
    let nanoseconds = statistics.split(' ').next().and_then(|it| it.parse::<f64>().ok());
    nanoseconds.unwrap_or(f64::NAN) / 1e9
}

/// Prints the CPU time of each phase, for all members and remote nodes together.
fn measure_fleets(args: &Args) -> ExitCode {
    for &hosts in &args.fleets {
        let fleet = remotes::RemoteFleet {
            hosts,
            device_per_host: args.device_per_host,
            ..Default::default()
        };
        let mut since = cpu_seconds();
        let figures = remotes::scale::run(&fleet, false, |phase| {
            let began = std::mem::replace(&mut since, cpu_seconds());
            println!("{hosts} remote nodes, {phase}: {:.3} s", since - began);
        });
        println!("{hosts} remote nodes: {figures:?}");
        if figures.is_err() {
            return ExitCode::FAILURE;
        }
    }
    ExitCode::SUCCESS
}

fn main() -> ExitCode {
    let args = Args::parse();
    if !args.fleets.is_empty() {
        return measure_fleets(&args);
    }
    let (from, seeds) = args.seed.map_or((args.from, args.seeds), |seed| (seed, 1));
    let quorum =
        QuorumSetup { tie_breaker: args.tie_breaker, last_man_standing: args.last_man_standing };
    let run_seed = |options: &RunOptions| match (args.remotes, args.operator) {
        _ if args.blips => run_with_blips(options, BlipRun { quorum, has_remotes: args.remotes }),
        _ if args.advice => run_with_advice(options, quorum),
        _ if args.database => run_with_database(options),
        (true, _) => remotes::run(options),
        (_, true) => operator::run(options),
        _ => run_with_quorum(options, quorum),
    };
    let began = Instant::now();
    let (mut events, mut plans, mut fenced, mut acked_writes, mut views) = (0, 0, 0, 0, 0);
    let mut failed = Vec::new();
    let (mut calm, mut not_admitted) = ((0, 0), 0);
    for seed in from..from + seeds {
        let outcome = run_seed(&run_options(&args, seed));
        let world = &outcome.world;
        events += world.events;
        plans += world.checks.plans;
        fenced += world.checks.fenced;
        not_admitted += world.checks.not_admitted;
        views += world.checks.views;
        acked_writes += world.checks.acked_write_count();
        let since = world.activity_since_heal().unwrap_or_default();
        calm = (since.0.max(calm.0), since.1.max(calm.1));
        if args.cib
            && let Some(cib) = world.cib()
        {
            println!("{}", rota_cib::xml::write(cib));
            let leader = world
                .leaders()
                .first()
                .and_then(|(host_index, _)| world.hosts[*host_index].daemon.as_ref());
            for (key, row) in
                leader.map(|it| it.node.state().instance_table()).iter().flat_map(|it| it.rows())
            {
                let pending: Vec<_> = row.pending.iter().map(|it| it.op).collect();
                let params: Vec<_> = row.possible_definitions().map(|it| &it.params).collect();
                let (roles, probe, migration) = (row.settled, row.probe_due, row.migration);
                println!(
                    "<!-- {} on {}: {roles:?}, probe {probe:?}, pending {pending:?}, migration {migration:?}, \
                     parameters {params:?} -->",
                    key.name, key.node
                );
            }
        }
        if let Some(violation) = &outcome.violation {
            if !args.verbose {
                print!("{}", outcome.log_tail(args.tail));
            }
            println!("seed {seed} FAILED: {}", violation.what);
            failed.push(seed);
            if failed.len() as u64 >= args.failures {
                break;
            }
        }
        if (seed + 1 - from) % 50 == 0 {
            println!("{} seeds, {:.1} s", seed + 1 - from, began.elapsed().as_secs_f64());
        }
    }
    println!(
        "{events} events, {plans} plans, {fenced} proofs, {views} views, {acked_writes} promises, \
         {not_admitted} actions not admitted, at most {calm:?} plans and calls in the calm, {:.1} s; failed: {failed:?}",
        began.elapsed().as_secs_f64()
    );
    if failed.is_empty() { ExitCode::SUCCESS } else { ExitCode::FAILURE }
}
