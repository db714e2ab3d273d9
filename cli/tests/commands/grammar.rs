//! The rows of the grammar themselves.

use std::time::Duration;

use rota_cib::{Cib, xml};
use rota_ids::WallTime;

use crate::commands::{
    Asked, Live, Run, UserError, Words, consequences, defer_separator, help, is_own, is_secret,
    members_of, run, take_directory, take_general, verbs,
};

fn line(words: &str) -> Vec<String> {
    words.split_whitespace().map(str::to_owned).collect()
}

/// The name of a command, with the first of several names for one thing.
fn name(name: &str) -> String {
    let words = name.split(' ').map(|word| word.trim_matches(['[', ']']));
    words.filter_map(|word| word.split('|').next()).collect::<Vec<_>>().join(" ")
}

#[test]
fn every_command_has_a_name_of_its_own_and_help() {
    let mut names: Vec<String> = verbs().map(|verb| name(verb.name)).collect();
    let count = names.len();
    names.sort_unstable();
    names.dedup();
    assert_eq!(names.len(), count);
    for verb in verbs().filter(|verb| verb.is_here()) {
        let name = name(verb.name);
        let text = help(&line(&format!("help {name}"))).unwrap_or_else(|| panic!("{name}"));
        assert!(text.contains("rota "), "{name}: {text}");
        assert!(!verb.does.is_empty(), "{name}");
        let area = name.split(' ').next().unwrap_or_default();
        assert!(help(&[]).is_some_and(|all| all.contains(&format!("rota {area}"))), "{area}");
    }
}

#[test]
fn what_asks_the_living_cluster_touches_no_file() {
    let cib = Cib::default();
    let context = super::on_file(&cib);
    let mut asked: Vec<Live> = Vec::new();
    for verb in verbs() {
        let Run::Live(live) = verb.run else { continue };
        let refused = run(&line(&name(verb.name)), &context);
        assert!(matches!(refused, Err(UserError::OnlyLive(_))), "{}: {refused:?}", verb.name);
        asked.push(live);
    }
    assert!(asked.contains(&Live::Stop) && asked.contains(&Live::CibReplace));
}

/// That a majority decides helps nobody who has none.
#[test]
fn who_wants_to_unblock_the_quorum_is_told_the_ways_out() {
    let cib = Cib::default();
    let context = super::on_file(&cib);
    let said = run(&line("quorum unblock"), &context).expect_err("it is no command of ours");
    for way in ["cluster recover", "stonith confirm"] {
        assert!(said.to_string().contains(way), "{said}");
    }
}

#[test]
fn options_are_taken_apart_as_their_command_has_them() {
    let given = line("cluster cib F --config");
    let words = |given: &[String]| -> Result<usize, UserError> {
        let Asked { words, .. } = Asked::read(given)?;
        let words: Words<'_> = words;
        Ok(words.words().len() + usize::from(words.has("--config")))
    };
    // A switch here, a directory there.
    assert_eq!(words(&given), Ok(2));
    assert_eq!(words(&line("cluster init c --config DIR")), Ok(2));
    for odd in [
        "cluster stop --now",
        "status --ful",
        "cluster token x",
        "status wait 10 20",
        "cluster init c n1 n2",
        "stonith histroy",
        "wait --timeout",
    ] {
        let answer = words(&line(odd));
        assert!(answer.is_err(), "{odd}: {answer:?}");
    }
}

#[test]
fn words_that_people_know_from_elsewhere_are_answered_with_what_to_type_here() {
    for verb in verbs() {
        let Run::Renamed(new) = verb.run else { continue };
        let text = help(&line(&format!("help {new}"))).unwrap_or_else(|| panic!("{new}"));
        let text = text.replace(['[', ']'], "");
        assert!(text.starts_with(&format!("rota {new}")), "{new}: {text}");
    }
    for (typed, answer) in [
        ("cluster standby n1 --wait=5", "write: rota node standby n1 --wait=5"),
        ("resource stop web", "write: rota resource disable web"),
        ("configure property a=b", "write: rota property set a=b"),
        ("resource master web", "write: rota resource promotable ID"),
        ("cluster corosync n1", "write: rota compat corosync.conf"),
        ("property a=b", "did you mean 'set a=b'?"),
        ("resource create x Dummy --clone", "write clone"),
        ("statsu", "did you mean 'status'?"),
    ] {
        let refused = Asked::read(&line(typed)).err().map(|error| error.to_string());
        assert!(
            refused.as_ref().is_some_and(|text| text.ends_with(answer)),
            "{typed}: {refused:?}"
        );
    }
}

