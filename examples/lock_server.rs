//! A model of your own, on the checker's command line: a server that grants a lock to one
//! client at a time.
//!
//! `cargo run --release -p quorate-checker --example lock-server` checks it; `-- mutants` looks for its bugs, `-- explore
//! lock-server` serves it in the Explorer, `-- check lock-server --clients 5` checks it with more clients.

use std::process::ExitCode;

use clap::{Args, ValueEnum};
use quorate_checker::check::{AnyModel, any_model};
use quorate_checker::cli::CommandLine;
use quorate_checker::entry::{Family, MutantSummary, UsageError};
use quorate_checker::instances::Instance;
use quorate_checker::presentation::{Headline, Presentation};
use quorate_checker::stateright::Model;
use quorate_checker::{Claimed, Condition, Fairness, Property};
use serde::Serialize;

/// The parameters of an instance, each a flag on the command line.
#[derive(Args, Clone, Copy, Debug, Serialize)]
struct Parameters {
    /// Number of clients
    #[arg(long, value_name = "COUNT")]
    clients: usize,
    /// The correct server, or one with a bug
    #[arg(long)]
    server: Server,
}

/// The server, right or with a bug. Each bug is a mutant by the same name, which the claims below must find.
#[derive(Clone, Copy, Debug, Eq, PartialEq, Serialize, ValueEnum)]
#[serde(rename_all = "kebab-case")]
enum Server {
    Right,
    LendsTwice,
    ServesTheLast,
}

/// The clients that have the lock, and those that wait for it in the order of their requests.
#[derive(Clone, Debug, Default, Eq, Hash, PartialEq)]
struct State {
    holders: Vec<usize>,
    waiting: Vec<usize>,
}

#[derive(Clone, Copy, Debug, PartialEq)]
enum Action {
    Ask(usize),
    Grant,
    GiveBack(usize),
}

impl Model for Parameters {
    type State = State;
    type Action = Action;

    fn init_states(&self) -> Vec<State> {
        vec![State::default()]
    }

    fn actions(&self, state: &State, actions: &mut Vec<Action>) {
        let is_idle = |client: &usize| {
            ![&state.holders, &state.waiting]
                .iter()
                .any(|list| list.contains(client))
        };
        actions.extend((0..self.clients).filter(is_idle).map(Action::Ask));
        if state.holders.is_empty() || self.server == Server::LendsTwice {
            actions.push(Action::Grant);
        }
        actions.extend(state.holders.iter().copied().map(Action::GiveBack));
    }

    fn next_state(&self, state: &State, action: Action) -> Option<State> {
        let mut next = state.clone();
        match action {
            Action::Ask(client) => next.waiting.push(client),
            Action::Grant if next.waiting.is_empty() => return None,
            Action::Grant => {
                let place = match self.server {
                    Server::ServesTheLast => next.waiting.len() - 1,
                    Server::Right | Server::LendsTwice => 0,
                };
                next.holders.push(next.waiting.remove(place));
            }
            Action::GiveBack(client) => next.holders.retain(|holder| *holder != client),
        }
        Some(next)
    }
}

const ONE_HOLDER: &str = "mutual exclusion: at most one client has the lock";
const GETS_IT: &str = "no starvation: each client that waits gets the lock";

fn claimed(parameters: Parameters) -> Claimed<Parameters> {
    let clients = parameters.clients;
    // For each client by itself: somebody gets the lock again and again, whatever becomes of the others.
    let waits = |_: &Parameters, state: &State, client| state.waiting.contains(&client);
    let has_it = |_: &Parameters, state: &State, client| state.holders.contains(&client);
    Claimed {
        model: parameters,
        properties: vec![
            Property::holds(
                ONE_HOLDER,
                Condition::always(|_, state: &State| state.holders.len() <= 1),
            ),
            Property::holds(GETS_IT, Condition::leads_to(clients, waits, has_it)),
            Property::holds(
                "all others wait",
                Condition::sometimes(move |_, state: &State| state.waiting.len() == clients - 1),
            ),
        ],
        // Nobody has to ask. But the server does not put off a grant for ever, nor a client to give the lock back.
        fairness: vec![
            Fairness::weak("the server", |_, action| {
                (*action == Action::Grant).then_some(0)
            }),
            Fairness::weak(
                "each client's return of the lock",
                |_, action| match action {
                    Action::GiveBack(client) => Some(*client as u64),
                    _ => None,
                },
            ),
        ],
    }
}

struct Locks;

impl Family for Locks {
    type Parameters = Parameters;
    const NAME: &'static str = "lock-server";
    const SUMMARY: &'static str = "a server that grants a lock to one client at a time";

    fn presentation() -> Presentation {
        let mut presentation = Presentation::default();
        presentation.headlines = vec![
            Headline::holds(ONE_HOLDER, "mutual exclusion"),
            Headline::holds(GETS_IT, "no client starves"),
        ];
        presentation
    }

    fn instances() -> Vec<Instance<Parameters>> {
        vec![Instance::new(
            "default",
            "three clients",
            Parameters {
                clients: 3,
                server: Server::Right,
            },
        )]
    }

    fn validate(parameters: &Parameters) -> Result<(), String> {
        match parameters.clients {
            0 => Err("--clients must be at least 1".into()),
            _ => Ok(()),
        }
    }

    fn model(&parameters: &Parameters) -> Box<dyn AnyModel> {
        any_model(move || claimed(parameters))
    }

    fn mutants() -> Vec<MutantSummary> {
        let mutant = |mutant, summary, breaks| MutantSummary {
            model: Self::NAME,
            mutant,
            summary,
            breaks,
            instance: "default",
        };
        vec![
            mutant(
                "lends-twice",
                "grants the lock while another client holds it",
                ONE_HOLDER,
            ),
            mutant(
                "serves-the-last",
                "grants the lock to the most recent requester",
                GETS_IT,
            ),
        ]
    }

    fn mutant(parameters: &Parameters, name: &str) -> Result<Box<dyn AnyModel>, UsageError> {
        let server = Server::from_str(name, false).expect("it is one of the mutants");
        Ok(Self::model(&Parameters {
            server,
            ..*parameters
        }))
    }
}

pub(crate) const LINE: CommandLine = CommandLine {
    name: "lock-server",
    about: "Model-checks a lock server",
    version: env!("CARGO_PKG_VERSION"),
    models: &[&Locks],
    commands: &[],
};

fn main() -> ExitCode {
    LINE.run(std::env::args_os())
}
