//! What is checked of Raft, at which size, and why.

use std::sync::LazyLock;

use quorate_actors::family::instances::{
    by, deadline, default_size, delays, in_tier, search, slow_disks,
};
use quorate_actors::family::pairs::pairs;
use quorate_actors::faults::LostWrites;
use quorate_actors::logs::instances::{self as shared, LogInstance, alone};
use quorate_actors::logs::{WithClients, features, scenario};
use quorate_actors::service::Name::{Eviction, Membership, Reads, Snapshots};
use quorate_actors::service::{self, Versioned};
use quorate_checker::instances::{Method, Sentence, Tier};

use super::Size;

type Instances = Vec<LogInstance<Size>>;

pub static ALL: LazyLock<Instances> = LazyLock::new(|| {
    itertools::concat([
        vec![default_size().taking(20.0)],
        summary(),
        with_clients(),
        with_leases(),
        as_in_the_paper(),
        as_deployed(),
        pairs(
            &features::all::<service::Raft<Versioned>>(),
            features::least,
        ),
        random(),
        in_tier(Tier::Ci, in_ci()),
        in_tier(Tier::Deep, deep_confirmations()),
        in_tier(Tier::Deep, deep_sizes()),
        in_tier(
            Tier::Deep,
            shared::with_each_link(
                "two-terms-broken-link",
                Size {
                    commands: 0,
                    ..deployed()
                },
            ),
        ),
        in_tier(Tier::Deep, shared::deep_scenarios()),
        in_tier(Tier::Deep, deep_membership()),
        in_tier(Tier::Deep, deep_leases()),
    ])
});

/// The default size, searched one term at a time.
fn by_rounds() -> Size {
    Size {
        rounds: true,
        ..Size::default()
    }
}

/// The default size, with the nodes' options.
fn deployed() -> Size {
    let mut size = Size::default();
    size.settings.deployed = true;
    size
}

/// The smallest size at which a server may stay down.
fn empty_term(base: Size) -> Size {
    Size {
        terms: 1,
        commands: 0,
        ..base
    }
}

fn any_terms(entries: u8, base: Size) -> Size {
    Size {
        any_terms: true,
        entries: Some(entries),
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
        "In a smaller model, Stateright's checker confirms safety and that a leader is \
         eventually elected.",
    );
    vec![
        alone(
            "four-terms",
            "the run of Figure 8 in Raft's paper needs four terms, and one entry in each \
             message",
            Size {
                terms: 4,
                entries: Some(2),
                single_entries: true,
                ..by_rounds()
            },
        )
        .taking(7.0)
        .starting_first()
        .showing(Sentence::safety(
            "a term has at most one leader, and no committed entry is lost. This check \
             covers up to 4 terms and 2 entries per log.",
        )),
        alone("one-command", "liveness at the default size", usual)
            .taking(9.0)
            .starting_first()
            .included_in_default()
            .showing(Sentence::liveness(
                "a new command is applied within {time}, even if only 2 servers run. To keep \
                 this check small, faults occur only in the first 2 terms.",
            )),
        by(
            Method::Stateright,
            "stateright",
            "Stateright's checker confirms safety",
            Size { terms: 1, ..usual }.into(),
        )
        .taking(4.3)
        .showing(confirmed),
        by(
            Method::StaterightLiveness("commit"),
            "stateright-liveness",
            "Stateright's checker confirms the time to a leader",
            empty_term(usual).into(),
        )
        .taking(3.0)
        .showing(confirmed),
    ]
}

