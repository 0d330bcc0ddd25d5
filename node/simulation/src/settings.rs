//! The settings that a seed draws. Small limits let a short run reach the code behind them.

use std::time::Duration;

use fastrand::Rng;
use quorate::raft::Limits;
use quorate_node::key_value::{KeyValueSettings, MemberSettings};
use quorate_node::ledger::LedgerSettings;
use quorate_node::registers::RegisterSettings;
use quorate_node::runtime::NodeSettings;

/// The conditions that last for a whole run.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub(crate) enum Climate {
    Usual,
    /// Default limits on links of 2 or 8 Mbit/s, with values that can outlast an election timeout.
    SlowLinks,
    /// Minutes without a restart, so that leaks add up and long timeouts expire.
    LongUptime,
    /// Default limits and timeouts, with distant peers, slow disks or both.
    HighLatency,
}

/// The round trips and sync times of [`Climate::HighLatency`], in milliseconds.
const LATENCIES: [(u64, u64); 7] = [
    (100, 0),
    (200, 0),
    (0, 140),
    (0, 250),
    (0, 500),
    (100, 140),
    (200, 300),
];

#[derive(Clone, Debug)]
pub(crate) struct Settings {
    pub(crate) nodes: u16,
    pub(crate) clients: u16,
    /// The mean pause of a client between two operations.
    pub(crate) think_time: Duration,
    /// The time after which a client gives up an operation.
    pub(crate) patience: Duration,
    /// The size of one value in `long_every`, in bytes. The others are short.
    pub(crate) long_value: usize,
    pub(crate) long_every: u64,
    /// The time that each byte takes between two nodes, for the whole run. Zero for no limit.
    pub(crate) time_of_byte: Duration,
    /// The share of replacements and deletions after which a copy of the disk is recovered.
    pub(crate) percent_copied: u8,
    pub(crate) network_latency: Duration,
    pub(crate) disk_latency: Duration,
    /// The time that is added to each round trip between nodes, for the whole run.
    pub(crate) round_trip: Duration,
    /// The longest time that is added to each sync of a log, for the whole run.
    pub(crate) sync_time: Duration,
    /// The least time for a snapshot, a checkpoint or a deletion. Large ones outlast many batches.
    pub(crate) blob_latency: Duration,
    /// With the default cache, a running node would never read its small store.
    pub(crate) cache_bytes: Option<usize>,
    /// The bytes that a new store preallocates.
    pub(crate) room: u64,
    /// The percentage of restarts before which the operator converts the store.
    pub(crate) conversions: u8,
    /// The free bytes below which a node considers its disk nearly full.
    pub(crate) reserve: u64,
    /// The probability with which each size and limit is lower than its default.
    pub(crate) percent_lowered: u8,
    pub(crate) registers: RegisterSettings,
    pub(crate) ledger: LedgerSettings,
    pub(crate) node: NodeSettings,
    pub(crate) raft: KeyValueSettings,
    /// Whether Raft's leaders serve reads from leases. Clocks then drift by at most 5 %.
    pub(crate) leases: bool,
    pub(crate) limits: Limits,
    /// Whether nodes can write their roster file.
    pub(crate) keeps_roster_file: bool,
    /// Whether the clients' cluster file names the disks of the first nodes.
    pub(crate) clients_know_disks: bool,
}

pub(crate) fn pick<T: Copy>(rng: &mut Rng, values: &[T]) -> T {
    values[rng.usize(..values.len())]
}

/// Replaces a default by a small value with this probability, in percent.
fn lower<T: Copy>((rng, percent): &mut (Rng, u8), setting: &mut T, values: &[T]) {
    if rng.u8(..100) < *percent {
        *setting = pick(rng, values);
    }
}

