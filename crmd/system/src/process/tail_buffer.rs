//! A bounded buffer for process output.

use std::collections::VecDeque;

/// The last bytes of a stream, never more than its limit.
#[derive(Debug)]
pub(crate) struct TailBuffer {
    bytes: VecDeque<u8>,
    limit: usize,
}

impl TailBuffer {
    pub(crate) fn new(limit: usize) -> Self {
        Self { bytes: VecDeque::new(), limit }
    }

    pub(crate) fn push(&mut self, new: &[u8]) {
        let new = &new[new.len().saturating_sub(self.limit)..];
        let excess = (self.bytes.len() + new.len()).saturating_sub(self.limit);
        self.bytes.drain(..excess);
        self.bytes.extend(new);
    }

    /// The text; bytes that are not UTF-8 are replaced.
    pub(crate) fn into_text(self) -> String {
        let bytes: Vec<u8> = self.bytes.into();
        match String::from_utf8(bytes) {
            Ok(text) => text,
            Err(error) => String::from_utf8_lossy(error.as_bytes()).into_owned(),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_tail_buffer_keeps_only_the_last_bytes() {
        let mut tail = TailBuffer::new(5);
        tail.push(b"abc");
        tail.push(b"defg");
        tail.push(b"");
        assert_eq!(tail.into_text(), "cdefg");
        let mut tail = TailBuffer::new(3);
        tail.push(b"a long line at once");
        assert_eq!(tail.into_text(), "nce");
    }

    #[test]
    fn invalid_utf8_is_replaced() {
        let mut tail = TailBuffer::new(10);
        tail.push(&[b'a', 0xff, b'b']);
        assert_eq!(tail.into_text(), "a\u{fffd}b");
    }
}
