//! Detects parameters that hold secrets.

/// Substrings of secret parameter names, as in `passwd`, `snmp_priv_passwd`, `secret_key` or SNMP's `community`.
const SECRETS: [&str; 10] = [
    "passw",
    "passphrase",
    "secret",
    "token",
    "community",
    "apikey",
    "api_key",
    "access_key",
    "private_key",
    "hexadecimal_kg",
];

/// Suffixes of parameters that hold only the location of a secret.
const ELSEWHERE: [&str; 3] = ["_script", "_file", "_path"];

/// The placeholder for a redacted secret.
pub const VEIL: &str = "********";

/// Whether a parameter's name marks it as a secret.
pub fn is_secret(name: &str) -> bool {
    let name = name.to_ascii_lowercase().replace('-', "_");
    SECRETS.iter().any(|part| name.contains(part))
        && !ELSEWHERE.iter().any(|end| name.ends_with(end))
}

/// Whether a parameter is secret by name or its value assigns a secret, as container options (`-e DB_PASSWORD=x`) and
/// mount options (`username=u,password=x`) can.
pub fn is_private(name: &str, value: &str) -> bool {
    let is_part = |c: char| c.is_ascii_alphanumeric() || matches!(c, '_' | '-');
    let sets_one = |(at, _): (usize, &str)| {
        let word = value[..at].rsplit(|c| !is_part(c)).next();
        word.is_some_and(is_secret) && value[at + 1..].starts_with(|c: char| !c.is_whitespace())
    };
    is_secret(name) || value.match_indices('=').any(sets_one)
}
