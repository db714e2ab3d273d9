//! Removes secret parameters from an agent's output, before it reaches the journal, a log or the Raft log.

use nix::unistd::Pid;
use rota_cib::secret::{REDACTED, is_secret};

use crate::child::ProcessResult;

/// The minimum length of a redacted value. Shorter ones, as in `use_token=yes`, occur in ordinary text.
const SECRET_BYTES_MIN: usize = 4;

/// The secret values that an agent was given, longest first.
pub(crate) struct Secrets(Vec<String>);

impl std::fmt::Debug for Secrets {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str(REDACTED)
    }
}

impl Secrets {
    /// The secrets among parameters, including those inside a value such as `user=u,password=p`.
    pub(crate) fn from_params<'p>(parameters: impl Iterator<Item = (&'p str, &'p str)>) -> Self {
        let all = parameters.flat_map(|(name, value)| {
            let inner = value.split([',', ';', '&', ' ']).filter_map(|part| part.split_once('='));
            inner
                .map(|(name, value)| (name, value.trim_matches(['"', '\''])))
                .chain([(name, value)])
        });
        let lines = all
            .filter(|(name, _)| is_secret(name))
            .flat_map(|(_, value)| value.lines().map(str::trim));
        let mut values: Vec<String> =
            lines.filter(|line| line.len() >= SECRET_BYTES_MIN).map(str::to_owned).collect();
        values.sort_by_key(|value| std::cmp::Reverse(value.len()));
        Self(values)
    }

    /// Reads an adopted agent's secrets from its process environment, because the journal stores no parameters.
    pub(crate) fn from_process(pid: Pid) -> Self {
        let environment = std::fs::read(format!("/proc/{pid}/environ")).unwrap_or_default();
        let environment = String::from_utf8_lossy(&environment);
        Self::from_params(
            environment
                .split('\0')
                .filter_map(|entry| entry.strip_prefix("OCF_RESKEY_")?.split_once('=')),
        )
    }

    pub(crate) fn redact(&self, mut result: ProcessResult) -> ProcessResult {
        for secret in &self.0 {
            result.stdout = result.stdout.replace(secret, REDACTED);
            result.stderr = result.stderr.replace(secret, REDACTED);
        }
        result
    }
}
