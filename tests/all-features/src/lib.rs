//! Enables every dependency feature that the workspace uses.
//!
//! Cargo unifies features among the selected packages only, so testing one crate would compile its dependencies again
//! with fewer features. `./check --crate` selects this package too. It has no tests, so Cargo resolves its
//! dev-dependencies but compiles none of them for it, and no other build is affected.
