//! The settings of Masakari's monitors on the compute hosts.

use super::{HostFiles, leak_path};
use crate::catalog::PROCESS_MONITOR_UNIT;
use crate::spec::Distribution;

const PROCESS_LIST_PATH: &str = "/etc/masakarimonitors/rota-processes.yaml";

/// The monitor requires every key, and reports a process only after `restart_command` has failed repeatedly.
const PROCESS_LIST: &str = "\
# The cluster restarts nova-compute. The monitor only reports it if it stays down.
- process_name: nova-compute
  start_command: /bin/true
  pre_start_command:
  post_start_command:
  restart_command: /usr/bin/pgrep -x nova-compute
  pre_restart_command:
  post_restart_command:
  run_as_root: false
";

pub(super) fn add_monitor_config(files: &mut HostFiles<'_>) {
    let site = files.placement.site;
    for unit in site.compute_units.iter().filter(|unit| unit.name.starts_with("masakari-")) {
        // Debian's init scripts pass masakari.conf, which the monitors' packages do not contain.
        if site.settings.effective_distribution() == Distribution::Debian {
            let line = "DAEMON_ARGS=--config-file=/etc/masakarimonitors/masakarimonitors.conf\n";
            files.add(leak_path(format!("/etc/default/{}", unit.name)), line);
        }
        if unit.name == PROCESS_MONITOR_UNIT {
            files.add(PROCESS_LIST_PATH, PROCESS_LIST);
            files.add(
                "/etc/masakarimonitors/masakarimonitors.conf.d/60-rota.conf",
                &format!(
                    "[process]\nprocess_list_path = {PROCESS_LIST_PATH}\nrestart_retries = 12\n"
                ),
            );
        }
    }
}
