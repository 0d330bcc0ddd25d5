//! Tests the language, the evaluator and the prover. `cargo catalogue prove` runs the real proofs.

use std::collections::BTreeSet;
use std::process::ExitCode;
use std::time::Duration;

use libtest_mimic::{Arguments, Trial};
use quorate_proofs::{
    Element, Evaluator, Failure, PAXOS, RAFT, Solver, Specification, TWO_PHASE_COMMIT, prove,
};

macro_rules! tests {
    ($($test:ident),* $(,)?) => { [$((stringify!($test), $test as fn())),*] };
}

fn main() -> ExitCode {
    let trial = |(name, test): (&str, fn())| {
        Trial::test(name, move || {
            test();
            Ok(())
        })
    };
    let mut trials = Vec::from(
        tests![
            a_mistake_in_a_specification_is_reported_with_its_line,
            a_cycle_of_quantifier_alternations_is_refused,
            a_definition_does_not_capture_the_variables_of_its_arguments,
            the_evaluator_finds_omitted_arguments_or_names_the_guard_that_excludes_them,
            a_universal_guard_covers_elements_that_no_fact_mentions,
            each_comparison_has_its_usual_meaning,
            the_evaluator_reports_an_initial_condition_that_the_empty_state_violates,
            disjoint_quorums_violate_the_axiom,
            a_transaction_needs_the_votes_of_its_own_participants_only,
            the_assumptions_of_raft_include_its_axiom_and_its_fixed_membership,
            random_runs_take_every_action_and_keep_the_invariant,
        ]
        .map(trial),
    );
    // In CI, a missing z3 must fail these tests instead of skipping them.
    let missing = z3().version().err();
    let missing = missing.filter(|_| std::env::var_os("CI").is_none());
    if let Some(missing) = &missing {
        eprintln!("Tests that need z3 are ignored: {missing}");
    }
    let with_z3 = tests![
        a_correct_lock_is_proved,
        each_kind_of_unsound_or_vacuous_proof_fails,
        a_protocol_that_cannot_start_is_proved_only_with_an_initial_condition,
        an_action_that_the_invariant_admits_but_no_run_enables_fails_with_its_guard,
        a_doubtful_specification_is_proved_with_a_warning,
        the_search_reaches_an_action_that_needs_several_rounds_and_elements,
        a_counterexample_shows_relations_and_actions_without_parameters,
        a_missing_guard_gives_a_smallest_counterexample_to_induction,
        paxos_is_not_proved_without_intersecting_quorums,
        a_timeout_is_a_failure,
    ];
    trials.extend(with_z3.map(|test| trial(test).with_ignored_flag(missing.is_some())));
    libtest_mimic::run(&Arguments::from_args(), trials).exit_code()
}

fn z3() -> Solver {
    Solver::z3(Duration::from_secs(300))
}

fn parsed(text: &str) -> Specification {
    Specification::parse(text).unwrap_or_else(|error| panic!("{error}"))
}

const LOCK: &str = r#"sort client: C, D
relation holds(client)
action acquire(c: client)
    require "The lock is free." not holds(C)
    add holds(c)
action release(c: client)
    remove holds(c)
property "Mutual exclusion." holds(C) and C != D implies not holds(D)
invariant "One holder." holds(C) and holds(D) implies C = D
"#;

/// A token-passing protocol. No node starts with the token unless [`ONE_TOKEN`] is appended.
const TOKEN: &str = r#"sort node: M, N
relation token(node)
action pass(m: node, n: node)
    require "The sender has the token." token(m)
    remove token(m)
    add token(n)
invariant "One token." token(M) and token(N) implies M = N
"#;

const ONE_TOKEN: &str =
    r#"initially "One node has the token." exists M. forall N. token(N) iff N = M "#;

