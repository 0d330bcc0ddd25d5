//! The faults of a plan, as data.

use std::fmt::{self, Display};
use std::time::Duration;

use crate::events::Event;

/// A fault, or an action of the operator. It does not depend on the other faults of its plan.
#[derive(Clone, Debug)]
pub struct Fault {
    pub(crate) at: Duration,
    pub(crate) duration: Duration,
    pub(crate) kind: Kind,
    pub(crate) target: Target,
    /// Determines the details, such as the other end of a link.
    pub(crate) seed: u64,
}

#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub(crate) enum Kind {
    Stop,
    Kill,
    PowerCut,
    Blackout,
    InterruptStart,
    Isolate,
    Split,
    Deafen,
    Mute,
    CutLink,
    Clog,
    Pause,
    Drift,
    SlowDisk,
    NearlyFullDisk,
    FullDisk,
    FailingDisk,
    DamageDisk,
    Wipe,
    KillBeforeSync,
    FailedSync,
    TightDisk,
    LaggingThread,
    Reset,
    Burst,
    Throttle,
    Overload,
    Operator(Command),
}

impl Kind {
    /// The rare event that lasts as long as the fault.
    pub(crate) fn event(self) -> Option<Event> {
        Some(match self {
            Self::Pause => Event::Paused,
            Self::Isolate | Self::Split | Self::Deafen | Self::Mute | Self::CutLink => {
                Event::Partitioned
            }
            Self::Clog | Self::Throttle | Self::Overload => Event::SlowLink,
            Self::SlowDisk | Self::LaggingThread => Event::SlowDisk,
            Self::NearlyFullDisk | Self::FullDisk | Self::TightDisk => Event::LowDisk,
            _ => return None,
        })
    }
}

/// An action of the operator of a Raft cluster.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub(crate) enum Command {
    Add,
    Remove,
    Replace,
    ReplaceLost,
    AbandonReplacement,
    Cancel,
    Move,
    MoveWrongly,
    Transfer,
    Backup,
}

/// The node that a fault affects. It is chosen when the fault begins.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Target {
    Any,
    /// The latest leader of Raft.
    Leader,
    /// The node at which this event occurs next.
    After(Event),
    /// Another node than that.
    Beside(Event),
    /// The leader at that time.
    LeaderAfter(Event),
}

impl Display for Target {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Any => write!(f, "a node"),
            Self::Leader => write!(f, "the leader"),
            Self::After(event) => write!(f, "the node of the next \"{event}\""),
            Self::Beside(event) => write!(f, "another node at the next \"{event}\""),
            Self::LeaderAfter(event) => write!(f, "the leader at the next \"{event}\""),
        }
    }
}

impl Fault {
    /// The fault in words, with this name for its node.
    pub(crate) fn describe(&self, node: impl Display) -> String {
        let lasting = |action: String| format!("{action} for {} ms", self.duration.as_millis());
        lasting(match self.kind {
            Kind::Stop => format!("stop {node}"),
            Kind::Kill => format!("kill {node}"),
            Kind::PowerCut => format!("cut the power of {node}"),
            Kind::Blackout => "cut the power of all nodes".to_owned(),
            Kind::Isolate => format!("isolate {node} from its peers"),
            Kind::Split => "partition nodes and clients in two".to_owned(),
            Kind::Deafen => format!("partition the links to {node}"),
            Kind::Mute => format!("partition the links from {node}"),
            Kind::CutLink => format!("partition one link of {node}"),
            Kind::Clog => format!("clog some links of {node}"),
            Kind::Pause => format!("pause {node}"),
            Kind::Drift => format!("change the clock rate of {node}"),
            Kind::SlowDisk => format!("slow the disk of {node}"),
            Kind::NearlyFullDisk => format!("nearly fill the disk of {node}"),
            Kind::FullDisk => format!("fill the disk of {node}"),
            Kind::FailingDisk => format!("fail reads, writes and syncs of {node}"),
            Kind::Wipe => format!("start {node} on an empty disk"),
            Kind::KillBeforeSync => {
                format!("kill {node} before a sync, restart it, and cut its power")
            }
            Kind::FailedSync => format!("fail a sync of {node}, restart it, and cut its power"),
            Kind::TightDisk => format!("leave {node} little more disk space than its reserve"),
            Kind::LaggingThread => format!("delay one disk thread of {node}"),
            Kind::Reset => format!("reset connections of {node}"),
            Kind::Throttle => format!("limit the bandwidth of {node}"),
            Kind::Overload => "slow all links between nodes, and overload them".to_owned(),
            Kind::Burst => return "send a burst of requests".to_owned(),
            Kind::InterruptStart => return format!("crash {node} during a start"),
            Kind::DamageDisk => return format!("flip a bit on the disk of {node}"),
            Kind::Operator(command) => return command.describe(node),
        })
    }
}

impl Command {
    fn describe(self, node: impl Display) -> String {
        match self {
            Self::Add => "add a member".to_owned(),
            Self::Remove => format!("remove {node}"),
            Self::Replace => format!("replace {node} at a new address"),
            Self::ReplaceLost => {
                format!("discard the damaged node, or else {node}, and replace it")
            }
            Self::AbandonReplacement => format!("begin to replace {node}, but restart it instead"),
            Self::Cancel => "cancel the next addition or replacement".to_owned(),
            Self::Move => format!("move {node}"),
            Self::MoveWrongly => format!("move {node} to a wrong address, and perhaps correct it"),
            Self::Transfer => format!("transfer leadership, to {node} or without a target"),
            Self::Backup => "take a backup".to_owned(),
        }
    }
}

impl Display for Fault {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(
            f,
            "{:6.3} s: {}",
            self.at.as_secs_f64(),
            self.describe(self.target)
        )
    }
}
