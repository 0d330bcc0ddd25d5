//! `quorate bench --cut` shows the consistency and availability that the atlas promises.

use quorate::consistency::Consistency;
use quorate_test_support::{json_rows, quorate, succeeds, words};
use serde_json::Value;

use crate::promises;

/// The operations that a side answers while the network is cut.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
enum Served {
    All,
    Reads,
    /// Only reads of registers whose chosen value the node has learned.
    Known,
    Nothing,
}

/// Without flags, the command uses network namespaces where they are allowed, and else proxies.
pub fn assert_cut_is_as_promised(network: &[&str]) {
    use Served::{All, Known, Nothing, Reads};
    let linearizable: &[Consistency] = &[Consistency::Linearizable];
    let expected = [
        ("two-phase commit", &[][..], [Nothing, Nothing]),
        ("Raft", linearizable, [All, Nothing]),
        ("Multi-Paxos", linearizable, [All, Nothing]),
        ("Paxos", linearizable, [All, Known]),
        ("ABD", promises::ABD, [All, Nothing]),
        (
            "backups, synchronous",
            promises::SYNCHRONOUS_BACKUPS,
            [Reads, Nothing],
        ),
        (
            "asynchronous",
            promises::ASYNCHRONOUS_BACKUPS,
            [All, Nothing],
        ),
        ("reads anywhere", promises::READS_AT_BACKUPS, [Reads, Reads]),
        ("t-connected", promises::T_CONNECTED, [All, All]),
        ("quorums of 2", promises::LAST_WRITER_WINS, [All, Nothing]),
        ("any replica", promises::ANY_REPLICA, [All, All]),
        ("causal memory", promises::CAUSAL_MEMORY, [All, All]),
        ("register by state", promises::MERGED_REGISTERS, [All, All]),
    ];
    let directory = tempfile::tempdir_in(env!("CARGO_TARGET_TMPDIR")).unwrap();
    let mut bench = quorate(words("bench --cut --seconds 3 --format json"));
    let outcomes = json_rows(succeeds(bench.args(network).current_dir(&directory)));
    assert_eq!(outcomes.len(), expected.len());
    for (outcome, (kind, promises, served)) in outcomes.iter().zip(&expected) {
        assert!(
            outcome["kind"].as_str().unwrap().contains(kind),
            "{outcome}"
        );
        assert_eq!(outcome["undecided"], Value::Array(Vec::new()), "{outcome}");
        assert_eq!(outcome["has_kept_guarantees"], true, "{outcome}");
        let keeps = outcome["keeps"].as_array().unwrap();
        let kept = Consistency::ALL
            .iter()
            .filter(|model| keeps.contains(&model.name().into()));
        let kept: Vec<_> = kept.collect();
        for promise in *promises {
            let is_kept = kept.iter().any(|model| model.implies(*promise));
            assert!(is_kept, "{kind} does not keep {promise}: {outcome}");
        }
        // The CAP theorem: where both sides are served, the history is not linearizable.
        if *served == [All, All] {
            assert!(!kept.contains(&&Consistency::Linearizable), "{outcome}");
        }
        for (side, served) in served.iter().enumerate() {
            let counts = &outcome["sides"][side]["while_cut"];
            let [writes, reads] = ["writes", "reads"].map(|what| counts[what] != 0);
            let is_as_expected = match served {
                All => writes && reads,
                Reads => !writes && reads,
                Known => !writes,
                Nothing => !writes && !reads,
            };
            assert!(is_as_expected, "{kind}, side {side}, {served:?}: {counts}");
        }
        let agree = !outcome["agreed_after_seconds"].is_null();
        // Writes that do not know of each other are never put into one order.
        assert_eq!(agree, *kind != "causal memory", "{outcome}");
    }
}
