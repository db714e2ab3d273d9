//! The manual page.

use clap::Command;
use clap_mangen::Man;
use clap_mangen::roff::{Roff, bold, roman};

const ENVIRONMENT: [(&str, &str); 5] = [
    ("ROTA_SOCKET", "The daemon's socket (default: /run/rota/rota.sock)."),
    ("ROTA_CONFIG", "This host's settings directory (default: /etc/rota)."),
    ("ROTA_RSH", "The program that runs commands on other hosts (default: ssh)."),
    ("CIB_file", "A CIB file to work on, as with -f."),
    ("CIB_user", "The user whose ACLs apply to a command that root runs."),
];

const EXIT_STATUS: [(&str, &str); 8] = [
    ("0", "Success."),
    ("1", "The command was refused, or the result after --wait is not as requested."),
    ("2", "The answer of 'rota status query' is no."),
    ("64", "Invalid usage."),
    ("74", "A file could not be read or written."),
    ("102", "The daemon did not answer."),
    ("106", "This node has no quorum."),
    ("124", "The command timed out."),
];

/// Renders one manual page for the whole command tree, in roff format.
pub fn render_man_page(mut tree: Command) -> std::io::Result<String> {
    tree.build();
    let (man, mut page) = (Man::new(tree.clone()).section("8"), Vec::new());
    man.render_title(&mut page)?;
    man.render_name_section(&mut page)?;
    man.render_synopsis_section(&mut page)?;
    man.render_options_section(&mut page)?;
    let mut roff = Roff::new();
    for area in tree.get_subcommands() {
        roff.control("SH", [area.get_name().to_uppercase().as_str()]);
        write_command(area, &mut roff);
    }
    for (title, entries) in [("ENVIRONMENT", &ENVIRONMENT[..]), ("EXIT STATUS", &EXIT_STATUS)] {
        roff.control("SH", [title]);
        entries.iter().for_each(|(term, text)| write_definition(term, text, &mut roff));
    }
    Ok(String::from_utf8_lossy(&page).into_owned() + &roff.to_roff().replace('…', "..."))
}

fn write_command(command: &Command, roff: &mut Roff) {
    let usage = command.clone().render_usage().to_string();
    for (at, form) in usage.trim_start_matches("Usage:").lines().enumerate() {
        roff.control(if at == 0 { "TP" } else { "TQ" }, []).text([bold(form.trim())]);
    }
    let text = [command.get_about(), command.get_after_help()].into_iter().flatten();
    for line in text.map(ToString::to_string).collect::<Vec<_>>().join(".\n").lines() {
        roff.text([roman(line)]).control("br", []);
    }
    roff.control("RS", []);
    for option in command.get_arguments().filter(|arg| !arg.is_hide_set() && arg.get_id() != "help")
    {
        write_definition(
            &option.to_string(),
            &option.get_help().map(ToString::to_string).unwrap_or_default(),
            roff,
        );
    }
    roff.control("RE", []);
    command.get_subcommands().for_each(|inner| write_command(inner, roff));
}

fn write_definition(term: &str, text: &str, roff: &mut Roff) {
    roff.control("TP", []).text([bold(term)]).text([roman(text)]);
}
