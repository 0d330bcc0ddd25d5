//! Finds the leader that the liveness goals of Raft and Multi-Paxos concern.

use itertools::Itertools;
use stateright::actor::Id;

use crate::faults::BrokenLinks;

/// The office of leader among servers whose states have the type `S`.
#[derive(Debug)]
pub struct Office<S> {
    servers: u8,
    broken_links: Option<BrokenLinks>,
    leads: fn(&S) -> bool,
    round: fn(&S) -> u64,
}

/// A leader with the servers that it reaches.
#[derive(Debug)]
#[non_exhaustive]
pub struct Holder<'a, S> {
    /// The leader's id.
    pub id: Id,
    /// The leader's state.
    pub leader: &'a S,
    /// The running servers that the leader reaches in both directions, including the leader.
    pub reached: Vec<(Id, &'a S)>,
}

impl<S> Office<S> {
    /// `round` returns a server's term or ballot.
    pub fn new(
        servers: u8,
        broken_links: Option<BrokenLinks>,
        leads: fn(&S) -> bool,
        round: fn(&S) -> u64,
    ) -> Self {
        Self {
            servers,
            broken_links,
            leads,
            round,
        }
    }

    /// The leader of the latest round, if it reaches a majority of the servers.
    pub fn holder<'a>(&self, running: &[(Id, &'a S)]) -> Option<Holder<'a, S>> {
        self.latest(running)
            .filter(|it| self.is_majority(&it.reached))
    }

    /// Says why a goal is false. `noun` is "term" or "ballot". `lacks` receives the leader and a
    /// server that it reaches, and says what that server has not done, such as "has not voted".
    pub fn describe(
        &self,
        running: &[(Id, &S)],
        noun: &str,
        lacks: impl Fn(&S, &S) -> Option<&'static str>,
    ) -> Vec<String> {
        let reaches_majority = |&(id, _): &(Id, &S)| self.is_majority(&self.reached(id, running));
        if !running.iter().any(reaches_majority) {
            return vec!["No server reaches a majority, so no leader could succeed.".to_owned()];
        }
        let Some(holder) = self.latest(running) else {
            return vec!["No server leads.".to_owned()];
        };
        let number = |id: Id| usize::from(id) + 1;
        let (leader, round) = (number(holder.id), (self.round)(holder.leader));
        let mut lines = Vec::new();
        if !self.is_majority(&holder.reached) {
            let reached = holder.reached.iter().map(|(id, _)| number(*id)).join(", ");
            lines.push(format!(
                "Server {leader} still leads {noun} {round}, but it reaches only the servers \
                 {{{reached}}}, which are no majority."
            ));
        }
        for &(id, server) in &holder.reached {
            let later = (self.round)(server);
            if later > round {
                lines.push(format!(
                    "Server {leader} leads {noun} {round}, but server {} has moved on to {noun} \
                     {later}, and rejects that leader.",
                    number(id)
                ));
            } else if let Some(lack) = lacks(holder.leader, server) {
                lines.push(format!("Server {} {lack}.", number(id)));
            }
        }
        lines
    }

    fn latest<'a>(&self, running: &[(Id, &'a S)]) -> Option<Holder<'a, S>> {
        let leaders = running.iter().filter(|(_, it)| (self.leads)(it));
        let &(id, leader) = leaders.max_by_key(|(_, it)| (self.round)(it))?;
        let reached = self.reached(id, running);
        Some(Holder {
            id,
            leader,
            reached,
        })
    }

    fn reached<'a>(&self, id: Id, running: &[(Id, &'a S)]) -> Vec<(Id, &'a S)> {
        let mut reached = running.to_vec();
        if let Some(links) = self.broken_links {
            reached.retain(|(other, _)| links.connects(id, *other));
        }
        reached
    }

    fn is_majority(&self, servers: &[(Id, &S)]) -> bool {
        2 * servers.len() > self.servers.into()
    }
}
