//! Checks the workload `queue` (Jepsen's `total-queue`), which ignores the order of elements.

use std::iter::repeat_n;

use hashbrown::HashMap;
use quorate::consistency::{Call, QueueRequest, QueueResponse};

use super::{Summary, Workload, Workloads, listed};
use crate::context::Origin;
use crate::datum::{Data, DatumId};
use crate::queue::DrainableQueue;

/// How often one element was enqueued and dequeued.
#[derive(Default)]
struct Element {
    attempted: usize,
    acknowledged: usize,
    dequeued: usize,
}

impl Workloads for DrainableQueue {
    fn check(
        &self,
        _: Workload,
        operations: &[Call<Self>],
        _: &[Origin],
        data: &Data,
    ) -> Result<Summary, String> {
        let mut elements: HashMap<DatumId, Element> = HashMap::new();
        let (mut enqueues, mut dequeues, mut unknown_dequeues) = (0, 0, 0);
        for call in operations {
            match (&call.request.operation, &call.response) {
                (QueueRequest::Enqueue(id), response) => {
                    let element = elements.entry(*id).or_default();
                    element.attempted += 1;
                    element.acknowledged += usize::from(response.is_some());
                    enqueues += 1;
                }
                (_, Some(QueueResponse::Dequeued(Some(id)))) => {
                    elements.entry(*id).or_default().dequeued += 1;
                    dequeues += 1;
                }
                (_, response) => unknown_dequeues += usize::from(response.is_none()),
            }
        }
        let list = |times: fn(&Element) -> usize| {
            let repeated = elements.iter();
            let repeated = repeated.flat_map(|(id, element)| repeat_n(*id, times(element)));
            listed(repeated.collect(), data)
        };
        let mut summary = Summary {
            counts: vec![
                ("enqueue", enqueues),
                ("dequeue", dequeues),
                ("unknown dequeue", unknown_dequeues),
            ],
            ..Summary::default()
        };
        let lost = list(|element| element.acknowledged.saturating_sub(element.dequeued));
        summary.violation("lost", "acknowledged, but never dequeued", lost);
        let unexpected = list(|element| match element.attempted {
            0 => element.dequeued,
            _ => 0,
        });
        summary.violation("unexpected", "dequeued, but never enqueued", unexpected);
        let duplicated = list(|element| match element.attempted {
            0 => 0,
            attempted => element.dequeued.saturating_sub(attempted),
        });
        let meaning = "dequeued more often than enqueued";
        summary.allowed("duplicated", meaning, duplicated);
        Ok(summary)
    }
}
