//! Nodes as processes of their own, and what befalls them: no acknowledged write is lost, what clients see is linearizable,
//! and the cluster serves again. Nodes with a bug are found out by the same means.
//!
//! `QUORATE_FAULT_ROUNDS=N` repeats all faults N times.

mod acknowledged;
mod clients;
mod disk;
mod failure;
mod faults;
mod gate;
mod history;
mod membership;
mod node;
mod objects;
mod output;
mod partition;
mod place;
mod processes;
#[path = "../../node/command/src/bench/partition/promises.rs"]
mod promises;
mod python;
#[path = "../commands/recorded.rs"]
mod recorded;
mod simulated;
mod snapshots;
mod steadiness;

use failure::Violation::{
    DeafLeaderStays, DeposedLeader, DoubleVote, EarlyAcknowledgement, InconsistentHistory,
    LaggingFollower, LostWrite,
};
use failure::find;
use libtest_mimic::{Arguments, Trial};
use node::Bug;
use quorate_command::namespaces::Namespaces;
use serde::{Deserialize, Serialize};

/// The argument by which this program is a node.
const NODE: &str = "node";

/// The program of a node: an argument of its process, as JSON.
#[derive(Clone, Debug, Deserialize, Serialize)]
enum Program {
    KeyValue(node::Arguments),
    Objects(objects::Arguments),
}

impl Program {
    /// Runs until the process is killed.
    fn run(self) {
        let runtime = tokio::runtime::Builder::new_current_thread()
            .enable_all()
            .build()
            .expect("a runtime");
        match self {
            Self::KeyValue(arguments) => runtime.block_on(node::run(arguments)),
            Self::Objects(arguments) => runtime.block_on(objects::run(arguments)),
        }
    }
}

