//! Finds a watchdog device whose timeout is too short for the failure detection time.

use std::sync::Arc;
use std::sync::atomic::{AtomicU32, Ordering};

use rota_protocol::timers::Timers;
use rota_status::Status;

use crate::warning::HostWarning;

/// The timeout that this host's watchdog device last reported, in seconds, or 0. The Raft log has only an upper bound.
#[derive(Clone, Default)]
pub struct WatchdogTimeout(Arc<AtomicU32>);

impl WatchdogTimeout {
    /// Records the device's timeout; `None` if it is unusable.
    pub fn record(&self, timeout_s: Option<u32>) {
        self.0.store(timeout_s.unwrap_or(0), Ordering::Relaxed);
    }

    /// A warning if the armed device could reset this host during an interruption.
    pub fn warning(&self, status: &Status) -> Option<HostWarning> {
        let detection_time = status.failure_detection.as_ref()?.time();
        let needed_s = Timers::new(detection_time).watchdog_timeout_min_s();
        let logged_s = status.nodes.iter().find(|it| it.name == status.via)?.watchdog_s?;
        let actual_s = self.0.load(Ordering::Relaxed);
        // The device is asked for a longer timeout only once that is logged.
        (logged_s >= needed_s && (1..needed_s).contains(&actual_s)).then(|| {
            HostWarning::WatchdogTooShort {
                node: status.via.clone(),
                actual_s,
                needed_s,
                detection_time,
            }
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::fixtures::status_report;

    #[test]
    fn an_armed_device_must_outlast_the_detection_time() {
        let warning = |logged_s, reply| {
            let mut status = status_report("n1", "Started");
            let detection =
                r#"{"time_ms": 8000, "source": "default", "suspects": [], "interruptions": {}}"#;
            status.failure_detection = Some(serde_json::from_str(detection).unwrap());
            status.nodes[0].watchdog_s = logged_s;
            let timeout = WatchdogTimeout::default();
            timeout.record(reply);
            timeout.warning(&status).map(|it| it.to_string())
        };
        let text = warning(Some(12), Some(10)).unwrap();
        assert!(text.contains("a timeout of only 10 s") && text.contains("needs 12 s"), "{text}");
        assert_eq!(warning(Some(12), Some(12)), None);
        assert_eq!(warning(Some(12), None), None);
        assert_eq!(warning(Some(4), Some(4)), None, "the longer timeout is not logged yet");
        assert_eq!(warning(None, Some(10)), None, "disarmed");
    }
}
