//! Benchmarks of scheduling and of CIB parsing. `tests/bench/policy` compares them with Pacemaker.

#![allow(missing_docs, reason = "criterion's macros")]

mod big;
mod live;

use std::hint::black_box;

use big::{NOW, Scenario, cluster};
use criterion::{BenchmarkId, Criterion, criterion_group, criterion_main};
use rota_scheduler::{Options, plan};

const SIZES: [(usize, usize); 3] = [(3, 30), (16, 500), (64, 2000)];

fn bench_scheduling(criterion: &mut Criterion) {
    let options = Options::default();
    for scenario in [Scenario::ColdStart, Scenario::NodeLost] {
        let mut group = criterion.benchmark_group(format!("plan {scenario:?}"));
        group.sample_size(10);
        for (nodes, instances) in SIZES {
            let cib = cluster(nodes, instances, scenario);
            let id = BenchmarkId::from_parameter(format!("{nodes}x{instances}"));
            group.bench_function(id, |b| b.iter(|| plan(black_box(&cib), NOW, &options)));
        }
        group.finish();
    }
}

fn bench_live_shapes(criterion: &mut Criterion) {
    for shape in live::SHAPES {
        let mut group = criterion.benchmark_group(format!("live {shape:?}"));
        group.sample_size(10);
        for (size, is_running) in [(200, false), (1000, false), (200, true), (1000, true)] {
            let xml = live::cib_xml(shape, size, is_running);
            #[expect(clippy::expect_used, reason = "the document is part of this program")]
            let cib = rota_cib::xml::read(xml.as_bytes()).expect("the generated CIB is valid");
            let options = live::options(&cib);
            let id = BenchmarkId::new(if is_running { "running" } else { "start" }, size);
            group.bench_function(id, |b| b.iter(|| plan(black_box(&cib), NOW, &options)));
        }
        group.finish();
    }
}

fn bench_parsing(criterion: &mut Criterion) {
    let mut group = criterion.benchmark_group("read Failed");
    group.sample_size(10);
    for (nodes, instances) in SIZES {
        let xml = rota_cib::xml::write(&cluster(nodes, instances, Scenario::NodeLost));
        let id = BenchmarkId::from_parameter(format!("{nodes}x{instances}"));
        group.bench_function(id, |b| b.iter(|| rota_cib::xml::read(black_box(xml.as_bytes()))));
    }
    group.finish();
}

criterion_group!(benches, bench_scheduling, bench_live_shapes, bench_parsing);
criterion_main!(benches);