impl Settings {
    pub(crate) fn draw(rng: &mut Rng, nodes: u16, climate: Climate, period: Duration) -> Self {
        let (long_value, time_of_byte, percent_lowered) = match climate {
            Climate::SlowLinks => (pick(rng, &[40_000, 100_000]), pick(rng, &[1, 4, 4]), 0),
            Climate::HighLatency => (pick(rng, &[16, 300, 5000]), 0, 0),
            Climate::Usual | Climate::LongUptime => {
                let long_value = pick(rng, &[16, 16, 16, 300, 300, 300, 3000, 40_000]);
                (long_value, 0, pick(rng, &[0, 25, 25, 50]))
            }
        };
        let threshold =
            |rng: &mut Rng| pick(rng, &[1000, 2000, 10_000, 1 << 20]).max(3 * long_value);
        let mut node = NodeSettings {
            log_bytes_max: threshold(rng),
            ..NodeSettings::default()
        };
        let (clients, operations) = (rng.u16(2..=6), pick(rng, &[100, 200, 200, 600]));
        let chance = &mut (rng.fork(), percent_lowered);
        lower(chance, &mut node.inbox_max, &[1, 4]);
        lower(chance, &mut node.turn_max, &[1, 3]);
        lower(chance, &mut node.backlog_max, &[500, 5000]);
        lower(chance, &mut node.lazy_max, &[Duration::ZERO]);
        let transport = &mut node.transport;
        lower(chance, &mut transport.outbox_max, &[4000, 64_000]);
        lower(chance, &mut transport.idle_max, &[Duration::from_secs(2)]);
        // Peers that forward, the operator and the checks also need slots.
        lower(
            chance,
            &mut transport.connections_max,
            &[usize::from(clients) + 12],
        );
        lower(chance, &mut transport.greetings_max, &[4]);
        lower(chance, &mut transport.clients_bytes_max, &[4000, 200_000]);
        let mut limits = MemberSettings::default().limits;
        lower(chance, &mut limits.message_bytes_max, &[1, 300]);
        lower(chance, &mut limits.in_flight_messages_max, &[1, 3]);
        lower(chance, &mut limits.in_flight_bytes_max, &[1, 2000]);
        // With a long tail, few followers would need a snapshot.
        lower(
            &mut (rng.fork(), 3 * percent_lowered),
            &mut limits.tail_bytes_max,
            &[0, 0, 2000],
        );
        lower(chance, &mut limits.unmarked_max, &[1, 20]);
        lower(chance, &mut limits.uncommitted_max, &[3, 10]);
        lower(chance, &mut limits.uncommitted_bytes_max, &[200, 5000]);
        lower(chance, &mut limits.reads_max, &[2]);
        lower(chance, &mut limits.sessions_max, &[3, 6]);
        let (mut registers, mut ledger) = (RegisterSettings::default(), LedgerSettings::default());
        lower(chance, &mut registers.resend, &[Duration::from_millis(20)]);
        lower(chance, &mut ledger.resend, &[Duration::from_millis(20)]);
        lower(chance, &mut ledger.deadline, &[Duration::from_millis(200)]);
        let (heartbeat, election) = pick(rng, &[(30, 150), (50, 300), (100, 500)]);
        let mut settings = Self {
            nodes,
            clients,
            think_time: period * clients.into() / operations,
            patience: Duration::from_millis(pick(rng, &[300, 2000, 8000])),
            long_value,
            long_every: if long_value > 3000 { 32 } else { 8 },
            time_of_byte: Duration::from_micros(time_of_byte),
            percent_copied: if rng.u8(..32) == 0 { 100 } else { 2 },
            network_latency: Duration::from_micros(pick(rng, &[100, 1000, 5000])),
            disk_latency: Duration::from_micros(pick(rng, &[100, 2000, 8000])),
            round_trip: Duration::ZERO,
            sync_time: Duration::ZERO,
            blob_latency: Duration::from_millis(pick(rng, &[0, 0, 30, 200])),
            cache_bytes: pick(rng, &[None, None, Some(0), Some(64 << 10)]),
            room: pick(rng, &[0, 0, 0, 1 << 20]),
            conversions: pick(rng, &[0, 0, 30]),
            reserve: pick(rng, &[1 << 17, 1 << 17, 1 << 24]),
            percent_lowered,
            registers,
            ledger,
            node,
            raft: KeyValueSettings {
                heartbeat: Duration::from_millis(heartbeat),
                election: Duration::from_millis(election),
                snapshot_bytes: threshold(rng) as u64,
            },
            leases: false,
            limits,
            keeps_roster_file: rng.bool(),
            clients_know_disks: rng.bool(),
        };
        if climate == Climate::HighLatency {
            let (round_trip, sync_time) = pick(rng, &LATENCIES);
            settings.round_trip = Duration::from_millis(round_trip);
            settings.sync_time = Duration::from_millis(sync_time);
            settings.network_latency = Duration::from_micros(100);
            settings.disk_latency = Duration::from_micros(100);
            settings.patience = Duration::from_secs(8);
            settings.raft = KeyValueSettings {
                snapshot_bytes: settings.raft.snapshot_bytes,
                ..KeyValueSettings::default()
            };
        }
        settings
    }

    pub(crate) fn has_high_latency(&self) -> bool {
        !(self.round_trip + self.sync_time).is_zero()
    }
}
