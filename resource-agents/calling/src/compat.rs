//! Items that only earlier releases used. New code must not use them.

pub use strsim::levenshtein as distance;
