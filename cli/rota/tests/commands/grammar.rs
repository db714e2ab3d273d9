//! The command table and its parser.

use std::time::Duration;

use rota_cib::xml;
use rota_cli::app::{self, Invocation, help};
use rota_client::command::CommandTarget;
use rota_edit::EditRequest;
use rota_edit::args::{Arguments, ParseStyle};
use rota_edit::error::UserError;
use rota_edit::{expand_to_primitives, is_secret, preview_transition};
use rota_types::WallTime;

fn split_args(command_line: &str) -> Vec<String> {
    command_line.split_whitespace().map(str::to_owned).collect()
}

fn parse_arguments(command_line: &str) -> Result<Arguments, UserError> {
    match app::parse(&split_args(command_line))? {
        Invocation::Edit(EditRequest { arguments, .. }) | Invocation::Command(_, arguments) => {
            Ok(arguments)
        }
        Invocation::Help(_) => panic!("'{command_line}' prints help"),
    }
}

fn help_for(name: &str) -> String {
    let Ok(Invocation::Help(text)) = app::parse(&split_args(&format!("help {name}"))) else {
        panic!("no help for {name}")
    };
    text
}

#[test]
fn every_command_has_a_name_of_its_own_and_help() {
    fn check(command: &clap::Command) {
        assert!(command.get_about().is_some(), "{command} has no description");
        command.get_subcommands().for_each(check);
    }
    check(&help::command_tree());
    help::command_tree().debug_assert();
    let mut names = std::collections::BTreeSet::new();
    for syntax in app::syntaxes() {
        assert!(names.insert(Vec::from_iter(syntax.path())), "{}", syntax.name);
    }
}

#[test]
fn cluster_commands_refuse_a_cib_file() {
    let mut exempt = Vec::new();
    for syntax in help::visible_commands() {
        let name = Vec::from_iter(syntax.path()).join(" ");
        let Invocation::Command(command, _) = app::parse(&split_args(&name)).unwrap() else {
            continue;
        };
        exempt.extend(syntax.path().next().filter(|_| command.target != CommandTarget::Cluster));
    }
    exempt.dedup();
    assert_eq!(
        exempt,
        ["compat", "completion", "config", "man", "sandbox", "simulate", "topology"]
    );
    let Ok(Invocation::Command(command, arguments)) = app::parse(&split_args("status -f c.xml"))
    else {
        panic!("not a command")
    };
    assert_eq!(command.run(&arguments.view()).unwrap_err().code().name, "only-live");
}

#[test]
fn options_are_parsed_per_command() {
    let args = split_args("cluster cib F --config");
    let words = |args: &[String]| -> Result<usize, UserError> {
        let arguments = parse_arguments(&args.join(" "))?;
        let args = arguments.view();
        Ok(args.positionals().len() + usize::from(args.has_option("--config")))
    };
    // `--config` is a flag in one command, and takes a directory in the other.
    assert_eq!(words(&args), Ok(2));
    assert_eq!(words(&split_args("cluster init c --config DIR")), Ok(2));
    for odd in [
        "cluster stop --now",
        "status --ful",
        "cluster token x",
        "status wait 10 20",
        "cluster init c n1 n2",
        "stonith histroy",
        "wait --timeout",
    ] {
        let answer = words(&split_args(odd));
        assert!(answer.is_err(), "{odd}: {answer:?}");
    }
}

#[test]
fn foreign_commands_suggest_the_rota_equivalent() {
    for syntax in app::syntaxes() {
        let ParseStyle::Renamed(new) = syntax.style else { continue };
        assert!(help_for(new).replace(['[', ']'], "").contains(&format!("rota {new}")), "{new}");
    }
    for (command_line, answer) in [
        ("cluster standby n1 --wait=5", "write: rota node standby n1 --wait=5"),
        ("resource stop web", "write: rota resource disable web"),
        ("configure property a=b", "write: rota property set a=b"),
        ("resource master web", "write: rota resource promotable ID"),
        ("cluster corosync n1", "write: rota compat corosync.conf"),
        ("property a=b", "did you mean 'set a=b'?"),
        ("resource create x Dummy --clone", "write clone"),
        ("statsu", "did you mean 'status'?"),
    ] {
        let refused = app::parse(&split_args(command_line)).err().map(|error| error.to_string());
        assert!(
            refused.as_ref().is_some_and(|text| text.ends_with(answer)),
            "{command_line}: {refused:?}"
        );
    }
}

