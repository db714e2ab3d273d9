//! Scenarios for unfencing and for failing fence devices.

use rota_cib::change::{Change, Configure, Edit, Item, Place};
use rota_ids::{Term, Text, ViewId};
use rota_node::Event;
use rota_node::message::Message;
use rota_node::order::{Order, OrderId, OrderTask, Token};
use rota_sim::admin::Deed;
use rota_sim::agents::Trick;
use rota_sim::client::Step;
use rota_sim::clock::SECOND;
use rota_sim::fence::Mood;
use rota_sim::host::Host;
use rota_sim::pieces::{Kind, Piece};
use rota_sim::setup::Setup;
use rota_sim::world::{What, World};
use rota_transition::{OpKey, ResourceOp};

use crate::common;
use crate::common::{fine, peace, place, power_losses, stands, tail, until};

/// So many hosts on which these services run.
fn cluster(hosts: usize, pieces: Vec<Piece>) -> World {
    stands(Setup { hosts, ..Setup::of_pieces(pieces, Vec::new()) })
}

fn is_let_in(world: &World, node: &str) -> bool {
    let states = world.cib().into_iter().flat_map(|cib| &cib.status.nodes);
    let mut sets = states.filter(|state| state.uname == node).flat_map(|state| &state.attributes);
    sets.any(|set| set.get("#node-unfenced").is_some())
}

/// Adds an unfencing device for each host.
fn gates(hosts: usize) -> Change {
    let gate = |number: usize| {
        format!(
            "<primitive id='gate{number}' class='stonith' type='fence_scsi'>\
             <instance_attributes id='gate{number}-i'><nvpair id='gate{number}-h' \
             name='pcmk_host_list' value='n{number}'/></instance_attributes>\
             <meta_attributes id='gate{number}-m'><nvpair id='gate{number}-p' name='provides' \
             value='unfencing'/></meta_attributes></primitive>"
        )
    };
    let text = format!(
        "<cib><configuration><resources>{}</resources></configuration><status/></cib>",
        (1..=hosts).map(gate).collect::<String>()
    );
    let cib = rota_cib::xml::read(text.as_bytes()).expect("a good document");
    let put = |resource| Edit::Put { item: Box::new(Item::Resource(resource)), place: Place::Same };
    let edits = cib.config.resources.iter().cloned().map(put).collect();
    Change::Configure(Configure { edits, ..Configure::default() })
}

/// Resources that are stopped for unfencing must start again.
#[test]
fn services_resume_after_unfencing() {
    let pieces = vec![Piece::plain("vip", Kind::Single), Piece::plain("web", Kind::Clone)];
    let mut world = cluster(3, pieces);
    world.change(gates(3));
    world.run_for(40 * SECOND);
    peace(&world);
    assert!(["n1", "n2", "n3"].iter().all(|node| is_let_in(&world, node)), "{}", tail(&world));
    // A new boot needs unfencing again.
    let old = place(&world, "vip");
    world.power_off(old);
    until(&mut world, 5 * SECOND, "it is not moved", |w| w.active("vip").iter().any(|p| *p != old));
    let name = format!("n{}", old + 1);
    assert!(!is_let_in(&world, &name));
    world.run_for(60 * SECOND);
    peace(&world);
    assert!(is_let_in(&world, &name), "{}", tail(&world));
}

/// A stop fails on two hosts, and the first one's BMC is dead.
#[test]
fn a_live_host_that_no_device_reaches_does_not_keep_others_from_being_fenced() {
    let pieces = ["da", "db"].map(|id| Piece::plain(id, Kind::Single));
    let mut world = cluster(5, pieces.into());
    let [first, second] = ["da", "db"].map(|id| place(&world, id));
    assert_ne!(first, second);
    world.hosts[first].card = Mood::Dead;
    world.break_package("da", "stop", Trick::Fail);
    world.administer(Deed::Disable(0, true));
    world.run_for(40 * SECOND);
    assert!(world.hosts[first].boot.is_some());
    world.break_package("db", "stop", Trick::Fail);
    world.administer(Deed::Disable(1, true));
    until(&mut world, 60 * SECOND, "it is not shot", |w| w.hosts[second].boot.is_none());
}

/// Heartbeats continue for seconds after the main loop hangs.
#[test]
fn fencing_does_not_count_on_the_vote_of_a_hung_node() {
    let mut world = cluster(3, vec![Piece::plain("sick", Kind::Clone)]);
    let dc = world.leaders()[0].0;
    let (sick, hangs) = ((dc + 1) % 3, (dc + 2) % 3);
    world.trick(sick, "sick", "stop", Trick::Fail);
    world.hang(hangs, 20 * SECOND);
    world.run_for(SECOND);
    let ban = format!("node='{}' score='-INFINITY'", world.name(sick));
    let boot = world.hosts[sick].boot;
    common::constrain(&mut world, &format!("<rsc_location id='ban' rsc='sick-clone' {ban}/>"));
    until(&mut world, SECOND, "no stop fails", |w| tail(w).contains("FAILS sick"));
    world.run_for(3 * SECOND);
    fine(&world);
    assert_eq!(world.hosts[sick].boot, boot, "{}", tail(&world));
    until(&mut world, 60 * SECOND, "it is spared for good", |w| w.hosts[sick].boot != boot);
}

