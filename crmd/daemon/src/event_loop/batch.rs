//! The inputs that the event loop has received, and not yet processed.

use std::collections::VecDeque;

use tokio::sync::oneshot;

use crate::inputs::{LoopInput, NodeQuery};

/// Keeps inputs in their order, and holds back the [`LoopInput::Deferred`] requests.
#[derive(Default)]
pub struct Batch {
    ready: VecDeque<LoopInput>,
    deferred: VecDeque<LoopInput>,
}

impl Batch {
    /// Adds an input. A request never overtakes a deferred one.
    pub fn push(&mut self, input: LoopInput) {
        match input {
            LoopInput::Deferred(request, permit) => {
                self.deferred.push_back(LoopInput::Request(request, oneshot::channel().0, permit))
            }
            LoopInput::Request(..) => {
                self.release_deferred();
                self.ready.push_back(input);
            }
            _ => self.ready.push_back(input),
        }
    }

    /// Makes the deferred requests ready.
    pub fn release_deferred(&mut self) {
        self.ready.append(&mut self.deferred);
    }

    /// Removes the next input that is ready.
    pub fn pop(&mut self) -> Option<LoopInput> {
        self.ready.pop_front()
    }

    /// Removes the next input, if it is a query.
    pub fn pop_query(&mut self) -> Option<NodeQuery> {
        match self.pop()? {
            LoopInput::Query(query) => Some(query),
            other => {
                self.ready.push_front(other);
                None
            }
        }
    }

    /// Whether any input is ready.
    pub fn has_ready(&self) -> bool {
        !self.ready.is_empty()
    }

    /// The number of inputs, including the deferred ones.
    pub fn len(&self) -> usize {
        self.ready.len() + self.deferred.len()
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use rota_engine::ClientRequest;
    use tokio::sync::{OwnedSemaphorePermit, Semaphore};

    use super::*;

    fn permit() -> OwnedSemaphorePermit {
        Arc::new(Semaphore::new(1)).try_acquire_owned().unwrap()
    }

    fn pop_request(batch: &mut Batch) -> ClientRequest {
        let Some(LoopInput::Request(submission, ..)) = batch.pop() else {
            panic!("the next input is not a request");
        };
        *submission.request
    }

    #[test]
    fn a_deferred_request_waits_for_the_next_request_and_precedes_it() {
        let mut batch = Batch::default();
        batch.push(LoopInput::Deferred(ClientRequest::WaitIdle.into(), permit()));
        batch.push(LoopInput::Query(Box::new(|_| {})));
        assert!(batch.pop_query().is_some());
        assert!(!batch.has_ready());

        batch.push(LoopInput::Request(ClientRequest::Leave.into(), oneshot::channel().0, permit()));
        assert!(matches!(pop_request(&mut batch), ClientRequest::WaitIdle));
        assert!(matches!(pop_request(&mut batch), ClientRequest::Leave));
    }

    #[test]
    fn a_query_does_not_overtake_an_earlier_input() {
        let mut batch = Batch::default();
        batch.push(LoopInput::LogSynced);
        batch.push(LoopInput::Query(Box::new(|_| {})));
        assert!(batch.pop_query().is_none());
        assert!(matches!(batch.pop(), Some(LoopInput::LogSynced)));
        assert!(batch.pop_query().is_some());
    }
}
