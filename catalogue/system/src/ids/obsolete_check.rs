//! The search discards obsolete messages. This module checks that those messages would have had no
//! effect. `reductions::forgetting` lists the conditions to check, and proves that they suffice.

use std::collections::BTreeSet;
use std::ops::Range;

use foldhash::{HashMap, HashSet};
use quorate::protocol::ProcessId;

use super::tables::Tables;
use super::{Id, IdSystem, Input, Message, RuleOperand};

/// The result of `System::check_forgetting`.
#[derive(Debug)]
pub struct ObsoleteCheckResult {
    /// The number of messages that are obsolete in at least one combination of a sender state, a
    /// receiver state and an application state. Only states that the search visited count.
    pub messages: usize,
    /// How many times the check delivered an obsolete message.
    pub deliveries: usize,
    /// The first violation that was found, if there is any.
    pub violation: Option<Violation>,
}

/// A message that the model declares obsolete, and why it cannot safely be discarded.
pub type Violation = (Id, Fault);

/// The reason why a message that is declared obsolete cannot safely be discarded.
#[derive(Debug)]
pub enum Fault {
    /// A step of the sender or the receiver makes the obsolete message relevant again.
    Revived {
        /// The process before the step.
        before: Id,
        /// The process after the step.
        after: Id,
    },
    /// A change of the clients' state (`Application::View`) makes the obsolete message relevant
    /// again.
    RevivedByView,
    /// The message changes its receiver, or has an effect other than a reply. The fields are the
    /// receiver before the delivery, and descriptions of what the delivery would cause.
    Changes(Id, Vec<String>),
    /// The receiver sends a reply that is not itself obsolete.
    Answered {
        /// The receiver.
        receiver: Id,
        /// The reply.
        answer: Id,
    },
    /// The message starts an endless chain of replies.
    Endless,
    /// The receiver panics while handling the message. The fields are the receiver before the
    /// delivery, and the panic's message.
    Panics(Id, String),
}

/// The result of delivering a list of messages to a process.
#[derive(Default)]
pub struct Probed {
    /// The receiver's replies in order, each as `(index of the delivered message, reply)`. Replies
    /// that the model always loses are omitted.
    pub answers: Vec<(usize, Id)>,
    /// The index of the first delivered message that changes the process or makes it panic, and
    /// what went wrong.
    pub fault: Option<(usize, Fault)>,
}

impl IdSystem<'_> {
    /// The search discards obsolete messages. This function checks that they would have had no
    /// effect. It tests only the states recorded so far, so call it after an exhaustive search.
    pub fn check_forgetting(&self) -> ObsoleteCheckResult {
        if self.tables.symmetry.is_some() {
            // Symmetry reduction skips messages that differ from a known message only by a
            // permutation of process ids. A real run can send them, so add them to the check.
            for message in 0..self.tables.messages.count() as Id {
                self.permuted_messages(message);
            }
        }
        let mut obsolete_check = ObsoleteCheck::new(*self);
        let violation = obsolete_check.run().err();
        let messages = obsolete_check.messages.iter();
        ObsoleteCheckResult {
            messages: messages.filter(|asked| asked.is_ever_obsolete()).count(),
            deliveries: obsolete_check.deliveries,
            violation,
        }
    }
}

#[derive(Clone, Eq, Hash, PartialEq)]
struct Bits(Box<[u64]>);

impl Bits {
    fn new(count: usize, contains: impl Fn(usize) -> bool) -> Self {
        let word = |at: usize| {
            let numbers = at * 64..count.min(at * 64 + 64);
            let bits = numbers.filter(|number| contains(*number));
            bits.fold(0, |word, number| word | 1 << (number % 64))
        };
        Self((0..count.div_ceil(64)).map(word).collect())
    }

    fn contains(&self, number: u32) -> bool {
        let number = number as usize;
        self.0[number / 64] >> (number % 64) & 1 == 1
    }

    fn is_empty(&self) -> bool {
        self.0.iter().all(|word| *word == 0)
    }

    fn is_within(&self, others: &[&Self]) -> bool {
        let mut words = self.0.iter().enumerate();
        words.all(|(at, word)| others.iter().fold(*word, |left, other| left & !other.0[at]) == 0)
    }
}

/// Interned sets of states. Interning pays off because many messages are obsolete in exactly the
/// same states.
#[derive(Default)]
struct Sets {
    all: Vec<Bits>,
    known: HashMap<Bits, u32>,
}

impl Sets {
    fn number(&mut self, set: Bits) -> u32 {
        *self.known.entry(set).or_insert_with_key(|set| {
            self.all.push(set.clone());
            self.all.len() as u32 - 1
        })
    }

    fn get(&self, number: u32) -> &Bits {
        &self.all[number as usize]
    }
}