/// The log as real nodes run it, with 1 or 2 clients.
fn with_clients() -> Instances {
    let sole_voter = || scenario(Membership).servers(1).compacting(&[0]);
    itertools::concat([
        shared::LINEARIZABLE.shown_by([
            shared::reads().taking(2.7),
            shared::two_reads().taking(6.4),
            shared::leads_again().taking(0.1),
            shared::two_writers().taking(0.6),
            shared::retries().taking(0.7),
            shared::late_retries().taking(0.3),
            shared::stranger().taking(0.1),
            shared::eviction().taking(0.6),
            shared::evicted_retry().taking(0.2),
            shared::new_session().taking(0.4),
            shared::snapshots().taking(3.6),
            shared::two_snapshots().taking(0.6),
            search(
                "probed-snapshot",
                "a leader asks whether a chunk was lost",
                scenario(Snapshots)
                    .clients(&["w"])
                    .owners(&[1])
                    .early_timers(),
            )
            .taking(0.2),
            shared::conflicting_snapshot().taking(0.5),
            shared::unsynced_snapshots().taking(1.3),
            shared::transfer().taking(0.2),
        ]),
        shared::SERVED.shown_by([
            shared::live_snapshots().taking(0.6),
            shared::live_transfer().taking(0.4),
        ]),
        vec![
            shared::late_messages().taking(0.6),
            search(
                "replaced-sole-voter",
                "a sole voter answers a read while it is replaced",
                sole_voter().clients(&["wr"]),
            )
            .taking(2.1)
            .showing(
                Sentence::holds("Replies are linearizable while the sole voter is replaced.")
                    .further(),
            ),
            search(
                "absent-learner",
                "a sole voter adds a server that never starts",
                sole_voter()
                    .next_voters(&[1, 2])
                    .clients(&["w"])
                    .owners(&[1])
                    .absent(2)
                    .live(),
            )
            .taking(0.1)
            .showing(
                Sentence::holds(
                    "The sole voter keeps serving a client if it adds a server that is down.",
                )
                .further(),
            ),
        ],
    ])
}

/// A client reads, writes and reads again, while server 2 may succeed server 1.
fn leases() -> WithClients<Size> {
    scenario(Reads).leases()
}

fn with_leases() -> Instances {
    let one_leader = || leases().owners(&[1]);
    // The lease must not depend on this setting, which may differ between nodes.
    let mut impatient = leases();
    impatient.log.settings.election_milliseconds = 100;
    let safe = Sentence::holds(
        "With leases, replies are linearizable despite any delays and pauses, if \
         clocks drift by at most 5%.",
    );
    let live = Sentence::holds("With leases, it replaces a leader that is down.");
    let mut instances = safe.further().shown_by([
        search(
            "leases",
            "a leader gets a read after its lease, and after its successor's write",
            impatient,
        )
        .taking(3.5),
        search(
            "lease-and-transfer",
            "the target of a transfer is elected during the promises",
            one_leader().transfer_to(2),
        )
        .taking(1.4),
        search(
            "two-leases",
            "reads overlap, and a second lease follows the first",
            leases()
                .servers(2)
                .owners(&[1, 1])
                .clients(&["rr"])
                .reads(3),
        )
        .taking(0.5),
        search(
            "lease-among-five",
            "a lease needs the promises of more than one follower",
            one_leader().servers(5).clients(&["r"]),
        )
        .taking(0.1),
        search(
            "lease-and-snapshot",
            "a follower promises while it receives a snapshot",
            scenario(Snapshots)
                .leases()
                .clients(&["w"])
                .owners(&[1])
                .early_timers(),
        )
        .taking(0.3),
    ]);
    instances.push(
        search(
            "live-leases",
            "the followers' promises end, and one of them is elected",
            one_leader().clients(&["none"]).live(),
        )
        .taking(0.1)
        .showing(live.further()),
    );
    instances
}

fn deep_leases() -> Instances {
    vec![
        search(
            "leases-with-lost-writes",
            "a follower promises, and then loses its writes",
            leases().lost_writes(LostWrites::Lazy),
        ),
        search(
            "leases-with-transfer-and-election",
            "a transfer races with an election that waits for the promises",
            leases().transfer_to(3),
        ),
        search(
            "live-read-by-lease",
            "a read is answered after a leader with a lease has crashed",
            leases().owners(&[1]).clients(&["r"]).live(),
        ),
    ]
}

fn as_in_the_paper() -> Instances {
    Sentence::holds(
        "Without the options of real nodes, it is safe with 5 servers and no command, \
         or with heartbeats during faults.",
    )
    .further()
    .shown_by([
        alone(
            "five-servers",
            "a quorum needs more than one other server",
            Size {
                servers: 5,
                commands: 0,
                entries: Some(1),
                ..by_rounds()
            },
        )
        .taking(1.7),
        alone(
            "heartbeats",
            "a heartbeat carries the commit index to a follower with other entries",
            Size {
                entries: Some(2),
                early_timers: true,
                ..by_rounds()
            },
        )
        .taking(2.2),
    ])
}

