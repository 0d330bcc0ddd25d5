//! Takes random walks through a model. For Raft and Multi-Paxos, each seed also draws its own
//! service with clients.

use std::collections::BTreeMap;
use std::sync::Mutex;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Instant;

use quorate_checker::check::AnyModel;
use quorate_checker::entry::{MutantSummary, UsageError};
use quorate_checker::report::{Outcome, Report, Seeds};
use quorate_checker::{Progress, Settings, Walks};
use serde_json::{Value, json};

use super::tally::Tally;
use super::{INSTANCE, Model};
use crate::mutants::{Code, Mutant, walks};
use crate::service::{self, LogInvariants, Versioned};

/// A series of walks.
#[derive(Clone, Debug)]
pub struct Simulation {
    /// Of a log's flags, only `--mutant` applies.
    pub model: Model,
    /// A log's number of voters, unless each seed draws it.
    pub servers: Option<u8>,
    /// Each further walk takes the next seed.
    pub first_seed: u64,
    /// The number of walks, and the most steps with faults in each.
    pub walks: Walks,
}

/// A model with its properties and its size.
#[expect(missing_debug_implementations, reason = "`AnyModel` lacks it")]
pub struct Instance {
    /// The model and its properties.
    pub check: Box<dyn AnyModel>,
    /// A JSON object.
    pub parameters: Value,
}

/// The sum of the first walks, and the later reports that wait for an earlier one.
struct Ordered {
    tally: Tally,
    early: BTreeMap<u64, Report>,
}

impl Model {
    /// Whether this is Raft or Multi-Paxos.
    pub fn is_log(&self) -> bool {
        self.log().is_some()
    }

    /// The planted bugs that only `simulate` accepts.
    pub fn walked_mutants(&self) -> Vec<MutantSummary> {
        match self {
            Self::TwoPhaseCommit(_) | Self::Paxos(_) => Vec::new(),
            Self::Raft(_) => self.summaries(&walks::raft()),
            Self::MultiPaxos(_) => self.summaries(&walks::multi_paxos()),
        }
    }
}

impl Simulation {
    /// The default for the most steps with faults in one walk.
    pub const STEPS: u32 = 1500;
    /// The number of walks that the default run takes through each log.
    pub const SEEDS: u64 = 80;
    /// The summary demands each witness of this many walks, so that none depends on a lucky seed.
    pub const WITNESSES: u64 = 3;

    /// The walks of a log's row in the summary.
    pub fn of_summary(model: Model) -> Self {
        Self {
            model,
            servers: None,
            first_seed: 0,
            walks: Walks {
                count: Self::SEEDS,
                steps: Self::STEPS as usize,
            },
        }
    }

    /// The model through which the walk with this seed goes.
    ///
    /// # Errors
    ///
    /// If the mutant or the number of servers is invalid.
    pub fn instance(&self, seed: u64) -> Result<Instance, UsageError> {
        match &self.model {
            Model::Raft(_) => self.service(seed, walks::all_of_raft()),
            Model::MultiPaxos(_) => self.service(seed, walks::all_of_multi_paxos()),
            model => Ok(Instance {
                check: model.check()?,
                parameters: model.parameters(),
            }),
        }
    }

    fn service<L: LogInvariants<Machine = Versioned>>(
        &self,
        seed: u64,
        mutants: Vec<Mutant<L, L::Rules>>,
    ) -> Result<Instance, UsageError>
    where
        Code<L, L::Rules>: Default,
    {
        let mut code = self.model.code_without_mutant();
        if let Some(MutantSummary { mutant: name, .. }) = self.model.mutant()? {
            let Some(mutant) = mutants.into_iter().find(|it| it.name == name) else {
                return Err(UsageError(format!(
                    "the mutant {name} needs delays: use `sample`"
                )));
            };
            code = mutant.code;
        }
        let (scenario, check) = service::for_walks(seed, self.servers, &code)
            .map_err(|error| UsageError(error.to_string()))?;
        // A walk does not have the scenario's other bounds.
        let all = json!(scenario);
        let mut parameters = all["walk"].clone();
        for name in [
            "servers",
            "scripts",
            "tail",
            "next_voters",
            "heartbeat_milliseconds",
        ] {
            parameters[name] = all[name].clone();
        }
        Ok(Instance {
            check: Box::new(check),
            parameters,
        })
    }