/// The distinct states of one process that the search has met, and the steps between them.
struct LocalStates {
    all: Vec<Id>,
    /// Each step as `(before, after, request)`. The first two are indexes into `all`. `request` is
    /// set if a request caused the step.
    steps: Vec<(u32, u32, Option<Id>)>,
    /// The states that can accept input, as indexes into `all`, grouped by volatile state.
    live: Vec<Vec<u32>>,
    sets: Sets,
}

struct Checked {
    message: Message,
    rules: Vec<Rule>,
}

impl Checked {
    fn is_ever_obsolete(&self) -> bool {
        self.rules.iter().any(|rule| rule.applies)
    }
}

/// The model supplies rules that declare messages obsolete. This struct records the states in which
/// one rule matches one message.
///
/// A rule looks at three states: the sender's, the receiver's, and that of the model's clients (the
/// `Application`). The rule matches while these states are in the sets `sender`, `receiver` and
/// `view`, respectively. Each set is stored as an id.
#[derive(Clone, Copy)]
struct Rule {
    sender: u32,
    receiver: u32,
    view: u32,
    /// True if the rule can match, which requires all three sets to be non-empty.
    applies: bool,
}

struct ObsoleteCheck<'a> {
    system: IdSystem<'a>,
    parts: Vec<LocalStates>,
    views: Vec<Id>,
    view_sets: Sets,
    /// The transitions between the clients' states, as pairs of indexes into `views`.
    view_steps: Vec<(u32, u32)>,
    messages: Vec<Checked>,
    numbers: HashMap<Id, usize>,
    /// Pairs of a message and a reply to it, as indexes into `messages`.
    answers: BTreeSet<(usize, usize)>,
    obsolete_replies: HashMap<(usize, usize, usize, u64), bool>,
    deliveries: usize,
}

impl<'a> ObsoleteCheck<'a> {
    fn new(system: IdSystem<'a>) -> Self {
        let tables = system.tables;
        let mut by_process = vec![Vec::new(); tables.process_count];
        for process in tables.all_processes() {
            by_process[tables.process(process).id.index()].push(process);
        }
        let views = match tables.forgetting.by_view {
            true => tables.all_views(),
            false => Vec::new(),
        };
        let indexes: HashMap<Id, u32> = views.iter().copied().zip(0..).collect();
        let view_steps = views.iter().flat_map(|view| {
            let steps = tables.view(*view).known_steps().into_iter();
            steps.map(|(_, next)| (indexes[view], indexes[&next]))
        });
        Self {
            parts: (by_process
                .into_iter()
                .map(|all| LocalStates::new(system, all)))
            .collect(),
            view_steps: view_steps.collect(),
            views,
            view_sets: Sets::default(),
            system,
            messages: Vec::new(),
            numbers: HashMap::default(),
            answers: BTreeSet::new(),
            obsolete_replies: HashMap::default(),
            deliveries: 0,
        }
    }

