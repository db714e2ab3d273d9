//! Size limits for XML documents.

/// Bytes of one document. The largest we have measured, with 340,000 operation records, has 169 MB.
pub const DOCUMENT_BYTES_MAX: usize = 1 << 30;

/// Maximum nesting depth, which protects the stack. The schema needs 9 levels, and nested rules a few more.
pub const DEPTH_MAX: usize = 64;

/// Attributes of one element. The richest element of the schema has 26.
pub const ATTRIBUTES_MAX: usize = 128;
