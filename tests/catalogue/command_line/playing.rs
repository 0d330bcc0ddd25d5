//! Tests random runs through the Explorer's API, mostly in free play (with the bounds lifted).

use quorate_test_support::Text;
use serde_json::Value;

use super::serving::Explorer;

struct End {
    halt: Value,
    state: Value,
    /// The names of the properties that the run violated unexpectedly.
    violated: Vec<String>,
}

fn items(list: &Value) -> &[Value] {
    list.as_array().unwrap_or_else(|| panic!("no list: {list}"))
}

/// Plays a random run, and returns how it ended. `query` is the query string for `/api/play`.
fn play(explorer: &Explorer, query: &str) -> End {
    let played = explorer.json(&format!("GET /api/play/0?{query}"));
    assert!(played["error"].is_null(), "{query}: {played}");
    let actions = items(&played["actions"]);
    let run: String = actions.iter().map(|number| format!("/{number}")).collect();
    let route = match query.contains("play=free") {
        true => "window",
        false => "run",
    };
    let from = actions.len();
    let states = explorer.json(&format!("GET /api/{route}/0{run}?{query}&from={from}"));
    let state = items(&states["states"]).last().unwrap().clone();
    let subject = explorer.json(&format!("GET /api/subject?{query}"));
    let properties = items(&subject["claims"])
        .iter()
        .zip(items(&state["claims"]));
    let violated = properties
        .filter(|(property, here)| property["expected"] == true && here["standing"] == "violated")
        .map(|(property, _)| property["name"].as_str().unwrap().to_owned());
    End {
        halt: played["halt"].clone(),
        violated: violated.collect(),
        state,
    }
}

impl End {
    fn panel(&self, name: &str) -> String {
        let mut panels = items(&self.state["panels"]).iter();
        let panel = panels.find(|panel| panel["name"] == name);
        panel.unwrap().to_string()
    }

    fn offers(&self, intervention: &str) -> bool {
        (items(&self.state["interventions"]).iter()).any(|it| it["type"] == intervention)
    }
}

#[test]
fn each_card_with_free_play_has_runs_that_are_safe_with_random_faults() {
    let mut cards = 0;
    let explorer = Explorer::start("2pc");
    for card in items(&explorer.json("GET /api/front")["cards"]) {
        let query = card["query"].as_str().unwrap();
        if !query.contains("play=free") {
            continue;
        }
        cards += 1;
        let parameters = explorer.json(&format!("GET /api/parameters?{query}"));
        assert!(parameters["free_play"]["limits"].is_string(), "{query}");
        let end = play(&explorer, &format!("{query}&steps=150&faults=true&seed=1"));
        assert!(end.halt.is_null(), "{query}: {}", end.halt);
        assert!(end.violated.is_empty(), "{query}: {:?}", end.violated);
    }
    assert_eq!(cards, 6);
}

#[test]
fn five_raft_servers_elect_a_leader_and_commit_commands() {
    let explorer = Explorer::start("2pc");
    for seed in 0..5 {
        let query = format!("model=raft&--servers=5&steps=150&seed={seed}");
        let free = play(&explorer, &format!("{query}&play=free"));
        let told = free.panel("application");
        told.assert_contains("entry 6 (term 1)");
        told.assert_lacks("term 2");
        assert!(free.halt.is_null() && free.offers("crash") && free.offers("partition"));
        let bounded = play(&explorer, &query);
        assert_eq!(bounded.halt, "idle");
        assert!(bounded.panel("application").contains("committed entry 1"));
    }
}

#[test]
fn two_phase_commit_commits_one_transaction_after_another() {
    let explorer = Explorer::start("2pc");
    let end = play(&explorer, "play=free&steps=150&seed=1");
    let told = end.panel("application");
    assert!(told.matches("committed at").count() >= 4, "{told}");
}

#[test]
fn play_stops_at_the_step_in_which_a_mutant_violates_a_property() {
    let explorer = Explorer::start("2pc");
    for mutant in ["raft&mutant=any-log-will-do", "paxos&mutant=skips-phase-1"] {
        let query = format!("model={mutant}&play=free&steps=1000&faults=true&seed=1");
        let end = play(&explorer, &query);
        assert_eq!(end.halt, "violation", "{mutant}");
        assert!(!end.violated.is_empty(), "{mutant}");
    }
}

#[test]
fn faults_remain_available_after_more_than_a_byte_can_count() {
    let explorer = Explorer::start("2pc");
    // The query below switches to Raft, and this run crashes and recovers one server 300 times.
    // Actions 0 to 2 are the three servers' election timeouts, so the crash is action 3. After the
    // crash, only two timeouts remain, so the recovery is action 2.
    let run = "/3/2".repeat(300);
    let window = explorer.json(&format!(
        "GET /api/window/0{run}?model=raft&play=free&from=600"
    ));
    let state = window["states"][0].to_string();
    for part in ["server 1 recovers", "254 or more", "server 1 crashes"] {
        assert!(state.contains(part), "{part}: {window}");
    }
}

#[test]
fn a_large_cluster_has_no_partitions_and_its_limits_say_so() {
    let explorer = Explorer::start("2pc");
    let query = "model=raft&--servers=16&play=free";
    let end = play(&explorer, query);
    assert!(end.offers("crash") && !end.offers("partition"));
    let parameters = explorer.json(&format!("GET /api/parameters?{query}"));
    let limits = parameters["free_play"]["limits"].to_string();
    assert!(limits.contains("no partitions"), "{limits}");
}

#[test]
fn a_single_server_has_free_play() {
    let explorer = Explorer::start("2pc");
    let end = play(
        &explorer,
        "model=raft&--servers=1&play=free&steps=20&seed=1",
    );
    assert!(end.panel("application").contains("entry 5"));
}

#[test]
fn a_run_says_when_it_has_reached_the_limit_of_its_clients() {
    let explorer = Explorer::start("2pc");
    let limit = |steps| {
        let query = format!("model=roster&play=free&seed=1&steps={steps}");
        let end = play(&explorer, &query);
        (end.halt, end.state["limit"].clone())
    };
    assert_eq!(limit(1), (Value::Null, Value::Null));
    assert_eq!(limit(10).1, "The client has no write left.");
}

#[test]
fn free_play_refuses_searches_and_invalid_requests_with_the_reason() {
    let explorer = Explorer::start("2pc");
    for (request, reason) in [
        ("POST /api/search?play=free", "too many states to search"),
        ("GET /.status?play=free", "too many states to search"),
        ("GET /api/subject?play=fre", "invalid play “fre”"),
        ("GET /api/play/0?steps=1001", "at most 1000"),
        ("GET /api/play/0?faults=yes", "expected true or false"),
        ("GET /api/play/0/99", "step 1 has no action 99"),
        ("GET /api/window/0", "needs play=free"),
        ("GET /api/window/0?play=free&from=1", "invalid from “1”"),
    ] {
        let error = explorer.json(request)["error"].to_string();
        assert!(error.contains(reason), "{request}: {error}");
    }
}
