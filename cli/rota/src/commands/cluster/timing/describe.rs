//! The output of `rota cluster timing`.

use std::time::Duration;

use rota_client::host::clock::ctime;
use rota_status::{DetectionTimeSource, FailureDetection, LinkReport, Margin};

/// The detection time, where it comes from, and the watchdog timing that follows from it.
pub fn settings(detection: &FailureDetection, has_quorum: bool) -> String {
    let source = match detection.source {
        DetectionTimeSource::Cluster => "on all nodes, as set with 'rota cluster timing'",
        DetectionTimeSource::Host => {
            "according to this host's settings; 'rota cluster timing TIME' sets it for all nodes"
        }
        DetectionTimeSource::Default => "by default; 'rota cluster timing TIME' changes that",
    };
    let mut text =
        format!("A node counts as lost after {:?} of silence, {source}.", detection.time());
    if let Some(watchdog) = detection.watchdog {
        let wait = Duration::from_millis(watchdog.wait_ms);
        text += &format!(
            "\nThe watchdog timeout is {}s, and watchdog fencing waits {wait:?}",
            watchdog.timeout_s
        );
        if watchdog.wait_ms > watchdog.configured_wait_ms {
            text += ", longer than stonith-watchdog-timeout, so that an interruption resets no host and the slowest watchdog driver has time";
        }
        text += ".";
    }
    if !has_quorum {
        text += "\nThis node has no quorum, so this value may be out of date.";
    }
    text
}

/// The recorded interruptions, the longest heartbeat gap, and the margin that they leave.
pub fn observations(detection: &FailureDetection, links: &[LinkReport]) -> Vec<String> {
    let mut lines = Vec::new();
    if !detection.interruptions.is_empty() {
        lines.push("Interruptions that were ridden out:".to_owned());
    }
    for (node, interruptions) in &detection.interruptions {
        let longest = interruptions.longest_recent.map(|it| {
            format!(", the longest recent one {:?} at {}", it.duration(), ctime(it.at.0))
        });
        lines.push(format!(
            "  {:<16} {} in all{}",
            node.as_str(),
            interruptions.count,
            longest.unwrap_or_default()
        ));
    }
    let gaps =
        links.iter().filter_map(|it| Some((Duration::from_millis(it.longest_silence_ms?), it)));
    let gap = gaps.max_by_key(|(gap, _)| *gap);
    lines.extend(gap.map(|(gap, LinkReport { from, peer, .. })| {
        format!("The longest recent heartbeat gap was {gap:?} ({peer}, measured by {from}).")
    }));
    // A daemon forgets the gaps when it restarts, and the Raft log has only those that made a node suspect.
    let silences = detection.longest_interruptions().map(|(_, silence)| silence);
    let longest = silences.chain(gap.map(|(gap, _)| gap)).max();
    lines.extend(longest.map(|silence| advice(Margin::of(silence, detection.time()))));
    lines
}

fn advice(margin: Margin) -> String {
    const RISK: &str =
        "Unless it was deliberate, a similar silence could get a healthy node fenced";
    match margin {
        Margin::Safe => "The failure detection time has a safe margin.".to_owned(),
        Margin::Narrow(time) => format!("{RISK}; for a safe margin: rota cluster timing {time:?}"),
        Margin::NarrowAtMaximum => format!("{RISK}; check the network and the hosts."),
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn a_recorded_interruption_counts_although_no_daemon_remembers_the_gap() {
        let n2 = json!({"count": 3, "longest_recent": {"duration_ms": 6_500, "at": 0}});
        let n3 = json!({"count": 1, "longest_recent": null});
        let detection = json!({"time_ms": 8_000, "source": "default", "suspects": [], "interruptions": {"n2": n2, "n3": n3}});
        let link = json!({
            "from": "n1", "peer": "n2", "link": 0, "up": true, "state": "up", "used": true,
            "loss_here_permille": 0, "loss_there_permille": 0, "longest_silence_ms": 50,
        });
        let lines = observations(
            &serde_json::from_value(detection).unwrap(),
            &[serde_json::from_value(link).unwrap()],
        );
        assert!(lines[1].contains("3 in all, the longest recent one 6.5s at "), "{lines:?}");
        assert!(lines[2].ends_with(" 1 in all") && lines[3].contains("gap was 50ms"), "{lines:?}");
        assert!(lines[4].ends_with("for a safe margin: rota cluster timing 13s"), "{lines:?}");
    }
}
