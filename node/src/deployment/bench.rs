//! Starts all nodes of a deployment on this machine, with slow links, and measures them.

use std::cell::{Cell, RefCell};
use std::fmt::{self, Debug};
use std::net::{Ipv4Addr, SocketAddr, TcpListener};
use std::num::NonZeroUsize;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::mpsc::{self, Receiver};
use std::time::Duration;
use std::{fs, io, process, thread};

use quorate::protocol::{ProcessId, Protocol};

use super::client::check_clients;
use super::counts::Counts;
use super::in_memory::is_in_memory;
use super::measurement::{Measurement, Tally};
use super::server::Measuring;
use super::{Deployment, Error, Server, address_of};
use crate::environment::{elapsed, now};
use crate::links::DelayedNetwork;
use crate::load::Pacing;

/// The timeout of the first request. It doubles with each attempt.
const FIRST_TIMEOUT: Duration = Duration::from_millis(100);
/// How often the benchmark tests whether its nodes have connected.
const LINKS_POLLED_EVERY: Duration = Duration::from_millis(1);
/// How many unmatched outputs an error shows.
const OUTPUTS_SHOWN: usize = 3;
/// The factor by which the election timeouts of the intended followers grow.
const FOLLOWER_PATIENCE: u32 = 20;

/// The settings of [`Deployment::bench`]. By default, one client runs for one round of a second,
/// and the links add no delay.
#[derive(Clone)]
#[non_exhaustive]
#[must_use]
pub struct Bench {
    clients: usize,
    duration: Duration,
    rounds: usize,
    delay: Arc<dyn Fn(usize, usize) -> Duration + Send + Sync>,
    leader: Option<ProcessId>,
    directory: PathBuf,
}

impl Default for Bench {
    fn default() -> Self {
        Self {
            clients: 1,
            duration: Duration::from_secs(1),
            rounds: 1,
            delay: Arc::new(|_, _| Duration::ZERO),
            leader: None,
            directory: PathBuf::from("."),
        }
    }
}

impl Bench {
    /// Sets the number of clients, from 1 to 100,000. Each sends its next request once the previous
    /// one is answered.
    pub fn clients(mut self, count: usize) -> Self {
        self.clients = count;
        self
    }

    /// Sets how long each round lasts. The warm-up before it lasts as long, but at most a second.
    pub fn duration(mut self, duration: Duration) -> Self {
        self.duration = duration;
        self
    }

    /// Sets the number of rounds, whose medians and ranges are reported. Each has a new cluster.
    pub fn rounds(mut self, count: usize) -> Self {
        self.rounds = count;
        self
    }

    /// Delays the messages between nodes. `delay` takes the numbers of two nodes, which count from
    /// 0, with the lower one first. It returns the one-way delay of both directions.
    ///
    /// Clients reach every node without delay. The protocol's timeouts do not change, so they must
    /// allow for these delays.
    pub fn delays(
        mut self,
        delay: impl Fn(usize, usize) -> Duration + Send + Sync + 'static,
    ) -> Self {
        self.delay = Arc::new(delay);
        self
    }

    /// Lets this node win the election, by making the other nodes' election timeouts 20 times as
    /// long. Those are the timers whose [kind](Protocol::timer_kind) is `Campaigns`.
    pub fn leader(mut self, node: ProcessId) -> Self {
        self.leader = Some(node);
        self
    }

    /// Sets the directory below which the nodes keep their stores until the benchmark ends. The
    /// default is the working directory. An in-memory file system is refused.
    pub fn directory(mut self, directory: impl AsRef<Path>) -> Self {
        directory.as_ref().clone_into(&mut self.directory);
        self
    }
}

impl Debug for Bench {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Bench")
            .field("clients", &self.clients)
            .field("duration", &self.duration)
            .field("rounds", &self.rounds)
            .field("leader", &self.leader)
            .field("directory", &self.directory)
            .finish_non_exhaustive()
    }
}

