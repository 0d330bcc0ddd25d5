//! Implements the command `spawn`, which runs a model's actors over UDP.

use std::io;
use std::net::{Ipv4Addr, SocketAddr, SocketAddrV4, UdpSocket};
use std::path::PathBuf;
use std::time::{Duration, SystemTime};

use clap::{Arg, ArgMatches, Args, Command, FromArgMatches};
use itertools::Itertools;
use quorate_checker::cli::{AddedCommand, Format, print};
use quorate_checker::entry::{Entry, Flags, Offered, Purpose, Selection, UsageError};
use quorate_checker::report::Outcome;
use quorate_checker::tell;

use crate::family::PARAMETERS;
use crate::spawn::{Addresses, Cluster, Spawn};

/// The client's pause before sending or resending. Raft usually elects a leader within this time.
const PAUSE: Duration = Duration::from_secs(1);

/// The flags that only shape a search, so that `spawn` ignores them.
const IGNORED: [&str; 13] = [
    "terms",
    "ballots",
    "restarts",
    "early-timers",
    "rounds",
    "entries",
    "slots",
    "any-terms",
    "any-ballots",
    "lost-writes",
    "deaf",
    "broken-links",
    "early-safety",
];

/// A model of the command line whose actors can run over UDP.
pub trait Spawnable: Entry {
    /// Prepares the actors of `selection`.
    fn cluster(&self, selection: &Selection, addresses: Addresses<'_>) -> Result<Cluster, String>;
}

impl<O: Offered<Family: Spawn>> Spawnable for O {
    fn cluster(&self, selection: &Selection, addresses: Addresses<'_>) -> Result<Cluster, String> {
        let parameters = self.parameters(selection, Purpose::Check);
        let parameters = parameters.map_err(|error| error.0)?;
        <O::Family as Spawn>::cluster(&parameters, selection.mutant.as_deref(), addresses)
    }
}

/// The command `spawn`.
#[expect(missing_debug_implementations, reason = "`Entry` lacks it")]
pub struct SpawnCommand {
    pub(super) entries: &'static [&'static dyn Spawnable],
}

/// The model's name on the command line.
fn short_name(entry: &dyn Spawnable) -> &'static str {
    entry.presentation().alias.unwrap_or(entry.name())
}

/// Adds the flags of a model. The help lists only those that have an effect.
fn with_model(command: Command, entry: &dyn Spawnable) -> Command {
    let own = entry.flags(Purpose::Check, Command::new(""));
    let flags = own.get_arguments().map(|flag| {
        let is_ignored = flag.get_long().is_some_and(|it| IGNORED.contains(&it))
            || flag.get_help_heading() != Some(PARAMETERS);
        flag.clone().hide(is_ignored)
    });
    let mutant = Arg::new("mutant")
        .long("mutant")
        .value_name("NAME")
        .hide(entry.mutants().is_empty())
        .help("Plant this bug; `list MODEL` prints the names");
    command.args(flags).arg(mutant)
}

impl AddedCommand for SpawnCommand {
    fn command(&self) -> Command {
        let command = Place::augment_args(Command::new("spawn"));
        let command = command.about("Run a model's actors over UDP on loopback");
        if let &[only] = self.entries {
            let names = [short_name(only), only.name()];
            let name = Arg::new("model").value_parser(names).hide(true);
            return with_model(command, only).arg(name);
        }
        let model = |&entry: &&dyn Spawnable| {
            let alias = entry.presentation().alias.map(|_| entry.name());
            let command = Command::new(short_name(entry)).aliases(alias);
            with_model(command, entry).about(entry.summary())
        };
        command
            .subcommands(self.entries.iter().map(model))
            .subcommand_value_name("MODEL")
            .subcommand_help_heading("Models")
            .disable_help_subcommand(true)
            .subcommand_required(true)
            .arg_required_else_help(true)
    }

    fn run(&self, _: &str, matches: &ArgMatches, _: Format) -> Result<Outcome, UsageError> {
        let place = Place::from_arg_matches(matches)?;
        let (name, matches) = matches.subcommand().unwrap_or(("", matches));
        let mut entries = self.entries.iter().copied();
        let entry = (entries.find(|it| short_name(*it) == name)).unwrap_or(self.entries[0]);
        let known = entry.flags(Purpose::Check, Command::new(""));
        let flags = Flags::given(known.get_arguments(), matches);
        for flag in flags.names().filter(|it| IGNORED.contains(&&it[2..])) {
            tell!("note: {flag} has no effect on 'spawn'");
        }
        let selection = Selection {
            mutant: matches.get_one::<String>("mutant").cloned(),
            flags,
            ..entry.selection()
        };
        run(entry, &selection, &place).map_err(UsageError)?;
        Ok(Outcome::AsExpected)
    }
}

/// Where the processes run.
#[derive(Args)]
struct Place {
    /// The first UDP port of a consecutive range; 0 picks any free ports
    #[arg(long, global = true, default_value_t = 3001)]
    port: u16,
    /// Keep durable state here across restarts [default: a new temporary directory]
    #[arg(long, global = true)]
    directory: Option<PathBuf>,
    /// Print the client's requests instead of sending them
    #[arg(long, global = true)]
    no_client: bool,
}

