//! Orders events in real time: by timestamp if they have one, and otherwise by line.

use quorate::consistency::{Moment, Session};

use crate::event::Process;
use crate::files::FileError;
use crate::files::record::{Place, Record};

/// A timestamp: its integer part, and its fractional part as in [`Record::fraction`].
type Time = (u64, u128);

const ADVICE: &str = "--ignore-times uses the order of the lines instead";

struct Stamp {
    whole: u64,
    fraction: u128,
    session: Session,
}

impl Stamp {
    fn time(&self) -> Time {
        (self.whole, self.fraction)
    }
}

#[derive(Default)]
pub(super) struct Clock {
    events: u64,
    stamps: Vec<Stamp>,
    latest_of_session: Vec<Time>,
    first_untimed: Option<Place>,
    goes_backwards: bool,
}

pub(super) struct Order {
    /// Maps an event's index in the file to its position in real time. `None` is the identity map.
    pub moments: Option<Vec<Moment>>,
    /// True if `moments` holds times in nanoseconds, and false if it holds sequence numbers.
    pub has_times: bool,
    pub is_reordered: bool,
    /// True if the events were sorted by time instead of kept in file order.
    pub is_sorted: bool,
    /// The first and last `Moment` of each tie. A tie is a group of events from several clients
    /// that share a timestamp and were ordered arbitrarily.
    pub ties: Vec<(Moment, Moment)>,
}

impl Order {
    /// The first and last `Moment` of the tie that includes `moment`, if there is one.
    pub fn tie(&self, moment: Moment) -> Option<(Moment, Moment)> {
        let index = self.ties.partition_point(|(_, last)| *last < moment);
        self.ties
            .get(index)
            .copied()
            .filter(|(first, _)| *first <= moment)
    }
}

impl Clock {
    /// Records an event, and returns its number, counted from 0.
    pub fn tick(&mut self, session: Session, record: &Record) -> Result<u64, String> {
        if let Some(whole) = record.event.time {
            let stamp = Stamp {
                whole,
                fraction: record.fraction,
                session,
            };
            let index = session as usize;
            if self.latest_of_session.len() <= index {
                self.latest_of_session.resize(index + 1, (0, 0));
            }
            if stamp.time() < self.latest_of_session[index] {
                let process = &record.event.process;
                return Err(format!(
                    "the time of process {process} goes backwards; {ADVICE}"
                ));
            }
            self.latest_of_session[index] = stamp.time();
            let previous = self.stamps.last();
            self.goes_backwards |= previous.is_some_and(|previous| stamp.time() < previous.time());
            self.stamps.push(stamp);
        } else {
            self.first_untimed.get_or_insert(record.place);
        }
        self.events += 1;
        Ok(self.events - 1)
    }

    /// Orders the events totally, by giving each a distinct `Moment`.
    ///
    /// By default, a `Moment` is a sequence number. If `uses_times` is set and every event has an
    /// integer timestamp, a `Moment` is the timestamp instead, with ties moved 1 ns apart.
    pub fn finish(
        self,
        uses_times: bool,
        overlaps_ties: bool,
        processes: &[Process],
    ) -> Result<Order, FileError> {
        if let (Some(place), true) = (self.first_untimed, self.goes_backwards) {
            return Err(place.error(format_args!(
                "this event has no time, and the times of other events go backwards; {ADVICE}"
            )));
        }
        let is_whole = self.stamps.iter().all(|stamp| stamp.fraction == 0);
        let has_times = uses_times && self.first_untimed.is_none() && is_whole;
        let is_timed = self.first_untimed.is_none();
        let is_sorted = self.goes_backwards || (overlaps_ties && is_timed);
        let (sorted, ties) = match (is_sorted, is_timed) {
            (true, _) => self.sorted(processes),
            (false, true) => (Vec::new(), self.ties_of_lines()),
            (false, false) => (Vec::new(), Vec::new()),
        };
        let moments = (has_times || is_sorted).then(|| {
            let mut moments = vec![0; self.stamps.len()];
            let mut moment = 0;
            for rank in 0..moments.len() {
                let event = sorted.get(rank).copied().unwrap_or(rank);
                let time = if has_times {
                    self.stamps[event].whole
                } else {
                    0
                };
                moment = time.max(moment + 1);
                moments[event] = moment;
            }
            moments
        });
        let moment = |event: usize| moments.as_ref().map_or(event as Moment, |all| all[event]);
        let ties = ties.into_iter();
        let ties = ties
            .map(|(first, last)| (moment(first), moment(last)))
            .collect();
        Ok(Order {
            is_sorted,
            moments,
            has_times,
            is_reordered: self.goes_backwards,
            ties,
        })
    }

    /// Finds each group of consecutive events that share a timestamp and come from several clients
    /// (sessions). Returns the indices of each group's first and last event.
    fn ties_of_lines(&self) -> Vec<(usize, usize)> {
        let (mut ties, mut first) = (Vec::new(), 0);
        for group in (self.stamps).chunk_by(|one, other| one.time() == other.time()) {
            if group.iter().any(|stamp| stamp.session != group[0].session) {
                ties.push((first, first + group.len() - 1));
            }
            first += group.len();
        }
        ties
    }

    /// Returns the event indices sorted by time. Also returns the first and last event of each
    /// group whose order had to be chosen arbitrarily. `processes` holds the clients' names.
    ///
    /// Events with the same time are ordered so that their operations overlap where possible:
    /// invocations go first, and completions go last. The exception is a client that completes one
    /// operation and invokes its next at the same time. That pair of events keeps its order, and
    /// goes in the middle. Several such pairs are sorted by client name.
    fn sorted(&self, processes: &[Process]) -> (Vec<usize>, Vec<(usize, usize)>) {
        const FIRST: u8 = 0;
        const BETWEEN: u8 = 1;
        const LAST: u8 = 2;
        let mut ranks = vec![BETWEEN; self.stamps.len()];
        // For each client: the index of its previous event, and whether that was an invocation.
        let mut previous: Vec<Option<(usize, bool)>> = vec![None; self.latest_of_session.len()];
        for (event, stamp) in self.stamps.iter().enumerate() {
            let previous = &mut previous[stamp.session as usize];
            let is_invocation = previous.is_none_or(|(_, was_invocation)| !was_invocation);
            let tied = previous.filter(|(other, _)| self.stamps[*other].time() == stamp.time());
            match (is_invocation, tied) {
                (true, None) => ranks[event] = FIRST,
                (true, Some((completion, _))) => ranks[completion] = BETWEEN,
                (false, _) => ranks[event] = LAST,
            }
            *previous = Some((event, is_invocation));
        }
        let key = |event: &usize| (self.stamps[*event].time(), ranks[*event]);
        let mut events: Vec<usize> = (0..self.stamps.len()).collect();
        events.sort_by_key(|event| (key(event), &processes[self.stamps[*event].session as usize]));
        let groups = events.chunk_by(|one, other| key(one) == key(other));
        let ties = groups.filter(|group| {
            let session = |event: &usize| self.stamps[*event].session;
            let is_mixed = group
                .iter()
                .any(|event| session(event) != session(&group[0]));
            ranks[group[0]] == BETWEEN && is_mixed
        });
        let ties = ties
            .map(|group| (group[0], group[group.len() - 1]))
            .collect();
        (events, ties)
    }
}
