//! A search with integer clocks, which shares no code with the checker. It calls the actors' handlers
//! itself, lets time pass one millisecond at a time, and tries every order of deliveries.

use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::hash::Hash;

use stateright::actor::{Actor, ActorModel, Command, Envelope, Id, Out};

/// A longer wait counts as unbounded.
const HORIZON: u32 = 150;

pub type OnRunning<'a, A> = &'a dyn Fn(&[(Id, &<A as Actor>::State)]) -> bool;

pub struct Question<'a, A: Actor> {
    pub goal: OnRunning<'a, A>,
    pub trigger: Option<OnRunning<'a, A>>,
    /// Whether a step before stabilisation may lead to a state, and whether a timer may fire then.
    pub is_within: &'a dyn Fn(&A::State) -> bool,
    pub is_early: &'a dyn Fn(&A::Timer) -> bool,
    pub is_ordered: bool,
    /// Each may stay down.
    pub down: Vec<usize>,
    pub client: Option<(u32, Vec<Envelope<A::Msg>>)>,
}

#[derive(Clone, Copy, Debug, Eq, Hash, Ord, PartialEq, PartialOrd)]
pub enum Answer {
    NeverDue,
    Within(u32),
    Unbounded,
    Violated,
}

#[derive(Clone, Eq, Hash, PartialEq)]
struct Local<S, D, T, R> {
    state: S,
    disk: Option<D>,
    /// The least and the most milliseconds that are left.
    timers: BTreeMap<T, (u32, u32)>,
    choices: BTreeMap<String, Vec<R>>,
}

#[derive(Clone, Eq, Hash, PartialEq)]
struct World<L, M> {
    locals: Vec<Option<L>>,
    network: Vec<Envelope<M>>,
    /// The time that the client has left, and a bit for each envelope that it has sent.
    client: ((u32, u32), usize),
    is_due: bool,
}

type LocalOf<A> =
    Local<<A as Actor>::State, <A as Actor>::Storage, <A as Actor>::Timer, <A as Actor>::Random>;
type WorldOf<A> = World<LocalOf<A>, <A as Actor>::Msg>;

enum Input<A: Actor> {
    Start,
    Message(Envelope<A::Msg>),
    Timer(A::Timer),
    Choice(String, A::Random),
}

pub trait Plain: Actor<State: Eq, Storage: Eq, Timer: Ord, Msg: Ord, Random: Hash> {}

impl<A: Actor<State: Eq, Storage: Eq, Timer: Ord, Msg: Ord, Random: Hash>> Plain for A {}

fn step<A: Plain>(actors: &[A], world: &WorldOf<A>, at: usize, input: Input<A>) -> WorldOf<A> {
    let (mut next, id, mut out) = (world.clone(), Id::from(at), Out::new());
    let mut own = match (&input, next.locals[at].take()) {
        (Input::Start, old) => {
            let disk = old.and_then(|it| it.disk);
            Local {
                state: actors[at].on_start(id, &disk, &mut out),
                disk,
                timers: BTreeMap::new(),
                choices: BTreeMap::new(),
            }
        }
        (_, own) => own.unwrap(),
    };
    let mut state = Cow::Borrowed(&own.state);
    match input {
        Input::Start => {}
        Input::Message(it) => actors[at].on_msg(id, &mut state, it.src, it.msg, &mut out),
        Input::Timer(timer) => {
            own.timers.remove(&timer);
            actors[at].on_timeout(id, &mut state, &timer, &mut out);
        }
        Input::Choice(key, option) => {
            own.choices.remove(&key);
            actors[at].on_random(id, &mut state, &option, &mut out);
        }
    }
    own.state = state.into_owned();
    for command in out {
        match command {
            Command::Send(dst, msg) => next.network.push(Envelope { src: id, dst, msg }),
            Command::SetTimer(timer, range) => {
                let [least, most] = [range.start, range.end].map(|it| it.as_millis() as u32);
                own.timers.insert(timer, (least, most));
            }
            Command::CancelTimer(timer) => _ = own.timers.remove(&timer),
            Command::ChooseRandom(key, options) => _ = own.choices.insert(key, options),
            Command::Save(disk) => own.disk = Some(disk),
        }
    }
    next.locals[at] = Some(own);
    next
}