fn as_deployed() -> Instances {
    let mut deaf = empty_term(deployed());
    deaf.faults.deaf = Some(1);
    let mut careless = scenario(Membership)
        .servers(1)
        .owners(&[1, 1])
        .compacting(&[0]);
    careless.clients.lag = Some(1);
    careless.clients.invalid_changes = true;
    itertools::concat([
        Sentence::holds(
            "As real nodes run it, it passes with lost disk writes, with a server that \
             cannot receive, and with membership changes.",
        )
        .further()
        .shown_by([
            alone(
                "one-deployed-term",
                "liveness with the nodes' options and a command",
                Size {
                    terms: 1,
                    ..deployed()
                },
            )
            .taking(1.4),
            alone(
                "lost-writes",
                "a later leader is elected without the server that has lost a write",
                losing(
                    LostWrites::Lazy,
                    Size {
                        rounds: true,
                        commands: 0,
                        ..deployed()
                    },
                ),
            )
            .taking(1.7),
            search(
                "lost-snapshot",
                "a follower installs a snapshot, and then crashes",
                scenario(Snapshots)
                    .clients(&["w"])
                    .owners(&[1])
                    .live()
                    .lost_writes(LostWrites::Lazy),
            )
            .taking(1.5),
            alone("deaf", "a leader that cannot receive must step down", deaf).taking(0.5),
            search(
                "membership",
                "a server is replaced while the leader changes",
                scenario(Membership),
            )
            .taking(0.6),
            search(
                "removal",
                "three voters become two",
                scenario(Membership)
                    .next_voters(&[1, 2])
                    .compacting(&[0])
                    .absent(0),
            )
            .taking(0.1),
            search(
                "careless",
                "a sole voter is replaced by a learner that lags, and may campaign after its \
                 removal",
                careless,
            )
            .taking(0.1),
        ]),
        shared::few_servers(),
        shared::rollbacks(),
        Sentence::holds("It is safe and live if 2 servers write each commit to their disks.")
            .further()
            .shown_by([alone(
                "two-commands",
                "a follower acknowledges two messages at once, and a server restarts with its \
                 commit index",
                Size {
                    servers: 2,
                    terms: 1,
                    commands: 2,
                    stored_commits: true,
                    ..Size::default()
                },
            )
            .taking(0.1)]),
        shared::broken_links(empty_term(deployed())),
    ])
}

fn random() -> Instances {
    let five_servers = Size {
        servers: 5,
        ..Size::default()
    };
    shared::RANDOM.shown_by([
        delays(deadline("log", 3000), five_servers.into()).taking(2.0),
        slow_disks(deadline("log", 6000), deployed().into()).taking(2.0),
        shared::walks(),
    ])
}

fn in_ci() -> Instances {
    let usual = Size::default();
    vec![
        alone(
            "deployed",
            "liveness with the nodes' options over two terms",
            Size {
                commands: 0,
                ..deployed()
            },
        ),
        alone(
            "any-terms-five-servers",
            "elections among five servers, in any number of terms",
            any_terms(
                1,
                Size {
                    servers: 5,
                    commands: 0,
                    ..usual
                },
            ),
        ),
        alone(
            "any-terms-single-entries",
            "the size of Figure 8, in any number of terms",
            any_terms(
                2,
                Size {
                    single_entries: true,
                    ..usual
                },
            ),
        ),
    ]
}

fn deep_confirmations() -> Instances {
    let usual = Size::default();
    vec![
        by(
            Method::StaterightLiveness("commit"),
            "stateright-deployed",
            "Stateright's checker confirms the time to a leader, with the nodes' options",
            empty_term(deployed()).into(),
        ),
        by(
            Method::StaterightLiveness("apply"),
            "stateright-command",
            "Stateright's checker confirms the time to apply a command",
            empty_term(usual).into(),
        ),
        by(
            Method::Stateright,
            "stateright-two-terms",
            "Stateright's checker confirms safety across a change of leader",
            Size {
                commands: 0,
                ..usual
            }
            .into(),
        ),
    ]
}

