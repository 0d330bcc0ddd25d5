//! Sequential consistency, PRAM and consistent prefix. Each requires a legal interleaving of
//! *chains*. A chain is a sequence of operations, typically those of one session.
//!
//! The search backtracks like the linearizability search. Each step chooses a chain, and places
//! that chain's next operation. A memo table records each visited configuration: the position in
//! every chain and the state of every object.
//!
//! For sequential consistency of registers with unique values, the search first computes a partial
//! order that every legal interleaving must extend. That order is cheap to find and leaves few
//! choices.

use alloc::collections::{BTreeMap, BTreeSet};
use alloc::vec;
use alloc::vec::Vec;

use hashbrown::{HashMap, HashSet};

use super::causal::{self, Ancestors};
use super::history::{Object, Session};
use super::linearizability;
use super::registers::Registers;
use super::search::{Budget, Exhausted, mark};
use super::specification::{Call, Specification};
use super::verdict::{Explanation, Finding, WrongPart};

/// An operation of a chain.
#[derive(Clone, Debug)]
struct Link {
    /// The operation's index in `Search::operations`.
    place: usize,
    /// Pairs (chain, n): this operation must follow the first n operations of that chain.
    after: Vec<(usize, usize)>,
    /// Whether to check the recorded response. PRAM ignores the responses of other sessions.
    is_explained: bool,
}

/// Operations that must keep their relative order.
#[derive(Clone, Debug)]
struct Chain {
    links: Vec<Link>,
    /// Whether the interleaving must include this chain.
    is_required: bool,
}

/// The requirements on the order that a search looks for.
#[derive(Clone, Copy)]
struct Asked<'a> {
    /// Selects the operations to include.
    is_there: &'a dyn Fn(usize) -> bool,
    /// Selects the operations whose recorded responses the order must reproduce.
    is_explained: &'a dyn Fn(usize) -> bool,
    /// Whether the order must include the selected operations that have an unknown outcome.
    unknown_are_required: bool,
}

impl Asked<'_> {
    /// Checks every response. Operations with an unknown outcome may be left out of the order.
    const ALL: Self = Self {
        is_there: &|_| true,
        is_explained: &|_| true,
        unknown_are_required: false,
    };
}

/// Builds one chain of completed operations per session. An operation with an unknown outcome forms
/// its own chain, because it may take effect after later operations of its session.
fn chains<S: Specification>(operations: &[&Call<S>], asked: Asked<'_>) -> Vec<Chain> {
    let mut sessions: BTreeMap<Session, usize> = BTreeMap::new();
    let mut chains: Vec<Chain> = Vec::new();
    let mut places: Vec<usize> = (0..operations.len())
        .filter(|p| (asked.is_there)(*p))
        .collect();
    places.sort_by_key(|place| operations[*place].invoked);
    for place in places {
        let fresh = chains.len();
        let chain = *sessions.entry(operations[place].session).or_insert(fresh);
        if chain == fresh {
            chains.push(Chain {
                links: Vec::new(),
                is_required: true,
            });
        }
        let mut link = Link {
            place,
            after: Vec::new(),
            is_explained: (asked.is_explained)(place),
        };
        match operations[place].returned {
            Some(_) => chains[chain].links.push(link),
            None => {
                link.after = vec![(chain, chains[chain].links.len())];
                chains.push(Chain {
                    links: vec![link],
                    is_required: asked.unknown_are_required,
                });
            }
        }
    }
    chains
}

fn is_read<S: Specification>(specification: &S, call: &Call<S>) -> bool {
    specification.is_read(&call.request, call.response.as_ref())
}

