//! Draws the size, the limits and the faults of one walk's service.

use fastrand::Rng;
use quorate::protocol::ProcessId;
use quorate_actors::faults::LostWrites;

use super::super::logs::Log;
use super::super::scenario::{FIRST_LEADER, Name, Scenario, ScenarioError, server_id};
use super::conditions::Conditions;

const CLIENTS: usize = 3;

/// Each script ends with a write and a read, which its client performs after stabilisation.
const SCRIPTS: [&str; 6] = [
    "wrwrwrwr",
    "wwwwwwwr",
    "wwrwwrwwr",
    "rrrrwr",
    "wrwowwr",
    "owrowr",
];

impl Scenario {
    pub(in super::super) fn is_deaf(&self, id: ProcessId) -> bool {
        self.walk.and_then(|it| it.deaf).map(server_id) == Some(id)
    }

    /// Whether a partial partition permanently separates a server from the majority.
    pub(in super::super) fn is_cut_off(&self, id: ProcessId) -> bool {
        let majority = 1..=usize::from(self.servers) / 2 + 1;
        self.walk.is_some_and(|it| it.partial_partition) && !majority.contains(&id.index())
    }

    pub(in super::super) fn has_link(&self, one: ProcessId, other: ProcessId) -> bool {
        let is_bridge = one.min(other) == FIRST_LEADER && one.max(other) == ProcessId(1);
        is_bridge || !self.is_cut_off(one) && !self.is_cut_off(other)
    }
}

fn one_of<T: Copy, const N: usize>(random: &mut Rng, options: [T; N]) -> T {
    options[random.u32(..N as u32) as usize]
}

/// The scenario that `seed` selects. By default, the seed also chooses between three and five `servers`.
pub fn draw<L: Log>(seed: u64, servers: Option<u8>) -> Result<Scenario, ScenarioError> {
    // The walk draws its weights from the same seed, and must not get the same numbers.
    let random = &mut Rng::with_seed(!seed);
    let mut scenario = Scenario::named(Name::Retries);
    let servers = servers.unwrap_or(one_of(random, [3, 3, 5]));
    scenario.servers = servers;
    if servers < 3 {
        return Err(ScenarioError::ServersOfWalk(servers));
    }
    scenario.validate::<L>()?;
    scenario.scripts = (0..CLIENTS)
        .map(|_| one_of(random, SCRIPTS).to_owned())
        .collect();
    scenario.tail = one_of(random, [0, 0, 2, 4]);
    scenario.settings.heartbeat_milliseconds = one_of(random, [50, 100]);
    scenario.live = true;

    let mut conditions = Conditions {
        snapshot_every: one_of(random, [1, 3, 6, 16]),
        entries_per_message: one_of(random, [1, 1, 2, 8]),
        messages_in_flight: one_of(random, [1, 2, 4]),
        uncommitted_max: one_of(random, [2, 4, 12]),
        unmarked_max: one_of(random, [1, 4, 64]),
        reads_max: one_of(random, [2, 8]),
        lost_writes: one_of(
            random,
            [None, None, Some(LostWrites::Lazy), Some(LostWrites::All)],
        ),
        late_messages: false,
        deaf: None,
        partial_partition: false,
    };
    // Two of these together could leave no majority.
    match random.u8(..8) {
        0 | 1 => conditions.deaf = Some(random.u8(1..=servers)),
        // Among three servers, the two that the partition still links would be a majority.
        2 | 3 => conditions.partial_partition = servers > 3,
        4..=6 if L::CHANGES_MEMBERS => {
            let (removed, added) = one_of(random, [(1, 1), (1, 1), (2, 2), (1, 0), (0, 1)]);
            scenario.next_voters = (1 + removed..=servers + added).collect();
        }
        _ => {}
    }
    scenario.batches = random.u8(..3) == 0;
    conditions.late_messages = random.u8(..4) == 0;
    scenario.late_messages = conditions.late_messages;
    scenario.lost_writes = conditions.lost_writes;
    scenario.walk = Some(conditions);
    Ok(scenario)
}
