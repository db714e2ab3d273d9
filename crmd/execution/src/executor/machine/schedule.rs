//! When the monitors of one instance run next.

use std::time::Duration;

use crate::transition::ResourceOp;
use rota_instance::IntentId;
use rota_types::Moment;

use crate::executor::instance_row::Instance;

struct MonitorTimer {
    monitor: IntentId,
    due_at: Moment,
    interval: Duration,
    /// Whether the monitor has reported its first result, which the DC waits for.
    has_reported: bool,
    has_begun: bool,
}

#[derive(Default)]
pub(super) struct MonitorSchedule(Vec<MonitorTimer>);

impl MonitorSchedule {
    /// Adds and removes timers to match the recurring monitors of `instance`.
    pub fn sync_timers(&mut self, now: Moment, instance: &Instance) {
        self.0.retain(|timer| instance.intent(timer.monitor).is_some());
        for monitor in &instance.monitors {
            let (id, has_reported) = (monitor.intent.id, monitor.last.is_some());
            if let Some(timer) = self.0.iter_mut().find(|timer| timer.monitor == id) {
                timer.has_reported |= has_reported;
            } else if let Some(op) = monitor.intent.payload.operation() {
                let delay = if has_reported { stagger_ms(op) } else { op.start_delay_ms };
                let due_at = now + Duration::from_millis(delay);
                let interval = Duration::from_millis(op.interval.into());
                self.0.push(MonitorTimer {
                    monitor: id,
                    due_at,
                    interval,
                    has_reported,
                    has_begun: has_reported,
                });
            }
        }
    }

    pub fn next_due(&self) -> Option<Moment> {
        self.0.iter().map(|timer| timer.due_at).min()
    }

    /// The monitor to run now. Intervals count from start to start.
    pub fn take_due(&mut self, now: Moment) -> Option<IntentId> {
        let timer = self.0.iter_mut().filter(|it| it.due_at <= now).min_by_key(|it| it.due_at)?;
        timer.due_at = timer.due_at.max(now - timer.interval) + timer.interval;
        timer.has_begun = true;
        Some(timer.monitor)
    }

    /// Makes all monitors due, except during their start delay.
    pub fn make_all_due(&mut self, now: Moment) {
        self.0
            .iter_mut()
            .filter(|timer| timer.has_begun)
            .for_each(|it| it.due_at = it.due_at.min(now));
    }

    /// Postpones monitors by one interval after an action, to leave time for the transition's next step.
    pub fn reset_timers(&mut self, now: Moment) {
        for timer in self.0.iter_mut().filter(|timer| timer.has_begun) {
            timer.due_at = if timer.has_reported { now + timer.interval } else { now };
        }
    }
}

/// A per-resource offset within the interval, so that monitors do not all run at once after a daemon restart.
fn stagger_ms(op: &ResourceOp) -> u64 {
    let mix = |hash: u32, byte: u8| (hash ^ u32::from(byte)).wrapping_mul(0x9E37_79B1);
    (u64::from(op.interval) * u64::from(op.resource.bytes().fold(0, mix))) >> 32
}
