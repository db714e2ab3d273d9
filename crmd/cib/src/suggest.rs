//! Suggests corrections for misspelled names.

/// The name closest to `word`, if at most a third of the letters differ. Case is ignored, and the first name wins a
/// tie.
pub fn closest_match<'n>(word: &str, names: impl IntoIterator<Item = &'n str>) -> Option<&'n str> {
    let length = word.chars().count();
    // A one-letter word gets no correction.
    let limit = (length / 3).clamp(1, 4).min(length.saturating_sub(1));
    let word = word.to_ascii_lowercase();
    let best = names
        .into_iter()
        .filter(|name| name.chars().count().abs_diff(length) <= limit)
        .map(|name| (strsim::osa_distance(&word, &name.to_ascii_lowercase()), name))
        .min_by_key(|(distance, _)| *distance)?;
    (best.0 <= limit).then_some(best.1)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_close_names_are_suggested() {
        let names = ["stonith-enabled", "stonith-action", "maintenance-mode"];
        assert_eq!(closest_match("stonith-enabeld", names), Some("stonith-enabled"));
        assert_eq!(closest_match("Maintenance-Mode", names), Some("maintenance-mode"));
        assert_eq!(closest_match("maintenance", names), None);
        assert_eq!(closest_match("vip", ["web", "vpi"]), Some("vpi"));
        assert_eq!(closest_match("x", []), None);
    }
}
