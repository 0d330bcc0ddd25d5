//! Faults that last: some links hold their messages back for many steps. A stale read, for example,
//! needs a leader that misses a whole election, but still hears from a client.

use fastrand::Rng;
use itertools::iproduct;
use stateright::actor::Id;

use super::weights::one_of;

#[derive(Clone, Copy)]
enum Shape {
    /// The victim neither sends nor receives.
    Isolated,
    Deaf,
    Mute,
    /// The victim is isolated, and takes no step of its own either.
    Paused,
    /// The victim's random choices wait, such as the end of a disk's sync.
    Undecided,
    TwoSides,
    SomeLinks,
}

#[derive(Default)]
pub struct Cut {
    /// `blocked[src][dst]`.
    blocked: Vec<Vec<bool>>,
    without_timeouts: Option<Id>,
    without_choices: Option<Id>,
    /// The turn at which the cut heals.
    pub until: usize,
}

impl Cut {
    /// `roles` has the enum variant of each actor's initial state. Most cuts separate only actors of
    /// the victim's role, such as servers.
    pub fn draw(random: &mut Rng, roles: &[isize], victim: usize) -> Self {
        use Shape::{Deaf, Isolated, Mute, Paused, SomeLinks, TwoSides, Undecided};
        let shape = one_of(
            random,
            [
                Isolated, Isolated, Isolated, Deaf, Mute, Paused, Undecided, TwoSides, TwoSides,
                SomeLinks,
            ],
        );
        let spares_other_roles = random.u32(..4) > 0;
        let count = roles.len();
        let sides: Vec<bool> = (0..count).map(|_| random.bool()).collect();
        let mut blocked = vec![vec![false; count]; count];
        for (src, dst) in iproduct!(0..count, 0..count) {
            if spares_other_roles && (roles[src] != roles[victim] || roles[dst] != roles[victim]) {
                continue;
            }
            blocked[src][dst] = match shape {
                Isolated | Paused => src == victim || dst == victim,
                Deaf => dst == victim,
                Mute => src == victim,
                Undecided => false,
                TwoSides => sides[src] != sides[dst],
                SomeLinks if dst < src => blocked[dst][src],
                SomeLinks => random.bool(),
            };
        }
        Self {
            blocked,
            without_timeouts: matches!(shape, Paused).then_some(victim.into()),
            without_choices: matches!(shape, Paused | Undecided).then_some(victim.into()),
            until: 0,
        }
    }

    /// The number of turns of a cut. Most cuts are short, but one may last as long as the walk.
    pub fn duration(random: &mut Rng, steps_max: usize) -> usize {
        let longest = one_of(random, [50, 200, 400, steps_max.max(800)]) as u64;
        random.u64(longest / 4..longest) as usize
    }

    pub fn blocks(&self, src: Id, dst: Id) -> bool {
        let links = self.blocked.get(usize::from(src));
        links.is_some_and(|links| links[usize::from(dst)])
    }

    pub fn holds_timeouts(&self, actor: Id) -> bool {
        self.without_timeouts == Some(actor)
    }

    pub fn holds_choices(&self, actor: Id) -> bool {
        self.without_choices == Some(actor)
    }
}
