//! What every part of a search by rounds needs to know about the check.

use super::results::Results;
use crate::properties::End;
use crate::search::actors::phases::Publish;
use crate::search::actors::plan::Plan;
use crate::search::component_search::Mask;
use crate::search::monitor::Monitor;

#[derive(Clone, Copy)]
pub struct Context<'a> {
    pub plan: &'a Plan,
    pub monitor: &'a Monitor<'a>,
    pub publish: Publish<'a>,
}

impl Context<'_> {
    /// The context of an auxiliary search, whose results are not those of the check.
    pub fn unpublished(self) -> Self {
        Self {
            publish: None,
            ..self
        }
    }

    pub fn publish(&self, results: &Results) {
        if let Some(publish) = self.publish {
            publish(results.searched(End::Interrupted, self.monitor));
        }
    }

    /// The properties whose first suspect stops the search of a round. A bug can make the round
    /// huge, so its run is worth looking for at once.
    pub fn urgent(&self) -> Mask {
        self.plan.safety | self.plan.ending
    }

    /// Whether the user wants the search to stop once these properties have runs.
    pub fn is_ended_by(&self, witnessed: Mask) -> bool {
        self.plan.is_ended_by(witnessed, self.monitor.settings)
    }
}
