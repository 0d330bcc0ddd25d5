//! The service without owners or quotas, for long random walks. It has all features at once, and
//! its clients work until stabilisation. Its states and its history have a bounded size.
//!
//! | module | job |
//! | --- | --- |
//! | `conditions`, `drawn` | draw the size, the limits and the faults from a seed |
//! | `chores` | lets servers compact their logs, transfer leadership and change the members |
//! | `events` | shows that each feature takes effect |
//! | `responses` | checks which responses a leader counts |
//! | `recent`, `order` | keep the recent history, and check linearizability in linear time |

use quorate_actors::adapter::Code;

use super::state::Timer;
use super::{Check, LogInvariants, Scenario, ScenarioError, Versioned, Workload};

pub mod chores;
pub mod conditions;
mod drawn;
pub mod events;
mod order;
pub mod recent;
mod responses;

pub use drawn::draw;
use events::Event;
use recent::Recent;

/// The counter of the operations that return during faults. Each other counter is 1 in a walk that
/// has its event, and otherwise 0.
pub const OPERATIONS: &str = "operations";

/// Builds the service of a `scenario` from [`draw`], which only random walks can check.
///
/// # Errors
///
/// If the scenario is invalid.
pub fn for_walks<L: LogInvariants<Machine = Versioned>>(
    scenario: &Scenario,
    code: &Code<L, L::Rules>,
) -> Result<Check<L, Recent<L>>, ScenarioError> {
    let workload = Workload::new((1..=u8::MAX).collect(), vec![()]);
    let (check, _) = super::with_invariants::<L, Recent<L>>(scenario, &workload, code)?;
    let mut check = responses::add_properties(check, scenario)
        .ignore_network()
        .counting(OPERATIONS, |history| history.operations);
    for (event, name) in Event::NAMES {
        if event != Event::NewVoters || L::CHANGES_MEMBERS {
            check = check.counting(name, move |history| history.has(event).into());
        }
    }

    let mut check = check
        .partial_synchrony()
        .postpone("the last operations", |timer| {
            matches!(timer, Timer::Finish | Timer::LastRetry)
        });
    check = super::add_disks(check, scenario);
    check = super::liveness::add_goals(check, scenario);
    if let Some(deaf) = scenario.walk.and_then(|it| it.deaf) {
        check = check.deaf(usize::from(deaf) - 1).links_replace_crashes();
    }
    Ok(check)
}
