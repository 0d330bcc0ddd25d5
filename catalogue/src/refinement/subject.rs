//! Builds a refinement check from the flags of `cargo actors check`.

use clap::{Arg, ArgMatches, Args, Command, FromArgMatches, Subcommand, value_parser};
use quorate::protocol::Protocol;
use quorate_actors::mutants::{self, Code, Mutant};
use quorate_actors::selection::Model;
use quorate_checker::check::AnyModel;
use quorate_checker::entry::UsageError;

use super::operator::Operator;
use super::{multi_paxos, paxos, raft, two_phase_commit};

/// An actor model of one of the four main protocols, whose refinement can be checked.
#[derive(Clone, Debug)]
pub struct Subject {
    model: Model,
    flags: ArgMatches,
}

impl Subject {
    /// Parses the arguments of `cargo actors check`, such as `raft --terms 3`. Raft and Multi-Paxos
    /// also take `--compactors COUNT`, `--transferors COUNT` and `--repeats`.
    /// Multi-Paxos takes `--slot NUMBER`.
    ///
    /// # Errors
    ///
    /// If the arguments are invalid.
    pub fn parse(arguments: &str) -> Result<Self, UsageError> {
        let slot = Arg::new("slot").long("slot").default_value("1");
        let command = Model::augment_subcommands(Command::new("refinement").no_binary_name(true))
            .mut_subcommand("raft", Operator::augment_args)
            .mut_subcommand("multi-paxos", |it| {
                Operator::augment_args(it).arg(slot.value_parser(value_parser!(u64).range(1..)))
            });
        let refusal = |error: clap::Error| {
            let text = error.to_string();
            let line = text.lines().next().unwrap_or_default();
            UsageError(line.trim_start_matches("error: ").to_owned())
        };
        let matches = command.try_get_matches_from(arguments.split_whitespace());
        let matches = matches.map_err(refusal)?;
        let model = Model::from_arg_matches(&matches).map_err(refusal)?;
        let (_, flags) = matches.subcommand().expect("it is a model");
        let flags = flags.clone();
        Ok(Self { model, flags })
    }

    /// The model's size in words.
    pub(crate) fn bounds(&self) -> String {
        let mut words = self.model.bounds();
        if self.model.is_log() {
            words += &self.read::<Operator>().bounds();
        }
        if let Model::MultiPaxos(_) = self.model {
            words += &format!(", slot {}", self.slot());
        }
        words
    }

    /// Builds the check, with the bug of this name if there is one.
    ///
    /// # Errors
    ///
    /// If the actor model has no such mutant.
    pub fn check(&self, mutant: Option<&str>) -> Result<Box<dyn AnyModel>, UsageError> {
        Ok(match self.model {
            Model::TwoPhaseCommit(_) => {
                two_phase_commit::check(self.read(), code(mutants::two_phase_commit(), mutant)?)
            }
            Model::Paxos(_) => paxos::check(self.read(), code(mutants::paxos(), mutant)?),
            Model::Raft(_) => raft::check(
                self.read(),
                self.read(),
                code(mutants::raft_with_scenarios(), mutant)?,
            ),
            Model::MultiPaxos(_) => {
                let code = code(mutants::multi_paxos_with_scenarios(), mutant)?;
                multi_paxos::check(self.read(), self.read(), self.slot(), code)
            }
        })
    }

    fn read<T: FromArgMatches>(&self) -> T {
        T::from_arg_matches(&self.flags).expect("the model has these flags")
    }

    fn slot(&self) -> u64 {
        *self.flags.get_one("slot").expect("it has a default")
    }
}

fn code<P: Protocol, R: ?Sized>(
    mutants: Vec<Mutant<P, R>>,
    name: Option<&str>,
) -> Result<Code<P, R>, UsageError>
where
    Code<P, R>: Default,
{
    let Some(name) = name else {
        return Ok(Code::default());
    };
    let known = Vec::from_iter(mutants.iter().map(|it| it.name));
    match mutants.into_iter().find(|it| it.name == name) {
        Some(mutant) => Ok(mutant.code),
        None => Err(UsageError::unknown(
            "mutant of the actor model",
            name,
            known,
        )),
    }
}
