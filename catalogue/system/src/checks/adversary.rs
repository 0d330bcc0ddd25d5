//! Demonstrates the CAP theorem: partitions the network, writes on one side and reads on the other.
//!
//! The reader cannot know whether the write happened, so either a client waits forever or the read
//! is stale (S. Gilbert, N. Lynch: *Brewer's Conjecture and the Feasibility of Consistent,
//! Available, Partition-tolerant Web Services*, SIGACT News 33(2), 2002, Theorem 1). This module
//! does not prove the theorem. It finds which guarantee a protocol gives up, for each choice of
//! partition, writer and reader. For a stale read, it also confirms that the reader's side cannot
//! distinguish the run from one without the write.

use itertools::Itertools;
use quorate::protocol::{ProcessId, ProcessSet, Protocol};
use quorate_checker::quotient::{Quotient, Representative};
use quorate_checker::report::RunReport;
use quorate_checker::{Claimed, Condition, End, Property, Run, Settings, Verdict, explore};
use stateright::Model;

use super::subject::Typed;
use crate::environment::cuts::cuts;
use crate::environment::{Environment, NetworkKind, Timers};
use crate::ids::model::{IdModel, IdState, Subject, claimed, describe_turns};
use crate::ids::state::{VIEW, parts};
use crate::ids::{self, Id, Scratch};
use crate::model::{Application, System, SystemState};
use crate::processes::Action;

/// The kind of a client request.
#[derive(Clone, Copy, Debug, Eq, Hash, PartialEq)]
pub enum Access {
    /// A write.
    Write,
    /// A read.
    Read,
}

/// The response to a client.
#[derive(Clone, Copy, Debug, Eq, Hash, PartialEq)]
pub enum Answer {
    /// The write has taken effect.
    Written,
    /// The read returned the initial value.
    Initial,
    /// The read returned a value other than the initial one.
    Other,
    /// An error, refusal, redirection or unknown outcome. The request counts as never answered.
    Refused,
}

/// The interface through which the adversary uses a protocol.
pub trait Served<P: Protocol>: Clone + Send + Sync + 'static {
    /// Builds a request. All requests must address the same object.
    fn request(&self, access: Access) -> P::Request;

    /// Interprets `output` as a response to `access`. Returns `None` for an unrelated output.
    fn answer(&self, access: Access, output: &P::Output) -> Option<Answer>;

    /// Whether the processes are ready to serve requests. The partition begins at that point.
    fn are_ready(&self, processes: &[&P::State]) -> bool;

    /// Renumbers ballots or terms canonically, for [`Quotient`]. The default changes nothing.
    fn canonical(
        &self,
        _system: &System<P, Adversary<Self>>,
        state: &SystemState<P, Adversary<Self>>,
    ) -> SystemState<P, Adversary<Self>>
    where
        P: 'static,
    {
        state.clone()
    }
}

/// The clients: one writes, and then another one reads.
#[derive(Clone, Debug)]
pub struct Adversary<S> {
    served: S,
    writer: ProcessId,
    reader: ProcessId,
}

/// The status of a request.
#[derive(Clone, Copy, Debug, Eq, Hash, PartialEq)]
pub enum Progress {
    /// The request has not been submitted yet.
    Due,
    /// The request is never submitted in this run.
    Omitted,
    /// The request awaits a response.
    Waits,
    /// The request has received this response.
    Answered(Answer),
}

/// The status of the write and of the read.
#[derive(Clone, Copy, Debug, Eq, Hash, PartialEq)]
pub struct Asked {
    /// The write.
    pub write: Progress,
    /// The read.
    pub read: Progress,
}

impl<P: Protocol + 'static, S: Served<P>> Application<P> for Adversary<S> {
    type View = Asked;

    fn initial(&self) -> Asked {
        Asked {
            write: Progress::Due,
            read: Progress::Due,
        }
    }

    fn initials(&self) -> Vec<Asked> {
        let without = Asked {
            write: Progress::Omitted,
            read: Progress::Due,
        };
        vec![Application::<P>::initial(self), without]
    }

    fn requests(&self, asked: &Asked, requests: &mut Vec<(ProcessId, P::Request)>) {
        match (asked.write, asked.read) {
            (Progress::Due, _) => requests.push((self.writer, self.served.request(Access::Write))),
            (Progress::Omitted | Progress::Answered(Answer::Written), Progress::Due) => {
                requests.push((self.reader, self.served.request(Access::Read)));
            }
            _ => {}
        }
    }

    fn may_withhold(&self, _: ProcessId, _: &P::State, _: &P::Timer) -> bool {
        false
    }

    fn submitted(&self, asked: &Asked, process: ProcessId, _: &P::Request) -> Option<Asked> {
        Some(self.noted(*asked, process, Progress::Waits))
    }

    fn told(&self, asked: &Asked, process: ProcessId, output: &P::Output) -> Option<Asked> {
        let (access, progress) = match process == self.writer {
            true => (Access::Write, asked.write),
            false => (Access::Read, asked.read),
        };
        let answer = self.served.answer(access, output)?;
        let waits = progress == Progress::Waits;
        waits.then(|| self.noted(*asked, process, Progress::Answered(answer)))
    }
}

