//! The flags that select and resize a scenario with clients, and that scenario's bounds in words.

use clap::error::ErrorKind;
use clap::parser::ValueSource;
use clap::{ArgMatches, Args, Command, Error, FromArgMatches};
use itertools::Itertools;

use crate::selection::words::counted;
use crate::service::{Name, Scenario};
use crate::settings::LogSettings;

/// The flags of the logs' own models that a scenario cannot honour, each with its advice.
const REFUSED: [(&str, &str); 9] = [
    ("commands", "use --clients"),
    ("entries", "--clients and --copies bound its logs"),
    ("slots", "--clients and --copies bound its logs"),
    ("one_batch", "use --batches"),
    ("rounds", "sorting a run by rounds would hide stale reads"),
    ("any_terms", "use --terms"),
    ("any_ballots", "use --ballots"),
    ("deaf", "its servers only crash"),
    ("broken_links", "its servers only crash"),
];

#[derive(Args, Clone, Debug, Default)]
#[command(about = None, long_about = None, next_help_heading = "Scenarios with clients")]
struct Given {
    /// Check a service with clients, with the nodes' options; --help lists the flags that resize it
    #[arg(long, value_name = "NAME")]
    scenario: Option<Name>,
    /// Also check liveness
    #[arg(long)]
    live: bool,
    /// One script for each client, such as wr,ow: w writes, r reads, o opens a session; or none
    #[arg(long, value_name = "SCRIPTS", value_delimiter = ',')]
    clients: Option<Vec<String>>,
    /// For each term or ballot, the only server that may time out for it, such as 1,2,1
    #[arg(long, value_name = "SERVERS", value_delimiter = ',')]
    owners: Option<Vec<u8>>,
    /// How many read requests each leader accepts [default: as many as the scripts have]
    #[arg(long, value_name = "COUNT")]
    reads: Option<u8>,
    /// How often a command may be in a log
    #[arg(long, value_name = "COUNT")]
    copies: Option<u8>,
    /// The servers that take snapshots; 0 means none
    #[arg(long, value_name = "SERVERS", value_delimiter = ',')]
    compacting: Option<Vec<u8>>,
    /// How many compacted entries a leader keeps for lagging followers
    #[arg(long, value_name = "ENTRIES")]
    tail: Option<u8>,
    /// Let server 1 transfer its leadership to this server
    #[arg(long, value_name = "SERVER")]
    transfer_to: Option<u8>,
    /// Let the voters change to these, such as 1,2,4 to replace server 3 (Raft only)
    #[arg(long, value_name = "SERVERS", value_delimiter = ',')]
    next_voters: Option<Vec<u8>>,
    /// Let the voters change a second time, to these (Raft only)
    #[arg(long, value_name = "SERVERS", value_delimiter = ',')]
    then_voters: Option<Vec<u8>>,
    /// How many committed entries a learner may lack when it becomes a voter
    #[arg(long, value_name = "ENTRIES")]
    lag: Option<u8>,
    /// Also request the removal of all voters, and the return of the removed ones
    #[arg(long)]
    invalid_changes: bool,
    /// Pass the requests of two clients to the servers as one, as a node does under load
    #[arg(long)]
    batches: bool,
    /// Let a stranger send a command in the session of client 1
    #[arg(long)]
    stranger: bool,
    /// Deliver a keep-alive while entries or a snapshot are arriving, as on a slow link
    #[arg(long)]
    keep_alives: bool,
    /// Keep the messages of the first election, and of the sessions' first entries, in flight
    #[arg(long)]
    late_messages: bool,
    /// This follower is down until stabilisation, or this new server never starts; 0 means none
    #[arg(long, value_name = "SERVER")]
    absent: Option<u8>,
}

fn is_given(matches: &ArgMatches, id: &str) -> bool {
    matches.ids().any(|it| it == id) && matches.value_source(id) == Some(ValueSource::CommandLine)
}

fn refusal(id: &str, why: &str) -> Error {
    let flag = id.replace('_', "-");
    Error::raw(ErrorKind::ArgumentConflict, format!("--{flag} {why}\n"))
}

