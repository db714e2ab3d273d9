//! The tests of the module `process`.

mod orphans;
