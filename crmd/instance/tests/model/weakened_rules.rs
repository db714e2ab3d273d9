//! Each safety rule, undone from outside the production code.

use rota_instance::{Event, OcfCode, Op, Refusal, Role, RoleSet};

use super::cluster::{Definition, HasExpired, ResourceKind, Table, instance_key};

#[derive(Clone, Copy, Debug, PartialEq)]
pub enum WeakenedRule {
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
    MigrationToLostNodeRuns,
    ActivationsNeverExpire,
    RejectedStopFails,
    AnyRejectedStopSucceeded,
}

impl WeakenedRule {
    pub const ALL: [(Self, ResourceKind); 29] = [
        (Self::NoActiveLimit, ResourceKind::Migratable),
        (Self::NoPromotedLimit, ResourceKind::Promotable),
        (Self::NoProbeBeforeActivation, ResourceKind::Migratable),
        (Self::StartOverActiveCopy, ResourceKind::Promotable),
        (Self::ArrivalWithoutDelivery, ResourceKind::Migratable),
        (Self::IntentsAreForgotten, ResourceKind::Migratable),
        (Self::StaleResultsCount, ResourceKind::Promotable),
        (Self::MonitorsSurviveInvalidation, ResourceKind::Migratable),
        (Self::AnyResultClearsProbe, ResourceKind::Promotable),
        (Self::FailedStartDidNothing, ResourceKind::Migratable),
        (Self::FailedPromoteDidNothing, ResourceKind::Promotable),
        (Self::FailedDemoteSucceeded, ResourceKind::Promotable),
        (Self::FailedStopSucceeded, ResourceKind::Migratable),
        (Self::FailedProbeFoundNothing, ResourceKind::Migratable),
        (Self::FailedMonitorSucceeded, ResourceKind::Migratable),
        (Self::AbandonedDidNothing, ResourceKind::Migratable),
        (Self::RefreshForgets, ResourceKind::Migratable),
        (Self::DepartureStopsAll, ResourceKind::Migratable),
        (Self::StopAloneIsFinal, ResourceKind::Migratable),
        (Self::TargetIsNotMarked, ResourceKind::Migratable),
        (Self::RunDuringDelivery, ResourceKind::Migratable),
        (Self::RebootEndsDelivery, ResourceKind::Migratable),
        (Self::LateMigrationRuns, ResourceKind::Migratable),
        (Self::StopConfiguredOnly, ResourceKind::Migratable),
        (Self::ProbeConfiguredOnly, ResourceKind::Migratable),
        (Self::MigrationToLostNodeRuns, ResourceKind::Migratable),
        (Self::ActivationsNeverExpire, ResourceKind::Migratable),
        (Self::RejectedStopFails, ResourceKind::Mistyped(OcfCode::NotConfigured)),
        (Self::AnyRejectedStopSucceeded, ResourceKind::Mistyped(OcfCode::NotConfigured)),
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

    pub fn step(self, table: &mut Table, host: usize, mut event: Event<Definition, HasExpired>) {
        let before = table.clone();
        let row = table.rows.entry(instance_key(host)).or_default();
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
        table.step(&instance_key(host), event);
        if self == Self::MonitorsSurviveInvalidation {
            for (key, old) in before.rows.into_iter().filter(|(_, old)| !old.monitors.is_empty()) {
                table.rows.entry(key).or_default().monitors = old.monitors;
            }
        }
    }
}
