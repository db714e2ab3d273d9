//! Changes Galera's provider options on a running server.

use super::server::Server;
use crate::ocf::Failure;

const OPTIONS: &str = "wsrep_provider_options";
const JOIN_PERIOD_OPTION: &str = "evs.join_retrans_period";
const JOIN_PERIOD_VARIABLE: &str = "wsrep_provider_evs_join_retrans_period";

/// A snapshot of a running server's Galera provider options.
pub struct ProviderOptions {
    /// The value of `wsrep_provider_options`.
    options: String,
    interface: OptionInterface,
}

enum OptionInterface {
    /// Options are set through `wsrep_provider_options`.
    OptionString,
    /// Each option has its own variable: MariaDB 11's `wsrep_provider` plugin makes the option string read-only.
    Variables { join_period: f64 },
}

impl ProviderOptions {
    /// Reads the options.
    ///
    /// # Errors
    /// When the query fails.
    pub fn read(server: &Server<'_>) -> Result<Self, Failure> {
        let rows = server.query(&format!(
            "SHOW GLOBAL VARIABLES WHERE Variable_name IN ('{OPTIONS}', '{JOIN_PERIOD_VARIABLE}')"
        ))?;
        let interface = match row_value(&rows, JOIN_PERIOD_VARIABLE).and_then(|s| s.parse().ok()) {
            Some(join_period) => OptionInterface::Variables { join_period },
            None => OptionInterface::OptionString,
        };
        Ok(Self { options: row_value(&rows, OPTIONS).unwrap_or_default().to_owned(), interface })
    }

    fn option(&self, name: &str) -> Option<&str> {
        let mut pairs = self.options.split(';').filter_map(|option| option.split_once('='));
        pairs.find(|(found, _)| found.trim() == name).map(|(_, value)| value.trim())
    }

    /// Whether this member has Galera's default of one vote.
    pub fn has_one_vote(&self) -> bool {
        self.option("pc.weight").is_none_or(|weight| weight == "1")
    }

    /// The statement that evicts a member.
    pub fn evict_sql(&self, member: &str) -> String {
        match self.interface {
            OptionInterface::OptionString => set_option_sql("evs.evict", member),
            OptionInterface::Variables { .. } => {
                format!("SET GLOBAL wsrep_provider_evs_evict = '{member}';")
            }
        }
    }

    /// The statement that empties the eviction list.
    pub fn clear_evictions_sql(&self) -> String {
        self.evict_sql("")
    }

    /// The statement that makes members retransmit join messages every 0.1 s instead of every
    /// second, so that they agree on a new view sooner.
    pub fn shorten_join_period_sql(&self) -> String {
        match self.interface {
            OptionInterface::OptionString => set_option_sql(JOIN_PERIOD_OPTION, "PT0.1S"),
            OptionInterface::Variables { .. } => {
                format!("SET GLOBAL {JOIN_PERIOD_VARIABLE} = 0.1;")
            }
        }
    }

    /// The statement that undoes [`Self::shorten_join_period_sql`], if the former value is known.
    pub fn restore_join_period_sql(&self) -> Option<String> {
        match self.interface {
            OptionInterface::OptionString => self
                .option(JOIN_PERIOD_OPTION)
                .map(|period| set_option_sql(JOIN_PERIOD_OPTION, period)),
            OptionInterface::Variables { join_period } => {
                Some(format!("SET GLOBAL {JOIN_PERIOD_VARIABLE} = {join_period};"))
            }
        }
    }
}

fn set_option_sql(name: &str, value: &str) -> String {
    format!("SET GLOBAL {OPTIONS} = '{name}={value}';")
}

/// A value in the rows of `SHOW STATUS` or `SHOW VARIABLES`.
pub fn row_value<'a>(rows: &'a str, name: &str) -> Option<&'a str> {
    let mut pairs = rows.lines().filter_map(|row| row.split_once('\t'));
    pairs.find(|(found, _)| *found == name).map(|(_, value)| value)
}