impl Given {
    fn resize(self, scenario: &mut Scenario) {
        if let Some(mut scripts) = self.clients {
            if scripts == ["none"] {
                scripts.clear();
            }
            let reads = scripts.concat().matches('r').count();
            scenario.reads = u8::try_from(reads.max(1)).unwrap_or(u8::MAX);
            scenario.scripts = scripts;
        }
        if let Some(owners) = self.owners {
            scenario.owners = owners;
        }
        if let Some(compacting) = self.compacting {
            scenario.compacting = compacting;
            scenario.compacting.retain(|it| *it != 0);
        }
        if let Some(voters) = self.next_voters {
            scenario.next_voters = voters;
        }
        scenario.then_voters = self.then_voters.unwrap_or_default();
        scenario.live = self.live;
        scenario.lag = self.lag.unwrap_or(scenario.lag);
        scenario.invalid_changes = self.invalid_changes;
        scenario.batches = self.batches;
        scenario.stranger = self.stranger;
        scenario.keep_alives = self.keep_alives;
        scenario.late_messages = self.late_messages;
        scenario.reads = self.reads.unwrap_or(scenario.reads);
        scenario.copies = self.copies.unwrap_or(scenario.copies);
        scenario.tail = self.tail.unwrap_or(scenario.tail);
        scenario.transfer_to = self.transfer_to.or(scenario.transfer_to);
        scenario.absent = self.absent.or(scenario.absent).filter(|it| *it != 0);
    }
}

/// Applies the flags that a scenario shares with the log's own model.
fn apply_shared(matches: &ArgMatches, scenario: &mut Scenario) -> Result<(), Error> {
    if let Some((id, advice)) = REFUSED.iter().find(|(id, _)| is_given(matches, id)) {
        return Err(refusal(
            id,
            &format!("does not apply to a scenario: {advice}"),
        ));
    }
    let number = |id: &str| *matches.get_one::<u8>(id).expect("the flag has a default");
    scenario.early_heartbeats = matches.get_flag("early_timers");
    scenario.lost_writes = matches.get_one("lost_writes").copied().flatten();
    scenario.single_entries |= is_given(matches, "single_entries");
    scenario.stored_commits = is_given(matches, "stored_commits");
    scenario.settings = LogSettings::from_arg_matches(matches)?;
    scenario.settings.deployed = true;
    if let Some(id) = ["terms", "ballots"].iter().find(|id| is_given(matches, id)) {
        if is_given(matches, "owners") {
            return Err(refusal(
                id,
                "cannot be used with --owners, which has a server for each",
            ));
        }
        let in_turn = (1..=scenario.servers)
            .filter(|it| scenario.absent != Some(*it))
            .cycle();
        scenario.owners = in_turn.take(number(id).into()).collect();
    }
    Ok(())
}

/// Adds the flags of the scenarios. The help lists those of membership only if the log has it.
pub fn with_flags(command: Command, changes_members: bool) -> Command {
    let mut command = Given::augment_args(command);
    for id in ["next_voters", "then_voters"] {
        command = command.mut_arg(id, |flag| flag.hide(!changes_members));
    }
    command
}

/// The scenario that `--scenario` chooses. It also reads flags of the log's own model, whose defaults
/// do not apply to it.
pub fn read(matches: &ArgMatches) -> Result<Option<(Name, Scenario)>, Error> {
    let given = Given::from_arg_matches(matches)?;
    let Some(name) = given.scenario else {
        let own = Given::augment_args(Command::new(""));
        let mut ids = own.get_arguments().map(|it| it.get_id().as_str());
        return match ids.find(|id| is_given(matches, id)) {
            Some(id) => Err(refusal(id, "needs --scenario")),
            None => Ok(None),
        };
    };
    let servers = matches.get_one("servers").expect("the flag has a default");
    let mut scenario = Scenario::with_servers(name, *servers);
    given.resize(&mut scenario);
    apply_shared(matches, &mut scenario)?;
    Ok(Some((name, scenario)))
}

/// A client's script in words, such as "writes, then reads".
fn script_in_words(script: &str) -> String {
    let operation = |letter| match letter {
        'w' => "writes",
        'r' => "reads",
        _ => "opens a session",
    };
    script.chars().map(operation).join(", then ")
}

