//! The environment of an agent. It matches Pacemaker's and inherits nothing from the daemon.
//!
//! `SHELL` is never set: agents run `"$SHELL" -c` with syntax that only bash understands, and bash sets it itself when
//! it is missing.

use std::collections::BTreeMap;

use crate::request::{Class, Request};
use crate::runner::Config;

/// The value of `OCF_RESKEY_crm_feature_set`, which Rota's compatibility tools also report. From 3.10.0 on, agents use
/// `crm_attribute -p` and `--output-as=xml`.
pub const FEATURE_SET: &str = "3.16.1";

/// A variable that every agent gets, which identifies agent processes.
pub(crate) const AGENT_MARKER_VAR: (&str, &str) = ("PCMK_service", "pacemaker-execd");

/// Builds the complete environment of one agent call. The agent inherits no other variables.
pub fn environment(config: &Config, request: &Request) -> BTreeMap<String, String> {
    // The socket is among the extra variables.
    let mut all = rota_system::process::agent_environment(config.tools.as_deref(), None);
    let mut set = |name: &str, value: &str| {
        all.insert(name.to_owned(), value.to_owned());
    };
    set(AGENT_MARKER_VAR.0, AGENT_MARKER_VAR.1);
    for (name, value) in &config.extra_env {
        set(name, value);
    }
    if request.agent.class() != Class::Ocf {
        return all;
    }
    set("OCF_ROOT", &config.ocf_root.to_string_lossy());
    set("OCF_RA_VERSION_MAJOR", "1");
    set("OCF_RA_VERSION_MINOR", "1");
    set("OCF_EXIT_REASON_PREFIX", EXIT_REASON_PREFIX);
    set("OCF_OUTPUT_FORMAT", "text");
    set("OCF_RESOURCE_INSTANCE", &request.instance);
    set("OCF_RESOURCE_PROVIDER", request.agent.provider());
    set("OCF_RESOURCE_TYPE", request.agent.name());
    set("OCF_RESKEY_crm_feature_set", FEATURE_SET);
    // Agents find cluster tools through `HA_SBIN_DIR`, not PATH (`ocf-shellfuncs`). Its default, /usr/sbin, may hold
    // another cluster manager's tools.
    if let Some(tools) = &config.tools {
        set("HA_SBIN_DIR", &tools.to_string_lossy());
    }
    set_logging_vars(config, &mut set);
    for (name, value) in &request.params {
        set(&format!("OCF_RESKEY_{name}"), value);
        // OCF 1.1 §3.5.2: the monitor depth is also passed without the `OCF_RESKEY_` prefix.
        if name == "OCF_CHECK_LEVEL" {
            set(name, value);
        }
    }
    set_meta_vars(request, &mut set);
    all
}

/// The prefix with which an agent marks its exit reason on standard error.
pub const EXIT_REASON_PREFIX: &str = "ocf-exit-reason:";

/// Sets the `HA_*` logging variables. Without a facility or a file, agents log to stderr, which is captured.
fn set_logging_vars(config: &Config, set: &mut impl FnMut(&str, &str)) {
    set("HA_debug", "0");
    set("HA_mcp", "true");
    set("HA_cluster_type", "corosync");
    set("HA_quorum_type", "corosync");
    if let Some(facility) = &config.agents_log_facility {
        set("HA_LOGFACILITY", facility);
        set("HA_logfacility", facility);
    }
    if let Some(file) = &config.agents_log_file {
        set("HA_LOGFILE", &file.to_string_lossy());
        set("HA_logfile", &file.to_string_lossy());
    }
}

fn set_meta_vars(request: &Request, set: &mut impl FnMut(&str, &str)) {
    let mut set_meta = |name: &str, value: &str| {
        set(&format!("OCF_RESKEY_CRM_meta_{}", name.replace('-', "_")), value);
    };
    set_meta("timeout", &request.timeout.as_millis().to_string());
    set_meta("on_node", request.node_name.as_str());
    set_meta("on_node_uuid", &request.node_uuid);
    for (name, value) in &request.meta {
        set_meta(name, value);
    }
    // Set the interval and name only for recurring operations. Agents treat a missing interval as 0, a probe.
    if let Some(interval) = request.interval.filter(|interval| !interval.is_zero()) {
        set_meta("interval", &interval.as_millis().to_string());
        set_meta("name", request.action.as_str());
    }
}