fn deep_sizes() -> Instances {
    let usual = Size::default();
    let deployed_by_rounds = Size {
        rounds: true,
        ..deployed()
    };
    let mut four_servers = Size {
        servers: 4,
        entries: Some(1),
        early_timers: true,
        ..empty_term(usual)
    };
    four_servers.settings.check_quorum = true;
    four_servers.settings.heartbeat_milliseconds = 600;
    vec![
        shared::late_safety(),
        alone(
            "deployed-heartbeats",
            "heartbeats during faults, with the nodes' options",
            Size {
                early_timers: true,
                ..empty_term(deployed_by_rounds)
            },
        ),
        alone(
            "deployed-command",
            "a command and a change of leader, with the nodes' options",
            deployed_by_rounds,
        ),
        alone(
            "unsynced-term",
            "a crash may precede any sync",
            losing(
                LostWrites::All,
                Size {
                    entries: Some(1),
                    ..empty_term(deployed())
                },
            ),
        ),
        alone(
            "live-five-servers",
            "liveness while two servers stay down",
            Size {
                servers: 5,
                ..empty_term(usual)
            },
        ),
        alone(
            "five-servers-longer-logs",
            "five servers without a bound on their logs",
            Size {
                servers: 5,
                commands: 0,
                ..by_rounds()
            },
        ),
        alone(
            "heartbeats-longer-logs",
            "heartbeats during faults, without a bound on the logs",
            Size {
                early_timers: true,
                ..by_rounds()
            },
        ),
        alone(
            "stored-commits",
            "a heartbeat reaches a follower whose log is longer than the part that matches",
            Size {
                entries: Some(2),
                early_timers: true,
                stored_commits: true,
                ..by_rounds()
            },
        ),
        alone(
            "quorum-of-four",
            "one response does not give a leader its quorum, as it does among three servers",
            four_servers,
        ),
        alone(
            "three-terms",
            "a longer log with an older last term competes with a committed entry",
            Size {
                terms: 3,
                ..by_rounds()
            },
        ),
        alone(
            "four-empty-terms",
            "four terms without a bound on the logs",
            Size {
                terms: 4,
                commands: 0,
                single_entries: true,
                ..by_rounds()
            },
        ),
        alone(
            "any-terms-heartbeats",
            "heartbeats during faults, in any number of terms",
            any_terms(
                2,
                Size {
                    early_timers: true,
                    ..usual
                },
            ),
        ),
        alone(
            "any-terms-deployed",
            "the nodes' options, in any number of terms",
            any_terms(2, deployed()),
        ),
        alone(
            "any-terms-three-entries",
            "logs of three entries, in any number of terms",
            any_terms(3, usual),
        ),
        search(
            "live-eviction-lost-writes",
            "a client gets an answer after an eviction and a lost write",
            scenario(Eviction)
                .servers(2)
                .lost_writes(LostWrites::Lazy)
                .live(),
        ),
    ]
}

fn deep_membership() -> Instances {
    let change = || scenario(Membership).compacting(&[0]);
    vec![
        search(
            "reads-at-a-removed-leader",
            "a leader gets a read while it removes itself",
            change().clients(&["wr"]).next_voters(&[2, 3]).absent(0),
        ),
        search(
            "live-membership",
            "a change of members ends",
            change().owners(&[1]).live(),
        ),
        search(
            "membership-of-four",
            "a server is replaced while all servers run",
            change().absent(0),
        ),
        search(
            "reads-during-membership",
            "a client reads while a server is replaced",
            change().clients(&["wr"]),
        ),
        search(
            "new-member-leads",
            "the new server becomes the leader",
            change().owners(&[1, 2, 4]),
        ),
        search(
            "live-membership-at-two-leaders",
            "a change of members ends after a change of leader",
            change().live(),
        ),
        search(
            "live-replaced-follower",
            "the replacement of a follower ends",
            change()
                .absent(0)
                .next_voters(&[1, 2, 4])
                .owners(&[1])
                .live(),
        ),
    ]
}