#[test]
fn an_expired_stop_failure_does_not_get_the_next_host_fenced() {
    let sick = Piece { failure_timeout_s: Some(5), ..Piece::plain("sick", Kind::Clone) };
    let mut world = cluster(5, vec![sick]);
    world.break_package("sick", "stop", Trick::Fail);
    let since = world.now;
    world.administer(Deed::Disable(0, true));
    world.run_for(240 * SECOND);
    assert_eq!(power_losses(&world, since), 1, "{}", tail(&world));
}

/// A stop fails on a live host whose BMC controls the next host. That power-off must not count as its fencing.
#[test]
fn powering_off_the_wrong_host_does_not_confirm_the_fencing_of_a_reachable_one() {
    let mut world = cluster(5, vec![Piece::plain("da", Kind::Single)]);
    let sick = place(&world, "da");
    world.hosts[sick].card = Mood::Elsewhere;
    world.break_package("da", "stop", Trick::Fail);
    let since = world.now;
    world.administer(Deed::Disable(0, true));
    world.run_for(120 * SECOND);
    fine(&world);
    assert!(world.hosts.iter().all(|host| host.boot.is_some()), "{}", tail(&world));
    // The first executor powers itself off, so a second one tries the device. Whether that cuts the power again
    // depends on the BMCs' latency. After that the device is not used.
    let power_off = format!("card of {} is told 'off'", world.name(sick));
    let attempts = world.story.iter().filter(|(_, line)| line.contains(&power_off)).count();
    assert_eq!(attempts, 2, "{}", tail(&world));
    assert!((1..=attempts).contains(&power_losses(&world, since)), "{}", tail(&world));
}

/// The same with three hosts. The fencing is cancelled while the wrong host is off, because the target is needed for
/// quorum. It must not be repeated after each boot.
#[test]
fn a_miswired_bmc_is_remembered_after_the_fencing_is_cancelled() {
    let mut world = cluster(3, vec![Piece::plain("da", Kind::Single)]);
    let sick = place(&world, "da");
    world.hosts[sick].card = Mood::Elsewhere;
    world.break_package("da", "stop", Trick::Fail);
    world.administer(Deed::Disable(0, true));
    world.run_for(180 * SECOND);
    fine(&world);
    assert!(world.hosts.iter().all(|host| host.boot.is_some()), "{}", tail(&world));
    let is_shot = |(_, line): &&(_, String)| line.contains("is told 'off' (Elsewhere)");
    // The first power-off hits its own executor, which cannot report it.
    assert_eq!(world.story.iter().filter(is_shot).count(), 2, "{}", tail(&world));
}

/// Two hosts, and a witness without a working BMC.
fn with_witness() -> World {
    let pieces = vec![Piece::plain("da", Kind::Single)];
    let mut world = stands(Setup { witness: true, ..Setup::of_pieces(pieces, Vec::new()) });
    world.hosts[2].card = Mood::Dead;
    world
}

/// A later move must not wait for the fencing of the witness.
#[test]
fn a_lost_witness_blocks_nothing() {
    let mut world = with_witness();
    world.power_off(2);
    world.run_for(10 * SECOND);
    let old = place(&world, "da");
    world.later(0, What::Client(Step::Standby(old, true)));
    until(&mut world, 5 * SECOND, "it is not moved", |w| w.active("da") == [1 - old]);
    let jobs = |host: &Host| host.daemon.as_ref().map_or(0, |d| d.node.fencing_jobs().len());
    assert!(world.hosts.iter().all(|host| jobs(host) == 0), "{}", tail(&world));

    world.power_on(2, SECOND);
    world.run_for(60 * SECOND);
    peace(&world);
    // The witness forms a majority with either host.
    world.power_off(1 - old);
    world.later(0, What::Client(Step::Standby(old, false)));
    until(&mut world, 30 * SECOND, "it is not recovered", |w| w.active("da") == [old]);
}