/// The scenario's name and its bounds, apart from the number of servers.
pub fn bounds(name: Name, scenario: &Scenario) -> String {
    let mut parts = Vec::new();
    for (number, script) in (1..).zip(&scenario.scripts) {
        parts.push(format!("client {number} {}", script_in_words(script)));
    }
    let leaders = scenario.owners.iter().join(", then server ");
    parts.push(format!("only server {leaders} may lead during faults"));
    if usize::from(scenario.reads) != scenario.scripts.concat().matches('r').count().max(1) {
        parts.push(format!(
            "a leader accepts {}",
            counted(scenario.reads, "read")
        ));
    }
    if scenario.copies > 1 {
        parts.push(format!(
            "a log may have a command {} times",
            scenario.copies
        ));
    }
    for server in &scenario.compacting {
        parts.push(format!("server {server} takes snapshots"));
    }
    if scenario.tail > 0 {
        parts.push(format!(
            "a leader keeps {} of the compacted entries",
            scenario.tail
        ));
    }
    if let Some(target) = scenario.transfer_to {
        parts.push(format!(
            "server 1 transfers its leadership to server {target}"
        ));
    }
    if scenario.changes_members() {
        let voters = scenario.next_voters.iter().join(", ");
        parts.push(format!("the voters change to {{{voters}}}"));
    }
    if !scenario.then_voters.is_empty() {
        let voters = scenario.then_voters.iter().join(", ");
        parts.push(format!("they then change to {{{voters}}}"));
    }
    if scenario.lag > 0 {
        parts.push(format!(
            "a new voter may lack {} of the committed entries",
            scenario.lag
        ));
    }
    if scenario.invalid_changes {
        parts.push("the operator also requests invalid changes".to_owned());
    }
    if let Some(absent) = scenario.absent {
        if scenario.has_absent_learner() {
            parts.push(format!("server {absent} never starts"));
        } else {
            parts.push(format!("server {absent} is down during faults"));
        }
    }
    if scenario.keep_alives {
        parts.push("keep-alives precede long messages".to_owned());
    }
    if scenario.late_messages {
        parts.push("the very first messages may arrive again".to_owned());
    }
    if scenario.single_entries {
        parts.push("a message has 1 entry".to_owned());
    }
    if scenario.stored_commits {
        parts.push("each commit is written to disk".to_owned());
    }
    if scenario.stranger {
        parts.push("a stranger uses the session of client 1".to_owned());
    }
    if scenario.batches {
        parts.push("requests arrive in pairs".to_owned());
    }
    if scenario.lost_writes.is_some() {
        parts.push("a crash loses unsynced writes".to_owned());
    }
    if scenario.early_heartbeats {
        let interval = scenario.settings.heartbeat_milliseconds;
        parts.push(format!("leaders send heartbeats every {interval} ms"));
    }
    let name = format!("{name:?}").to_lowercase();
    format!("“{name}”: {}", parts.join("; "))
}

/// The restrictions that the checker cannot see, because the actors enforce them. `term` is the
/// log's word for its rounds.
pub fn assumptions(scenario: &Scenario, term: &str) -> Vec<String> {
    let mut lines = vec![
        "the search continues a run that has elected server 1, opened one session for each \
         client, which is the limit, and compacted the logs"
            .to_owned(),
    ];
    if !scenario.late_messages {
        lines.push("no message of that run is still in flight".to_owned());
    }
    lines.push(match &scenario.owners[1..] {
        [] => format!("until stabilisation, no timeout begins a {term}"),
        later => format!(
            "until stabilisation, only server {} may time out for a new {term}",
            later.iter().join(", then server ")
        ),
    });
    lines.push(format!(
        "timed retries aside, a leader accepts at most {}, and its log has at most {} of each \
         command and 1 of each request for a session",
        counted(scenario.reads, "read"),
        scenario.copies,
    ));
    if !scenario.compacting.is_empty() {
        lines.push(format!(
            "a server takes a snapshot only of a changed machine, and in the {term} of its last \
             committed entry"
        ));
    }
    if scenario.transfer_to.is_some() {
        lines.push(format!("a transfer begins only in the first {term}"));
    }
    if scenario.changes_members() {
        lines.push("only server 1 begins the first membership change".to_owned());
    }
    lines
}
