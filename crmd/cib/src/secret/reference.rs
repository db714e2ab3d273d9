//! Parameter values that name a secret, which each node keeps outside the CIB.

/// Where a node finds the value of a parameter.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum SecretReference<'a> {
    /// `secret-file:PATH`: a file that only root can read.
    File(&'a str),
    /// `secret-credential:NAME`: a systemd credential of the daemon's unit.
    Credential(&'a str),
    /// `lrm://`: the file that Pacemaker's `cibsecret` has written for this resource and parameter.
    Cibsecret,
}

impl<'a> SecretReference<'a> {
    /// The reference in a parameter's value; `None` for a literal value.
    pub fn parse(value: &'a str) -> Option<Self> {
        match value.split_once(':')? {
            ("secret-file", path) => Some(Self::File(path)),
            ("secret-credential", name) => Some(Self::Credential(name)),
            ("lrm", "//") => Some(Self::Cibsecret),
            _ => None,
        }
    }
}
