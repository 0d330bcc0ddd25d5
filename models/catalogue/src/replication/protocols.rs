//! A type that implements `Replication` for each of the seven replication protocols.

use quorate::mutant::Mutated;
use quorate::protocol::Protocol;
use quorate::replication as cores;
use quorate_actors::mutants::{Code, code, summaries};
use quorate_checker::Settings;
use quorate_checker::check::AnyModel;
use quorate_checker::entry::{Family, Label, MutantSummary, Purpose, UsageError};
use quorate_checker::instances::Instance;
use quorate_checker::presentation::Presentation;
use quorate_checker::report::{AddedTable, Report};

use super::family::{ModelParameters, Object, Replication, delays_of};
use super::{
    atlas_table, log_based, operation_based, primary_backup, quorum, state_based, t_connected,
    view, write_once,
};
use crate::presentation::{Group, Titles};

/// Declares a protocol's type and implements `Family` and [`Replication`]. `$module` must have the
/// submodules `parameters`, `instances` and `mutants`. For a protocol whose data type depends on
/// the parameters, `object` is a function that implements [`Replication::object`].
///
/// `reason` explains why the protocol violates some consistency models.
macro_rules! replication {
    ($type:ident in $module:ident; $($rest:tt)*) => {
        replication! {
            $type in $module, object: |parameters: &Self::Parameters, name| {
                let code = code($module::mutants::all(), name)?;
                Ok(Box::new(code.injected(parameters.protocol(code.rules))) as Box<dyn Object>)
            };
            $($rest)*
        }
    };
    ($type:ident in $module:ident, object: $object:expr;
     flags: $flags:expr, first: $first:literal $(, reason: $reason:expr)?;
     $($constant:item)*) => {
        #[derive(Clone, Copy, Debug)]
        pub struct $type;

        impl Family for $type {
            type Parameters = $module::parameters::Parameters;
            $($constant)*
            const TABULATES_REFUTED: bool = true;

            fn instances() -> Vec<Instance<Self::Parameters>> {
                $module::instances::all()
            }

            fn validate(parameters: &Self::Parameters) -> Result<(), String> {
                parameters.scenario().validate_terms(Self::Parameters::HAS_ELECTIONS)?;
                parameters.validate()
            }

            fn model(parameters: &Self::Parameters) -> Box<dyn AnyModel> {
                let object = <Self as Replication>::object(parameters, None).expect("only a mutant can be refused");
                object.check(parameters.scenario())
            }

            fn tables(checked: &[Report], _: &Settings<'_>) -> Vec<AddedTable> {
                atlas_table::of_model(Self::NAME, checked, &delays_of::<Self>)
            }

            fn describe(parameters: &Self::Parameters, _: Purpose, label: &mut Label) {
                label.bounds = parameters.bounds();
            }

            fn presentation() -> Presentation {
                static TITLES: Titles = Titles::with_reasons(
                    view::TITLES,
                    &[$(($type::NAME, $reason))?],
                );
                view::new(&TITLES, &$flags, $first)
            }

            fn mutants() -> Vec<MutantSummary> {
                summaries(Self::NAME, &$module::mutants::all())
            }

            fn mutant(
                parameters: &Self::Parameters,
                name: &str,
            ) -> Result<Box<dyn AnyModel>, UsageError> {
                Ok(<Self as Replication>::object(parameters, Some(name))?.check(parameters.scenario()))
            }
        }

        impl Replication for $type {
            fn object(
                parameters: &Self::Parameters,
                mutant: Option<&str>,
            ) -> Result<Box<dyn Object>, UsageError> {
                $object(parameters, mutant)
            }
        }
    };
}

replication! {
    PrimaryBackup in primary_backup;
    flags: [(Group::Main, "processes backups replication reads clients")],
    first: "default reads-anywhere asynchronous cut",
    reason: "A replica can answer a read before the latest write has reached it.";
    const NAME: &'static str = "primary-backup";
    const SUMMARY: &'static str = "primary-backup replication of registers";
}

replication! {
    TConnected in t_connected;
    flags: [(Group::Main, "processes clients timers partition restarts")],
    first: "default timely cut",
    reason: "A process answers from its own copy after a timeout, so a slow or lost message \
             makes a read stale.";
    const NAME: &'static str = "t-connected";
    const SUMMARY: &'static str = "available registers, linearizable on a timely network";
}