impl<S> Adversary<S> {
    fn noted(&self, asked: Asked, process: ProcessId, progress: Progress) -> Asked {
        match process == self.writer {
            true => Asked {
                write: progress,
                ..asked
            },
            false => Asked {
                read: progress,
                ..asked
            },
        }
    }
}

/// The guarantee that a protocol gives up during a partition.
#[derive(Clone, Copy, Debug, Eq, Ord, PartialEq, PartialOrd)]
pub enum GivenUp {
    /// The writer or the reader waits forever.
    Availability,
    /// A read misses a write that completed before it.
    Linearizability,
}

/// The result of one experiment: the network partitions, a client writes on one side, and another
/// client reads on the other side.
#[derive(Clone, Debug)]
pub struct Attack {
    /// The process that receives the write.
    pub writer: ProcessId,
    /// The process that receives the read.
    pub reader: ProcessId,
    /// The processes that the partition separates from process 0.
    pub cut: ProcessSet,
    /// The violated guarantee and a counterexample, or `None` if no violation was found.
    pub given_up: Option<(GivenUp, RunReport)>,
    /// Whether the search finished within its limits.
    pub is_decided: bool,
}

/// Finds out whether the protocol gives up availability or linearizability during a partition.
/// Checks every choice of a process that receives a write, a process that receives a read, and a
/// partition that separates the two.
pub fn attack<P, S>(served: &S, protocol: impl Fn() -> P) -> Vec<Attack>
where
    P: Protocol + 'static,
    S: Served<P>,
    System<P, Adversary<S>>:
        Model<State = SystemState<P, Adversary<S>>, Action = Action<P>> + Send + Sync,
    SystemState<P, Adversary<S>>: Send + Sync,
    Action<P>: Send + Sync,
{
    let processes = protocol().processes();
    let ids = (0..).map(ProcessId).take(processes);
    let pairs = ids.clone().cartesian_product(ids);
    let attacks = pairs.flat_map(|(writer, reader)| {
        let apart = cuts(processes).filter(move |cut| cut.contains(writer) != cut.contains(reader));
        apart.map(move |cut| (writer, reader, cut))
    });
    let attacks = attacks.map(|(writer, reader, cut)| {
        let adversary = Adversary {
            served: served.clone(),
            writer,
            reader,
        };
        attack_once(protocol(), adversary, cut)
    });
    attacks.collect()
}

const SAME: &str = "the quotient preserves transitions";
const LINEARIZABLE: &str = "a read returns what was written before it";

fn attack_once<P, S>(protocol: P, adversary: Adversary<S>, cut: ProcessSet) -> Attack
where
    P: Protocol + 'static,
    S: Served<P>,
    System<P, Adversary<S>>:
        Model<State = SystemState<P, Adversary<S>>, Action = Action<P>> + Send + Sync,
    SystemState<P, Adversary<S>>: Send + Sync,
    Action<P>: Send + Sync,
{
    type Classes<P, S> = Quotient<System<P, Adversary<S>>>;
    type State<P, S> = Representative<SystemState<P, Adversary<S>>>;
    let (writer, reader) = (adversary.writer, adversary.reader);
    // Timers are on, because the processes need timeouts to detect the partition. Accurate timers
    // fire only after all deliverable messages have arrived, so they cannot flood a working link.
    // Only the links that the partition blocks fill up to `link_max`.
    let environment = Environment {
        network: NetworkKind::Fifo,
        link_max: 8,
        timers: Timers::Accurate,
        partitions: 1,
        heals: false,
        ..Environment::default()
    };
    let fairness = System::fairness_of_classes(&environment, false);
    let mut system = System::new(protocol, adversary, environment);
    let starts = system.init_states().into_iter();
    let starts = starts.map(|start| cut_when_ready(&system, start, cut));
    let (with_write, without) = starts
        .collect_tuple()
        .expect("an adversary begins in two ways");
    system.begin_at(with_write);
    let classes = Quotient::new(system, |system: &System<P, Adversary<S>>, state| {
        system.application().served.canonical(system, state)
    });

    let waits = |progress: fn(&Asked) -> Progress| {
        Condition::leads_to(
            1,
            move |_: &Classes<P, S>, state: &State<P, S>, _| progress(&state.view) != Progress::Due,
            move |_, state, _| {
                let progress = progress(&state.view);
                matches!(progress, Progress::Answered(answer) if answer != Answer::Refused)
            },
        )
    };
    let is_linearizable = |_: &Classes<P, S>, state: &State<P, S>| {
        let is_written = state.view.write == Progress::Answered(Answer::Written);
        !is_written || state.view.read != Progress::Answered(Answer::Initial)
    };
    let properties = [
        Property::holds(LINEARIZABLE, Condition::always(is_linearizable)),
        Property::holds("who writes is answered", waits(|asked| asked.write)),
        Property::holds("who reads is answered", waits(|asked| asked.read)),
    ];
    let system = &classes.model;
    let siege = Siege {
        subject: &Typed::new(&classes, &properties, &fairness),
        without: system.ids_of(&without),
        read: &|view| system.views.get(view).read,
        reader,
        cut,
    };
    let (given_up, is_decided) = siege.run();
    Attack {
        writer,
        reader,
        cut,
        given_up,
        is_decided,
    }
}

