//! The search with zones, compared with a search with integer clocks.

use std::collections::{BTreeMap, BTreeSet};

use quorate_actors::mutants::Code;
use quorate_actors::raft;
use quorate_checker::{Liveness, Running, Search, actors};

use crate::durations::{GOAL, answer_of, milliseconds, report_of};
use crate::integer_clocks::{Answer, Question, answer};
use crate::scripted::{Do, On, Scripted, Scripts, addressed, lossy};

/// Three actors with three states each. A message causes only higher ones, so every exchange ends.
pub fn random_model(random: &mut fastrand::Rng) -> Scripts {
    let mut actor = |me: usize| {
        let spans = [0, 1].map(|_| (random.u16(1..4), random.u16(..3)));
        let messages = (0..3).map(On::Message);
        let inputs = messages.chain([On::Timer(0), On::Timer(1), On::Random(0), On::Random(1)]);
        let set = |timer: u8, extra: u16| {
            let (least, more) = spans[usize::from(timer)];
            Do::SetFor(timer, least + extra, least + extra + more)
        };
        let mut rules = BTreeMap::from([((0, On::Start), vec![set(0, 0)])]);
        for (state, on) in (0..3).flat_map(|state| inputs.clone().map(move |on| (state, on))) {
            let (sent, own) = match on {
                On::Message(message) => (message + 1, None),
                On::Timer(timer) => (0, Some(timer)),
                _ => (2, None),
            };
            let other = |random: &mut fastrand::Rng| (me + random.usize(1..3)) % 3;
            let next = if random.u8(..8) == 0 {
                random.u8(..3)
            } else {
                2.min(state + 1)
            };
            let possible = [
                (50, Do::Become(next)),
                (40, Do::Send(other(random), sent)),
                (20, Do::Send(other(random), random.u8(sent..=3))),
                (if own.is_some() { 75 } else { 0 }, set(own.unwrap_or(0), 0)),
                (20, set(random.u8(..=u8::from(me == 0)), random.u16(..2))),
                (5, Do::Cancel(random.u8(..2))),
                (
                    if own.is_some() && me == 1 { 10 } else { 0 },
                    Do::Choose(0, 1),
                ),
            ];
            let does = (possible.into_iter()).filter(|(percent, _)| random.u8(..100) < *percent);
            rules.insert((state, on), does.map(|it| it.1).collect());
        }
        Scripted(rules)
    };
    lossy([actor(0), actor(1), actor(2)])
}

/// Returns the answer, and the features of the question. Integer clocks are too slow for many tuples.
fn compared(seed: u64, tuples_max: usize) -> Option<(Answer, [bool; 4])> {
    let mut random = fastrand::Rng::with_seed(seed);
    let (model, level) = (random_model(&mut random), random.u32(1..5));
    let features @ [has_trigger, is_ordered, has_client, has_down] =
        [0; 4].map(|_| random.u8(..3) == 0);
    let early = random.u8(..3);
    let model = model.max_crashes(has_down.into());
    let sum = |running: &Running<'_, Scripted>| running.iter().map(|it| *it.1).sum::<u32>();
    // A goal that excludes one level can be left after any time.
    let is_avoided = !has_trigger && seed % 2 == 1;
    let goal = move |running: &Running<'_, Scripted>| match is_avoided {
        true => sum(running) != level,
        false => sum(running) >= level,
    };
    let trigger = move |running: &Running<'_, Scripted>| sum(running) + 2 >= level;
    let is_early = move |timer: &u8| *timer + 1 == early;
    let requests = [0, 2].map(|it| addressed(3, it, 1));
    let down = Vec::from_iter(has_down.then_some(2));

    let reported = |deadline: Option<u32>, search: Search| {
        let mut liveness = match has_trigger {
            true => Liveness::leads_to(GOAL, trigger, goal),
            false => Liveness::eventually_always(GOAL, goal),
        };
        if has_client {
            liveness = liveness.with_client(milliseconds(3), requests);
        }
        if let Some(deadline) = deadline {
            liveness = liveness.within(milliseconds(deadline));
        }
        let check = actors(model.clone()).partial_synchrony().with_durations();
        let check = if is_ordered {
            check.ordered_links()
        } else {
            check
        };
        let check = check.postpone("some timers", move |it| !is_early(it));
        report_of(
            &check.liveness(liveness.tolerating(down.len(), down.clone())),
            search,
        )
    };
    let report = reported(None, Search::Automatic);
    report.tuples.filter(|it| *it <= tuples_max)?;
    let ours = match answer_of(&report, GOAL) {
        Ok(answer) => answer,
        Err(why) if why.contains("makes the trigger false") => return None,
        Err(why) => panic!("seed {seed}: {why}"),
    };
    let question = Question {
        goal: &goal,
        trigger: has_trigger.then_some(&trigger),
        is_within: &|_| true,
        is_early: &is_early,
        is_ordered,
        down: down.clone(),
        client: has_client.then(|| (3, requests.to_vec())),
    };
    assert_eq!(ours, answer(&model, &question), "seed {seed}");
    let with = |deadline| answer_of(&reported(Some(deadline), Search::Automatic), GOAL).unwrap();
    match ours {
        Answer::Within(time @ 1..) => assert_eq!(
            [with(time), with(time - 1)],
            [ours, Answer::Violated],
            "seed {seed}"
        ),
        Answer::Unbounded | Answer::Violated => {
            assert_eq!(with(25), Answer::Violated, "seed {seed}")
        }
        _ => assert_eq!(with(0), ours, "seed {seed}"),
    }
    if early == 0 {
        assert_eq!(
            answer_of(&reported(None, Search::Full), GOAL),
            Ok(ours),
            "seed {seed}"
        );
    }
    Some((ours, features))
}