impl<P: Protocol + Clone + Send + 'static> Deployment<P> {
    /// Starts a new cluster on this machine, measures it, and removes it. The nodes listen on free
    /// loopback ports instead of their addresses.
    ///
    /// `request(n)` returns the target node and the `n`th request, counting from 0 in each round.
    /// The load begins once the nodes have connected and one request has been answered, which
    /// allows for an election. Every answer counts as an operation, so the deployment's `answers`
    /// should not accept a refusal. A request that fails is counted as an error.
    ///
    /// A node submits each request to the protocol by itself. The logs of `quorate bench` combine
    /// waiting requests into batches, so they are faster with many clients.
    ///
    /// # Errors
    ///
    /// If a setting is invalid, the [directory](Bench::directory) is not on a disk, a node cannot
    /// start, or no request of a round is answered.
    ///
    /// # Panics
    ///
    /// If the protocol panics.
    pub fn bench(
        &self,
        bench: &Bench,
        request: impl Fn(u64) -> (ProcessId, P::Request),
    ) -> Result<Measurement, Error> {
        let Some(clients) = NonZeroUsize::new(bench.clients) else {
            return Err(Error::Setting("a benchmark needs a client".to_owned()));
        };
        check_clients(clients)?;
        if bench.rounds == 0 {
            return Err(Error::Setting("a benchmark needs a round".to_owned()));
        }
        if let Some(leader) = bench.leader {
            address_of(&self.addresses, leader)?;
        }
        require_disk(&bench.directory)?;
        let tally = RefCell::default();
        for _ in 0..bench.rounds {
            let scratch = Scratch::create(&bench.directory)?;
            let cluster = LocalCluster::start(self, bench, &scratch.0)?;
            let sent = Cell::new(0);
            let next = || request(sent.replace(sent.get() + 1));
            let measured = cluster.measure(clients, bench.duration, &next, &tally);
            // A node that has failed explains why its requests were not answered.
            for server in cluster.servers {
                server.stop()?;
            }
            measured?;
        }
        Ok(Measurement::new(tally.into_inner()))
    }

    /// The same deployment at other addresses.
    fn at(&self, addresses: &[SocketAddr]) -> Self {
        Self {
            addresses: addresses.iter().map(|it| (*it).into()).collect(),
            ..self.clone()
        }
    }
}

/// The running nodes of a benchmark.
struct LocalCluster<P: Protocol> {
    /// The deployment as the clients see it.
    deployment: Deployment<P>,
    servers: Vec<Server>,
    counts: Vec<Counts>,
    /// The outputs that have answered no request.
    unmatched: Receiver<String>,
    _network: DelayedNetwork,
}

