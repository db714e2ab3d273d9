//! Released items, which new code must not use, and readers of released text formats.

/// Reads what released programs, released types and the daemon's log file state only as text.
pub(crate) mod released_text {
    /// Whether this is the error of an older `rota cluster destroy` on a host without a cluster.
    pub fn is_already_destroyed(error: &str) -> bool {
        error.contains("holds no cluster")
    }

    /// Whether a log message confirms the fencing of a node.
    pub fn logs_fencing_of(text: &str, node: &str) -> bool {
        text.starts_with(&format!("{node} is off"))
    }

    /// Whether a log message is about a single link, action request or monitor.
    pub fn is_log_detail(text: &str) -> bool {
        let details = ["link ", " is reachable", "requesting ", "_monitor_", "was not scheduled"];
        details.iter().any(|part| text.contains(part))
    }

    /// Whether a line from `rota cluster join`, of any release, is its advice on the number of votes.
    pub(crate) fn is_vote_hint(line: &str) -> bool {
        line.contains("--witness")
    }

    /// Whether the release that printed this help for `rota cluster join` can rejoin under a new name.
    pub(crate) fn supports_rejoin(help: &str) -> bool {
        help.contains("--anew")
    }

    /// Removes `rota: [CODE] ` from another host's error.
    pub fn strip_error_code(stderr: &str) -> &str {
        stderr
            .strip_prefix("rota: [")
            .and_then(|rest| rest.split_once("] "))
            .map_or(stderr, |(_, message)| message)
    }

    /// Whether a line of [`rota_status::StatusReport::pending`] mentions a node or resource.
    pub fn pending_line_mentions(line: &str, name: &str) -> bool {
        line.contains(name)
    }

    /// A transition summary line without Pacemaker's catch-all reason, and its resource, if it has that reason.
    pub fn without_generic_reason(line: &str) -> Option<(&str, &str)> {
        line.strip_suffix("  due to node availability").zip(line.split_whitespace().nth(1))
    }

    /// The resource that a transition summary line, in `crm_simulate`'s columns, restarts or reloads.
    pub fn restarted_resource(line: &str) -> Option<&str> {
        let mut columns = line.split_whitespace();
        columns.next().filter(|verb| matches!(*verb, "Restart" | "Reload")).and(columns.next())
    }
}

pub(crate) mod plain_status {
    use rota_status::internal::Status;
    use rota_status::problems::StatusProblem;
    use rota_status::{NodeReport, StatusReport};

    use crate::args::CommandArgs;
    use crate::error::Error;
    use crate::output::Colour;

    /// The cluster's name, quorum and DC.
    pub fn headline(report: &StatusReport) -> String {
        crate::commands::status::render_headline(&report.into())
    }

    /// Node and resource totals.
    pub fn render_totals(report: &StatusReport) -> String {
        crate::commands::status::format_totals(&report.into())
    }

    /// The state of a member, a remote node or a guest node.
    pub fn describe_any_node(node: &NodeReport, report: Option<&StatusReport>) -> String {
        crate::commands::status::describe_member_or_remote(node, report.map(Status::from).as_ref())
    }

    /// The report as text.
    pub fn text(report: &StatusReport) -> String {
        crate::commands::status::render_report(&report.into())
    }

    /// All problems, with times in the local time zone.
    pub fn troubles(report: &StatusReport) -> Vec<StatusProblem> {
        crate::commands::status::list_status_problems(&report.into())
    }

    /// The colour of a status line, chosen by its keywords.
    pub fn colour(line: &str) -> Option<Colour> {
        let has = |words: &[&str]| words.iter().any(|word| line.contains(word));
        if line.starts_with("  ! ") || has(&["UNCLEAN", "(FAILED)", "(blocked)", "WITHOUT quorum"])
        {
            Some(Colour::Red)
        } else if line.trim_start().starts_with("-> ") {
            Some(Colour::Cyan)
        } else if has(&[" standby", " maintenance", " offline", " Stopped", "(unmanaged)"]) {
            Some(Colour::Yellow)
        } else {
            None
        }
    }

    /// What `rota status` prints.
    ///
    /// # Errors
    /// When the daemon cannot answer, or the name is unknown.
    pub fn page(args: &CommandArgs<'_>) -> Result<String, Error> {
        Ok(crate::commands::status::render_styled_page(args)?.into_plain())
    }