impl Place {
    fn addresses(&self, count: usize) -> Result<Vec<SocketAddrV4>, String> {
        let ports: Vec<u16> = match self.port {
            0 => {
                let sockets: io::Result<Vec<_>> = (0..count).map(|_| loopback_socket()).collect();
                let ports = sockets
                    .and_then(|all| all.iter().map(|it| Ok(it.local_addr()?.port())).collect());
                ports.map_err(|error| format!("there is no free port: {error}"))?
            }
            first => (first..=u16::MAX).take(count).collect(),
        };
        if ports.len() < count {
            return Err(format!(
                "--port {} leaves no room for {count} processes",
                self.port
            ));
        }
        Ok(ports
            .into_iter()
            .map(|port| SocketAddrV4::new(Ipv4Addr::LOCALHOST, port))
            .collect())
    }

    /// Creates the storage directory and makes it the working directory, because Stateright stores
    /// the actors' durable state in the working directory.
    fn enter(&self) -> Result<PathBuf, String> {
        let (directory, created) = match &self.directory {
            Some(given) => (given.clone(), std::fs::create_dir_all(given)),
            None => {
                let now = SystemTime::UNIX_EPOCH
                    .elapsed()
                    .unwrap_or_default()
                    .as_nanos();
                let new = std::env::temp_dir().join(format!("quorate-actors-{now:x}"));
                (new.clone(), std::fs::create_dir(new))
            }
        };
        match created.and_then(|()| std::env::set_current_dir(&directory)) {
            Ok(()) => Ok(directory),
            Err(error) => Err(format!("{}: {error}", directory.display())),
        }
    }
}

/// Stateright stores each actor's durable state in `ADDRESS.storage`, in the current directory.
/// This function fails if such a file matches none of `addresses`, because no actor would recover
/// that state.
fn owning_all_records(addresses: Vec<SocketAddrV4>) -> Result<Vec<SocketAddrV4>, String> {
    let files = std::fs::read_dir(".").map_err(|error| format!("--directory: {error}"))?;
    let owners = files.filter_map(|it| {
        it.ok()?
            .file_name()
            .to_str()?
            .strip_suffix(".storage")?
            .parse()
            .ok()
    });
    match owners.filter(|it| !addresses.contains(it)).min() {
        None => Ok(addresses),
        Some(other) => Err(format!(
            "--directory has the records of {other}, which is not among these processes: use the \
             earlier --port and size, or another directory"
        )),
    }
}

fn loopback_socket() -> io::Result<UdpSocket> {
    UdpSocket::bind((Ipv4Addr::LOCALHOST, 0))
}

fn run(entry: &dyn Spawnable, selection: &Selection, place: &Place) -> Result<(), String> {
    if place.port == 0 && place.directory.is_some() {
        return Err("--directory needs the same ports at each start: omit --port 0".to_owned());
    }
    let directory = place.enter()?;
    let cluster = entry
        .cluster(selection, &|count| {
            place.addresses(count).and_then(owning_all_records)
        })
        .inspect_err(|_| {
            if place.directory.is_none() {
                // The temporary directory is still empty.
                let _ = std::fs::remove_dir(&directory);
            }
        })?;
    for (name, address) in &cluster.processes {
        print(&format!("{address} {name}"));
    }
    tell!(
        "The records are in {}. Ctrl-C stops the processes.",
        directory.display()
    );
    let (processes, requests) = (cluster.processes.clone(), cluster.requests.clone());
    if place.no_client {
        for (receiver, request) in &requests {
            let address = processes[*receiver].1;
            print(&format!(
                "echo '{request}' | nc -u -w 1 {} {}",
                address.ip(),
                address.port()
            ));
        }
    } else {
        // Bind the client's socket here. If the new thread did the binding, it could race with
        // `cluster.run` for a port.
        let socket = loopback_socket();
        std::thread::spawn(move || {
            let Err(error) = socket.and_then(|socket| client(&socket, &processes, requests));
            tell!("the client has stopped: {error}");
        });
    }
    cluster.run()
}

/// Repeats each request until its receiver has responded, and prints all responses.
fn client(
    socket: &UdpSocket,
    processes: &[(String, SocketAddrV4)],
    mut requests: Vec<(usize, String)>,
) -> io::Result<std::convert::Infallible> {
    let mut response = vec![0; usize::from(u16::MAX)];
    socket.set_read_timeout(Some(PAUSE))?;
    loop {
        match socket.recv_from(&mut response) {
            Ok((length, from)) => {
                let sender = processes
                    .iter()
                    .find_position(|it| SocketAddr::from(it.1) == from);
                if let Some((index, (name, _))) = sender {
                    print(&format!(
                        "{name} → client: {}",
                        String::from_utf8_lossy(&response[..length])
                    ));
                    requests.retain(|(receiver, _)| *receiver != index);
                }
            }
            Err(error)
                if matches!(
                    error.kind(),
                    io::ErrorKind::WouldBlock | io::ErrorKind::TimedOut
                ) =>
            {
                for (receiver, request) in &requests {
                    let (name, address) = &processes[*receiver];
                    print(&format!("client → {name}: {request}"));
                    socket.send_to(request.as_bytes(), address)?;
                }
            }
            Err(error) => return Err(error),
        }
    }
}
