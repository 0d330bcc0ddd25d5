//! The size of a log's model, and the flags that replace it by a service with clients.

use clap::{Args, Command};
use quorate_checker::entry::Flags;
use serde::Serialize;
use serde_json::json;

use super::bounds::Bounds;
use super::clients::Clients;
use super::scenarios;
use crate::family::words::counted;
use crate::family::{ModelSize, PARAMETERS};
use crate::faults::{Disks, LostWrites};
use crate::service::{Name, Scenario};
use crate::settings::LogSettings;

/// The parameters of the logs' own models that a scenario honours, besides the nodes' settings. It
/// refuses all others.
const HONOURED: [&str; 7] = [
    "servers",
    "terms",
    "ballots",
    "early_timers",
    "single_entries",
    "stored_commits",
    "lost_writes",
];

/// What to do instead of a refused parameter.
const ADVICE: [(&str, &str); 10] = [
    ("commands", "use --clients"),
    ("entries", "--clients and --copies bound its logs"),
    ("slots", "--clients and --copies bound its logs"),
    ("one_batch", "use --batches"),
    ("split_batch", "use --batches"),
    ("rounds", "sorting a run by rounds would hide stale reads"),
    ("any_terms", "use --terms"),
    ("any_ballots", "use --ballots"),
    ("deaf", "its servers only crash"),
    ("broken_links", "its servers only crash"),
];

/// The size of a log's model without clients.
pub trait LogSize: Args + Copy + Default + Serialize + 'static {
    /// The protocol's `Rules`, as a trait object.
    type Rules: ?Sized + Sync;

    /// The parts that both logs have.
    fn bounds(&self) -> Bounds;

    /// The inverse of [`Self::bounds`].
    fn set_bounds(&mut self, bounds: Bounds);

    /// The size in words, such as "3 servers, 2 terms, 1 command".
    fn in_words(&self) -> String;

    /// Checks the parameters that only this log has.
    fn validate(&self) -> Result<(), String> {
        Ok(())
    }

    /// Whether the size still makes sense with fewer servers, rounds and commands.
    fn can_shrink(&self) -> bool {
        true
    }

    /// The restrictions that the checker cannot see.
    fn assumptions(&self) -> Vec<String> {
        Vec::new()
    }

    /// Gives `smaller` the shortest logs with which a later leader can miss a lost write.
    fn shorten_logs(&self, smaller: &mut Bounds);

    /// Applies the flags that only this log has to a scenario.
    fn apply_to(&self, _scenario: &mut Scenario) {}
}

/// A log's size, or the service with clients that replaces it.
#[derive(Args, Clone, Debug, Default, Serialize)]
#[group(skip)]
pub struct WithClients<S: LogSize> {
    /// A scenario takes its servers, timers and disks from here.
    #[command(flatten)]
    #[serde(flatten)]
    pub log: S,
    #[command(flatten)]
    #[serde(flatten)]
    pub clients: Clients,
    /// Open the service that `simulate` draws for this seed
    #[arg(long, value_name = "SEED", help_heading = PARAMETERS)]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub walk: Option<u64>,
    /// Set if a seed draws the service.
    #[arg(skip)]
    #[serde(skip)]
    pub drawn: Option<Drawn>,
}

/// What the user has fixed of a drawn service.
#[derive(Clone, Copy, Debug)]
pub struct Drawn {
    pub servers: Option<u8>,
}

/// The named scenario at its default size. The methods of [`WithClients`] resize it.
pub fn scenario<S: LogSize>(name: Name) -> WithClients<S> {
    let mut size = WithClients::default();
    size.clients.scenario = Some(name);
    size
}

impl<S: LogSize> From<S> for WithClients<S> {
    fn from(log: S) -> Self {
        Self {
            log,
            ..Self::default()
        }
    }
}

/// Each of these methods has the effect of the flag with its name.
impl<S: LogSize> WithClients<S> {
    pub fn servers(mut self, servers: u8) -> Self {
        self.change_bounds(|bounds| bounds.servers = servers);
        self
    }

    pub fn lost_writes(mut self, lost: LostWrites) -> Self {
        self.set_disks(Some(lost));
        self
    }

    /// Also lengthens the heartbeat interval, so that one heartbeat is enough to abort a transfer.
    pub fn early_timers(mut self) -> Self {
        self.change_bounds(|bounds| {
            bounds.early_timers = true;
            bounds.settings.heartbeat_milliseconds = 600;
        });
        self
    }

    pub fn clients(mut self, scripts: &[&str]) -> Self {
        self.clients.clients = Some(scripts.iter().map(|it| (*it).to_owned()).collect());
        self
    }

    pub fn owners(mut self, servers: &[u8]) -> Self {
        self.clients.owners = Some(servers.to_vec());
        self
    }

    pub fn compacting(mut self, servers: &[u8]) -> Self {
        self.clients.compacting = Some(servers.to_vec());
        self
    }

    pub fn next_voters(mut self, servers: &[u8]) -> Self {
        self.clients.next_voters = Some(servers.to_vec());
        self
    }

    pub fn copies(mut self, copies: u8) -> Self {
        self.clients.copies = Some(copies);
        self
    }

    pub fn absent(mut self, server: u8) -> Self {
        self.clients.absent = Some(server);
        self
    }

    pub fn rolled_back(mut self, server: u8) -> Self {
        self.clients.rolled_back = Some(server);
        self
    }

    pub fn reads(mut self, reads: u8) -> Self {
        self.clients.reads = Some(reads);
        self
    }