    fn tables(&self) -> &'a Tables {
        self.system.tables
    }

    fn run(&mut self) -> Result<(), Violation> {
        let IdSystem {
            tables, callbacks, ..
        } = self.system;
        if tables.forgetting.rules == 0 {
            return Ok(());
        }
        let mut sent: Vec<Id> = (0..tables.messages.count() as Id).collect();
        sent.sort_unstable_by(|one, other| callbacks.compare(*one, *other));
        sent.extend(callbacks.with_other_numbers(&sent));
        for message in sent {
            if !tables.message(message).is_lost {
                self.number(message);
            }
        }
        let mut checked = 0;
        while checked < self.messages.len() {
            let new = checked..self.messages.len();
            checked = new.end;
            self.check_that_obsolete_stays_obsolete(new.clone())?;
            self.deliver(new)?;
        }
        self.check_that_replies_end()
    }

    /// Returns the index of message `id` in `self.messages`, after appending it if it is new.
    fn number(&mut self, id: Id) -> usize {
        if let Some(&known) = self.numbers.get(&id) {
            return known;
        }
        let (message, forgetting) = (self.tables().message(id).message, self.tables().forgetting);
        let (from, to) = (message.from.index(), message.to.index());
        let past = |operand, parts: &[Id]| {
            let mut rules = vec![0; parts.len()];
            self.system.callbacks.past(id, operand, parts, &mut rules);
            rules
        };
        let receivers = past(RuleOperand::Receiver, &self.parts[to].all);
        // If no receiver state lets the message be obsolete, then the states of the sender and the
        // application do not matter, so skip testing them.
        let is_possible = receivers.iter().any(|rules| *rules != 0);
        let senders = match is_possible {
            true => past(RuleOperand::Sender, &self.parts[from].all),
            false => vec![0; self.parts[from].all.len()],
        };
        let views = match (forgetting.by_view, is_possible) {
            (true, true) => past(RuleOperand::View, &self.views),
            (true, false) => vec![0; self.views.len()],
            (false, _) => vec![u64::MAX],
        };
        let rules = (0..forgetting.rules).map(|rule| {
            let set = |past: &Vec<u64>| Bits::new(past.len(), |at| past[at] >> rule & 1 == 1);
            let [sender, receiver, view] = [&senders, &receivers, &views].map(set);
            Rule {
                applies: !(sender.is_empty() || receiver.is_empty() || view.is_empty()),
                sender: self.parts[from].sets.number(sender),
                receiver: self.parts[to].sets.number(receiver),
                view: self.view_sets.number(view),
            }
        });
        let rules = rules.collect();
        self.messages.push(Checked { message, rules });
        self.numbers.insert(id, self.messages.len() - 1);
        self.messages.len() - 1
    }

    fn violation(&self, message: usize, fault: Fault) -> Violation {
        (self.messages[message].message.id, fault)
    }

    fn check_that_obsolete_stays_obsolete(&self, new: Range<usize>) -> Result<(), Violation> {
        let mut known_parts = HashSet::default();
        let mut known_views = HashSet::default();
        for number in new {
            let Checked { message, rules } = &self.messages[number];
            for rule in rules.iter().filter(|rule| rule.applies) {
                let views = self.view_sets.get(rule.view);
                let leaves =
                    |(from, to): &(u32, u32)| views.contains(*from) && !views.contains(*to);
                if known_views.insert(rule.view) && self.view_steps.iter().any(leaves) {
                    return Err(self.violation(number, Fault::RevivedByView));
                }
                for (process, set) in [(message.from, rule.sender), (message.to, rule.receiver)] {
                    if known_parts.insert((process, set, rule.view))
                        && let Some(fault) = self.revived(process, set, views)
                    {
                        return Err(self.violation(number, fault));
                    }
                }
            }
        }
        Ok(())
    }

    /// An obsolete message must stay obsolete. `set` identifies the states of `process` in which a
    /// given message is obsolete, and this function looks for a step from inside `set` to outside.
    ///
    /// A step that handles a client request counts only if the application can submit that request
    /// in one of the application states in `views`.
    fn revived(&self, process: ProcessId, set: u32, views: &Bits) -> Option<Fault> {
        let (tables, parts) = (self.tables(), &self.parts[process.index()]);
        let set = parts.sets.get(set);
        let mut allowed: HashMap<Id, bool> = HashMap::default();
        let mut is_allowed = |request: Id| {
            *allowed.entry(request).or_insert_with(|| {
                let mut all = (0..).zip(&self.views).filter(|(at, _)| views.contains(*at));
                !tables.forgetting.by_view
                    || all
                        .any(|(_, view)| tables.view(*view).requests.contains(&(process, request)))
            })
        };
        let (before, after, _) = parts.steps.iter().find(|(before, after, request)| {
            set.contains(*before) && !set.contains(*after) && request.is_none_or(&mut is_allowed)
        })?;
        Some(Fault::Revived {
            before: parts.all[*before as usize],
            after: parts.all[*after as usize],
        })
    }

    /// Tests each message in `self.messages[new]`, by delivering it to every receiver state in
    /// which it may be obsolete.
    fn deliver(&mut self, new: Range<usize>) -> Result<(), Violation> {
        for at in 0..self.parts.len() {
            let is_for_it = |number: &usize| {
                let checked = &self.messages[*number];
                checked.message.to.index() == at && checked.is_ever_obsolete()
            };
            let messages: Vec<usize> = new.clone().filter(is_for_it).collect();
            let live = std::mem::take(&mut self.parts[at].live);
            for group in &live {
                self.deliver_to(at, group, &messages)?;
            }
            self.parts[at].live = live;
        }
        Ok(())
    }

    /// Delivers to process `at` those `messages` that may be obsolete, and checks the effects.
    ///
    /// `group` lists states of that process that have the same volatile state. The reaction to a
    /// message depends only on the volatile state, so delivering to `group[0]` is enough.
    fn deliver_to(
        &mut self,
        at: usize,
        group: &[u32],
        messages: &[usize],
    ) -> Result<(), Violation> {
        let receiver = self.parts[at].all[group[0] as usize];
        let is_spent = |number: &usize| self.obsolete_at(at, group, *number).next().is_some();
        let obsolete: Vec<usize> = messages.iter().copied().filter(is_spent).collect();
        let ids = obsolete
            .iter()
            .map(|number| self.messages[*number].message.id);
        let probed = self
            .system
            .callbacks
            .probe(receiver, &ids.collect::<Vec<Id>>());
        self.deliveries += (probed.fault.as_ref()).map_or(obsolete.len(), |(index, _)| index + 1);
        let mut places = Vec::new();
        for (index, answer) in probed.answers {
            let (number, answer_number) = (obsolete[index], self.number(answer));
            self.answers.insert((number, answer_number));
            places.extend(self.obsolete_at(at, group, number));
            for (rule, part) in places.drain(..) {
                if !self.is_reply_obsolete((number, rule), part, answer_number) {
                    return Err(self.violation(number, Fault::Answered { receiver, answer }));
                }
            }
        }
        match probed.fault {
            Some((index, fault)) => Err(self.violation(obsolete[index], fault)),
            None => Ok(()),
        }
    }

    /// Finds the states in `group` in which one of the model's rules may declare
    /// `self.messages[number]` obsolete. Yields `(rule index, state)` pairs.
    ///
    /// `group` must hold states of the message's receiver, process `at`.
    fn obsolete_at(
        &self,
        at: usize,
        group: &[u32],
        number: usize,
    ) -> impl Iterator<Item = (usize, u32)> {
        let rules = self.messages[number].rules.iter().enumerate();
        let rules = rules.filter(|(_, rule)| rule.applies);
        rules.flat_map(move |(number, rule)| {
            let set = self.parts[at].sets.get(rule.receiver);
            let parts = group.iter().filter(|part| set.contains(**part));
            parts.map(move |part| (number, *part))
        })
    }

    /// Checks that the reply to an obsolete message is itself obsolete.
    ///
    /// Message `number` is obsolete according to the model's rule with index `rule`. A process in
    /// state `part` has handled that message, and replied with message `answer`.
    ///
    /// If the reply goes back to the original sender, it must be obsolete in each sender state in
    /// which `rule` matches. A reply to any other process must be obsolete in all states of that
    /// process.
    fn is_reply_obsolete(
        &mut self,
        (number, rule): (usize, usize),
        part: u32,
        answer: usize,
    ) -> bool {
        let (from, to) = self.messages[answer].message.link();
        let asked = self.messages[number].rules[rule];
        let rules = self.messages[answer].rules.iter().enumerate();
        let views = self.view_sets.get(asked.view);
        let by = rules.filter(|(_, by)| {
            let senders = self.parts[from.index()].sets.get(by.sender);
            senders.contains(part) && views.is_within(&[self.view_sets.get(by.view)])
        });
        let by = by.fold(0, |bits, (by, _)| bits | 1_u64 << by);
        let key = (number, rule, answer, by);
        if let Some(&known) = self.obsolete_replies.get(&key) {
            return known;
        }
        let parts = &self.parts[to.index()];
        let rules = self.messages[answer].rules.iter().enumerate();
        let rules = rules.filter(|(at, _)| by >> at & 1 == 1);
        let obsolete: Vec<&Bits> = rules.map(|(_, by)| parts.sets.get(by.receiver)).collect();
        let is_always_obsolete = match to == self.messages[number].message.from {
            true => parts.sets.get(asked.sender).is_within(&obsolete),
            false => Bits::new(parts.all.len(), |_| true).is_within(&obsolete),
        };
        self.obsolete_replies.insert(key, is_always_obsolete);
        is_always_obsolete
    }

    /// Checks that obsolete messages cannot trigger each other forever, that is, that the graph of
    /// `(message, reply)` edges has no cycle.
    fn check_that_replies_end(&self) -> Result<(), Violation> {
        let mut left = self.answers.clone();
        loop {
            let answered: BTreeSet<usize> = left.iter().map(|(message, _)| *message).collect();
            let before = left.len();
            left.retain(|(_, answer)| answered.contains(answer));
            match left.first() {
                None => return Ok(()),
                Some(&(message, _)) if left.len() == before => {
                    return Err(self.violation(message, Fault::Endless));
                }
                Some(_) => {}
            }
        }
    }
}

impl LocalStates {
    fn new(system: IdSystem<'_>, all: Vec<Id>) -> Self {
        let indexes: HashMap<Id, u32> = all.iter().copied().zip(0..).collect();
        let mut steps = Vec::new();
        let mut live: HashMap<u128, Vec<u32>> = HashMap::default();
        for (&process, index) in all.iter().zip(0..) {
            let record = system.tables.process(process);
            for (input, outcome) in record.known_steps() {
                let request = match input {
                    Input::Submit(request) => Some(request),
                    _ => None,
                };
                if outcome.process != process {
                    steps.push((index, indexes[&outcome.process], request));
                }
            }
            if record.takes_input {
                let state = system.callbacks.state_hash(process);
                live.entry(state).or_default().push(index);
            }
        }
        steps.sort_unstable();
        steps.dedup();
        let mut live: Vec<Vec<u32>> = live.into_values().collect();
        live.sort_unstable();
        Self {
            all,
            steps,
            live,
            sets: Sets::default(),
        }
    }
}
