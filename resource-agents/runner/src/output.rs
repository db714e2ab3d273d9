//! Extracts the exit reason from an agent's output.

use crate::environment::EXIT_REASON_PREFIX;

/// The last exit reason in an agent's error output, without the prefix.
pub(crate) fn exit_reason(stderr: &str) -> Option<&str> {
    stderr
        .lines()
        .rev()
        .find_map(|line| line.split_once(EXIT_REASON_PREFIX))
        .map(|(_, reason)| reason.trim())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_last_exit_reason_in_the_output_is_used() {
        let text = "noise\nocf-exit-reason:first\nocf-exit-reason: disk is gone \nmore noise\n";
        assert_eq!(exit_reason(text), Some("disk is gone"));
        assert_eq!(exit_reason("nothing said"), None);
    }
}
