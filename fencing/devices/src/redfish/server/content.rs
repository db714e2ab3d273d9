//! Response bodies, including faulty ones.

use std::io;
use std::pin::Pin;
use std::task::{Context, Poll};

use hyper::body::{Body, Bytes, Frame, SizeHint};

/// A response body.
pub enum Content {
    /// A complete body.
    Whole(Bytes),
    /// A partial body, after which the connection breaks.
    BrokenOff(Bytes),
    /// The partial body is being flushed.
    Breaking,
    /// A body that never ends.
    Endless,
}

impl Body for Content {
    type Data = Bytes;
    type Error = io::Error;

    fn poll_frame(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
    ) -> Poll<Option<Result<Frame<Bytes>, io::Error>>> {
        let content = &mut *self;
        let next = match content {
            Self::Whole(bytes) if bytes.is_empty() => None,
            Self::Whole(bytes) => Some(Ok(std::mem::take(bytes))),
            Self::BrokenOff(bytes) if bytes.is_empty() => {
                // Yield, so that the partial body is flushed before the error.
                *content = Self::Breaking;
                context.waker().wake_by_ref();
                return Poll::Pending;
            }
            Self::BrokenOff(bytes) => Some(Ok(std::mem::take(bytes))),
            Self::Breaking => Some(Err(io::Error::other("broken off"))),
            Self::Endless => Some(Ok(Bytes::from_static(&[b' '; 4096]))),
        };
        Poll::Ready(next.map(|bytes| bytes.map(Frame::data)))
    }

    fn is_end_stream(&self) -> bool {
        matches!(self, Self::Whole(bytes) if bytes.is_empty())
    }

    fn size_hint(&self) -> SizeHint {
        match self {
            Self::Whole(bytes) => SizeHint::with_exact(bytes.len() as u64),
            Self::BrokenOff(_) | Self::Breaking | Self::Endless => SizeHint::default(),
        }
    }
}