    /// The status and its conditions, as the released types.
    ///
    /// # Errors
    /// When the daemon cannot answer.
    pub fn fetch_status(
        client: &mut crate::client::Client,
    ) -> Result<(rota_status::StatusReport, rota_status::Conditions), crate::error::Error> {
        crate::commands::status::load_status(client)
            .map(rota_status::internal::Status::into_released)
    }
}

pub(crate) mod status_report {
    use rota_ids::Text;
    use rota_status::StatusReport;

    /// The output of `pcs status nodes`; none if the arguments are not known.
    pub fn render_nodes(report: &StatusReport, args: &[&str]) -> Option<String> {
        crate::commands::pcs_output::format_node_list(&report.into(), args)
    }

    /// A node's name as the cluster spells it.
    pub fn resolve_node_name<'a>(report: &'a StatusReport, name: &str) -> Option<&'a str> {
        let status = report.into();
        let found = crate::commands::stonith::find_node_name(&status, name)?;
        report.all_nodes().map(|node| node.name.as_str()).find(|name| *name == found)
    }

    /// Why resources are stopped or unmanaged, by id.
    pub fn stop_reasons(cib: &rota_cib::Cib, report: &StatusReport) -> Vec<(Text, String)> {
        crate::transaction::verify::explain_stops(cib, &report.into())
    }
}

pub(crate) mod app_completion_aliases {
    pub use crate::app::completion::complete_if_requested as answer;
}

pub(crate) mod app_help_aliases {
    pub use crate::app::help::{command_tree as tree, visible_commands as visible};
}

pub(crate) mod args_aliases {
    pub use crate::args::{
        CommandArgs as Words, CommandTarget as Target, GroupDescriptions as Groups,
        ParseStyle as Style, build_tree as tree, deepest_subcommand as descend,
        find_command as find, render_man_page as manual,
    };
}

pub(crate) mod commands_aliases {
    pub use crate::commands::{
        COMMAND_GROUPS as ALL, pcs_output as pcs, resource_debug as debug, unsupported as foreign,
    };
}

pub(crate) mod commands_backup_aliases {
    pub use crate::commands::backup::create_backup as write;
}

pub(crate) mod commands_cib_aliases {
    pub use crate::commands::cib::{
        check_fencing_preserved as keeps_fencing, has_redacted_secrets as holds_veils,
        is_initial_config as has_nothing_to_lose, push_config as push, read_xml_file as read,
        version_label as as_of,
    };
}

pub(crate) mod commands_cluster_aliases {
    pub use crate::commands::cluster::{
        raft_store as store, setup as enroll, sibling_program as sibling, ssh as remote,
        start_stop as hosts, systemd as boot,
    };
}

pub(crate) mod commands_cluster_import_corosync_aliases {
    pub use crate::commands::cluster::import::corosync::CorosyncConf as Conf;
}

pub(crate) mod commands_cluster_keys_aliases {
    pub use crate::commands::cluster::keys::rotate_keys as rotate;
}

pub(crate) mod commands_cluster_links_aliases {
    pub use crate::commands::cluster::links::{
        add_link as add, remove_links as remove, set_link_mode as use_mode, show_links as show,
        update_link as update,
    };
}

pub(crate) mod commands_cluster_members_aliases {
    pub use crate::commands::cluster::members::{
        numbered_links as links, query_witnesses as witnesses, setup_commands as command,
        show_config as show,
    };
}

pub(crate) mod commands_cluster_raft_store_aliases {
    pub use crate::commands::cluster::raft_store::export_store as export;
}

pub(crate) mod commands_cluster_rename_aliases {
    pub use crate::commands::cluster::rename::{
        rename_cluster as cluster, rename_node as node, rename_node_in_cib as in_configuration,
    };
}

pub(crate) mod commands_cluster_setup_aliases {
    pub use crate::commands::cluster::setup::{
        add_node as add, host_auth as trust, remove_nodes as remove,
    };
}

pub(crate) mod commands_cluster_ssh_aliases {
    pub use crate::commands::cluster::ssh::{
        HostResult as Answer, RSH_ENV_VAR as VARIABLE, SshHost as Host,
        connect_timeout as patience, print_results as report, run_in_parallel as at_once,
        run_on_host as on, run_on_nodes as everywhere,
        run_on_nodes_with_timeout as everywhere_within, set_connect_timeout as answer_within,
    };
}

pub(crate) mod commands_cluster_systemd_aliases {
    pub use crate::commands::cluster::systemd::run_enable_disable as run;
}

