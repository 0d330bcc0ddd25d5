//! Tests random runs through the Explorer's API.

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
    let from = actions.len();
    let states = explorer.json(&format!("GET /api/run/0{run}?{query}&from={from}"));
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

#[test]
fn each_card_has_a_run_that_is_safe_with_random_faults() {
    let explorer = Explorer::start("2pc");
    let front = explorer.json("GET /api/front");
    assert!(items(&front["cards"]).len() >= 6);
    for card in items(&front["cards"]) {
        let query = card["query"].as_str().unwrap();
        let end = play(&explorer, &format!("{query}&steps=30&faults=true&seed=1"));
        assert!(end.violated.is_empty(), "{query}: {:?}", end.violated);
    }
}

#[test]
fn five_raft_servers_elect_a_leader_and_commit_an_entry() {
    let explorer = Explorer::start("raft --servers 5 --terms 1 --lost-writes none");
    let end = play(&explorer, "steps=150&seed=1");
    end.state["panels"]
        .to_string()
        .assert_contains_all(&["leader", "entry 1.1"]);
}

#[test]
fn play_stops_at_the_step_in_which_a_mutant_violates_a_property() {
    let explorer = Explorer::start("2pc");
    for mutant in [
        "3pc&mutant=any-yes-pre-commits",
        "2pc&mutant=any-yes-commits",
    ] {
        let query = |seed| format!("model={mutant}&steps=100&faults=true&seed={seed}");
        let mut ends = (0..100).map(|seed| play(&explorer, &query(seed)));
        let end = ends.find(|end| end.halt == "violation").expect(mutant);
        assert!(!end.violated.is_empty(), "{mutant}");
    }
}

#[test]
fn an_invalid_request_is_refused_with_the_reason() {
    let explorer = Explorer::start("2pc");
    for (request, reason) in [
        ("GET /api/play/0?steps=1001", "at most 1000"),
        ("GET /api/play/0?faults=yes", "expected true or false"),
        ("GET /api/play/0/99", "step 1 has no action 99"),
    ] {
        let error = explorer.json(request)["error"].to_string();
        assert!(error.contains(reason), "{request}: {error}");
    }
}
