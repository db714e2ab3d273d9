//! Digests of operation parameters, as recorded in histories.

use md5::{Digest, Md5};
use rota_types::Text;
use serde::{Deserialize, Serialize};

use crate::transition::graph::Digests;

/// The parameter properties from an agent's metadata.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct AgentParams {
    /// The parameters whose change requires a restart; `None` if the agent cannot reload. In OCF 1.1, an agent that
    /// reloads offers `reload-agent` and marks the other parameters `reloadable`.
    pub fixed: Option<Vec<Text>>,
    /// Parameters that are secrets (OCF 1.1: marked `private`; `password` and `passwd` always).
    pub secret: Vec<Text>,
}

impl AgentParams {
    /// Computes the parameter digests that depend on agent metadata. The `all` digest does not, and is left empty.
    pub fn digests(&self, params: &[(Text, Text)], interval_ms: u32, is_device: bool) -> Digests {
        let own = || params.iter().filter(|(n, _)| !n.starts_with("CRM_meta_"));
        // A recurring operation is rescheduled, never reloaded.
        let fixed = self.fixed.as_deref().filter(|_| interval_ms == 0);
        let restart = fixed.map(|names| {
            let restart_params: Vec<_> =
                own().filter(|(n, _)| names.contains(n)).cloned().collect();
            parameters_digest(&restart_params)
        });
        let secure = (!self.secret.is_empty()).then(|| {
            let public_params: Vec<_> = own()
                .filter(|(n, _)| !self.secret.contains(n))
                .filter(|(n, _)| !(is_device && n.starts_with("pcmk_")))
                .cloned()
                .collect();
            parameters_digest(&public_params)
        });
        Digests {
            all: Text::default(),
            restart,
            // If all parameters are reloadable, the list is empty rather than absent.
            force_restart: fixed.map(|names| format_name_list(names).unwrap_or_else(|| " ".into())),
            secure,
            secure_params: format_name_list(&self.secret),
            start: Text::default(),
        }
    }
}

/// Formats names as in the history, with a space on both sides of each.
fn format_name_list(names: &[Text]) -> Option<Text> {
    let mut sorted: Vec<&str> = names.iter().map(Text::as_str).collect();
    sorted.sort_unstable();
    sorted.dedup();
    (!sorted.is_empty()).then(|| format!(" {} ", sorted.join("  ")).into())
}

/// The MD5 of the parameters, serialized as an XML element with sorted attributes.
pub fn parameters_digest(pairs: &[(Text, Text)]) -> Text {
    let mut sorted: Vec<&(Text, Text)> = pairs.iter().collect();
    sorted.sort_by(|a, b| a.0.cmp(&b.0));
    let mut text = String::from(" <parameters");
    for (name, value) in sorted {
        text.push(' ');
        text.push_str(name);
        text.push_str("=\"");
        escape(value, &mut text);
        text.push('"');
    }
    text.push_str("/>\n");
    let hash = Md5::digest(text.as_bytes());
    let mut hex = String::with_capacity(32);
    for byte in hash {
        const DIGITS: &[u8; 16] = b"0123456789abcdef";
        hex.push(char::from(DIGITS[usize::from(byte >> 4)]));
        hex.push(char::from(DIGITS[usize::from(byte & 15)]));
    }
    hex.into()
}

fn escape(value: &str, into: &mut String) {
    for c in value.chars() {
        match c {
            '<' => into.push_str("&lt;"),
            '>' => into.push_str("&gt;"),
            '&' => into.push_str("&amp;"),
            '"' => into.push_str("&quot;"),
            '\n' => into.push_str("&#10;"),
            '\r' => into.push_str("&#13;"),
            '\t' => into.push_str("&#9;"),
            other => into.push(other),
        }
    }
}