impl<P: Protocol + Clone + Send + 'static> LocalCluster<P> {
    fn start(deployment: &Deployment<P>, bench: &Bench, directory: &Path) -> Result<Self, Error> {
        let (mut listeners, mut addresses) = (Vec::new(), Vec::new());
        for _ in &deployment.addresses {
            let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).map_err(Error::EventLoop)?;
            addresses.push(listener.local_addr().map_err(Error::EventLoop)?);
            listeners.push(listener);
        }
        let network = DelayedNetwork::new(&addresses, &*bench.delay).map_err(Error::EventLoop)?;
        deployment.create(directory)?;
        let (mut servers, mut counts) = (Vec::new(), Vec::new());
        let (report_unmatched, unmatched) = mpsc::channel();
        for (node, listener) in (0..).map(ProcessId).zip(listeners) {
            let mut own = deployment.at(network.seen_by(node.index()));
            own.unmatched = Some(report_unmatched.clone());
            if bench.leader.is_some_and(|leader| leader != node) {
                own.patience = FOLLOWER_PATIENCE;
            }
            let measuring = Measuring {
                listener,
                counts: Counts::default(),
            };
            counts.push(measuring.counts.clone());
            servers.push(Server::start(&own, node, directory, Some(measuring))?);
        }
        Ok(Self {
            deployment: deployment.at(&addresses),
            servers,
            counts,
            unmatched,
            _network: network,
        })
    }

    /// Adds a round to the tally.
    fn measure(
        &self,
        clients: NonZeroUsize,
        duration: Duration,
        next: &dyn Fn() -> (ProcessId, P::Request),
        tally: &RefCell<Tally>,
    ) -> Result<(), Error> {
        self.await_links();
        self.await_first_answer(next)?;
        let client = self.deployment.client()?;
        let count_error = |error| {
            if !matches!(error, Error::Request { .. }) {
                return Err(error);
            }
            let mut tally = tally.borrow_mut();
            tally.errors += 1;
            tally.first_error.get_or_insert(error);
            Ok(())
        };
        let warm_up = duration.min(Pacing::default().warm_up);
        client.load(clients, warm_up, next, &count_error)?;
        let sum = |count: fn(&Counts) -> u64| self.counts.iter().map(count).sum::<u64>();
        let messages = sum(Counts::messages);
        let syncs = sum(Counts::syncs);
        let run = client.load(clients, duration, next, &count_error)?;
        let mut tally = tally.borrow_mut();
        if run.operations() == 0 {
            return Err(tally
                .first_error
                .take()
                .expect("each client sends a request"));
        }
        let per_request = |count: u64| Some(count as f64 / run.operations() as f64);
        let mut sample = run.sample(&self.deployment.name, "request", clients.get());
        sample.measured.messages_per_operation = per_request(sum(Counts::messages) - messages);
        sample.measured.syncs_per_operation = per_request(sum(Counts::syncs) - syncs);
        tally.samples.push(sample);
        tally.requests += run.operations();
        tally.elapsed += run.elapsed();
        Ok(())
    }

    /// A node drops its messages until it has connected, and a protocol need not resend them. This
    /// waits at most for the deployment's timeout, because the protocol may not need every link.
    fn await_links(&self) {
        let (start, peers) = (now(), self.counts.len().saturating_sub(1) as u64);
        let is_connecting = |node: &Counts| node.connections() < peers;
        while self.counts.iter().any(is_connecting) && elapsed(start) < self.deployment.timeout {
            thread::sleep(LINKS_POLLED_EVERY);
        }
    }

    /// A protocol may ignore requests at first, for example until it has a leader. The last attempt
    /// has the deployment's whole timeout.
    fn await_first_answer(&self, next: &dyn Fn() -> (ProcessId, P::Request)) -> Result<(), Error> {
        let mut timeout = FIRST_TIMEOUT;
        loop {
            let is_last = timeout >= self.deployment.timeout;
            let impatient = self.deployment.clone();
            let impatient = impatient.timeout(timeout.min(self.deployment.timeout));
            let (node, request) = next();
            match impatient.client()?.submit(node, &request) {
                Ok(_) => return Ok(()),
                Err(Error::Request { node, error, .. }) if is_last => {
                    let mut outputs = Vec::from_iter(self.unmatched.try_iter());
                    outputs.drain(..outputs.len().saturating_sub(OUTPUTS_SHOWN));
                    return Err(Error::NeverAnswered {
                        node,
                        error,
                        outputs,
                    });
                }
                Err(Error::Request { .. }) => timeout *= 2,
                Err(error) => return Err(error),
            }
        }
    }
}

fn require_disk(directory: &Path) -> Result<(), Error> {
    let name = directory.display();
    match is_in_memory(directory) {
        Ok(false) => Ok(()),
        Ok(true) => Err(Error::Setting(format!(
            "{name} is on an in-memory file system, where nothing is synced: pass a directory on \
             a disk to `Bench::directory`"
        ))),
        Err(error) => Err(Error::Setting(format!(
            "cannot create a directory in {name}: {error}"
        ))),
    }
}

/// A new directory, which is removed when this is dropped.
struct Scratch(PathBuf);

impl Scratch {
    fn create(parent: &Path) -> Result<Self, Error> {
        let mut number = 0;
        loop {
            let path = parent.join(format!("quorate-bench-{}-{number}", process::id()));
            match fs::create_dir(&path) {
                Ok(()) => return Ok(Self(path)),
                Err(error) if error.kind() == io::ErrorKind::AlreadyExists => number += 1,
                Err(error) => {
                    let parent = parent.display();
                    let why = format!("cannot create a directory in {parent}: {error}");
                    return Err(Error::Setting(why));
                }
            }
        }
    }
}

impl Drop for Scratch {
    fn drop(&mut self) {
        // The measurement is valid even if its stores stay behind.
        let _ = fs::remove_dir_all(&self.0);
    }
}
