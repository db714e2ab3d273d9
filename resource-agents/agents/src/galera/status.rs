//! A server's Galera status, from a query or from the status file.

/// A server's Galera status.
#[derive(Debug, PartialEq, Eq)]
pub enum Status {
    /// The server accepts writes and is up to date.
    Synced,
    /// The server accepts writes and is a donor, or is catching up after being one.
    Donor,
    /// The server responds but is not a working member. Holds the reported state.
    NotMember(String),
    /// The server is alive, but refuses the query and has no status file. Holds the error.
    QueryRefused(String),
}

/// The status query. Each row has a name and a value.
pub const STATUS_QUERY: &str = "SHOW GLOBAL STATUS WHERE Variable_name IN \
                        ('wsrep_cluster_status', 'wsrep_ready', 'wsrep_local_state_comment')";

/// Parses the result of the status query.
pub fn parse_status_rows(output: &str) -> Status {
    let value = |name: &str| {
        let mut pairs = output.lines().filter_map(|line| line.split_once('\t'));
        pairs.find(|(found, _)| *found == name).map_or("not known", |(_, value)| value)
    };
    let (cluster, ready) = (value("wsrep_cluster_status"), value("wsrep_ready"));
    match (cluster, ready, value("wsrep_local_state_comment")) {
        ("Primary", "ON", "Synced") => Status::Synced,
        ("Primary", "ON", "Donor/Desynced" | "Joined") => Status::Donor,
        (_, _, state) => {
            Status::NotMember(format!("cluster status {cluster}, ready {ready}, state {state}"))
        }
    }
}

/// Parses Galera's status file, which older servers do not write.
pub fn parse_status_file(text: &str) -> Option<Status> {
    Some(match parse_progress(text)? {
        state if state.starts_with("synced") => Status::Synced,
        state if state.starts_with("donor") || state.starts_with("joined") => Status::Donor,
        state => Status::NotMember(state),
    })
}

/// The state, comment and progress at the end of Galera's status file.
pub fn parse_progress(text: &str) -> Option<String> {
    let (_, status) = text.rsplit_once("\"status\"")?;
    let value = |name: &str| {
        let (_, rest) = status.split_once(&format!("\"{name}\":"))?;
        Some(rest.split([',', '}', '\n']).next()?.trim().trim_matches('"'))
    };
    let state = format!("{}: {}", value("state")?.to_lowercase(), value("comment")?);
    match (value("done")?, value("total")?) {
        (_, "0" | "-1") => Some(state),
        (done, total) => Some(format!("{state}, {done} of {total}")),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_servers_in_the_primary_component_count_as_members() {
        let parse = |cluster: &str, ready: &str, state: &str| {
            parse_status_rows(&format!(
                "wsrep_cluster_status\t{cluster}\nwsrep_local_state_comment\t{state}\nwsrep_ready\t{ready}\n"
            ))
        };
        assert_eq!(parse("Primary", "ON", "Synced"), Status::Synced);
        assert_eq!(parse("Primary", "ON", "Donor/Desynced"), Status::Donor);
        assert!(matches!(parse("non-Primary", "OFF", "Initialized"), Status::NotMember(_)));
        assert!(matches!(parse_status_rows(""), Status::NotMember(_)));
    }

    #[test]
    fn state_transfer_progress_is_parsed_from_the_status_file() {
        let text = |done: u32, total: u32| {
            format!(
                "{{\"events\": [\n],\n\"status\": {{\n\"state\": \"JOINER\",\n\"comment\": \"Receiving IST\",\n\
                 \"progress\": {{ \"from\": 1, \"to\": 9, \"total\": {total}, \"done\": {done}, \"indefinite\": -1 }}\n}}}}"
            )
        };
        assert_eq!(parse_progress(&text(3, 8)).unwrap(), "joiner: Receiving IST, 3 of 8");
        assert_eq!(parse_progress(&text(0, 0)).unwrap(), "joiner: Receiving IST");
        assert_eq!(parse_progress(""), None);
        let state = |state: &str| parse_status_file(&text(0, 0).replace("JOINER", state));
        assert_eq!(state("SYNCED"), Some(Status::Synced));
        assert_eq!(state("DONOR"), Some(Status::Donor));
        // Cut off from the others.
        assert!(matches!(state("CONNECTED"), Some(Status::NotMember(_))));
        assert_eq!(parse_status_file(""), None);
    }
}