pub(crate) mod commands_cluster_timing_aliases {
    pub use crate::commands::cluster::timing::{
        print_failure_timeout as show, update_config as update,
    };
}

pub(crate) mod commands_history_aliases {
    pub use crate::commands::history::{
        diff_entries as diff, list_history as list, show_entry as show, show_events as events,
    };
}

pub(crate) mod commands_history_undo_aliases {
    pub use crate::commands::history::undo::config_after_entry as after;
}

pub(crate) mod commands_pcs_output_aliases {
    pub use crate::commands::pcs_output::{
        print_status as status, print_version as version, render_nodes as nodes,
        run_resource_status as resources,
    };
}

pub(crate) mod commands_status_aliases {
    pub use crate::commands::status::{
        describe_any_node as of_any_node, describe_node as of_node,
        describe_resource as of_resource, fetch_status as seen, render_totals as counts,
        subcommands as views,
    };
}

pub(crate) mod commands_stonith_aliases {
    pub use crate::commands::stonith::{
        check_fence_devices as check, confirm_fencing as confirm, resolve_node_name as node_named,
        show_fencing_history as history,
    };
}

pub(crate) mod edit_aliases {
    pub use crate::edit::disable_fencing_refusal as objection_for_lost_nodes;
    pub use crate::edit::{
        CibCommand as Verb, CibScope as Needs, EditRequest as Request,
        PromotedRoleMove as MovedRole, REDACTED as VEIL, RESTART_BAN_PREFIX as RESTART,
        TEMPORARY_CONSTRAINT_LIFETIME as PASSING, WaitTimeout as Wait,
        adapt_pacemaker_config as adopt, cib_commands as verbs, cleanup_guard as forgetting,
        completion_candidates as candidates, expand_to_primitives as members_of,
        failure_filter as failed, ignored_options as idle, lint as pointless,
        no_fencing_warning as unfenced, preview_transition as consequences,
        remote_agent_metadata as connection_agent,
    };
}

pub(crate) mod edit_cleanup_guard_aliases {
    pub use crate::edit::cleanup_guard::UnfencedNodes as Lost;
}

pub(crate) mod edit_failure_filter_aliases {
    pub use crate::edit::failure_filter::FailureFilter as Meant;
}

pub(crate) mod edit_ignored_options_aliases {
    pub use crate::edit::ignored_options::IGNORED_OPTIONS as IDLE;
}

pub(crate) mod edit_lint_aliases {
    pub use crate::edit::lint::{lint_config as all, new_warnings as new_in};
}

pub(crate) mod error_codes_aliases {
    pub use crate::error::codes::{ErrorCode as Code, render_help as help};
}

pub(crate) mod transaction_aliases {
    pub use crate::transaction::{
        MAX_ATTEMPTS as ATTEMPTS, verify as verdict, version_check_change as nothing_since,
        wait_timeout as timeout,
    };
    pub use wait_if_requested as wait_if_asked;

    use crate::args::CommandArgs;
    use crate::client::Client;
    use crate::edit::{EditRequest, Outcome};
    use crate::error::Error;

    /// Commits a command. Returns its outcome, and the CIB that it was evaluated on.
    ///
    /// # Errors
    /// When the command is invalid, or the cluster refuses the change.
    pub fn commit(
        client: &mut Client,
        request: &EditRequest,
    ) -> Result<(Outcome, rota_cib::Cib), Error> {
        crate::transaction::commit_with_goal(client, request)
            .map(|(outcome, _, cib)| (outcome, cib))
    }

    /// Waits until the cluster is idle, if `--wait` was given.
    ///
    /// # Errors
    /// When the time is invalid or has passed.
    pub fn wait_if_requested(client: &mut Client, args: &CommandArgs<'_>) -> Result<(), Error> {
        args.wait_timeout()?.map_or(Ok(()), |timeout| client.wait_idle(timeout))
    }
}

pub(crate) mod transaction_merge_aliases {
    pub use crate::transaction::merge::MergeError as Unmerged;
}

pub(crate) mod transaction_verify_aliases {
    pub use crate::transaction::verify::{
        StateBeforeCommand as Before, fenced_message as was_fenced, stop_reasons as reasons,
    };
    pub use {verify_and_print as check, verify_result as found};

    use crate::client::Client;
    use crate::edit::{Context, EditRequest};
    use crate::error::Error;

