# shellcheck shell=bash disable=SC2034 # suites.sh uses these.
# Which Rust tests the suites select. The suite 'filters' fails if an alternative in this file or in
# .config/nextest.toml matches no test, so suites take their filters only from here.

lab='package(rota-lab)'
sim='package(rota-sim)'

# One lab test for each safety invariant of docs/contributing/architecture.md, in the order of its table. The test of
# ticket expiry stays in the suite 'booth', because Debian's booth installs Pacemaker's daemons.
invariant_tests="
    test(=failover::an_isolated_host_is_fenced_before_the_address_moves)
    | test(=tie_breaker::a_split_has_one_survivor_with_either_store)
    | test(=two_nodes::a_restored_sole_voter_waits_for_its_running_peer)
    | test(=remotes::a_lost_remote_node_is_fenced_once_and_masakari_is_told)"

# The random searches only compute, so they use the cores while the lab's tests wait.
second_tier="
    ($lab & not ($invariant_tests))
    | ($sim & test(/^seeds::/))
    | (package(rota-command-tests) & not test(/^web_ui::/))
    | package(rota-policy-fuzz)
    | (package(rota-cli) & test(/^(fuzz|commands::random_commands)::/))
    | test(pure_crates_compile_for_wasm)"

# By suite. The two tiers are complements, so every test of nextest's default filter runs exactly once.
declare -A filters=(
    [tests]="not ($second_tier)"
    [remaining-tests]=$second_tier
    [lab]=$lab
    [sim]=$sim
    [seeds]="$sim & test(/^seeds::.*_long_runs_/)"
    [ansible]="$lab & test(/^ansible::/)"
    [booth]="$lab & test(/^booth::/)"
    [bundles]="$lab & test(/^bundles::/)"
    [fleet]="$lab & test(/^many_remote_nodes::/)"
    [nine]="$lab & test(/^nine_nodes::/)"
    [pairs]="$lab & test(/^(two_nodes|tie_breaker)::/)"
    [recover]="$lab & test(/^recover::/)"
    [remote-databases]="$lab & test(/^remote_databases::/)"
    [rolling]="$lab & test(/^rolling_reboot::/)"
    [siege]="$lab & test(/^unauthorised_clients::/)"
    [tutorial]="$lab & test(/^tutorial::/)"
    [upgrade]="$lab & test(/^upgrade::/)"
    [ignored]='not test(=record::record)'
)

# The suite 'model': a package, and a part of its tests' names.
declare -A models=(
    [rota-instance]=::a_
    [rota-engine]=remote_model::
    [rota-membership]=_model::
    [rota-sim]=voting_model::
)
