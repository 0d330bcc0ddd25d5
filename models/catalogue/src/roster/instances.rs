//! The named instances of the roster, and the sentences of the summary that they show.

use quorate_checker::instances::{Instance, Sentence, Tier};

use super::parameters::Parameters;

const SAFETY: Sentence = Sentence::safety(
    "no acknowledged write is lost, even if one of 3 nodes runs again on a wiped disk, and a node \
     crashes. This check assumes accurate timeouts and atomic disk writes.",
);

/// All instances.
pub fn all() -> Vec<Instance<Parameters>> {
    vec![
        Instance::new(
            "add",
            "one node adds a second; a write, a snapshot and a restart",
            Parameters {
                operators: "add".into(),
                commands: 1,
                snapshots: 1,
                crashes: 1,
                recovery: true,
                ..Parameters::default()
            },
        ),
        Instance::new(
            "slow-learner",
            "a learner receives one entry at a time",
            Parameters {
                operators: "add".into(),
                commands: 1,
                slow: true,
                drops: 1,
                ..Parameters::default()
            },
        ),
        Instance::new(
            "cancel",
            "a second operator cancels an addition, with a restart",
            Parameters {
                operators: "add/remove:1".into(),
                crashes: 1,
                recovery: true,
                ..Parameters::default()
            },
        ),
        Instance::new(
            "wrong-learner",
            "a learner with a wrong address is corrected or cancelled",
            Parameters {
                operators: "add:wrong,move:1/remove:1".into(),
                commands: 1,
                ..Parameters::default()
            },
        ),
        Instance::new(
            "moved-learner",
            "a learner gets a wrong address while it catches up",
            Parameters {
                nodes: 3,
                operators: "add/move:3:wrong".into(),
                down: "2".into(),
                commands: 1,
                ..Parameters::default()
            },
        ),
        Instance::new(
            "racing-additions",
            "two operators add different members",
            Parameters {
                nodes: 2,
                operators: "add/add:new".into(),
                joins: false,
                crashes: 1,
                recovery: true,
                ..Parameters::default()
            },
        ),
        Instance::new(
            "racing-moves",
            "the leader and a follower get wrong addresses at once",
            Parameters {
                nodes: 3,
                operators: "move:0:wrong/move:1:wrong".into(),
                ..Parameters::default()
            },
        ),
        Instance::new(
            "corrected",
            "a wrong address is corrected, with a restart",
            Parameters {
                nodes: 3,
                operators: "move:1:wrong,move:1".into(),
                crashes: 1,
                recovery: true,
                ..Parameters::default()
            },
        ),
        Instance::new(
            "moved",
            "a moved node restarts without a roster file",
            Parameters {
                nodes: 3,
                before: "move:1".into(),
                commands: 1,
                crashes: 1,
                recovery: true,
                ..Parameters::default()
            },
        ),
        Instance::new(
            "one-down",
            "two operators remove voters while one of three is down",
            Parameters {
                nodes: 3,
                operators: "remove:1/remove:2".into(),
                down: "2".into(),
                commands: 1,
                ..Parameters::default()
            },
        ),
        Instance::new(
            "remove-leader",
            "the leader of two is removed, with a write and a restart",
            Parameters {
                nodes: 2,
                operators: "remove:0".into(),
                commands: 1,
                crashes: 1,
                recovery: true,
                ..Parameters::default()
            },
        ),
        Instance::new(
            "replace",
            "the leader of three is replaced",
            Parameters {
                nodes: 3,
                operators: "replace:0:new".into(),
                ..Parameters::default()
            },
        ),
        Instance::new(
            "displaced",
            "a voter returns while it is being replaced, and another crashes",
            Parameters {
                nodes: 3,
                operators: "replace:2".into(),
                down: "2".into(),
                joins: false,
                crashes: 1,
                returns: true,
                ..Parameters::default()
            },
        ),
        Instance::new(
            "returning",
            "a voter returns after a replacement, and another crashes",
            Parameters {
                nodes: 3,
                before: "replace:1:new".into(),
                down: "2".into(),
                commands: 1,
                crashes: 1,
                returns: true,
                ..Parameters::default()
            },
        ),
        Instance::new(
            "relocation",
            "all nodes are moved offline, at any moment of an addition",
            Parameters {
                operators: "add".into(),
                commands: 1,
                relocates: true,
                ..Parameters::default()
            },
        ),
        Instance::new(
            "wiped-founder-file",
            "only its roster file contradicts a wiped founder",
            Parameters {
                before: "add,add".into(),
                commands: 1,
                wipes: "0".into(),
                isolated: true,
                roster_file: true,
                ..Parameters::default()
            },
        ),
        Instance::new(
            "wiped-founder-peers",
            "only its peers contradict a wiped founder",
            Parameters {
                before: "add,add".into(),
                commands: 1,
                wipes: "0".into(),
                ..Parameters::default()
            },
        ),
        Instance::new(
            "wiped-founder-client",
            "only the client knows that the founder was wiped",
            Parameters {
                before: "add,add".into(),
                commands: 1,
                wipes: "0".into(),
                isolated: true,
                client_roster: true,
                ..Parameters::default()
            },
        ),
        Instance::new(
            "wiped-member",
            "a wiped member asks to join again, and another crashes",
            Parameters {
                before: "add,add".into(),
                commands: 1,
                crashes: 1,
                wipes: "1".into(),
                ..Parameters::default()
            },
        ),
        Instance::new(
            "wiped-member-forced",
            "a wiped member runs without the leader's consent",
            Parameters {
                before: "add,add".into(),
                commands: 1,
                crashes: 1,
                wipes: "1".into(),
                forced: true,
                ..Parameters::default()
            },
        )
        .showing(SAFETY),
        Instance::new(
            "large-replace",
            "a voter of three is replaced, with a restart",
            Parameters {
                nodes: 3,
                operators: "replace:0:new".into(),
                crashes: 1,
                recovery: true,
                ..Parameters::default()
            },
        )
        .in_tier(Tier::Deep),
        Instance::new(
            "large-racing-moves",
            "two wrong addresses at once, with a restart",
            Parameters {
                nodes: 3,
                operators: "move:0:wrong/move:1:wrong".into(),
                crashes: 1,
                recovery: true,
                ..Parameters::default()
            },
        )
        .in_tier(Tier::Deep),
    ]
}
