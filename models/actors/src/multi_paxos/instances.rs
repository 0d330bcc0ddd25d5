//! What is checked of Multi-Paxos, at which size, and why.

use std::sync::LazyLock;

use quorate_actors::family::instances::{
    by, deadline, default_size, delays, in_tier, search, slow_disks,
};
use quorate_actors::family::pairs::pairs;
use quorate_actors::faults::LostWrites;
use quorate_actors::logs::instances::{self as shared, LogInstance, alone};
use quorate_actors::logs::{features, scenario};
use quorate_actors::service::Name::{Reads, Snapshots};
use quorate_actors::service::{self, Versioned};
use quorate_checker::instances::{Method, Sentence, Tier};

use super::{SecondBatch, Size};

type Instances = Vec<LogInstance<Size>>;

pub static ALL: LazyLock<Instances> = LazyLock::new(|| {
    itertools::concat([
        vec![default_size().taking(50.0)],
        summary(),
        with_clients(),
        as_in_the_paper(),
        split_batches(),
        as_deployed(),
        pairs(
            &features::all::<service::MultiPaxos<Versioned>>(),
            features::least,
        ),
        random(),
        in_tier(Tier::Ci, in_ci()),
        in_tier(Tier::Deep, deep_sizes()),
        in_tier(
            Tier::Deep,
            shared::with_each_link(
                "three-ballots-broken-link",
                Size {
                    commands: 0,
                    ..deployed()
                },
            ),
        ),
        in_tier(Tier::Deep, shared::deep_scenarios()),
    ])
});

/// The default size, with the nodes' options.
fn deployed() -> Size {
    let mut size = Size::default();
    size.settings.deployed = true;
    size
}

/// The smallest size at which a server may stay down.
fn empty_ballot(base: Size) -> Size {
    Size {
        ballots: 1,
        commands: 0,
        ..base
    }
}

/// Logs of one slot, searched one ballot at a time.
fn one_slot(base: Size) -> Size {
    Size {
        slots: Some(1),
        rounds: true,
        ..base
    }
}

fn losing(lost: LostWrites, mut size: Size) -> Size {
    size.faults.lost_writes = Some(lost);
    size
}

fn summary() -> Instances {
    let usual = Size::default();
    let confirmed = Sentence::holds(
        "In a simpler model, Stateright's checker confirms safety and that a leader is \
         eventually elected.",
    );
    vec![
        alone(
            "two-slots",
            "three leaders compete for two slots, with the nodes' options",
            Size {
                rounds: true,
                ..deployed()
            },
        )
        .taking(3.7)
        .showing(Sentence::safety(
            "each slot of the log gets at most one command.",
        )),
        alone(
            "deployed",
            "liveness with the nodes' options",
            Size {
                commands: 0,
                ..deployed()
            },
        )
        .taking(1.6)
        .showing(Sentence::liveness(
            "a new command is applied within {time}, even if only 2 servers run. To keep \
             this check small, clients send nothing until the faults end.",
        )),
        by(
            Method::Stateright,
            "stateright",
            "Stateright's checker confirms safety",
            Size {
                ballots: 2,
                slots: Some(1),
                ..usual
            }
            .into(),
        )
        .taking(2.6)
        .showing(confirmed),
        by(
            Method::StaterightLiveness("commit"),
            "stateright-liveness",
            "Stateright's checker confirms the time to a leader",
            empty_ballot(usual).into(),
        )
        .taking(3.0)
        .showing(confirmed),
    ]
}

/// The log as real nodes run it, with 1 or 2 clients.
fn with_clients() -> Instances {
    let mut slow_links = scenario(Reads).clients(&["w"]);
    slow_links.clients.keep_alives = true;
    itertools::concat([
        shared::LINEARIZABLE.shown_by([
            shared::reads().taking(11.0),
            shared::two_reads().taking(5.1),
            shared::leads_again().taking(0.1),
            shared::two_writers().taking(0.3),
            shared::retries().taking(1.7),
            search(
                "slow-links",
                "a candidate gets a keep-alive for a promise that has a chosen value",
                slow_links,
            )
            .taking(0.2),
            shared::late_retries().taking(0.8),
            shared::stranger().taking(0.1),
            shared::eviction().taking(0.3),
            shared::evicted_retry().taking(0.1),
            shared::new_session().taking(1.2),
            shared::snapshots().taking(3.9),
            shared::two_snapshots().taking(0.1),
            shared::conflicting_snapshot().taking(0.9),
            shared::unsynced_snapshots().taking(1.0),
            shared::transfer().taking(0.6),
        ]),
        shared::SERVED.shown_by([
            shared::live_snapshots().taking(0.8),
            shared::live_transfer().taking(0.6),
        ]),
        vec![shared::late_messages().taking(0.3)],
    ])
}

fn as_in_the_paper() -> Instances {
    let usual = Size::default();
    Sentence::holds(
        "Without the options of real nodes, it is safe with 5 ballots and 1 slot, with \
         4 ballots and a batch of 2 commands, or with 5 servers.",
    )
    .further()
    .shown_by([
        alone(
            "five-ballots",
            "servers campaign again, with votes from their own earlier ballots",
            one_slot(Size {
                ballots: 5,
                ..usual
            }),
        )
        .taking(4.8),
        alone(
            "overlapping-batch",
            "server 1 campaigns again, with a vote for the first slot of another leader's \
             batch",
            Size {
                rounds: true,
                ballots: 4,
                commands: 3,
                slots: Some(2),
                one_batch: true,
                ..usual
            },
        )
        .taking(1.0),
        alone(
            "five-acceptors",
            "a quorum needs more than one other server",
            Size {
                servers: 5,
                ballots: 1,
                commands: 1,
                ..usual
            },
        )
        .taking(0.7),
    ])
}

