//! A disk whose writes become durable only when a sync ends. A crash loses the others.
//!
//! `Driver` decides which effects wait for the disk, as it does on a real node. The exhaustive
//! search syncs one record at any moment. A sampled run gives each sync a duration.

use std::borrow::Cow;
use std::fmt::{self, Debug};
use std::time::Duration;

use clap::ValueEnum;
use derive_where::derive_where;
use quorate::protocol::{Driver, HoldBack, Input, Pending, Protocol};
use quorate_checker::Host;
use serde::Serialize;
use stateright::actor::{Actor, ActorModelAction, Command, Out};

use super::code::Stepped;
use super::{Message, MessageOf, Node};

const SYNC: &str = "sync";

type Action<P> = ActorModelAction<MessageOf<P>, <P as Protocol>::Timer, ()>;
type CommandOf<P> = Command<MessageOf<P>, <P as Protocol>::Timer, (), <Node<P> as Actor>::Storage>;

/// The writes that can be unsynced at a crash.
#[derive(Clone, Copy, Debug, Eq, PartialEq, Serialize, ValueEnum)]
#[serde(rename_all = "kebab-case")]
#[non_exhaustive]
pub enum LostWrites {
    /// Every write that is not synced yet
    All,
    /// The same, but a sync takes no time if the process waits for it before sending anything
    Lazy,
}

impl LostWrites {
    /// The clause with which reports state this assumption.
    #[doc(hidden)]
    pub fn assumption(self) -> &'static str {
        match self {
            Self::All => "a crash loses every write that is not synced yet",
            Self::Lazy => {
                "a crash loses the writes that are not synced yet; a sync takes no time if the \
                 process waits for it before sending anything"
            }
        }
    }
}

/// The writes that are not synced yet, and the effects that wait for them.
#[derive_where(Clone, Default, Hash, PartialEq)]
pub struct Disk<P: Protocol> {
    /// The durable contents, unless all writes are durable.
    synced: Option<P::Durable>,
    hold_back: HoldBack<P>,
}

impl<P: Protocol + Clone> Disk<P> {
    /// What a crash would leave, or `None` if it would lose nothing.
    pub fn synced(&self) -> Option<&P::Durable> {
        self.synced.as_ref()
    }

    /// The number of records that a crash would lose.
    pub fn unsynced(&self) -> usize {
        self.hold_back.len()
    }

    /// Those records, oldest first, each with the effects that wait for it.
    pub fn pending(&self) -> impl Iterator<Item = &Pending<P>> {
        self.hold_back.pending()
    }

    /// Passes a message or a timeout to the process. Any other `action` ends a sync of `count`
    /// records.
    fn step(
        &mut self,
        node: &Node<P>,
        state: &mut Cow<'_, P::State>,
        (action, count): (Option<Action<P>>, usize),
        drops_copies: bool,
        out: &mut Out<Node<P>>,
    ) {
        let input = match action {
            Some(ActorModelAction::Deliver { src, msg, .. }) => match node.input(state, src, msg) {
                None => return,
                input => input,
            },
            Some(ActorModelAction::Timeout(_, timer)) => Some(Input::Timeout(timer)),
            _ => None,
        };
        self.handle(node, state, (input, count), drops_copies, out);
    }

    /// Steps the process with `input`, or else ends a sync of `count` records.
    fn handle(
        &mut self,
        node @ Node { protocol, me, .. }: &Node<P>,
        state: &mut Cow<'_, P::State>,
        (input, count): (Option<Input<P>>, usize),
        drops_copies: bool,
        out: &mut Out<Node<P>>,
    ) {
        let mut disk = (self.synced.take()).unwrap_or_else(|| protocol.durable(state));
        let before: &P::State = state;
        let mut step = |state: P::State, input: Option<Input<P>>| -> Stepped<P> {
            if let Some(Input::Start(recovered)) = &input {
                disk.clone_from(recovered);
            }
            let mut commands = node.commands(before, &mut disk, out);
            commands.drops_copies = drops_copies;
            let hold_back = std::mem::take(&mut self.hold_back);
            let mut driver = Driver { state, hold_back };
            match input {
                Some(input) => driver.step(protocol, *me, input, &mut commands),
                None => driver.durable(protocol, *me, count, &mut commands),
            }
            protocol.assert_consistent(&driver.state);
            self.hold_back = driver.hold_back;
            commands.finish(driver.state)
        };
        let stepped = match input {
            Some(input) => node.bug.around(state, input, &*node.timeouts, |state, it| {
                step(state, Some(it))
            }),
            None => step(state.as_ref().clone(), None),
        };
        Node::apply(stepped, state, out);
        match self.hold_back.is_empty() {
            true => node.check_disk(&disk, state, out),
            false => self.synced = Some(disk),
        }
    }
}

