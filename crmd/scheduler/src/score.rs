//! Score arithmetic on plain integers, for tables with millions of entries. Sums saturate, and -INFINITY wins.

/// The score INFINITY.
pub(crate) const INF: i32 = 1_000_000;

/// Sum of two scores ("Pacemaker Explained", "Scores").
pub(crate) fn sum(a: i32, b: i32) -> i32 {
    if a <= -INF || b <= -INF {
        -INF
    } else if a >= INF || b >= INF {
        INF
    } else {
        (a + b).clamp(-INF, INF)
    }
}

/// Leniently parses an option or attribute value as a score.
pub(crate) fn parse(text: &str) -> Option<i32> {
    rota_cib::value::lenient_score(text).map(rota_cib::Score::value)
}

/// Formats a score, spelling out INFINITY.
pub(crate) fn format_score(score: i32) -> String {
    match score {
        s if s >= INF => String::from("INFINITY"),
        s if s <= -INF => String::from("-INFINITY"),
        s => s.to_string(),
    }
}