/// Checks sequential consistency, which requires a single legal order of all operations.
pub(super) fn sequential<S: Specification>(
    specification: &S,
    operations: &[&Call<S>],
    budget: &mut Budget,
) -> Result<Finding, Exhausted> {
    // Try linearizability first. It implies sequential consistency, and can be checked per object.
    let by_object = budget.attempt(4, |budget| linearization(specification, operations, budget));
    if let Some(Some(order)) = by_object {
        return Ok(finding(Some(vec![order])));
    }
    match Registers::new(specification, operations) {
        Some(registers) if registers.are_sources_known(budget)? => {
            registers.find(budget, |registers, sources, budget| {
                let places = registers.places(0..registers.ops.len());
                let seen: Vec<&Call<S>> = places.iter().map(|place| operations[*place]).collect();
                let mut chains = chains::<S>(&seen, Asked::ALL);
                // The partial order is only an optimisation, so skip it if it costs too much.
                let forced = budget.attempt(4, |budget| {
                    budget.spend_all(seen.len() * chains.len())?;
                    causal::forced_in_one_order(registers, sources, budget)
                });
                match forced {
                    Some(Some(before)) => follow(&mut chains, &before),
                    Some(None) => return Ok(None),
                    None => {}
                }
                let order = search(specification, &seen, chains, budget)?;
                Ok(order.map(|order| vec![order]))
            })
        }
        _ => {
            let chains = chains::<S>(operations, Asked::ALL);
            let order = search(specification, operations, chains, budget)?;
            Ok(finding(order.map(|order| vec![order])))
        }
    }
}

/// Makes each operation wait for its predecessors in the partial order `before`, which must include
/// the order within each chain.
fn follow(chains: &mut [Chain], before: &Ancestors) {
    for chain in 0..chains.len() {
        for link in 0..chains[chain].links.len() {
            let place = chains[chain].links[link].place;
            let is_before = |other: &Link| before.has(place, other.place);
            let counts = chains
                .iter()
                .map(|chain| chain.links.partition_point(is_before));
            let others = counts
                .enumerate()
                .filter(|(other, count)| *other != chain && *count > 0);
            chains[chain].links[link].after = others.collect();
        }
    }
}

/// Linearizes each object and merges the results into one order that respects real time. Returns
/// `None` if some object is not linearizable.
fn linearization<S: Specification>(
    specification: &S,
    operations: &[&Call<S>],
    budget: &mut Budget,
) -> Result<Option<Vec<usize>>, Exhausted> {
    let mut objects: BTreeMap<Object, Vec<usize>> = BTreeMap::new();
    for (place, operation) in operations.iter().enumerate() {
        objects.entry(operation.object).or_default().push(place);
    }
    let mut effects = Vec::with_capacity(operations.len());
    for places in objects.into_values() {
        let of_object: Vec<&Call<S>> = places.iter().map(|place| operations[*place]).collect();
        let Finding::Holds(explanation) = linearizability::find(specification, &of_object, budget)?
        else {
            return Ok(None);
        };
        // Use the earliest linearization point: the operation's invocation or its predecessor's
        // point, whichever is later.
        let mut moment = 0;
        for place in explanation.orders.into_iter().flatten() {
            let place = places[place];
            moment = operations[place].invoked.max(moment);
            effects.push((moment, effects.len(), place));
        }
    }
    effects.sort_unstable();
    Ok(Some(
        effects.into_iter().map(|(_, _, place)| place).collect(),
    ))
}

/// Checks PRAM. Each session needs a legal order of its own operations and the writes of all other
/// sessions.
///
/// All sessions must agree on which writes with an unknown outcome took effect, so the search tries
/// every subset of those writes.
pub(super) fn pram<S: Specification>(
    specification: &S,
    operations: &[&Call<S>],
    budget: &mut Budget,
) -> Result<Finding, Exhausted> {
    let sessions: BTreeSet<Session> = operations.iter().map(|call| call.session).collect();
    let is_write = |place: usize| !is_read(specification, operations[place]);
    let unknown = |place: &usize| operations[*place].returned.is_none() && is_write(*place);
    let unknown: Vec<usize> = (0..operations.len()).filter(unknown).collect();
    let mut happened = vec![false; operations.len()];
    loop {
        let mut orders = Vec::new();
        for session in &sessions {
            let is_its = |place: usize| operations[place].session == *session;
            let asked = Asked {
                is_there: &|place| match operations[place].returned {
                    Some(_) => is_its(place) || is_write(place),
                    None => happened[place],
                },
                is_explained: &is_its,
                unknown_are_required: true,
            };
            let chains = chains::<S>(operations, asked);
            match search(specification, operations, chains, budget)? {
                Some(order) => orders.push(order),
                None => break,
            }
        }
        if orders.len() == sessions.len() {
            return Ok(finding(Some(orders)));
        }
        // Advance to the next subset by incrementing `happened` as a binary counter.
        budget.spend()?;
        let mut digits = unknown.iter();
        let turns = digits.position(|place| !happened[*place]);
        for place in &unknown[..turns.unwrap_or(unknown.len())] {
            happened[*place] = false;
        }
        match turns {
            Some(digit) => happened[unknown[digit]] = true,
            None => return Ok(finding(None)),
        }
    }
}

