//! The ledger in a `System`, which checks that it refines the abstract two-phase commit.

use std::collections::BTreeSet;

use quorate::atomic_commit::COORDINATOR;
use quorate::ledger::{Change, Output, Request, Ticket};
use quorate::protocol::{ProcessId, Protocol};
use quorate::two_phase_commit::TwoPhaseCommit;
use quorate_checker::check::AnyModel;
use quorate_checker::shown::Fact;
use quorate_system::entry::in_system;
use quorate_system::refinement::refine;
use quorate_system::{Application, Environment, NetworkKind, Process, System, Timers};

use super::history::{History, transfers};
use super::names::AGREEMENT;
use super::parameters::Parameters;
use super::shown;
use crate::presentation::Title;
use crate::property;
use crate::replication::scenario;

mod abstraction;

use abstraction::LedgerMapping;

pub(super) const TITLES: &[Title] =
    &[Title::of("refinement").title("Refinement: every step follows the abstract protocol")];

type Ledger = super::Ledger<TwoPhaseCommit>;

/// The clients, which request each transfer once.
#[derive(Clone, Debug)]
struct Clients(Vec<Vec<Change>>);

#[derive(Clone, Debug, Default, Eq, Hash, PartialEq)]
struct View {
    requested: BTreeSet<Ticket>,
    history: History,
}

impl Application<Ledger> for Clients {
    type View = View;

    fn facts(
        &self,
        ledger: &Ledger,
        _: &Process<Ledger>,
        state: &<Ledger as Protocol>::State,
    ) -> Vec<Fact> {
        shown::facts(ledger, state)
    }

    fn initial(&self) -> View {
        View::default()
    }

    fn requests(&self, view: &View, requests: &mut Vec<(ProcessId, Request)>) {
        for (ticket, changes) in (0..).zip(self.0.clone()) {
            if !view.requested.contains(&ticket) {
                requests.push((COORDINATOR, Request::Transfer { ticket, changes }));
            }
        }
    }

    fn submitted(&self, view: &View, _: ProcessId, request: &Request) -> Option<View> {
        let (Request::Transfer { ticket, .. } | Request::Balance { ticket, .. }) = request;
        let mut next = view.clone();
        next.requested.insert(*ticket);
        Some(next)
    }

    fn told(&self, view: &View, process: ProcessId, output: &Output) -> Option<View> {
        Some(View {
            requested: view.requested.clone(),
            history: view.history.with_output(process.index().into(), output),
        })
    }
}

/// One process may crash. With accurate timers, the links are FIFO.
pub(super) fn check(size: &Parameters, ledger: Ledger) -> Box<dyn AnyModel> {
    let mut environment = Environment {
        crashes: size.restarts.into(),
        ..Environment::default()
    };
    if size.timers == scenario::Timers::Accurate {
        (environment.network, environment.timers) = (NetworkKind::Fifo, Timers::Accurate);
    }
    let size = size.clone();
    in_system(move || {
        let clients = Clients(transfers(size.transfers, size.subsets));
        let system = System::new(ledger.clone(), clients, environment.clone());
        let agreement = property::every_view(AGREEMENT, |_, view: &View| view.history.agreement());
        let mut checked = property::claimed(system, vec![agreement], Vec::new());
        refine(&mut checked, Box::new(LedgerMapping::new(&size)));
        checked
    })
}
