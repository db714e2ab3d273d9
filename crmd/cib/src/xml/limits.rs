//! Size limits for XML documents.

/// The maximum document size in bytes. For scale, a CIB with 340,000 operation records measured 169 MB.
pub const DOCUMENT_BYTES_MAX: usize = 1 << 30;

/// Maximum nesting depth, which protects the stack. The schema needs 9 levels, and nested rules a few more.
pub const DEPTH_MAX: usize = 64;

/// The maximum number of attributes per element. No element in the schema has more than 26.
pub const ATTRIBUTES_MAX: usize = 128;