    pub fn transfer_to(mut self, server: u8) -> Self {
        self.clients.transfer_to = Some(server);
        self
    }

    pub fn leases(mut self) -> Self {
        self.clients.leases = true;
        self
    }

    pub fn live(mut self) -> Self {
        self.clients.live = true;
        self
    }
}

impl<S: LogSize> WithClients<S> {
    pub(super) fn change_bounds(&mut self, change: impl FnOnce(&mut Bounds)) {
        let mut bounds = self.log.bounds();
        change(&mut bounds);
        self.log.set_bounds(bounds);
    }

    /// The scenario that `--scenario` has chosen, at the size that the flags give it.
    pub fn scenario(&self) -> Option<(Name, Scenario)> {
        let name = self.clients.scenario?;
        let bounds = self.log.bounds();
        let mut scenario = Scenario::with_servers(name, bounds.servers);
        self.clients.clone().resize(&mut scenario);
        scenario.early_heartbeats = bounds.early_timers;
        scenario.early_safety = bounds.early_safety;
        scenario.lost_writes = bounds.faults.lost_writes;
        scenario.settings = bounds.settings;
        scenario.settings.deployed = true;
        self.log.apply_to(&mut scenario);
        Some((name, scenario))
    }

    /// Completes the effect of the user's `flags`, which have set their own parameters.
    pub(super) fn reconcile(&mut self, flags: &Flags) -> Result<(), String> {
        let bounds = self.log.bounds();
        let rounds_flag = format!("--{}s", bounds.round);
        let Some((_, scenario)) = self.scenario() else {
            let mut of_clients = ids_of::<Clients>().into_iter().map(|id| flag_of(&id));
            if let Some(flag) = of_clients.find(|flag| flags.has(flag)) {
                return Err(format!("{flag} needs --scenario"));
            }
            // Two flags set this bound, and the user's replaces the instance's.
            if flags.has(&rounds_flag) {
                self.change_bounds(|bounds| bounds.is_any = false);
            } else if bounds.is_any {
                self.change_bounds(|bounds| bounds.rounds = S::default().bounds().rounds);
            }
            return Ok(());
        };
        self.refuse_unhonoured(flags)?;
        if flags.has(&rounds_flag) || bounds.rounds != S::default().bounds().rounds {
            if flags.has("--owners") {
                return Err(format!(
                    "{rounds_flag} cannot be used with --owners, which has a server for each"
                ));
            }
            let present = (1..=scenario.servers).filter(|it| scenario.absent != Some(*it));
            self.clients.owners = Some(present.cycle().take(bounds.rounds.into()).collect());
        }
        Ok(())
    }

    fn refuse_unhonoured(&self, flags: &Flags) -> Result<(), String> {
        let own = json!(self.log);
        let usual = json!(S::default());
        let settings = ids_of::<LogSettings>();
        for id in ids_of::<S>() {
            let is_honoured = HONOURED.contains(&id.as_str()) || settings.contains(&id);
            let flag = flag_of(&id);
            if is_honoured || !flags.has(&flag) && own[&id] == usual[&id] {
                continue;
            }
            let advice = ADVICE.iter().find(|(refused, _)| *refused == id);
            let advice = advice.map_or("omit it", |(_, advice)| advice);
            return Err(format!("{flag} does not apply to a scenario: {advice}"));
        }
        Ok(())
    }
}

/// The names of the fields of `A` that are flags.
fn ids_of<A: Args>() -> Vec<String> {
    let parser = A::augment_args(Command::new("model"));
    let flags = parser.get_arguments();
    flags.map(|flag| flag.get_id().to_string()).collect()
}

fn flag_of(id: &str) -> String {
    format!("--{}", id.replace('_', "-"))
}

impl<S: LogSize> ModelSize for WithClients<S> {
    type Rules = S::Rules;

    fn in_words(&self) -> String {
        let Some((name, scenario)) = self.scenario() else {
            return self.log.in_words();
        };
        let servers = counted(scenario.servers, "server");
        let bounds = scenarios::bounds(name, &scenario);
        format!("{servers} in the scenario {bounds}")
    }

    fn processes(&self) -> String {
        if self.clients.scenario.is_some() {
            return self.in_words();
        }
        let bounds = self.log.bounds();
        counted(bounds.servers, "server") + &bounds.options() + &bounds.faults()
    }

    fn disks(&self) -> Disks {
        self.log.bounds().faults.lost_writes
    }

    fn set_disks(&mut self, disks: Disks) {
        self.change_bounds(|bounds| bounds.faults.lost_writes = disks);
    }

    fn set_early_safety(&mut self, early_safety: bool) {
        self.change_bounds(|bounds| bounds.early_safety = early_safety);
    }

    fn can_lose_writes(&self) -> bool {
        !self.log.bounds().is_any && self.clients.rolled_back.is_none()
    }

    fn smaller(&self, is_variant: bool) -> Vec<Self> {
        if self.clients.rolled_back.is_some() {
            return Vec::new();
        }
        // Scenarios use no symmetry.
        if self.clients.scenario.is_some() || !self.log.can_shrink() {
            return vec![self.clone()];
        }
        let shorten = |smaller: &mut Bounds| self.log.shorten_logs(smaller);
        let mut sizes = Vec::new();
        for bounds in self.log.bounds().smaller(is_variant, shorten) {
            let mut size = self.clone();
            size.log.set_bounds(bounds);
            sizes.push(size);
        }
        sizes
    }
}