fn choices<A: Plain>(world: &WorldOf<A>) -> Vec<(usize, Input<A>)> {
    let mut all = Vec::new();
    for (at, own) in world.locals.iter().enumerate() {
        for (key, options) in own.iter().flat_map(|it| &it.choices) {
            all.extend((options.iter()).map(|it| (at, Input::Choice(key.clone(), it.clone()))));
        }
    }
    all
}

/// The actors' states before stabilisation, on a network that loses and duplicates.
fn tuples<A: Plain, H: Clone + std::fmt::Debug + Hash>(
    model: &ActorModel<A, (), H>,
    question: &Question<'_, A>,
) -> Vec<Vec<Option<LocalOf<A>>>> {
    let (actors, count) = (&model.actors[..], model.actors.len());
    let empty = World {
        locals: vec![None; count],
        network: Vec::from_iter(
            (model.init_network.iter_deliverable()).map(|it| it.to_cloned_msg()),
        ),
        client: ((0, 0), 0),
        is_due: false,
    };
    let mut open = vec![(0..count).fold(empty, |it, at| step(actors, &it, at, Input::Start))];
    let mut seen: HashMap<_, Vec<BTreeSet<_>>> = HashMap::new();
    while let Some(mut world) = open.pop() {
        let network = world
            .network
            .drain(..)
            .filter(|it| usize::from(it.dst) < count);
        let network = BTreeSet::from_iter(network);
        if !(world.locals.iter().flatten()).all(|it| (question.is_within)(&it.state)) {
            continue;
        }
        let known = seen.entry(world.locals.clone()).or_default();
        if known.iter().any(|it| it.is_superset(&network)) {
            continue;
        }
        world.network.extend(network.iter().cloned());
        known.push(network);
        let mut inputs = choices::<A>(&world);
        for (at, own) in world.locals.iter().flatten().enumerate() {
            inputs.extend((model.max_crashes > 0).then_some((at, Input::Start)));
            let early = own.timers.keys().filter(|it| (question.is_early)(it));
            inputs.extend(early.map(|it| (at, Input::Timer(it.clone()))));
        }
        inputs.extend((world.network.iter()).map(|it| (it.dst.into(), Input::Message(it.clone()))));
        open.extend(
            inputs
                .into_iter()
                .map(|(at, it)| step(actors, &world, at, it)),
        );
    }
    seen.into_keys().collect()
}

/// The next states after stabilisation, each with the milliseconds that pass.
fn successors<A: Plain>(
    actors: &[A],
    question: &Question<'_, A>,
    world: &WorldOf<A>,
) -> Vec<(WorldOf<A>, u32)> {
    let mut all = Vec::new();
    for (at, input) in choices::<A>(world) {
        all.push((step(actors, world, at, input), 0));
    }
    for (position, it) in world.network.iter().enumerate() {
        let is_ahead = |other: &Envelope<_>| (other.src, other.dst) == (it.src, it.dst);
        if !(question.is_ordered && world.network[..position].iter().any(is_ahead)) {
            let mut rest = world.clone();
            let input = Input::Message(rest.network.remove(position));
            all.push((step(actors, &rest, it.dst.into(), input), 0));
        }
    }
    if !all.is_empty() {
        return all;
    }
    if let (Some((interval, envelopes)), ((least, _), sent)) = (&question.client, world.client)
        && (least == 0 || sent > 0)
    {
        for at in (0..envelopes.len()).filter(|it| sent >> it & 1 == 0) {
            let (mut next, all_sent) = (world.clone(), (1 << envelopes.len()) - 1);
            next.client = ((*interval, *interval), (sent | 1 << at) % all_sent);
            next.network.push(envelopes[at].clone());
            all.push((next, 0));
        }
        if sent > 0 {
            return all;
        }
    }
    for (at, own) in world.locals.iter().enumerate() {
        for (timer, _) in own
            .iter()
            .flat_map(|it| &it.timers)
            .filter(|it| it.1.0 == 0)
        {
            all.push((step(actors, world, at, Input::Timer(timer.clone())), 0));
        }
    }
    let mut later = world.clone();
    let timers = (later.locals.iter_mut().flatten()).flat_map(|it| it.timers.values_mut());
    let client = question.client.as_ref().map(|_| &mut later.client.0);
    let may_pass = timers.chain(client).all(|(least, most)| {
        *least = least.saturating_sub(1);
        std::mem::replace(most, most.saturating_sub(1)) > 0
    });
    all.extend(may_pass.then_some((later, 1)));
    all
}