/// Checks consistent prefix. One order of all writes must extend session order, and each read must
/// be legal at some position in that order.
pub(super) fn consistent_prefix<S: Specification>(
    specification: &S,
    operations: &[&Call<S>],
    budget: &mut Budget,
) -> Result<Finding, Exhausted> {
    let is_read = |place: usize| is_read(specification, operations[place]);
    let asked = Asked {
        is_there: &|place| !is_read(place),
        is_explained: &|_| true,
        unknown_are_required: false,
    };
    let mut chains = chains::<S>(operations, asked);
    let reads = (0..operations.len()).filter(|place| is_read(*place));
    for place in reads.filter(|place| operations[*place].returned.is_some()) {
        chains.push(Chain {
            links: vec![Link {
                place,
                after: Vec::new(),
                is_explained: true,
            }],
            is_required: true,
        });
    }
    let order = search(specification, operations, chains, budget)?;
    Ok(finding(order.map(|order| vec![order])))
}

fn finding(orders: Option<Vec<Vec<usize>>>) -> Finding {
    match orders {
        Some(orders) => Finding::Holds(Explanation {
            orders,
            reads_from: Vec::new(),
        }),
        None => Finding::Wrong(WrongPart::Everything),
    }
}

/// An entry of the backtracking stack: the search placed the next operation of `chain`.
struct Step {
    chain: usize,
    /// The id of the object's previous state.
    before: u32,
    /// Whether backtracking must try alternatives to this step.
    is_choice: bool,
}

struct Search<'a, S: Specification> {
    specification: &'a S,
    operations: &'a [&'a Call<S>],
    chains: Vec<Chain>,
    /// The number of placed operations in each chain.
    done: Vec<usize>,
    /// For each operation, the index of the object that it accesses.
    objects: Vec<usize>,
    /// The current state of each object, as an index into `states`.
    at: Vec<u32>,
    states: Vec<S::State>,
    ids: HashMap<S::State, u32>,
    /// A fingerprint of the set of placed operations and the states of all objects.
    known_by: u128,
    tried: HashSet<u128>,
    steps: Vec<Step>,
    /// The number of required operations that are not yet placed.
    missing: usize,
}

/// Finds a legal interleaving of the chains, if one exists. It may omit optional chains.
fn search<S: Specification>(
    specification: &S,
    operations: &[&Call<S>],
    chains: Vec<Chain>,
    budget: &mut Budget,
) -> Result<Option<Vec<usize>>, Exhausted> {
    let mut search = Search::new(specification, operations, chains);
    // The chain to try next.
    let mut from = 0;
    while search.missing > 0 {
        if from == 0
            && let Some(chain) = search.read_that_is_due()
        {
            budget.spend()?;
            search.step(chain, search.state_of(chain), false);
        } else if search.next_choice(from, budget)? {
            from = 0;
        } else {
            match search.take_back() {
                Some(chain) => from = chain + 1,
                None => return Ok(None),
            }
        }
    }
    Ok(Some(search.order()))
}