/// Server 1 campaigns in ballot 4, and server 2 in ballot 5.
fn split_batches() -> Instances {
    let split = |second, ballots| Size {
        split_batch: Some(second),
        ballots,
        slots: Some(2),
        rounds: true,
        ..Size::default()
    };
    let sentence = "It is safe if an acceptor votes for only a part of a batch.";
    Sentence::holds(sentence).further().shown_by([
        alone(
            "split-chosen-votes",
            "a candidate has a new vote and a stale one, under a chosen batch",
            split(SecondBatch::Chosen, 4),
        )
        .taking(0.4),
        alone(
            "split-unchosen-votes",
            "a candidate has a chosen vote and a stale one, under another batch",
            split(SecondBatch::Unchosen, 4),
        )
        .taking(0.9),
        alone(
            "split-chosen-promise",
            "a promise has a new vote and a stale one, against a chosen batch",
            split(SecondBatch::Chosen, 5),
        )
        .taking(0.4),
        alone(
            "split-unchosen-promise",
            "a promise has a chosen vote and a stale one, against another batch",
            split(SecondBatch::Unchosen, 5),
        )
        .taking(0.9),
        alone(
            "split-accepts",
            "the assertions cover an Accept that has a part of a batch",
            Size {
                rounds: false,
                ..split(SecondBatch::Unchosen, 3)
            },
        )
        .taking(0.1),
    ])
}

fn as_deployed() -> Instances {
    let mut deaf = empty_ballot(deployed());
    deaf.faults.deaf = Some(1);
    let lossy_snapshots = || scenario(Snapshots).lost_writes(LostWrites::Lazy);
    itertools::concat([
        Sentence::holds(
            "As real nodes run it, it passes with lost disk writes, and with a server that \
             cannot receive.",
        )
        .further()
        .shown_by([
            alone(
                "lost-votes",
                "a later leader is elected without the server that has lost a vote",
                losing(
                    LostWrites::Lazy,
                    one_slot(Size {
                        commands: 3,
                        ..deployed()
                    }),
                ),
            )
            .taking(1.9),
            alone(
                "lost-commits",
                "a follower commits the votes that it shares with a new leader, and then crashes",
                losing(
                    LostWrites::Lazy,
                    Size {
                        servers: 2,
                        ballots: 2,
                        commands: 1,
                        ..deployed()
                    },
                ),
            )
            .taking(0.2),
            // The leader needs a read's heartbeats to notice that the follower lags.
            search(
                "lost-snapshot-after-read",
                "a follower installs a snapshot, and then crashes",
                lossy_snapshots().clients(&["wr"]).owners(&[1]).live(),
            )
            .taking(4.0),
            search(
                "fetched-snapshot",
                "a candidate fetches an acceptor's snapshot, and the acceptor crashes",
                lossy_snapshots().clients(&["w"]),
            )
            .taking(0.4),
            alone(
                "deaf-ballot",
                "a leader that cannot receive must step down",
                deaf,
            )
            .taking(0.1),
        ]),
        shared::few_servers(),
        shared::rollbacks(),
        shared::broken_links(Size {
            ballots: 2,
            commands: 0,
            ..deployed()
        }),
    ])
}

fn random() -> Instances {
    let five_servers = Size {
        servers: 5,
        ..deployed()
    };
    shared::RANDOM.shown_by([
        delays(deadline("log", 650), five_servers.into()).taking(2.0),
        slow_disks(deadline("log", 9000), deployed().into()).taking(2.0),
        shared::walks(),
    ])
}

fn in_ci() -> Instances {
    let usual = Size::default();
    vec![
        alone(
            "four-ballots-lost-votes",
            "a server campaigns again after it has lost a vote",
            losing(
                LostWrites::Lazy,
                one_slot(Size {
                    ballots: 4,
                    commands: 3,
                    ..usual
                }),
            ),
        ),
        alone(
            "any-ballots",
            "one slot, in any number of ballots",
            Size {
                any_ballots: true,
                slots: Some(1),
                ..usual
            },
        ),
    ]
}

fn deep_sizes() -> Instances {
    let usual = Size::default();
    let mut four_servers = Size {
        servers: 4,
        slots: Some(1),
        early_timers: true,
        ..empty_ballot(usual)
    };
    four_servers.settings.check_quorum = true;
    four_servers.settings.heartbeat_milliseconds = 600;
    vec![
        by(
            Method::StaterightLiveness("apply"),
            "stateright-command",
            "Stateright's checker confirms the time to apply a command",
            empty_ballot(usual).into(),
        ),
        shared::late_safety(),
        alone(
            "deployed-command",
            "liveness with a command and a change of leader, with the nodes' options",
            Size {
                ballots: 2,
                commands: 1,
                ..deployed()
            },
        ),
        alone(
            "deployed-four-ballots",
            "a server with the nodes' options campaigns again after it has lost a vote",
            losing(
                LostWrites::Lazy,
                one_slot(Size {
                    ballots: 4,
                    commands: 3,
                    ..deployed()
                }),
            ),
        ),
        alone(
            "deployed-heartbeats",
            "heartbeats during faults, with the nodes' options",
            one_slot(Size {
                ballots: 2,
                early_timers: true,
                ..deployed()
            }),
        ),
        alone(
            "unsynced-promises",
            "a crash may precede any sync",
            losing(
                LostWrites::All,
                Size {
                    ballots: 2,
                    slots: Some(1),
                    ..usual
                },
            ),
        ),
        alone(
            "five-ballots-longer-logs",
            "five ballots without a bound on the logs",
            Size {
                rounds: true,
                ballots: 5,
                ..usual
            },
        ),
        alone(
            "four-acceptors",
            "one response does not give a leader its quorum, as it does among three servers",
            four_servers,
        ),
    ]
}