/// Drops the messages that nobody receives, and updates the obligation.
fn judged<A: Plain>(question: &Question<'_, A>, mut world: WorldOf<A>) -> WorldOf<A> {
    let locals = &world.locals;
    (world.network).retain(|it| locals.get(usize::from(it.dst)).is_some_and(Option::is_some));
    match question.is_ordered {
        true => world.network.sort_by_key(|it| (it.src, it.dst)),
        false => world.network.sort(),
    }
    let running = locals.iter().enumerate();
    let running =
        Vec::from_iter(running.filter_map(|(at, it)| Some((at.into(), &it.as_ref()?.state))));
    let is_asked = world.is_due || question.trigger.is_none_or(|it| it(&running));
    world.is_due = is_asked && !(question.goal)(&running);
    world
}

/// The model's exchanges of messages must end.
pub fn answer<A: Plain, H: Clone + std::fmt::Debug + Hash>(
    model: &ActorModel<A, (), H>,
    question: &Question<'_, A>,
) -> Answer {
    let (mut numbers, mut worlds) = (HashMap::new(), Vec::new());
    let mut number = |world: WorldOf<A>, worlds: &mut Vec<_>| {
        *numbers
            .entry(judged(question, world))
            .or_insert_with_key(|it| {
                worlds.push(it.clone());
                worlds.len() - 1
            })
    };
    for tuple in tuples(model, question) {
        for down in question.down.iter().map(Some).chain([None]) {
            let mut locals = tuple.clone();
            let timers = locals
                .iter_mut()
                .flatten()
                .flat_map(|it| it.timers.values_mut());
            timers.for_each(|it| it.0 = 0);
            down.into_iter().for_each(|it| locals[*it] = None);
            let start = World {
                locals,
                network: Vec::new(),
                client: ((0, question.client.as_ref().map_or(0, |it| it.0)), 0),
                is_due: false,
            };
            number(start, &mut worlds);
        }
    }
    let (starts, mut edges) = (worlds.len(), Vec::new());
    let mut from = 0;
    while from < worlds.len() {
        for (next, time) in successors(&model.actors, question, &worlds[from].clone()) {
            edges.push((from, number(next, &mut worlds), time));
        }
        from += 1;
    }
    let due = Vec::from_iter(worlds.iter().map(|it| it.is_due));
    if question.trigger.is_some() {
        edges.retain(|(from, to, _)| due[*from] && due[*to]);
    }
    // A *leads to* may start in any state.
    let starts = if question.trigger.is_some() {
        due.len()
    } else {
        starts
    };
    judge(&due, &edges, starts)
}

fn judge(due: &[bool], edges: &[(usize, usize, u32)], starts: usize) -> Answer {
    let mut before = vec![Vec::new(); due.len()];
    (edges.iter()).for_each(|&(from, to, time)| before[to].push((from, time)));
    let all_due = Vec::from_iter((0..due.len()).filter(|it| due[*it]));
    // The due states from which another can be reached again and again.
    let mut recurrent = all_due.clone();
    loop {
        let (mut reaches, mut open) = (vec![false; due.len()], recurrent.clone());
        while let Some(to) = open.pop() {
            let sources = before[to].iter().map(|it| it.0);
            open.extend(sources.filter(|it| !std::mem::replace(&mut reaches[*it], true)));
        }
        if recurrent.extract_if(.., |it| !reaches[*it]).count() == 0 {
            break;
        }
    }
    if !recurrent.is_empty() {
        return Answer::Violated;
    }
    let mut longest = Vec::from_iter(due.iter().map(|it| it.then_some(0)));
    let mut open = std::collections::VecDeque::from(all_due);
    while let Some(to) = open.pop_front() {
        for &(from, time) in &before[to] {
            let through = longest[to].map(|it: u32| HORIZON.min(it + time));
            if through > longest[from] {
                longest[from] = through;
                open.push_back(from);
            }
        }
    }
    match longest[..starts].iter().copied().max().flatten() {
        None => Answer::NeverDue,
        Some(HORIZON) => Answer::Unbounded,
        Some(time) => Answer::Within(time),
    }
}