impl<'a, S: Specification> Search<'a, S> {
    fn new(specification: &'a S, operations: &'a [&'a Call<S>], chains: Vec<Chain>) -> Self {
        let mut numbers: BTreeMap<Object, usize> = BTreeMap::new();
        let objects = operations.iter().map(|operation| {
            let fresh = numbers.len();
            *numbers.entry(operation.object).or_insert(fresh)
        });
        let objects: Vec<usize> = objects.collect();
        let initial = specification.initial();
        let required = chains.iter().filter(|chain| chain.is_required);
        Self {
            specification,
            operations,
            done: vec![0; chains.len()],
            objects,
            at: vec![0; numbers.len()],
            states: vec![initial.clone()],
            ids: HashMap::from_iter([(initial, 0)]),
            known_by: 0,
            tried: HashSet::new(),
            steps: Vec::new(),
            missing: required.map(|chain| chain.links.len()).sum(),
            chains,
        }
    }

    /// The chain's next operation, if all its predecessors are placed.
    fn next(&self, chain: usize) -> Option<&Link> {
        let link = self.chains[chain].links.get(self.done[chain])?;
        let mut after = link.after.iter();
        after
            .all(|(other, count)| self.done[*other] >= *count)
            .then_some(link)
    }

    /// The object's state after the operation, or `None` if the operation is illegal now.
    fn after(&self, link: &Link) -> Option<S::State> {
        let call = self.operations[link.place];
        let response = call.response.as_ref().filter(|_| link.is_explained);
        let state = &self.states[self.at[self.objects[link.place]] as usize];
        self.specification.step(state, &call.request, response)
    }

    fn object_of(&self, chain: usize) -> usize {
        self.objects[self.chains[chain].links[self.done[chain]].place]
    }

    /// The current state of the object that the chain's next operation accesses.
    fn state_of(&self, chain: usize) -> u32 {
        self.at[self.object_of(chain)]
    }

    /// Finds a chain whose next operation is a completed read that is legal now. Placing the read
    /// changes no state, so the search need not try alternatives.
    fn read_that_is_due(&self) -> Option<usize> {
        (0..self.chains.len()).find(|chain| {
            self.next(*chain).is_some_and(|link| {
                let call = self.operations[link.place];
                call.returned.is_some()
                    && is_read(self.specification, call)
                    && self.after(link).is_some()
            })
        })
    }

    /// Places the first legal operation that leads to an unvisited configuration, trying the chains
    /// from index `from`. Returns whether there was one.
    fn next_choice(&mut self, from: usize, budget: &mut Budget) -> Result<bool, Exhausted> {
        for chain in from..self.chains.len() {
            let after = self.next(chain).and_then(|link| self.after(link));
            let Some(state) = after else { continue };
            let size = self.specification.size(&state);
            let known = self.states.len();
            let state = self.id(state);
            budget.spend_all(if self.states.len() > known {
                1 + size
            } else {
                1
            })?;
            if self
                .tried
                .insert(self.known_by ^ self.difference(chain, state))
            {
                self.step(chain, state, true);
                return Ok(true);
            }
        }
        Ok(false)
    }

    fn id(&mut self, state: S::State) -> u32 {
        if let Some(id) = self.ids.get(&state) {
            return *id;
        }
        let id = u32::try_from(self.states.len()).expect("fewer states than steps");
        self.states.push(state.clone());
        self.ids.insert(state, id);
        id
    }

    /// The value to XOR into the fingerprint when the chain's next operation leads to `state`.
    fn difference(&self, chain: usize, state: u32) -> u128 {
        let place = self.chains[chain].links[self.done[chain]].place;
        let object = self.objects[place];
        // Offset by the number of operations, so that no state gets the same hash as an operation.
        let of_state =
            |state: u32| mark(self.operations.len() + self.at.len() * state as usize + object);
        mark(place) ^ of_state(self.at[object]) ^ of_state(state)
    }

    fn step(&mut self, chain: usize, state: u32, is_choice: bool) {
        let object = self.object_of(chain);
        self.known_by ^= self.difference(chain, state);
        let before = core::mem::replace(&mut self.at[object], state);
        self.steps.push(Step {
            chain,
            before,
            is_choice,
        });
        self.done[chain] += 1;
        self.missing -= usize::from(self.chains[chain].is_required);
    }

    /// Backtracks to just before the most recent choice, and returns the chain that was chosen.
    fn take_back(&mut self) -> Option<usize> {
        while let Some(Step {
            chain,
            before,
            is_choice,
        }) = self.steps.pop()
        {
            self.done[chain] -= 1;
            self.missing += usize::from(self.chains[chain].is_required);
            let object = self.object_of(chain);
            let after = core::mem::replace(&mut self.at[object], before);
            self.known_by ^= self.difference(chain, after);
            if is_choice {
                return Some(chain);
            }
        }
        None
    }

    fn order(&self) -> Vec<usize> {
        let mut done = vec![0; self.chains.len()];
        let order = self.steps.iter().map(|Step { chain, .. }| {
            done[*chain] += 1;
            self.chains[*chain].links[done[*chain] - 1].place
        });
        order.collect()
    }
}