    /// Prints the result of [`verify_result`].
    ///
    /// # Errors
    /// As [`verify_result`].
    pub fn verify_and_print(
        client: &mut Client,
        command_line: &[String],
        before: &Before<'_>,
    ) -> Result<(), Error> {
        verify_result(client, command_line, before)?.iter().for_each(|line| out!("{line}"));
        Ok(())
    }

    /// Describes where the resources of a command run. A command that edits nothing has no result.
    ///
    /// # Errors
    /// When the command has not reached its goal.
    pub fn verify_result(
        client: &mut Client,
        command_line: &[String],
        before: &Before<'_>,
    ) -> Result<Vec<String>, Error> {
        let Ok(request) = EditRequest::parse(command_line) else { return Ok(Vec::new()) };
        let status = client.brief_status()?;
        let context = Context {
            cib: before.cib,
            agents: &crate::agents::HostAgents::default(),
            local_node: Some(status.via.as_str()),
            now: crate::host::clock::now(),
            restraint: Some(&status.restraint),
        };
        let (_, goal) = request.run_with_goal(&context)?;
        crate::transaction::verify::verify_goal(client, &goal, before)
    }
}

/// The released names of renamed methods. Clippy rejects their use in this workspace.
mod renamed_methods {
    use std::collections::BTreeSet;
    use std::process::ExitCode;
    use std::time::Duration;

    use rota_cib::Cib;
    use rota_cib::change::{Author, Change, OperationFilter};
    use rota_cib::status::{NodeState, OperationRecord};
    use rota_ids::{Text, WallTime};

    use crate::args::{Arguments, Command, CommandArgs, CommandTarget, Syntax};
    use crate::client::Client;
    use crate::commands::cluster::import::corosync::CorosyncConf;
    use crate::commands::cluster::ssh::SshHost;
    use crate::edit::cleanup_guard::UnfencedNodes;
    use crate::edit::failure_filter::FailureFilter;
    use crate::edit::{
        AgentInfo, AgentSpec, CibScope, EditRequest, Outcome, PromotedRoleMove, Restart,
    };
    use crate::error::{Error, UserError};

    #[doc(hidden)]
    #[cfg_attr(clippy, deprecated)]
    impl AgentInfo {
        pub fn doubled_at_boot(
            &self,
            agent: &AgentSpec,
            clone_options: Option<&[&str]>,
        ) -> Option<String> {
            self.boot_conflict_warning(agent, clone_options)
        }
    }