fn is_slow(answer: Answer) -> bool {
    matches!(answer, Answer::Within(2..))
}

#[test]
fn random_models_have_the_verdicts_and_the_worst_cases_of_integer_clocks() {
    let answers = Vec::from_iter((0..20).filter_map(|seed| Some(compared(seed, 10)?.0)));
    assert!(answers.contains(&Answer::Violated) && answers.into_iter().any(is_slow));
}

#[test]
#[ignore = "slow: .ci/nightly runs it"]
fn many_random_models_have_the_verdicts_and_the_worst_cases_of_integer_clocks() {
    let all = Vec::from_iter((20..600).filter_map(|seed| compared(seed, 40)));
    let answers = BTreeSet::from_iter(all.iter().map(|it| it.0));
    assert!(
        answers.len() > 10 && answers.contains(&Answer::Unbounded),
        "{answers:?}"
    );
    for feature in 0..4 {
        let has = |is_it: fn(Answer) -> bool| all.iter().any(|it| it.1[feature] && is_it(it.0));
        assert!(has(|it| it == Answer::Violated) && has(is_slow));
    }
}

#[test]
#[ignore = "slow: .ci/nightly runs it"]
fn three_raft_servers_have_the_worst_case_of_unreduced_exchanges() {
    let mut size = raft::Size::default();
    (size.terms, size.commands) = (1, 0);
    (
        size.settings.heartbeat_milliseconds,
        size.settings.election_milliseconds,
    ) = (1, 2);
    let is_led = |running: &Running<'_, quorate_actors::adapter::Node<raft::Raft>>| {
        (running.iter()).all(|(_, it)| it.commit > 0 && it.term == running[0].1.term)
    };
    for is_ordered in [false, true] {
        let question = Question {
            goal: &is_led,
            trigger: None,
            is_within: &|server: &quorate::raft::State<_>| server.term <= 1,
            is_early: &|timer| *timer == quorate::raft::Timer::Election,
            is_ordered,
            down: vec![0, 1, 2],
            client: None,
        };
        let check = actors(raft::model(size, Code::default()))
            .partial_synchrony()
            .with_durations();
        let check = (if is_ordered {
            check.ordered_links()
        } else {
            check
        })
        .bound(|server| server.term <= 1)
        .postpone("heartbeats", |timer| {
            *timer != quorate::raft::Timer::Election
        })
        .liveness(Liveness::eventually_always(GOAL, is_led).tolerating(1, 0..3));
        let theirs = answer(&raft::model(size, Code::default()), &question);
        assert!(matches!(theirs, Answer::Within(1..)), "{theirs:?}");
        assert_eq!(
            answer_of(&report_of(&check, Search::Automatic), GOAL),
            Ok(theirs)
        );
    }
}