    /// Walks until a violation, the last seed or a limit of `settings`. Apart from those limits, the
    /// result does not depend on the threads. `on_violation` gets the seed of a log's walk before
    /// that walk is shrunk.
    ///
    /// # Errors
    ///
    /// See [`Self::instance`].
    pub fn run(
        &self,
        settings: &Settings<'_>,
        on_violation: &(dyn Fn(u64) + Sync),
    ) -> Result<Tally, UsageError> {
        let begun = Instant::now();
        let first = self.instance(self.first_seed)?;
        let mut tally = Tally::new(self.first_seed);
        if self.model.is_log() {
            tally = self.walk_services(settings, on_violation);
        } else {
            let settings = Settings {
                walks: Some(self.walks),
                first_seed: self.first_seed,
                ..*settings
            };
            let report = self.report(first, &settings);
            let taken = report.seeds.map_or(0, Seeds::count);
            tally.add(report, taken);
        }
        tally.seconds = begun.elapsed().as_secs_f64();
        Ok(tally)
    }

    fn report(&self, instance: Instance, settings: &Settings<'_>) -> Report {
        let named = (
            self.model.names().report,
            INSTANCE.to_owned(),
            instance.parameters,
        );
        instance.check.check_instance(named, settings)
    }

    fn walk_services(&self, settings: &Settings<'_>, on_violation: &(dyn Fn(u64) + Sync)) -> Tally {
        let begun = Instant::now();
        let next = AtomicU64::new(0);
        let end = AtomicU64::new(self.walks.count);
        let ordered = Mutex::new(Ordered {
            tally: Tally::new(self.first_seed),
            early: BTreeMap::new(),
        });
        let work = || loop {
            let number = next.fetch_add(1, Ordering::Relaxed);
            let time_max = settings
                .time_max
                .map(|it| it.saturating_sub(begun.elapsed()));

            if number >= end.load(Ordering::Relaxed)
                || settings.is_interrupted()
                || time_max.is_some_and(|it| it.is_zero())
            {
                return;
            }
            let seed = self.first_seed + number;
            let end_here = || {
                if end.fetch_min(number, Ordering::Relaxed) > number {
                    on_violation(seed);
                }
            };
            let report = self.walk_service(
                seed,
                Settings {
                    time_max,
                    ..*settings
                },
                &end_here,
            );
            if report.outcome() == Outcome::NotAsExpected {
                end_here();
            }
            let mut ordered = ordered.lock().expect("no thread has panicked");
            ordered.add(number, report);
            if let Some(report_progress) = settings.progress {
                report_progress(&Progress {
                    elapsed: begun.elapsed(),
                    ..ordered.tally.progress
                });
            }
        };
        std::thread::scope(|scope| {
            for _ in 1..self.walks.count.min(settings.threads as u64) {
                scope.spawn(work);
            }
            work();
        });
        ordered.into_inner().expect("no thread has panicked").tally
    }

    fn walk_service(
        &self,
        seed: u64,
        settings: Settings<'_>,
        on_violation: &(dyn Fn() + Sync),
    ) -> Report {
        let note_phase = |phase: &str| {
            if phase.starts_with("shrinking") {
                on_violation();
            }
        };
        let settings = Settings {
            walks: Some(Walks {
                count: 1,
                ..self.walks
            }),
            threads: 1,
            progress: None,
            first_seed: seed,
            phases: Some(&note_phase),
            ..settings
        };
        self.report(
            self.instance(seed)
                .expect("the first seed's instance is valid"),
            &settings,
        )
    }
}

impl Ordered {
    fn add(&mut self, number: u64, report: Report) {
        self.early.insert(number, report);
        while self.tally.violation.is_none()
            && let Some(report) = self.early.remove(&self.tally.walks)
        {
            self.tally.add(report, 1);
        }
    }
}
