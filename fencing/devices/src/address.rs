//! The `ip` parameter of a BMC.

/// Splits `host`, `host:port`, `[v6]` or `[v6]:port`. A bare IPv6 address has no port.
pub(crate) fn split_port(ip: &str) -> (&str, Option<&str>) {
    let (host, port) = match ip.rsplit_once(':') {
        Some((host, port)) if host.ends_with(']') || !host.contains(':') => (host, Some(port)),
        _ => (ip, None),
    };
    (host.strip_prefix('[').and_then(|host| host.strip_suffix(']')).unwrap_or(host), port)
}

#[cfg(test)]
mod tests {
    use super::split_port;

    #[test]
    fn colons_of_an_ipv6_address_are_not_a_port() {
        assert_eq!(split_port("bmc:8443"), ("bmc", Some("8443")));
        assert_eq!(split_port("[::1]:8443"), ("::1", Some("8443")));
        assert_eq!(["::1", "[::1]"].map(split_port), [("::1", None); 2]);
    }
}