/// Whether a state has the same transitions as its canonical form.
fn preserves_steps(model: &IdModel<'_>, state: &Representative<IdState>) -> bool {
    model.commutes(state, &claimed(model.model.0).fairness, &[])
}

/// The inputs of the search for one choice of writer, reader and partition. It uses trait objects,
/// so that the search is not generic over the protocol.
struct Siege<'a> {
    /// The model. Its first property checks linearizability, and the others check availability.
    subject: &'a dyn Subject,
    /// An alternative initial state, from which the writing client never submits its request.
    without: ids::state::State,
    /// Takes the id of the clients' interned state, and returns the status of their read request.
    read: &'a dyn Fn(Id) -> Progress,
    reader: ProcessId,
    cut: ProcessSet,
}

impl Siege<'_> {
    /// Returns the violated guarantee, if any, and whether the search finished.
    fn run(&self) -> (Option<(GivenUp, RunReport)>, bool) {
        let Claimed {
            model,
            mut properties,
            fairness,
        } = claimed(self.subject);
        let is_decided = |end| matches!(end, End::Exhausted | End::Found);
        let options = Settings {
            threads: 1,
            ..Settings::default()
        };
        let to_first = Settings {
            stop_at: Some(LINEARIZABLE),
            ..options.clone()
        };
        let exploration = explore(&model, &[properties.remove(0)], &[], &to_first);
        let stale = exploration.verdicts[0].counterexample();
        if let Some(run) = stale.filter(|run| self.reader_cannot_tell(run)) {
            let given_up = (GivenUp::Linearizability, describe_turns(&model, run, 0));
            return (Some(given_up), is_decided(exploration.end));
        }

        properties.push(Property::holds(SAME, Condition::always(preserves_steps)));
        let exploration = explore(&model, &properties, &fairness, &options);
        let is_sound = exploration.verdict(SAME).is_some_and(Verdict::holds);
        assert!(is_sound, "the quotient does not preserve transitions");
        let mut endless = exploration
            .verdicts
            .iter()
            .filter_map(Verdict::counterexample);
        let given_up = endless
            .next()
            .map(|run| (GivenUp::Availability, describe_turns(&model, run, 1)));
        (given_up, is_decided(exploration.end))
    }

    /// True if the processes on the reader's side of the partition cannot tell whether a write
    /// happened in `run`. Replays their steps in a run that has no write. The processes must reach
    /// the same states as in `run`, and the read must get the same response.
    fn reader_cannot_tell(&self, run: &Run<IdModel<'_>>) -> bool {
        let system = self.subject.system();
        let is_beside = |process| self.cut.contains(process) == self.cut.contains(self.reader);
        let mut state = self.without.clone();
        for (action, _) in &run.steps {
            let process = match *action {
                ids::Action::Deliver(message) => message.to,
                ids::Action::Timeout(id, _)
                | ids::Action::Submit(id, _)
                | ids::Action::Flush(id) => id,
                _ => return false,
            };
            if !is_beside(process) {
                continue;
            }
            let is_enabled = system.enabled(&state).contains(action);
            let next = is_enabled.then(|| system.after(&state, *action, &mut Scratch::default()));
            let Some(next) = next.flatten() else {
                return false;
            };
            state = next;
        }
        let last = &run.last().ids;
        let mut beside = system.tables.process_ids().filter(|id| is_beside(*id));
        beside.all(|id| parts(last).0[id.index()] == parts(&state).0[id.index()])
            && (self.read)(last[VIEW]) == (self.read)(state[VIEW])
    }
}

fn cut_when_ready<P, S>(
    system: &System<P, Adversary<S>>,
    start: SystemState<P, Adversary<S>>,
    cut: ProcessSet,
) -> SystemState<P, Adversary<S>>
where
    P: Protocol + 'static,
    S: Served<P>,
{
    let served = &system.application().served;
    let ready = system.when(&start, |processes| served.are_ready(processes));
    let ready = ready.unwrap_or(start);
    let cut = system.next_state(&ready, Action::Partition(cut));
    cut.expect("the network is whole, and may part")
}