/// Takes a step of an exhaustive search. A sync is a random choice, so it ends at any moment before
/// stabilisation, and takes no time afterwards.
pub fn buffered<P: Protocol + Clone>(
    (node, lost): (&Node<P>, LostWrites),
    disk: &mut Disk<P>,
    state: &mut Cow<'_, P::State>,
    action: Action<P>,
    out: &mut Out<Node<P>>,
) {
    let is_sync = matches!(action, ActorModelAction::SelectRandom { .. });
    let lazy = disk.pending().take_while(|it| !it.forced).count();
    let earlier = lazy.saturating_sub(is_sync.into());
    // A forced record that an earlier step has left unsynced follows a message of that step. A crash
    // can therefore separate it from the record that this sync ends.
    let stops_before_forced = is_sync && disk.pending().skip(1).any(|it| it.forced);
    disk.step(node, state, (Some(action), 1), true, out);
    if lost == LostWrites::Lazy && !stops_before_forced {
        sync_at_once(node, disk, earlier, state, out);
    }
    offer_sync(node, disk, out);
}

/// Starts a process of an exhaustive search from what is `saved`. A crash can lose the writes of
/// this step, like those of any other.
pub fn start_buffered<P: Protocol + Clone>(
    (node, lost): (&Node<P>, LostWrites),
    disk: &mut Disk<P>,
    saved: &Option<<Node<P> as Actor>::Storage>,
    out: &mut Out<Node<P>>,
) -> P::State {
    let mut state = Cow::Owned(node.protocol.initial(node.me));
    let input = node.start(saved, out);
    disk.handle(node, &mut state, (Some(input), 0), true, out);
    if lost == LostWrites::Lazy {
        sync_at_once(node, disk, 0, &mut state, out);
    }
    offer_sync(node, disk, out);
    state.into_owned()
}

/// Syncs the forced records that a step waits for before it sends anything. The messages that the
/// first `earlier` records release do not end this sync.
fn sync_at_once<P: Protocol + Clone>(
    node: &Node<P>,
    disk: &mut Disk<P>,
    earlier: usize,
    state: &mut Cow<'_, P::State>,
    out: &mut Out<Node<P>>,
) {
    if has_sent::<P>(out) {
        return;
    }
    let mut synced = 0;
    while disk.hold_back.pending().any(|it| it.forced) {
        let known = out.len();
        disk.step(node, state, (None, 1), true, out);
        synced += 1;
        // A crash can separate a message of this step from the step's next record. The earlier
        // records could also have been synced before the step, so their messages add no run.
        if synced > earlier && has_sent::<P>(&out[known..]) {
            break;
        }
    }
}

/// Ends a step, and leaves the unsynced writes to a random choice.
fn offer_sync<P: Protocol + Clone>(node: &Node<P>, disk: &Disk<P>, out: &mut Out<Node<P>>) {
    let client = super::client(&node.protocol);
    let report = |it| out.send(client, Message::Observation(it));
    node.assertions.observe_queue(&disk.hold_back, report);
    match disk.hold_back.is_empty() {
        true if out.iter().any(|it| matches!(it, Command::Save(_))) => out.remove_random(SYNC),
        true => {}
        false => out.choose_random(SYNC, vec![()]),
    }
}

fn has_sent<P: Protocol + Clone>(commands: &[CommandOf<P>]) -> bool {
    commands.iter().any(|command| match command {
        Command::Send(_, message) => !matches!(message, Message::Observation(_)),
        _ => false,
    })
}

impl<P: Protocol> Debug for Disk<P> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let records = self.hold_back.pending().map(|it| &it.record);
        write!(f, "unsynced: {:?}", Vec::from_iter(records))
    }
}

#[derive(Debug)]
struct SyncEnds;

/// The disk of a sampled run. One sync runs at a time. It makes durable all the writes that were
/// pending when it began.
pub struct SlowDisk<P: Protocol> {
    node: Node<P>,
    sync: Duration,
    disk: Disk<P>,
    /// The number of pending writes that become durable when the current sync ends.
    syncing: usize,
}

impl<P: Protocol + Clone> SlowDisk<P> {
    pub fn new(node: &Node<P>, sync: Duration) -> Self {
        Self {
            node: node.clone(),
            sync,
            disk: Disk::default(),
            syncing: 0,
        }
    }
}

impl<P: Protocol + Clone> Host<Node<P>> for SlowDisk<P> {
    fn step(
        &mut self,
        state: &mut Cow<'_, P::State>,
        action: Option<Action<P>>,
        out: &mut Out<Node<P>>,
    ) -> Option<Duration> {
        let count = action.is_none().then(|| std::mem::take(&mut self.syncing));
        (self.disk).step(&self.node, state, (action, count.unwrap_or(0)), false, out);
        (self.syncing == 0 && !self.disk.hold_back.is_empty()).then(|| {
            self.syncing = self.disk.hold_back.len();
            self.sync
        })
    }

    fn timer(&self) -> &'static dyn Debug {
        &SyncEnds
    }
}