fn a_mistake_in_a_specification_is_reported_with_its_line() {
    for (added, expected) in [
        ("relation holds(client)", "`holds` is declared twice"),
        ("relation r(server)", "expected a sort, but found `server`"),
        ("invariant holds(C)", "expected a sentence"),
        ("invariant \"\" hold(C)", "`hold` is not declared"),
        ("invariant \"\" holds(C, D)", "`holds` takes 1 argument"),
        ("invariant \"\" holds", "`holds` takes 1 argument"),
        ("invariant \"\" C >= D", "`>=` does not apply to the sort"),
        ("init holds(C)", "expected a declaration (sort, relation,"),
        ("assumption \"\" C = D", "an assumption has no formula"),
        ("invariant \"\" holds(0)", "`0` is not of the sort `client`"),
        ("invariant \"\" C < D", "`<` does not apply to the sort"),
        (
            "invariant \"\" (holds(C)",
            "expected `)`, but the text ends",
        ),
        ("axiom \"\" holds(C)", "an axiom cannot read relations"),
        ("define d(c: client) = holds(C)", "`C` needs a quantifier"),
        (
            "action a(c: client) add holds(c) if holds(C)",
            "`C` must occur once",
        ),
        (
            "action a(c: client) add holds(c) if exists C. holds(C)",
            "the condition of an update",
        ),
        (
            "action a(c: client) add holds(c) remove holds(c)",
            "an action has its `require`, `remove` and `add` in this order",
        ),
        ("action a(c: client, c: client)", "`c` is declared twice"),
        (
            "property \"One holder.\" holds(C)",
            "the sentence \"One holder.\" is used twice",
        ),
        (
            "sort group of client: G relation r(group)",
            "a relation cannot have a set",
        ),
    ] {
        let error = Specification::parse(&format!("{LOCK}{added}")).expect_err(added);
        let expected = format!("line 10: {expected}");
        assert!(error.to_string().starts_with(&expected), "{error}");
    }
}