/// A lost witness is not fenced, so it must refuse every start.
#[test]
fn a_witness_refuses_start_requests() {
    let mut world = common::stands_at(
        common::LEGACY,
        Setup {
            witness: true,
            ..Setup::of_pieces(vec![Piece::plain("vip", Kind::Single)], Vec::new())
        },
    );
    let (leader, term) = world.leaders()[0];
    for host in [1, 2] {
        let resource: Text = "stray".into();
        let key = OpKey { resource: resource.clone(), operation: "start".into(), interval: 0 };
        let (class, operation) = ("ocf".into(), "start".into());
        let op = ResourceOp {
            resource,
            class,
            operation,
            key,
            timeout_ms: 20_000,
            ..ResourceOp::default()
        };
        let term = Term(term);
        let token = Token { term, view: ViewId(u64::MAX), transition: 1 };
        let id = OrderId { term, number: 1 << 40 };
        let order = Order { id, token, task: OrderTask::Run(Box::new(op)), afterwards: None };
        let from = world.hosts[leader].id;
        world.event(host, Event::Peer { from, message: Message::Order(Box::new(order)) });
    }
    world.run_for(2 * SECOND);
    assert_eq!(world.active("stray"), [1], "{}", tail(&world));
}

/// Seed 81000141: a request on an isolated host must not fence a healthy host minutes later.
#[test]
fn a_fencing_request_without_quorum_expires() {
    let mut world = cluster(3, vec![Piece::plain("vip", Kind::Single)]);
    world.hosts[1].card = Mood::Refusing;
    for other in [0, 2] {
        world.net.cut(1, other, true);
        world.net.cut(other, 1, true);
    }
    world.run_for(5 * SECOND);
    let since = world.now;
    world.client_asks_to_reboot(1, 2);
    world.run_for(60 * SECOND);
    world.net.heal();
    world.run_for(60 * SECOND);
    peace(&world);
    assert_eq!(power_losses(&world, since), 0, "{}", tail(&world));
}

#[test]
fn a_failed_fencing_request_succeeds_after_the_bmc_is_repaired_unless_withdrawn() {
    for is_taken_back in [false, true] {
        let mut world = cluster(3, vec![Piece::plain("vip", Kind::Single)]);
        let since = world.now;
        world.hosts[2].card = Mood::Refusing;
        world.client_asks_to_reboot(1, 2);
        world.run_for(10 * SECOND);
        if is_taken_back {
            world.client_takes_back(0, 2);
        }
        world.run_for(2 * SECOND);
        world.hosts[2].card = Mood::Good;
        world.run_for(120 * SECOND);
        peace(&world);
        assert_eq!(power_losses(&world, since), usize::from(!is_taken_back), "{}", tail(&world));
    }
}

/// Seed 81000296: the requesting host has missed a reboot of the target. A request for the old boot would succeed
/// without any action.
#[test]
fn a_fencing_request_on_a_lagging_host_targets_the_current_boot() {
    let mut world = cluster(5, vec![Piece::plain("vip", Kind::Single)]);
    let (behind, target) = (3, 4);
    let cut_letters = |world: &mut World, cut| {
        (0..3).for_each(|other| world.net.post(other, behind).cut = cut);
    };
    world.hosts[behind].card = Mood::Refusing;
    cut_letters(&mut world, true);
    world.power_off(target);
    world.run_for(60 * SECOND);
    assert!(world.hosts[target].boot.is_some(), "{}", tail(&world));

    world.hosts[target].card = Mood::Refusing;
    world.hang(target, 60 * SECOND);
    world.run_for(10 * SECOND);
    let wish = rota_fencing::Wish::Off;
    let ask = rota_node::Ask::Fence { target: "n5".into(), wish, by: "admin".into() };
    world.ask(behind, Step::SwitchOff(target), ask);
    cut_letters(&mut world, false);
    world.run_for(10 * SECOND);
    world.hosts[target].card = Mood::Good;
    world.run_for(120 * SECOND);
    fine(&world);
    assert!(world.client.done.contains(&Step::SwitchOff(target)), "{}", tail(&world));
    assert!(world.hosts[target].boot.is_none(), "{}", tail(&world));
}

/// Seed 85001307: the BMC already has the command. The executor cannot leave the power-on to the DC, which fences no
/// witness, and no node with fencing disabled or in maintenance mode.
#[test]
fn a_reboot_that_is_withdrawn_too_late_ends_with_the_host_on() {
    let cases =
        [(false, true, false), (true, true, false), (false, false, false), (false, true, true)];
    for (witness, fences, maintenance) in cases {
        let pieces = vec![Piece::plain("vip", Kind::Single)];
        let mut world = stands(Setup { witness, fences, ..Setup::of_pieces(pieces, Vec::new()) });
        world.administer(Deed::Maintenance(maintenance));
        world.run_for(SECOND);
        let since = world.now;
        world.hosts[2].card = Mood::Mute;
        world.client_asks_to_reboot(0, 2);
        until(&mut world, 5 * SECOND, "it is not shot", |w| power_losses(w, since) > 0);
        world.client_takes_back(0, 2);
        world.hosts[2].card = Mood::Good;
        world.run_for(30 * SECOND);
        assert!(
            world.hosts[2].boot.is_some(),
            "witness {witness}, fences {fences}, maintenance {maintenance}\n{}",
            tail(&world)
        );
    }
}