fn main() {
    let mut arguments = std::env::args().skip(1);
    if arguments.next().as_deref() == Some(NODE) {
        let program = arguments.next().unwrap_or_default();
        let program: Program = serde_json::from_str(&program).expect("the arguments of a node");
        return program.run();
    }
    let rounds = std::env::var("QUORATE_FAULT_ROUNDS").ok();
    let rounds = rounds.map_or(1, |rounds| rounds.parse().expect("a number of rounds"));
    let mut trials = vec![
        Trial::test(
            "no write is acknowledged before the disks of a majority have synced it",
            || Ok(acknowledged::check(Bug::None).map(drop)?),
        ),
        Trial::test("that a write is acknowledged before is found out", || {
            let writes = || acknowledged::check(Bug::TellsBeforeItIsDurable).map(drop);
            Ok(find("early responses", &[EarlyAcknowledgement], writes)?)
        }),
        Trial::test(
            "a cluster that never starts, a panic or another violation does not count as a found bug",
            || {
                faults::only_the_expected_violation_counts();
                Ok(())
            },
        ),
        Trial::test(
            "a leader whose disk stalls takes few more entries, and another serves",
            || match acknowledged::entries_behind_a_stalled_disk(16 << 10)? {
                ..25 => Ok(()),
                entries => Err(format!("{entries} entries").into()),
            },
        ),
        Trial::test(
            "without a limit on its backlog, a leader whose disk stalls takes ever more",
            || match acknowledged::entries_behind_a_stalled_disk(usize::MAX)? {
                25.. => Ok(()),
                entries => Err(format!("{entries} entries").into()),
            },
        )
        .with_ignored_flag(true),
        Trial::test(
            "whatever befalls nodes, what clients see is linearizable, and no acknowledged write is lost",
            move || Ok(faults::withstands(rounds, Bug::None)?),
        ),
        Trial::test(
            "without the extensions of Raft a server votes once a term, too, and reads are linearizable",
            move || Ok(faults::withstands(rounds, Bug::LacksExtensions)?),
        ),
        Trial::test(
            "membership changes under kills and partitions keep the history linearizable",
            move || {
                let round = |_| faults::run(membership::changes_under_faults());
                Ok((0..rounds).try_for_each(round)?)
            },
        ),
    ];
    for (name, bug, expected) in [
        (
            "nodes that tell before it is durable are found out",
            Bug::TellsBeforeItIsDurable,
            &[LostWrite, InconsistentHistory][..],
        ),
        (
            "nodes that lose their vote in a restart are found out",
            Bug::LosesItsVote,
            &[DoubleVote],
        ),
        (
            "nodes that read without a quorum are found out",
            Bug::ReadsWithoutQuorum,
            &[InconsistentHistory],
        ),
        (
            "nodes whose snapshots lack sessions are found out",
            Bug::SnapshotsLackSessions,
            &[InconsistentHistory],
        ),
        (
            "nodes whose log ends at the snapshot that replaces it are found out",
            Bug::ReplacedLogsEndAtTheSnapshot,
            &[LostWrite, InconsistentHistory],
        ),
        (
            "nodes that never sync are found out",
            Bug::NeverSyncs,
            &[LostWrite],
        ),
        (
            "nodes that accept a replaced disk are found out",
            Bug::AcceptsAnyDisk,
            &[InconsistentHistory],
        ),
    ] {
        trials.push(Trial::test(name, move || {
            Ok(faults::is_found(bug, expected)?)
        }));
    }
    trials.extend([
        Trial::test(
            "a follower that was cut off or paused deposes nobody",
            || {
                Ok(faults::run(steadiness::absent_followers_depose_nobody(
                    Bug::None,
                ))?)
            },
        ),
        Trial::test("without pre-vote it does", || {
            let deposes = || {
                faults::run(steadiness::absent_followers_depose_nobody(
                    Bug::LacksExtensions,
                ))
            };
            Ok(find("no pre-vote", &[DeposedLeader], deposes)?)
        }),
        Trial::test("a leader that hears nobody is replaced", || {
            Ok(faults::run(steadiness::a_deaf_leader_is_replaced(
                Bug::None,
            ))?)
        }),
        Trial::test("without check quorum it leads on", || {
            let leads_on =
                || faults::run(steadiness::a_deaf_leader_is_replaced(Bug::LacksExtensions));
            Ok(find("no check quorum", &[DeafLeaderStays], leads_on)?)
        }),
        Trial::test(
            "a follower that lags catches up while clients write",
            || Ok(faults::run(snapshots::a_follower_catches_up(Bug::None))?),
        ),
        Trial::test(
            "where each snapshot restarts a transfer it does not",
            || {
                let lags = || faults::run(snapshots::a_follower_catches_up(Bug::RestartsTransfers));
                Ok(find("restarted transfers", &[LaggingFollower], lags)?)
            },
        ),
    ]);
    let python = || Ok(faults::run(python::is_served())?);
    let lacks_python = !python::is_installed() && std::env::var_os("CI").is_none();
    trials
        .push(Trial::test("a client in Python is served", python).with_ignored_flag(lacks_python));
    let lacks_promtool = output::promtool().is_none() && std::env::var_os("CI").is_none();
    let outputs: [(&str, fn(), bool); 2] = [
        (
            "control characters are escaped on a terminal and not in a pipe (needs Python)",
            output::control_characters_are_escaped_on_a_terminal_and_not_in_a_pipe,
            lacks_python,
        ),
        (
            "promtool accepts the metrics (needs promtool)",
            output::promtool_accepts_the_metrics,
            lacks_promtool,
        ),
    ];
    for (name, test, is_ignored) in outputs {
        let run = move || {
            test();
            Ok(())
        };
        trials.push(Trial::test(name, run).with_ignored_flag(is_ignored));
    }
    // Reported as ignored where network namespaces are not allowed.
    let has_namespaces = Namespaces::new().is_ok();
    for (name, sender) in [
        ("a leader that receives no packets is replaced", 0),
        ("a leader whose packets are lost is replaced", 1),
    ] {
        let is_replaced = move || {
            Ok(steadiness::a_leader_is_replaced_if_packets_are_lost_from(
                sender,
            )?)
        };
        trials.push(Trial::test(name, is_replaced).with_ignored_flag(!has_namespaces));
    }
    let with_tls = Trial::test(
        "nodes with TLS in network namespaces withstand all faults",
        move || Ok((0..rounds).try_for_each(|_| faults::withstands_with_tls_in_namespaces())?),
    );
    trials.push(with_tls.with_ignored_flag(!has_namespaces));
    trials.push(Trial::test(
        "whatever befalls nodes, clients of registers see what the atlas promises of each kind",
        move || {
            for _ in 0..rounds {
                for kind in objects::Kind::REGISTERS {
                    objects::withstand(kind, objects::Bug::None)
                        .map_err(|violation| format!("{kind:?}: {violation}"))?;
                }
            }
            Ok(())
        },
    ));
    trials.push(Trial::test(
        "whatever befalls nodes, sets and counters have all that was acknowledged",
        move || {
            for kind in [objects::Kind::MergedSets, objects::Kind::MergedCounters] {
                objects::withstand(kind, objects::Bug::None)?;
            }
            Ok(())
        },
    ));
    for (name, network) in [
        (
            "a cut network shows of each kind what the atlas promises and who is served",
            &[][..],
        ),
        (
            "a network that proxies cut shows the same",
            &["--network", "proxies"],
        ),
    ] {
        trials.push(Trial::test(name, move || {
            partition::assert_cut_is_as_promised(network);
            Ok(())
        }));
    }
    for (name, bug, kinds) in objects::BUGS {
        let trial = Trial::test(*name, move || {
            for kind in *kinds {
                let (kind, bug) = (*kind, *bug);
                let what = format!("{kind:?}, {bug:?}");
                find(&what, bug.violations(kind), || {
                    objects::withstand(kind, bug)
                })?;
            }
            Ok(())
        });
        // Slow: .ci/nightly runs it.
        trials.push(trial.with_ignored_flag(true));
    }
    trials.extend(simulated::trials());
    // One cluster at a time: they compete for the machine, and a slow one shows less.
    let arguments = Arguments {
        test_threads: Some(1),
        ..Arguments::from_args()
    };
    libtest_mimic::run(&arguments, trials).exit();
}
