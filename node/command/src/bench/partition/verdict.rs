//! What a protocol guarantees, and whether the history under a partition has kept that.

use quorate::consistency::{Budget, Consistency, Register, satisfies};
use serde::Serialize;

use super::clients::History;
use super::promises;
use crate::config::{Cluster, Protocol, Reads, Replication};

/// Far more than a history of this length needs.
const BUDGET: Budget = Budget { steps: 50_000_000 };

#[derive(Debug, Serialize)]
pub(super) struct Verdict {
    /// The guarantees that a model has checked for these settings.
    guarantees: Vec<&'static str>,
    /// `None` if there are no guarantees, or the history does not decide them.
    has_kept_guarantees: Option<bool>,
    /// The strongest consistency models that this history happens to satisfy.
    keeps: Vec<&'static str>,
    /// The consistency models that the budget did not suffice to decide.
    undecided: Vec<&'static str>,
}

impl Verdict {
    /// `has_converged` says that both sides read the same in the end. Accounts have no history, and
    /// converge only if all shards have applied the same transactions.
    pub(super) fn new(cluster: &Cluster, history: &History, has_converged: bool) -> Self {
        let (keeps, undecided) = strongest(history);
        let names = |models: &[Consistency]| models.iter().map(|it| it.name()).collect();
        let promised = promised(cluster);
        let mut verdict = Self {
            guarantees: names(promised),
            has_kept_guarantees: None,
            keeps: names(&keeps),
            undecided: names(&undecided),
        };
        let is_kept = |model: &Consistency| keeps.iter().any(|kept| kept.implies(*model));
        let is_decided = undecided.is_empty() && !history.operations().is_empty();
        if cluster.protocol == Protocol::TwoPhaseCommit {
            verdict.guarantees.push("atomic");
            verdict.has_kept_guarantees = has_converged.then_some(true);
        } else if !promised.iter().all(is_kept) {
            verdict.has_kept_guarantees = is_decided.then_some(false);
        } else if !promised.is_empty() {
            verdict.has_kept_guarantees = Some(true);
        }
        verdict
    }

    pub(super) fn is_violated(&self) -> bool {
        self.has_kept_guarantees == Some(false)
    }

    pub(super) fn guarantees(&self) -> String {
        if self.guarantees.is_empty() {
            return "none that is checked".to_owned();
        }
        self.guarantees.join(", ")
    }

    pub(super) fn in_words(&self) -> &'static str {
        match self.has_kept_guarantees {
            Some(true) => "kept",
            Some(false) => "VIOLATED",
            None if self.guarantees.is_empty() => "-",
            None => "undecided",
        }
    }
}

fn promised(cluster: &Cluster) -> &'static [Consistency] {
    let objects = cluster.objects;
    let quorums = [objects.read_quorum, objects.write_quorum];
    let majority = cluster.nodes.len() as u16 / 2 + 1;
    match cluster.protocol {
        Protocol::Raft | Protocol::MultiPaxos | Protocol::Paxos => &[Consistency::Linearizable],
        Protocol::PrimaryBackup => match (objects.replication, objects.reads) {
            (Replication::Synchronous, Reads::Primary) => promises::SYNCHRONOUS_BACKUPS,
            (Replication::Asynchronous, Reads::Primary) => promises::ASYNCHRONOUS_BACKUPS,
            (Replication::Synchronous, Reads::Any) => promises::READS_AT_BACKUPS,
            (Replication::Asynchronous, Reads::Any) => &[],
        },
        Protocol::TConnected => promises::T_CONNECTED,
        Protocol::Abd => promises::ABD,
        Protocol::Quorum if quorums == [1, 1] => promises::ANY_REPLICA,
        Protocol::Quorum if quorums == [majority; 2] => promises::LAST_WRITER_WINS,
        Protocol::Causal => promises::CAUSAL_MEMORY,
        Protocol::Crdt => promises::MERGED_REGISTERS,
        Protocol::Quorum | Protocol::TwoPhaseCommit | Protocol::ThreePhaseCommit => &[],
    }
}

/// The strongest models that a history satisfies, and those of which this could not be decided.
fn strongest(history: &History) -> (Vec<Consistency>, Vec<Consistency>) {
    if history.operations().is_empty() {
        return Default::default();
    }
    let register = Register { initial: None };
    let (mut keeps, mut undecided): (Vec<Consistency>, Vec<_>) = Default::default();
    // It asks nothing of single registers.
    let models = Consistency::ALL.into_iter();
    for model in models.filter(|model| *model != Consistency::ConsistentPrefix) {
        if keeps.iter().any(|kept| kept.implies(model)) {
            continue;
        }
        match satisfies(model, &register, history.operations(), BUDGET) {
            Ok(Some(true)) => {
                keeps.retain(|kept| !model.implies(*kept));
                keeps.push(model);
            }
            Ok(None) => undecided.push(model),
            // An error means that the model asks nothing of registers that are written once.
            Ok(Some(false)) | Err(_) => {}
        }
    }
    (keeps, undecided)
}
