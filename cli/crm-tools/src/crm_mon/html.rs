//! Converts the text output to HTML headings and lists.

use rota_types::xml::Escaping::{Content, DoubleQuoted};

use super::super::args::Args;

fn render_head(args: &Args) -> String {
    let header = if args.has("html-cgi") { "Content-Type: text/html\n\n" } else { "" };
    let title = Content.escape(args.value("html-title").unwrap_or("Cluster Status"));
    let link = |uri| format!("<link rel=\"stylesheet\" href=\"{}\">\n", DoubleQuoted.escape(uri));
    let link = args.value("html-stylesheet").map(link).unwrap_or_default();
    format!(
        "{header}<!DOCTYPE html>\n<html lang=\"en\">\n<head>\n<title>{title}</title>\n<meta charset=\"utf-8\">\n{link}"
    )
}

const STYLE: &str = "<style>.good { color: green }\n.bad { color: red; font-weight: bold }\n\
                     .aside { color: blue }</style>\n</head>\n<body>\n";

/// CSS classes, and the keywords that select them.
const CSS_CLASSES: &[(&str, &[&str])] = &[
    ("bad", &["FAILED", "UNCLEAN", "OFFLINE", "WITHOUT quorum", "blocked", "DISABLED", "ORPHANED"]),
    ("aside", &["standby", "maintenance", "unmanaged", "disabled", "Stopped"]),
    ("good", &["Online", "Started", "Promoted"]),
];

/// Renders the page. With `--interval` it reloads itself.
pub fn render_html(text: &str, args: &Args) -> String {
    let mut out = render_head(args);
    let interval = args.value("interval").and_then(rota_cib::value::parse_duration);
    if let Some(interval) = interval {
        let seconds = interval.as_secs().max(1);
        out.push_str(&format!("<meta http-equiv=\"refresh\" content=\"{seconds}\">\n"));
    }
    out.push_str(STYLE);
    let mut depth = 0;
    for line in text.lines().filter(|line| !line.trim().is_empty()) {
        let indent = line.len() - line.trim_start().len();
        let item = line.trim_start().strip_prefix("* ");
        let target_depth = if item.is_some() { indent.div_ceil(2) } else { 0 };
        while depth < target_depth {
            out.push_str("<ul>\n");
            depth += 1;
        }
        while depth > target_depth {
            out.push_str("</ul>\n");
            depth -= 1;
        }
        let class = CSS_CLASSES
            .iter()
            .find(|(_, keywords)| keywords.iter().any(|keyword| line.contains(keyword)));
        let class = class.map(|(class, _)| format!(" class=\"{class}\"")).unwrap_or_default();
        out.push_str(&match item {
            Some(item) => format!("<li{class}>{}</li>\n", Content.escape(item)),
            None if line.ends_with(':') => {
                format!("<h2>{}</h2>\n", Content.escape(line.trim_end_matches(':')))
            }
            None => format!("<p{class}>{}</p>\n", Content.escape(line.trim())),
        });
    }
    out.push_str(&"</ul>\n".repeat(depth));
    out.push_str("</body>\n</html>\n");
    out
}