fn a_cycle_of_quantifier_alternations_is_refused() {
    let cycle = |added: &str| {
        let error = Specification::parse(&format!("{RAFT}{added}")).expect_err(added);
        error.to_string()
    };
    let assumed = cycle(r#"invariant "Membership." exists Q. N in Q"#);
    assert!(
        assumed.contains("for each server there is a quorum: Membership."),
        "{assumed}"
    );
    assert!(
        assumed.contains("for each quorum there is a server"),
        "{assumed}"
    );
    let initial = cycle(r#"initially "Membership." exists Q. N in Q"#);
    assert!(initial.contains("a quorum: Membership."), "{initial}");
    // The solver gets the negation of this property: "for each term T there is a larger term S". A
    // formula "for each A there is a B" adds an edge from sort A to sort B in the quantifier
    // alternation graph. Here both sorts are `term`, so the edge forms a cycle.
    let negated = cycle(r#"property "A last term." exists T. forall S. S <= T"#);
    assert!(
        negated.contains("for each term there is a term: A last term."),
        "{negated}"
    );
}

fn a_definition_does_not_capture_the_variables_of_its_arguments() {
    let text = format!(
        r#"{LOCK}define has_rival(c: client) = exists C. holds(C) and C != c
        action check(c: client) require "No rivals." forall C. not has_rival(C)"#
    );
    let evaluator = Evaluator::new(parsed(&text), &[("client", vec![0, 1])]);
    let mut state = evaluator.initial();
    assert_eq!(evaluator.perform(&mut state, "check", &[0]), Ok(()));
    assert_eq!(evaluator.perform(&mut state, "acquire", &[0]), Ok(()));
    assert_eq!(
        evaluator.perform(&mut state, "check", &[0]),
        Err("No rivals.")
    );
}

fn each_comparison_has_its_usual_meaning() {
    for (operator, expected) in [
        ("<", [true, false, false]),
        ("<=", [true, true, false]),
        (">", [false, false, true]),
        (">=", [false, true, true]),
    ] {
        let text = format!(r#"sort n ordered: N action a(x: n, y: n) require "" x{operator}y"#);
        let evaluator = Evaluator::new(parsed(&text), &[]);
        let holds = |x| (evaluator.perform(&mut evaluator.initial(), "a", &[x, 1])).is_ok();
        assert_eq!([0, 1, 2].map(holds), expected, "{operator}");
    }
}

fn the_evaluator_reports_an_initial_condition_that_the_empty_state_violates() {
    let evaluator = Evaluator::new(parsed(&format!("{TOKEN}{ONE_TOKEN}")), &[]);
    assert_eq!(evaluator.violated_axiom(), Some("One node has the token."));
}

fn a_transaction_needs_the_votes_of_its_own_participants_only() {
    let evaluator = Evaluator::new(parsed(TWO_PHASE_COMMIT), &[("participant", vec![1, 2])]);
    let mut state = evaluator.initial();
    for (action, arguments, violated) in [
        ("enlist", &[0, 1][..], ""),
        ("refuse", &[0, 2], ""),
        ("request_commit", &[0], ""),
        ("enlist", &[0, 2], "are fixed"),
        ("abandon", &[0], "never abandons"),
        ("abort_abandoned", &[0, 1], "is abandoned"),
        ("send_abort", &[0, 1], "cannot commit"),
        ("decide_commit", &[0], "every participant voted Yes"),
        ("vote_yes", &[0, 1], ""),
        ("decide_commit", &[0], ""),
        ("commit", &[0, 1], ""),
        ("commit", &[0, 2], "takes part"),
    ] {
        assert_violates(evaluator.perform(&mut state, action, arguments), violated);
    }
    assert_eq!(evaluator.violations(&state), [""; 0]);
}

fn the_assumptions_of_raft_include_its_axiom_and_its_fixed_membership() {
    let raft = parsed(RAFT);
    let first: Vec<_> = raft.assumptions().take(2).collect();
    assert_eq!(
        first,
        ["Any two quorums intersect.", "The membership is fixed."]
    );
}

/// Asserts that `result` is an error whose text contains `violated`. If `violated` is empty,
/// asserts that `result` is `Ok`.
fn assert_violates(result: Result<(), &str>, violated: &str) {
    let guard = result.err().unwrap_or_default();
    let is_expected = guard.contains(violated) && guard.is_empty() == violated.is_empty();
    assert!(is_expected, "{result:?} instead of {violated:?}");
}

fn paxos(one: &[Element], two: &[Element]) -> Evaluator {
    let fixed = [
        ("acceptor", vec![0, 1, 2]),
        ("phase_1_quorum", one.to_vec()),
        ("phase_2_quorum", two.to_vec()),
    ];
    Evaluator::new(parsed(PAXOS), &fixed)
}

const MAJORITIES: &[Element] = &[0b011, 0b101, 0b110];

fn the_evaluator_finds_omitted_arguments_or_names_the_guard_that_excludes_them() {
    let evaluator = paxos(MAJORITIES, MAJORITIES);
    let mut state = evaluator.initial();
    for (action, arguments, violated) in [
        ("request", &[7][..], ""),
        ("request", &[8], ""),
        ("promise", &[1, 1], ""),
        ("propose", &[1, 7], "needs the promises"),
        ("promise", &[2, 1], ""),
        ("propose", &[1, 7], ""),
        ("accept", &[1, 1, 7], ""),
        ("learn", &[7], "only if a phase 2 quorum"),
        ("promise", &[0, 2], ""),
        ("promise", &[1, 2], ""),
        ("accept", &[0, 1, 7], "below its promise"),
        ("propose", &[2, 8], "adopts the value"),
        ("propose", &[2, 7], ""),
        ("accept", &[2, 1, 7], ""),
        ("learn", &[7], ""),
    ] {
        assert_violates(evaluator.perform(&mut state, action, arguments), violated);
    }
    let proposals = evaluator.tuples(&state, "proposal", &[]);
    assert_eq!(proposals, [[1, 7, 0, 0], [2, 7, 0, 0]]);
}

fn a_universal_guard_covers_elements_that_no_fact_mentions() {
    let text = format!(r#"{LOCK}action check(c: client) require "All hold." holds(C)"#);
    let evaluator = Evaluator::new(parsed(&text), &[]);
    let mut state = evaluator.initial();
    assert_eq!(evaluator.perform(&mut state, "acquire", &[5]), Ok(()));
    assert_eq!(
        evaluator.perform(&mut state, "check", &[5]),
        Err("All hold.")
    );
}

fn disjoint_quorums_violate_the_axiom() {
    assert_eq!(paxos(&[0b111], &[0b001, 0b100]).violated_axiom(), None);
    assert!(paxos(MAJORITIES, &[0b001]).violated_axiom().is_some());
}

/// Returns the actions that random runs took, and the invariants and properties that they violated.
fn random_runs(
    specification: &Specification,
    sorts: &[(&str, Vec<Element>)],
) -> [BTreeSet<String>; 2] {
    let evaluator = Evaluator::new(specification.clone(), sorts);
    let actions: Vec<_> = specification.actions().collect();
    let mut random = fastrand::Rng::with_seed(0);
    let mut below = |bound: usize| random.u32(..bound as u32) as usize;
    let (mut taken, mut violated) = (BTreeSet::new(), BTreeSet::new());
    for _ in 0..20 {
        let mut state = evaluator.initial();
        for _ in 0..1000 {
            let (action, parameters) = &actions[below(actions.len())];
            let mut arguments = Vec::new();
            for parameter in &parameters[..=below(parameters.len())] {
                let (_, elements) = sorts.iter().find(|it| it.0 == *parameter).expect(parameter);
                arguments.push(elements[below(elements.len())]);
            }
            // Skip most term and ballot changes, so that the other actions can make progress.
            if ["advance_term", "promise"].contains(action) && below(16) > 0 {
                continue;
            }
            if evaluator.perform(&mut state, action, &arguments).is_ok() {
                taken.insert((*action).to_owned());
            }
        }
        violated.extend(evaluator.violations(&state).into_iter().map(str::to_owned));
    }
    [taken, violated]
}

fn random_runs_take_every_action_and_keep_the_invariant() {
    let below = |sort, bound| (sort, (0..bound).collect());
    let majorities = |sort| (sort, MAJORITIES.to_vec());
    for (text, sorts, guard, expected) in [
        (
            TWO_PHASE_COMMIT,
            vec![below("transaction", 3), below("participant", 1)],
            "every participant voted Yes",
            "Validity: a process commits only if every participant voted Yes.",
        ),
        (
            PAXOS,
            vec![
                below("acceptor", 3),
                below("ballot", 4),
                below("value", 2),
                majorities("phase_1_quorum"),
                majorities("phase_2_quorum"),
            ],
            "only one value",
            "Each ballot has at most one proposal.",
        ),
        (
            RAFT,
            vec![
                below("server", 3),
                below("term", 3),
                below("index", 3),
                below("value", 2),
                majorities("quorum"),
            ],
            "only one candidate",
            "A server votes for at most one candidate in a term.",
        ),
    ] {
        let mut specification = parsed(text);
        let [taken, violated] = random_runs(&specification, &sorts);
        assert_eq!(taken.len(), specification.actions().count(), "{taken:?}");
        assert_eq!(violated, BTreeSet::new());
        assert_eq!(specification.remove_guards(guard).len(), 1);
        let [_, violated] = random_runs(&specification, &sorts);
        assert!(violated.contains(expected), "without {guard}: {violated:?}");
    }
}

fn a_correct_lock_is_proved() {
    let (proof, _) = prove(&parsed(LOCK), &z3(), 1).expect("the lock is correct");
    assert_eq!((proof.obligations, proof.guards), (4, 1));
}

fn failure(specification: &Specification) -> String {
    let proof = prove(specification, &z3(), 2);
    proof.expect_err("it is wrong").to_string()
}

fn each_kind_of_unsound_or_vacuous_proof_fails() {
    for (added, expected) in [
        (
            r#"invariant "Held." exists C. holds(C)"#,
            "The initial state violates: Held.",
        ),
        (
            r#"invariant "Free." not holds(C)"#,
            "The action acquire breaks: Free.",
        ),
        (
            r#"property "Free." not holds(C)"#,
            "The invariant does not imply: Free.",
        ),
        (r#"axiom "" C != C"#, "The axioms contradict each other."),
        (
            r#"initially "" holds(C) initially "" not holds(C)"#,
            "The initial conditions contradict each other or the axioms.",
        ),
        (
            r#"initially "" holds(C)"#,
            "The initial state violates: One holder.",
        ),
        (
            r#"action a(c: client) require "" exists C. holds(C) and holds(c) and C != c"#,
            "The action a is never enabled.",
        ),
    ] {
        let failure = failure(&parsed(&format!("{LOCK}{added}")));
        assert_eq!(failure.lines().next(), Some(expected));
    }
    let without_relations = failure(&parsed(r#"sort s: X, Y property "One." X = Y"#));
    assert!(without_relations.starts_with("The invariant does not imply: One."));
}

fn warnings(text: &str) -> Vec<String> {
    let proved = prove(&parsed(text), &z3(), 2);
    let (_, warnings) = proved.unwrap_or_else(|failure| panic!("{failure}"));
    warnings.iter().map(ToString::to_string).collect()
}

fn a_protocol_that_cannot_start_is_proved_only_with_an_initial_condition() {
    for text in [
        TOKEN,
        &format!("{TOKEN}action look"),
        &format!("{TOKEN}action lose(n: node) remove token(n)"),
        r#"relation on invariant "Off." not on"#,
    ] {
        let failure = failure(&parsed(text));
        assert!(failure.starts_with("No action can change"), "{failure}");
    }
    assert_eq!(warnings(&format!("{TOKEN}{ONE_TOKEN}")), [""; 0]);
}

fn an_action_that_the_invariant_admits_but_no_run_enables_fails_with_its_guard() {
    let cycle = r#"relation asked relation answered
        action ask require "Held." exists C. holds(C) require "Answered." answered add asked
        action answer require "Asked." asked add answered"#;
    assert_eq!(
        failure(&parsed(&format!("{LOCK}{cycle}"))),
        "The action ask is never enabled.\nNo reachable state passes its guard: Answered."
    );
}

fn a_doubtful_specification_is_proved_with_a_warning() {
    for (added, expected) in [
        (
            r#"action a(c: client) require "Owner." holds(c) remove holds(c)"#,
            "The proof does not need this guard of a: Owner.",
        ),
        (
            r#"sort disk: X, Y axiom "" X = Y"#,
            "The axioms and initial conditions allow only one disk.",
        ),
        (
            "relation waits action wake remove waits",
            "The action wake never changes the state.",
        ),
        (
            r#"relation x relation y action flip add x add y action a require "" x and not y"#,
            "The action a may be unreachable. It takes effect in no run of up to ",
        ),
    ] {
        let warnings = warnings(&format!("{LOCK}{added}"));
        let is_expected = matches!(&warnings[..], [only] if only.starts_with(expected));
        assert!(is_expected, "{warnings:?}");
    }
}

fn the_search_reaches_an_action_that_needs_several_rounds_and_elements() {
    let text = r#"sort n ordered: X, Y, Z relation seen(n)
        action check require "" exists X, Y, Z. seen(X) and seen(Y) and seen(Z) and X > Y and Y > Z
        action see(x: n) add seen(x)"#;
    assert_eq!(warnings(text), [""; 0]);
}

fn a_counterexample_shows_relations_and_actions_without_parameters() {
    let text = r#"relation red relation green() define both = red and green()
        initially "Red." red
        action go add green
        invariant "One light." not both"#;
    assert_eq!(
        failure(&parsed(text)),
        "The action go breaks: One light.\n  State:\n    red\n  Action: go\n    adds green"
    );
    let corrected = text.replace("go add", "go() remove red add");
    assert_eq!(warnings(&corrected), [""; 0]);
}

fn a_missing_guard_gives_a_smallest_counterexample_to_induction() {
    let mut specification = parsed(TWO_PHASE_COMMIT);
    assert_eq!(
        specification.remove_guards("never aborts on its own").len(),
        1
    );
    assert_eq!(
        failure(&specification),
        "The action refuse breaks: No participant both votes Yes and refuses.
  Elements:
    transaction 0
    participant 0
  State:
    voted_yes(transaction 0, participant 0)
  Action: refuse(transaction 0, participant 0)
    adds refused(transaction 0, participant 0)
    adds aborted(transaction 0, participant 0)"
    );
}

fn paxos_is_not_proved_without_intersecting_quorums() {
    let failure = failure(&parsed(&PAXOS.replace("A in P and A in Q", "A in Q")));
    assert!(
        failure.starts_with("The action propose breaks: If a higher"),
        "{failure}"
    );
}

fn a_timeout_is_a_failure() {
    let result = prove(&parsed(RAFT), &Solver::z3(Duration::from_millis(1)), 1);
    assert!(matches!(result, Err(Failure::Undecided(..))), "{result:?}");
    // Check that the cause was a timeout, because a missing or crashed solver is also `Undecided`.
    let error = result.unwrap_err().to_string();
    let answers = ["unknown", "timeout", "canceled"];
    assert!(answers.iter().any(|it| error.contains(it)), "{error}");
}
