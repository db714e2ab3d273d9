//! Response bodies, including faulty ones.

use std::io;
use std::pin::Pin;
use std::task::{Context, Poll};

use hyper::body::{Body, Bytes, Frame, SizeHint};

/// A response body.
pub enum ResponseBody {
    /// A complete body.
    Complete(Bytes),
    /// A partial body, after which the connection breaks.
    Truncated(Bytes),
    /// The partial body is being flushed.
    Aborting,
    /// A body that never ends.
    Endless,
}

impl Body for ResponseBody {
    type Data = Bytes;
    type Error = io::Error;

    fn poll_frame(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
    ) -> Poll<Option<Result<Frame<Bytes>, io::Error>>> {
        let content = &mut *self;
        let next = match content {
            Self::Complete(bytes) if bytes.is_empty() => None,
            Self::Complete(bytes) => Some(Ok(std::mem::take(bytes))),
            Self::Truncated(bytes) if bytes.is_empty() => {
                // Yield, so that the partial body is flushed before the error.
                *content = Self::Aborting;
                context.waker().wake_by_ref();
                return Poll::Pending;
            }
            Self::Truncated(bytes) => Some(Ok(std::mem::take(bytes))),
            Self::Aborting => Some(Err(io::Error::other("broken off"))),
            Self::Endless => Some(Ok(Bytes::from_static(&[b' '; 4096]))),
        };
        Poll::Ready(next.map(|bytes| bytes.map(Frame::data)))
    }

    fn is_end_stream(&self) -> bool {
        matches!(self, Self::Complete(bytes) if bytes.is_empty())
    }

    fn size_hint(&self) -> SizeHint {
        match self {
            Self::Complete(bytes) => SizeHint::with_exact(bytes.len() as u64),
            Self::Truncated(_) | Self::Aborting | Self::Endless => SizeHint::default(),
        }
    }
}