replication! {
    QuorumRegisters in quorum;
    flags: [
        (Group::Main, "replicas read-quorum write-quorum clients partition"),
        (Group::Processes, "coordinators"),
        (Group::Protocol, "tags read-repair hinted-handoff"),
    ],
    first: "default no-write-back last-writer-wins cut",
    reason: "This configuration omits a rule of ABD: intersecting quorums, writes that read the \
             version first, or reads that write back.";
    const NAME: &'static str = "quorum-registers";
    const SUMMARY: &'static str = "quorum registers: ABD and last-writer-wins";
    const TOURS: &'static str = include_str!("quorum/tours.txt");
}

replication! {
    LogBased in log_based;
    flags: [(Group::Main, "processes reads terms clients restarts")],
    first: "default local-reads cut",
    reason: "A replica answers a read from its own copy, which can lag behind the committed log.";
    const NAME: &'static str = "log-based";
    const SUMMARY: &'static str = "registers on a replicated log (Raft)";
}

replication! {
    WriteOnce in write_once;
    flags: [(Group::Main, "nodes terms clients restarts partition")],
    first: "default cut";
    const NAME: &'static str = "write-once";
    const SUMMARY: &'static str = "consistency of write-once registers (Paxos)";
}

replication! {
    OperationBased in operation_based, object: operation_based;
    flags: [(Group::Main, "processes objects clients restarts partition")],
    first: "default memory register",
    reason: "Each replica answers from its own copy, and applies concurrent updates in its own \
             order.";
    const NAME: &'static str = "operation-based";
    const SUMMARY: &'static str = "operation-based CRDTs and causal memory";
}

replication! {
    StateBased in state_based, object: state_based;
    flags: [(Group::Main, "processes objects clients restarts partition")],
    first: "default counter register",
    reason: "Each replica answers from its own copy, and merges the other replicas' states only \
             later.";
    const NAME: &'static str = "state-based";
    const SUMMARY: &'static str = "state-based CRDTs: counters, registers and sets";
}

fn operation_based(
    parameters: &operation_based::parameters::Parameters,
    mutant: Option<&str>,
) -> Result<Box<dyn Object>, UsageError> {
    use cores::operation_based::{LastWriterWins, Register};
    use operation_based::parameters::Kind;

    let code = code(operation_based::mutants::all(), mutant)?;
    match parameters.objects {
        Kind::Memory => {
            let rules = rules_alone(&code, mutant)?;
            Ok(Box::new(Mutated::of(
                parameters.protocol::<Register<_>>(rules),
            )))
        }
        Kind::Register => {
            let rules = rules_alone(&code, mutant)?;
            Ok(Box::new(Mutated::of(
                parameters.protocol::<LastWriterWins<_>>(rules),
            )))
        }
        Kind::Set => Ok(Box::new(code.injected(parameters.protocol(code.rules)))),
    }
}

fn state_based(
    parameters: &state_based::parameters::Parameters,
    mutant: Option<&str>,
) -> Result<Box<dyn Object>, UsageError> {
    use cores::state_based::{Counter, LastWriterWins};
    use state_based::parameters::Kind;

    let code = code(state_based::mutants::all(), mutant)?;
    match parameters.objects {
        Kind::Counter => {
            let rules = rules_alone(&code, mutant)?;
            Ok(Box::new(Mutated::of(parameters.protocol::<Counter>(rules))))
        }
        Kind::Register => {
            let rules = rules_alone(&code, mutant)?;
            Ok(Box::new(Mutated::of(
                parameters.protocol::<LastWriterWins<_>>(rules),
            )))
        }
        Kind::Set => Ok(Box::new(code.injected(parameters.protocol(code.rules)))),
    }
}

/// The rules of `code`, which belongs to the mutant called `name`.
///
/// A wrong rule works with every CRDT. All other bugs are implemented only for the set CRDT, so
/// this function rejects them.
fn rules_alone<P: Protocol, R: ?Sized>(
    code: &Code<P, R>,
    name: Option<&str>,
) -> Result<&'static R, UsageError> {
    match name {
        Some(name) if code.overridden().is_empty() => Err(UsageError(format!(
            "mutant {name} applies only to sets: use --objects set"
        ))),
        _ => Ok(code.rules),
    }
}
