//! Where Knossos or Elle would interpret a history differently, the report says so.

use libtest_mimic::Trial;

use crate::command::{check, edn};

pub fn trials() -> Vec<Trial> {
    trials![
        a_violation_that_depends_on_a_read_of_nil_names_the_flag_that_accepts_it,
        a_read_of_nil_is_mentioned_only_if_the_violation_depends_on_it,
        ignoring_reads_of_nil_is_refused_for_other_objects_and_may_leave_nothing_to_check,
        every_report_on_transactions_says_that_weaker_isolation_is_not_checked,
    ]
}

const FLAG: &str = "--ignore-nil-reads";

fn a_violation_that_depends_on_a_read_of_nil_names_the_flag_that_accepts_it() {
    let stale = "0 do write 1; 0 do read nil";
    for (events, flags) in [
        (stale, ""),
        (stale, "--consistency sequential"),
        ("0 do write [:x 1]; 1 do read [:x nil]", ""),
        (
            "0 do read [:x nil] -> [:x 5]; 1 do read [:x nil]",
            "--initial {:x,5}",
        ),
        (
            "0 do txn [[:w :x 1]]; 1 do txn [[:r :x nil] [:w :y 2] [:r :y nil]] -> [[:r :x nil] [:w :y 2] [:r :y 2]]",
            "",
        ),
    ] {
        let run = check(edn(events), flags);
        run.expect(1, "which Knossos accepts in any state");
        run.expect(
            1,
            "--ignore-nil-reads, the check does the same and finds no violation",
        );
        let json = check(edn(events), &format!("{flags} --format json")).json();
        assert_eq!(json["without_nil_reads"], "holds");
        let lenient = check(edn(events), &format!("{flags} {FLAG}"));
        assert_eq!(lenient.status, Some(0), "{lenient:#?}");
    }
    check(edn(stale), "--consistency all").expect(0, FLAG);
}

fn a_read_of_nil_is_mentioned_only_if_the_violation_depends_on_it() {
    let (nil, stale) = ("1 do read nil", "0 do write 2; 1 do read nil -> 1");
    let unrelated = check(edn(&format!("{nil}; 0 do write 1; {stale}")), "");
    assert!(!unrelated.expect(1, "read 1").says("Knossos"));

    let both = edn(&format!("0 do write 1; {nil}; 0 do write 1; {stale}"));
    check(&both, "").expect(1, "finds another violation");
    assert!(!check(&both, FLAG).expect(1, "read 1").says("Knossos"));
    // A compare-and-swap that expects nil is no read.
    check(edn("0 do write 1; 0 do cas [nil 2]"), FLAG).expect(1, "cas nil 2");
}

fn ignoring_reads_of_nil_is_refused_for_other_objects_and_may_leave_nothing_to_check() {
    check(edn("0 do dequeue nil"), FLAG).expect(2, "applies only to registers, not to a queue");
    check(edn("0 do read nil"), FLAG).expect(3, "undecided");
}

fn every_report_on_transactions_says_that_weaker_isolation_is_not_checked() {
    let write = "0 do txn [[:w 9 1] [:w 8 1]]";
    let holds = edn(&format!("{write}; 1 do txn [[:r 9 nil]] -> [[:r 9 1]]"));
    // Read committed allows this stale read.
    let stale = edn(&format!(
        "{write}; 0 do txn [[:w 9 2]]; 1 do txn [[:r 9 nil]] -> [[:r 9 1]]"
    ));
    for (history, flags, status) in [
        (&holds, "", 0),
        (&stale, "", 1),
        (&stale, "--format json", 1),
        (&stale, "--consistency all", 0),
        (&stale, "--steps 0", 3),
    ] {
        let run = check(history, flags);
        for part in [
            "strict serializable",
            "txn-rw-register",
            "elle-cli --model rw-register",
        ] {
            run.expect(status, part);
        }
    }
}
