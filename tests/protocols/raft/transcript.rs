//! What happened in a cluster, line by line: who did what, what was written, sent and told, and how terms, roles and
//! logs changed.

use quorate::protocol::{ProcessId, Release};
use quorate::raft::Role;

use super::cluster::{Cluster, Effect, Servers, State, name};

/// The lines so far, if anybody reads them.
pub struct Transcript {
    lines: Option<Vec<String>>,
    number: usize,
}

impl Transcript {
    pub fn off() -> Self {
        Self {
            lines: None,
            number: 0,
        }
    }

    pub fn on() -> Self {
        Self {
            lines: Some(Vec::new()),
            number: 0,
        }
    }

    fn line(&mut self, line: impl FnOnce() -> String) {
        if let Some(lines) = &mut self.lines {
            lines.push(line());
        }
    }

    /// A heading: what the next part is about.
    pub fn part(&mut self, what: &str) {
        self.line(|| format!("-- {what}"));
    }

    /// Something happens to a server, or to the network.
    pub fn happens(&mut self, what: impl FnOnce() -> String) {
        self.number += 1;
        let number = self.number;
        self.line(|| format!("{number:>3}. {}", what()));
    }

    /// Describes one input or one flush of a server whose disk is slow. The observer does not see
    /// when effects are released, so they are replayed on a copy of the hold-back queue.
    pub fn record(&mut self, servers: &mut Servers, me: ProcessId, act: impl FnOnce(&mut Servers)) {
        if self.lines.is_none() {
            return act(servers);
        }
        let queue = servers.driver(me).map(|driver| driver.hold_back.clone());
        let mut queue = queue.unwrap_or_default();
        let (records, steps) = (servers.disk(me).len(), servers.transitions(me).len());
        let (sent, outputs) = (servers.in_flight.len(), servers.outputs.len());
        act(servers);
        let mut sent = servers.in_flight.range(sent..);
        let mut outputs = servers.outputs[outputs..].iter();
        // The copy gives only the order. The contents come from the cluster.
        let mut describe = |release: Release<_>| match release {
            Release::Send { .. } => sent
                .next()
                .map(|it| format!("sends {:?} to {}", it.message, name(it.to))),
            Release::Emit(_) => outputs.next().map(|(_, it)| format!("outputs {it:?}")),
            Release::Durable(_) => None,
        };
        for pending in queue.durable(servers.disk(me).len() - records) {
            self.line(|| format!("       {} has {:?} on disk", name(me), pending.record));
            self.released(me, pending.releases.into_iter().filter_map(&mut describe));
        }
        for step in &servers.transitions(me)[steps..] {
            let mut releases = Vec::new();
            for effect in &step.effects {
                self.wrote(me, effect);
                queue.push(effect.clone(), &mut releases);
            }
            self.changed(me, &step.before, &step.after);
            self.released(me, releases.into_iter().filter_map(&mut describe));
        }
        assert_eq!((sent.next(), outputs.next()), (None, None), "not replayed");
    }

    /// A server writes something, if that is what this effect is.
    fn wrote(&mut self, me: ProcessId, effect: &Effect) {
        match effect {
            Effect::Persist(record) => {
                self.line(|| format!("       {} force-writes {record:?}", name(me)));
            }
            Effect::Append(record) => {
                self.line(|| format!("       {} writes {record:?}", name(me)));
            }
            _ => {}
        }
    }

    fn released(&mut self, me: ProcessId, releases: impl Iterator<Item = String>) {
        releases.for_each(|release| self.line(|| format!("       {} {release}", name(me))));
    }

    /// A step has changed a server's state, if it has.
    fn changed(&mut self, me: ProcessId, before: &State, after: &State) {
        let stands = |state: &State| {
            let installing = state.installing.as_ref();
            let installing = installing.map(|installing| format!(", {installing:?}"));
            let installing = installing.unwrap_or_default();
            format!("{}{installing} in term {}", role(&state.role), state.term)
        };
        if stands(before) != stands(after) {
            self.line(|| format!("       {} is {}", name(me), stands(after)));
        }
        if before.log != after.log {
            self.line(|| format!("       {} has log {:?}", name(me), after.log));
        }
        if before.applied.machine != after.applied.machine {
            self.line(|| format!("       {} holds {:?}", name(me), after.applied.machine.0));
        }
    }
}

/// A role, without what changes with each message.
fn role(role: &Role<quorate::raft::Register>) -> String {
    match role {
        Role::Leader(_) => "leader".to_owned(),
        other => format!("{other:?}"),
    }
}

impl Cluster {
    /// The transcript, and where all servers stand at the end.
    pub fn tell(&self) -> String {
        let mut lines = self.transcript.lines.clone().unwrap_or_default();
        lines.push("at the end:".to_owned());
        for id in self.ids() {
            lines.push(match (**self).state(id) {
                Some(state) => format!(
                    "     {}  {state:?}, holds {:?}",
                    name(id),
                    state.applied.machine.0
                ),
                None => format!("     {}  down; on disk: {:?}", name(id), self.durable(id)),
            });
        }
        for envelope in &self.in_flight {
            let (from, to) = (name(envelope.from), name(envelope.to));
            lines.push(format!("     from {from} to {to}: {:?}", envelope.message));
        }
        lines.join("\n") + "\n"
    }
}
