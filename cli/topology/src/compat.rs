//! Recognizes the files that earlier releases generated.

pub(crate) fn is_from_earlier_release(text: &str) -> bool {
    text.starts_with("# Made by 'rota topology generate'.\n")
}
