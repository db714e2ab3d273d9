//! The heartbeats of cinder-volume's backends, as `cinder-manage service list` shows them.

use std::collections::BTreeMap;

use rota_types::oslo_config::Config;

/// The names under which the service reports: `HOST@BACKEND` for each backend, or `HOST`.
pub fn backend_hosts(config: &Config, this_host: &str) -> Vec<String> {
    let host = config.get("DEFAULT", "host").unwrap_or(this_host);
    // Cinder does not look for backend_host in [backend_defaults].
    let name =
        |backend| format!("{}@{backend}", config.get(backend, "backend_host").unwrap_or(host));
    let hosts: Vec<String> =
        config.list("DEFAULT", "enabled_backends").into_iter().map(name).collect();
    if hosts.is_empty() { vec![host.to_owned()] } else { hosts }
}

/// When each backend's service record was last updated, if Cinder counts the backend as up. Times have the form
/// `2026-01-31 23:59:59`, in UTC by this host's clock.
#[derive(Debug)]
pub struct BackendHeartbeats(BTreeMap<String, Option<String>>);

impl BackendHeartbeats {
    /// Parses the entries for `hosts` from the output of `cinder-manage service list`.
    pub fn parse(list: &str, hosts: Vec<String>) -> Self {
        let updated = |host: &str| {
            list.lines().find_map(|line| {
                let parts: Vec<&str> = line.split_whitespace().take(7).collect();
                let ["cinder-volume", found, .., ":-)", day, time] = parts[..] else { return None };
                (found == host).then(|| format!("{day} {time}"))
            })
        };
        Self(hosts.into_iter().map(|host| (host.clone(), updated(&host))).collect())
    }

    /// The number of backends.
    pub fn count(&self) -> usize {
        self.0.len()
    }

    /// The backends that Cinder counts as down.
    pub fn down_backends(&self) -> Vec<&str> {
        let down = self.0.iter().filter(|(_, updated)| updated.is_none());
        down.map(|(host, _)| host.as_str()).collect()
    }
}

/// Waits for the first heartbeats after a start.
///
/// Cinder updates a backend's service record once before it initialises the driver, even if that then fails. Only a
/// second update is a heartbeat.
pub struct FirstHeartbeats {
    started_at: String,
    first_update: BTreeMap<String, String>,
}

impl FirstHeartbeats {
    /// Begins tracking the heartbeats of a service that was started at `started_at`.
    pub fn new(started_at: String) -> Self {
        Self { started_at, first_update: BTreeMap::new() }
    }

    /// Records a poll, and returns the backends that have not sent a heartbeat yet.
    pub fn record_and_find_missing<'r>(&mut self, reports: &'r BackendHeartbeats) -> Vec<&'r str> {
        let mut has_heartbeat = |host: &String, updated: &String| {
            // A new service record has no update time, which the list shows as "None".
            let is_time = updated.starts_with(|c: char| c.is_ascii_digit());
            is_time
                && *updated >= self.started_at
                && *updated
                    > *self.first_update.entry(host.clone()).or_insert_with(|| updated.clone())
        };
        let missing = reports.0.iter().filter(|(host, updated)| {
            !updated.as_ref().is_some_and(|updated| has_heartbeat(host, updated))
        });
        missing.map(|(host, _)| host.as_str()).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_cinder_backend_has_its_own_heartbeat() {
        let check = |text: &str, expected: &[&str]| {
            assert_eq!(backend_hosts(&Config::parse(text.split("---\n")), "ctl1"), expected);
        };
        check(
            "[DEFAULT]\nhost = \"ctl-ha\"\nenabled_backends = a, b\n[a]\nhost=x\n",
            &["ctl-ha@a", "ctl-ha@b"],
        );
        check("[DEFAULT]\nhost=ctl-ha\n", &["ctl-ha"]);
        check("[DEFAULT]\n#host=ctl-ha\nenabled_backends=a", &["ctl1@a"]);
        check("[DEFAULT]\nhost=x\n---\nhost=y\n[DEFAULT]\nenabled_backends=a", &["x@a"]);
        check("[DEFAULT]\nhost=x\n---\n[DEFAULT]\nhost=y", &["y"]);
        check("[DEFAULT]\nenabled_backends=a,b\n[b]\nbackend_host=x", &["ctl1@a", "x@b"]);
    }

    fn reports(time: &str) -> BackendHeartbeats {
        let list = format!(
            "Binary Host Zone Status State Updated At RPC Version Object Version Cluster\n\
             cinder-volume ctl-ha@a nova enabled :-) 2026-12-18 {time} 3.17 1.38 \n\
             cinder-volume ctl-ha@b nova enabled XXX 2026-12-18 {time} 3.17 1.38 \n\
             cinder-scheduler ctl1 nova enabled :-) 2026-12-18 {time} 3.12 1.38 \n"
        );
        BackendHeartbeats::parse(&list, vec!["ctl-ha@a".to_owned(), "ctl-ha@b".to_owned()])
    }

    #[test]
    fn only_the_second_update_after_the_start_is_a_heartbeat() {
        let mut heartbeats = FirstHeartbeats::new("2026-12-18 05:10:05".to_owned());
        for time in ["05:10:01", "05:10:09", "05:10:09"] {
            assert_eq!(
                heartbeats.record_and_find_missing(&reports(time)),
                ["ctl-ha@a", "ctl-ha@b"],
                "{time}"
            );
        }
        assert_eq!(heartbeats.record_and_find_missing(&reports("05:10:19")), ["ctl-ha@b"]);
        assert_eq!(reports("05:10:19").down_backends(), ["ctl-ha@b"]);
    }
}