    #[doc(hidden)]
    #[cfg_attr(clippy, deprecated)]
    impl Arguments {
        pub fn words(&self) -> CommandArgs<'_> {
            self.view()
        }
    }

    #[doc(hidden)]
    #[cfg_attr(clippy, deprecated)]
    impl Command {
        pub const fn with_code(
            name: &'static str,
            usage: &'static str,
            description: &'static str,
            run: fn(&CommandArgs<'_>) -> Result<ExitCode, Error>,
        ) -> Self {
            Self::with_exit_code(name, usage, description, run)
        }

        pub const fn unnecessary(name: &'static str, reason: &'static str) -> Self {
            Self::no_op(name, reason)
        }

        pub const fn on(self, target: CommandTarget) -> Self {
            self.with_target(target)
        }

        pub const fn raw(self) -> Self {
            self.with_raw_args()
        }

        pub const fn implying(self, flags: &'static [&'static str]) -> Self {
            self.with_implied_flags(flags)
        }
    }

    #[doc(hidden)]
    #[cfg_attr(clippy, deprecated)]
    impl CorosyncConf {
        pub fn founding(&self) -> Vec<String> {
            self.setup_commands()
        }
    }

    #[doc(hidden)]
    #[cfg_attr(clippy, deprecated)]
    impl EditRequest {
        pub fn line(&self) -> Vec<String> {
            self.command_line()
        }

        pub fn about(&self) -> Option<Vec<String>> {
            self.excerpt_resource_ids()
        }

        pub fn needs(&self) -> CibScope {
            self.required_cib_scope()
        }
    }

    #[doc(hidden)]
    #[cfg_attr(clippy, deprecated)]
    impl Error {
        pub fn duration(text: &str) -> Self {
            Self::invalid_duration(text)
        }

        pub fn unreadable(path: &str, error: &std::io::Error) -> Self {
            Self::unreadable_file(path, error)
        }

        pub fn document(path: &str, error: &rota_cib::xml::Error) -> Self {
            Self::invalid_document(path, error)
        }
    }

    #[doc(hidden)]
    #[cfg_attr(clippy, deprecated)]
    impl Outcome {
        pub fn changes_for(&self, cib: &Cib, author: Author) -> Vec<Change> {
            self.changes_to_commit(cib, author)
        }
    }

    #[doc(hidden)]
    #[cfg_attr(clippy, deprecated)]
    impl PromotedRoleMove {
        pub fn has_failed(&self, cib: &Cib) -> Option<(Text, Vec<Text>)> {
            self.new_promotion_failure(cib)
        }

        pub fn follow(&self, cib: &Cib, now: WallTime) -> Vec<Change> {
            self.score_changes(cib, now)
        }
    }

    #[doc(hidden)]
    #[cfg_attr(clippy, deprecated)]
    impl Restart {
        pub fn is_about(&self, id: &str, parents: &[Text]) -> bool {
            self.includes_instance(id, parents)
        }

        pub fn see_through(
            &self,
            client: &mut Client,
            constraints: &[String],
            wait_limit: Option<Duration>,
            check: &dyn Fn(&mut Client) -> Result<(), Error>,
        ) -> Result<(), Error> {
            self.run_to_completion(client, constraints, wait_limit, check)
        }

        pub fn stop(
            &self,
            client: &mut Client,
            constraints: &[String],
            timeout: Duration,
        ) -> Result<(), Error> {
            self.wait_for_stop(client, constraints, timeout)
        }

        pub fn start(&self, client: &mut Client, timeout: Duration) -> Result<(), Error> {
            self.wait_for_start(client, timeout)
        }
    }

    #[doc(hidden)]
    #[cfg_attr(clippy, deprecated)]
    impl Syntax {
        pub fn forms(&self) -> String {
            self.usage_lines()
        }

        pub fn next(&self, args: &[&str]) -> Vec<&'static str> {
            self.next_tokens(args)
        }

        pub fn named_by(&self, args: &[&str]) -> Option<usize> {
            self.matched_name_len(args)
        }
    }

    #[doc(hidden)]
    #[cfg_attr(clippy, deprecated)]
    impl<'a> CommandArgs<'a> {
        pub const LONGEST_WAIT: Duration = Self::DEFAULT_WAIT_TIMEOUT;

        pub fn words(&self) -> &[&'a str] {
            self.positionals()
        }

        pub fn owned(&self) -> &'a [String] {
            self.positional_strings()
        }

        pub fn has(&self, name: &str) -> bool {
            self.has_option(name)
        }

        pub fn wait(&self) -> Result<Option<Duration>, Error> {
            self.wait_timeout()
        }

        pub fn file(&self) -> Option<String> {
            self.cib_file()
        }

        pub fn refuse_unread(&self) -> Result<(), UserError> {
            self.reject_unused_options()
        }
    }

    #[doc(hidden)]
    #[cfg_attr(clippy, deprecated)]
    impl<'a> FailureFilter<'a> {
        pub fn read(args: &[&'a str]) -> Result<Self, UserError> {
            Self::parse(args)
        }

        pub fn takes(&self, operation: Option<(&str, u32)>) -> bool {
            self.matches_operation(operation)
        }

        pub fn filter(&self) -> OperationFilter {
            self.operation_filter()
        }

        pub fn failed<'c>(&self, cib: &'c Cib) -> BTreeSet<&'c str> {
            self.failed_resources(cib)
        }

        pub fn misses(&self, cib: &Cib, resources: &BTreeSet<Text>) -> Option<String> {
            self.no_match_warning(cib, resources)
        }

        pub fn on_nodes<'c>(
            &self,
            cib: &'c Cib,
        ) -> impl Iterator<Item = (&'c str, &'c OperationRecord)> {
            self.failures_on_nodes(cib)
        }
    }

    #[doc(hidden)]
    #[cfg_attr(clippy, deprecated)]
    impl<'a> SshHost<'a> {
        pub fn known(name: &'a str) -> Self {
            Self::from_roster(name)
        }
    }

    #[doc(hidden)]
    #[cfg_attr(clippy, deprecated)]
    impl<'c> UnfencedNodes<'c> {
        pub fn of(cib: &'c Cib, now: WallTime) -> Self {
            Self::from_cib(cib, now)
        }

        pub fn keeping(&self, resource: &Text, filter: &OperationFilter) -> Vec<&'c NodeState> {
            self.protected_nodes(resource, filter)
        }

        pub fn why(node: &str) -> String {
            Self::skip_reason(node)
        }

        pub fn way_out(node: &str) -> String {
            Self::fencing_advice(node)
        }
    }
}
