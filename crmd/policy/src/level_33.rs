//! The rules of feature level 33, which validate parameters after their commit. They apply until an upgrade is
//! finalized, because clients of that release commit changes without validation.

pub(crate) mod rejections;
pub(crate) mod validation;