/// Cleanup scripts use them, and abort on the first failure.
#[test]
fn unnecessary_commands_explain_and_succeed() {
    for command_line in [
        "stonith history cleanup n2",
        "host deauth n1 n2",
        "cluster sync",
        "cluster sync corosync",
        "cluster reload corosync",
        "cluster cib-upgrade",
    ] {
        let result = std::process::Command::new(env!("CARGO_BIN_EXE_rota"))
            .args(split_args(command_line))
            .output()
            .unwrap();
        assert!(
            result.status.success() && result.stdout.starts_with(b"Nothing to do: "),
            "{result:?}"
        );
    }
}

#[test]
fn global_pcs_options_are_accepted() {
    for command_line in [
        "--debug resource enable web --request-timeout=30",
        "--request-timeout 30 resource enable web",
    ] {
        let arguments = parse_arguments(command_line).unwrap();
        assert_eq!(
            (arguments.request_timeout, arguments.tail),
            (Some(Duration::from_secs(30)), split_args("web"))
        );
    }
    let own = parse_arguments("cluster stop --request-timeout=30").unwrap();
    assert_eq!(own.view().value("--request-timeout"), Some("30"));
    assert!(parse_arguments("resource --request-timeout").is_err());
}

#[test]
fn a_line_without_a_command_is_an_error() {
    for command_line in
        ["--", "-f c.xml", "-f c.xml --", "--force", "resource -f", "--explain simulate"]
    {
        assert!(parse_arguments(command_line).is_err(), "{command_line}");
    }
}

#[test]
fn secret_parameters_are_recognised_by_name() {
    assert!(["password", "passwd", "admin_password", "token"].into_iter().all(is_secret));
    assert!(!["ip", "username", "password_script"].into_iter().any(is_secret));
}

#[test]
fn tags_expand_to_primitives_and_unchanged_config_has_no_consequences() {
    const DOCUMENT: &str = "<cib><configuration><resources><group id='g'>\
        <primitive id='a' class='ocf' provider='heartbeat' type='Dummy'/>\
        <primitive id='b' class='ocf' provider='heartbeat' type='Dummy'/></group></resources>\
        <tags><tag id='t'><obj_ref id='g'/></tag></tags></configuration><status/></cib>";
    let cib = xml::read(DOCUMENT.as_bytes()).expect("a document");
    assert_eq!(expand_to_primitives(&cib.config, "t"), Ok(vec!["a".into(), "b".into()]));
    assert_eq!(expand_to_primitives(&cib.config, "b"), Ok(vec!["b".into()]));
    assert!(expand_to_primitives(&cib.config, "c").is_err());
    let same = preview_transition(&cib, &cib.config, WallTime(0), &rota_cib::zone::UTC);
    assert!(same.contains("No resource would start"), "{same}");
}

/// A query works without quorum, but confirming that a change is a no-op does not.
#[test]
fn changes_are_distinguished_from_queries() {
    let is_change =
        |line: &str| EditRequest::parse(&super::stories::split_args(line)).unwrap().is_change();
    for line in ["node standby", "resource clear a", "node attribute n1 a=", "stonith disable f"] {
        assert!(is_change(line), "{line}");
    }
    for line in ["resource cleanup", "resource failcount reset", "resource defaults set delete d"] {
        assert!(is_change(line), "{line}");
    }
    for line in ["resource failcount", "resource defaults", "constraint ref a", "stonith level"] {
        assert!(!is_change(line), "{line}");
    }
    for line in ["node attribute", "resource status node=n1", "resource disable a --simulate"] {
        assert!(!is_change(line), "{line}");
    }
}

#[test]
fn double_dash_and_config_option_do_not_consume_other_arguments() {
    for (command_line, tail, directory) in [
        ("--force -f c -- resource create a b --debug -f -h", "a b --debug -f -h", None),
        ("constraint --force colocation add a with b -INFINITY", "a with b -INFINITY", None),
        ("--config d -- cluster status", "", Some("d")),
        ("cluster init --config d", "", None),
        ("cluster cib --config file", "file", None),
        ("cluster cib --config /", "", Some("/")),
        ("simulate -f n1 --explain", "-f n1 --explain", None),
        ("compat crm_error --help -- -5", "crm_error --help -- -5", None),
    ] {
        let arguments = parse_arguments(command_line).unwrap();
        assert_eq!((arguments.tail, arguments.directory.as_deref()), (split_args(tail), directory));
    }
    assert!(parse_arguments("resource status --config d").is_err());
}

#[test]
fn help_is_available_in_every_spelling() {
    let expected = help_for("node standby");
    assert!(
        expected.contains("Usage: rota node standby [NODE… | --all]")
            && expected.contains("--wait[=<TIME>]"),
        "{expected}"
    );
    for command_line in ["node help standby", "node standby n1 --help", "-h node standby"] {
        assert!(
            matches!(app::parse(&split_args(command_line)), Ok(Invocation::Help(text)) if text == expected),
            "{command_line}"
        );
    }
}
