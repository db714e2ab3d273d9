//! Each safety rule, undone from outside the production code.

use rota_instance::{Event, OcfCode, Op, Refusal, Role, RoleSet};

use super::cluster::{Definition, Kind, Table, key};

#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Weakening {
    NoActiveLimit,
    NoPromotedLimit,
    NoProbeBeforeActivation,
    StartOverActiveCopy,
    ArrivalWithoutDelivery,
    IntentsAreForgotten,
    StaleResultsCount,
    MonitorsSurviveInvalidation,
    AnyResultClearsProbe,
    FailedStartDidNothing,
    FailedPromoteDidNothing,
    FailedDemoteSucceeded,
    FailedStopSucceeded,
    FailedProbeFoundNothing,
    FailedMonitorSucceeded,
    AbandonedDidNothing,
    RefreshForgets,
    DepartureStopsAll,
    StopAloneIsFinal,
    TargetIsNotMarked,
    RunDuringDelivery,
    RebootEndsDelivery,
    LateMigrationRuns,
    StopConfiguredOnly,
    ProbeConfiguredOnly,
}

impl Weakening {
    pub const ALL: [(Self, Kind); 25] = [
        (Self::NoActiveLimit, Kind::Migratable),
        (Self::NoPromotedLimit, Kind::Promotable),
        (Self::NoProbeBeforeActivation, Kind::Migratable),
        (Self::StartOverActiveCopy, Kind::Promotable),
        (Self::ArrivalWithoutDelivery, Kind::Migratable),
        (Self::IntentsAreForgotten, Kind::Migratable),
        (Self::StaleResultsCount, Kind::Promotable),
        (Self::MonitorsSurviveInvalidation, Kind::Migratable),
        (Self::AnyResultClearsProbe, Kind::Promotable),
        (Self::FailedStartDidNothing, Kind::Migratable),
        (Self::FailedPromoteDidNothing, Kind::Promotable),
        (Self::FailedDemoteSucceeded, Kind::Promotable),
        (Self::FailedStopSucceeded, Kind::Migratable),
        (Self::FailedProbeFoundNothing, Kind::Migratable),
        (Self::FailedMonitorSucceeded, Kind::Migratable),
        (Self::AbandonedDidNothing, Kind::Migratable),
        (Self::RefreshForgets, Kind::Migratable),
        (Self::DepartureStopsAll, Kind::Migratable),
        (Self::StopAloneIsFinal, Kind::Migratable),
        (Self::TargetIsNotMarked, Kind::Migratable),
        (Self::RunDuringDelivery, Kind::Migratable),
        (Self::RebootEndsDelivery, Kind::Migratable),
        (Self::LateMigrationRuns, Kind::Migratable),
        (Self::StopConfiguredOnly, Kind::Migratable),
        (Self::ProbeConfiguredOnly, Kind::Migratable),
    ];

    pub fn overrides(self, op: Op, refusal: Refusal) -> bool {
        matches!(
            (self, op, refusal),
            (Self::NoActiveLimit, _, Refusal::Held(Role::Started, _))
                | (Self::NoPromotedLimit, _, Refusal::Held(Role::Promoted, _))
                | (Self::StartOverActiveCopy, Op::Start, Refusal::WrongState(_))
                | (Self::ArrivalWithoutDelivery, Op::MigrateFrom(_), Refusal::WrongState(_))
        )
    }

    pub fn step(self, table: &mut Table, host: usize, mut event: Event<Definition, ()>) {
        let before = table.clone();
        let row = table.rows.entry(key(host)).or_default();
        match (self, &mut event) {
            (Self::StaleResultsCount, _) => {
                row.pending.iter_mut().for_each(|it| it.is_stale = false)
            }
            (Self::AnyResultClearsProbe, Event::Reported(..)) => row.probe_due = None,
            (Self::IntentsAreForgotten, Event::Invalidated(_))
            | (Self::AbandonedDidNothing, Event::Departed) => row.pending.clear(),
            (Self::RefreshForgets, Event::Invalidated(_))
            | (Self::DepartureStopsAll, Event::Departed) => {
                row.settled = RoleSet::only(Role::Stopped)
            }
            (Self::StopAloneIsFinal, Event::RanAlone(..)) => {
                (row.migration, row.probe_due) = (None, None)
            }
            (Self::TargetIsNotMarked, _) => return row.step(event),
            (_, Event::Reported(id, outcome)) if outcome.code == OcfCode::Error => {
                match (self, row.intent(*id).map(|intent| intent.op)) {
                    (Self::FailedStartDidNothing, Some(Op::Start))
                    | (Self::FailedPromoteDidNothing, Some(Op::Promote)) => {
                        row.pending.remove(0);
                    }
                    (Self::FailedDemoteSucceeded, Some(Op::Demote))
                    | (Self::FailedStopSucceeded, Some(Op::Stop)) => {
                        outcome.code = OcfCode::Success
                    }
                    (Self::FailedProbeFoundNothing, Some(Op::Probe { .. }))
                    | (Self::FailedMonitorSucceeded, Some(Op::Monitor { .. })) => {
                        outcome.code = OcfCode::NotRunning;
                    }
                    _ => {}
                }
            }
            _ => {}
        }
        table.step(&key(host), event);
        if self == Self::MonitorsSurviveInvalidation {
            for (key, old) in before.rows.into_iter().filter(|(_, old)| !old.monitors.is_empty()) {
                table.rows.entry(key).or_default().monitors = old.monitors;
            }
        }
    }
}