/// Scripts clean up with them, and end at the first command that fails.
#[test]
fn where_there_is_nothing_to_do_a_command_says_why_and_ends_well() {
    let cib = Cib::default();
    let context = super::on_file(&cib);
    for typed in [
        "stonith history cleanup n2",
        "host deauth n1 n2",
        "cluster sync",
        "cluster sync corosync",
        "cluster reload corosync",
        "cluster cib-upgrade",
    ] {
        let said = run(&line(typed), &context).map(|outcome| outcome.text);
        assert!(said.as_ref().is_ok_and(|text| text.starts_with("Nothing to do: ")), "{said:?}");
    }
}

#[test]
fn what_pcs_takes_with_every_command_is_taken() {
    let taken = |typed: &str| {
        let mut given = line(typed);
        (take_general(&mut given), given.join(" "))
    };
    let half_a_minute = Some(Duration::from_secs(30));
    for typed in [
        "--debug resource enable web --request-timeout=30",
        "--request-timeout 30 resource enable web",
    ] {
        assert_eq!(taken(typed), (Ok(half_a_minute), "resource enable web".to_owned()));
    }
    // What has it itself looks at it.
    for typed in ["cluster stop --request-timeout=30", "resource create a b -- --debug"] {
        assert_eq!(taken(typed), (Ok(None), typed.to_owned()));
    }
    assert!(taken("resource --request-timeout").0.is_err());
}

#[test]
fn what_has_a_grammar_of_its_own_is_known_by_its_first_word() {
    assert!(["simulate", "sandbox", "compat"].into_iter().all(is_own));
    assert!(!["resource", "status", ""].into_iter().any(is_own));
}

#[test]
fn secrets_are_known_by_their_names() {
    assert!(["password", "passwd", "admin_password", "token"].into_iter().all(is_secret));
    assert!(!["ip", "username", "password_script"].into_iter().any(is_secret));
}

#[test]
fn names_stand_for_what_serves_and_configurations_for_what_would_follow() {
    const DOCUMENT: &str = "<cib><configuration><resources><group id='g'>\
        <primitive id='a' class='ocf' provider='heartbeat' type='Dummy'/>\
        <primitive id='b' class='ocf' provider='heartbeat' type='Dummy'/></group></resources>\
        <tags><tag id='t'><obj_ref id='g'/></tag></tags></configuration><status/></cib>";
    let cib = xml::read(DOCUMENT.as_bytes()).expect("a document");
    assert_eq!(members_of(&cib.config, "t"), Ok(vec!["a".into(), "b".into()]));
    assert_eq!(members_of(&cib.config, "b"), Ok(vec!["b".into()]));
    assert!(members_of(&cib.config, "c").is_err());
    let same = consequences(&cib, &cib.config, WallTime(0));
    assert!(same.contains("Nothing would change"), "{same}");
}

/// The page has `rota` run, and nobody reads there what an option is called by now.
#[test]
fn whatever_the_page_asks_for_is_a_command() {
    for words in rota_lookout::web::commands::all() {
        let given: Vec<String> = words.iter().map(ToString::to_string).collect();
        let read = Asked::read(&given);
        assert!(read.is_ok(), "{}: {:?}", words.join(" "), read.err());
    }
}

/// A question is answered without a quorum; that a change is needless is not.
#[test]
fn changes_are_told_from_questions() {
    let is_change = |line: &str| crate::commands::is_change(&super::stories::words(line));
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
fn the_separator_and_the_directory_leave_other_arguments_alone() {
    for (typed, left, directory) in [
        ("-- cluster status --config d", "cluster status -- --config d", None),
        ("--config d -- cluster status", "cluster status", Some("d")),
        ("cluster init --config d", "cluster init --config d", None),
        ("cluster cib --config file", "cluster cib --config file", None),
        ("resource status --config d", "resource status --config d", None),
    ] {
        let mut args = line(typed);
        defer_separator(&mut args);
        assert_eq!(take_directory(&mut args, |path| path == "d").as_deref(), directory);
        assert_eq!(args, line(left));
    }
}
