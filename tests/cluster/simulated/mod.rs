//! The simulation finds each planted bug as the expected violation, on a seed that passes without
//! the bug. Each test prints the number of seeds that it needed.

use libtest_mimic::Trial;

mod multi_paxos;
mod objects;
mod raft;
mod resources;
mod reverted;
mod search;

pub fn trials() -> impl Iterator<Item = Trial> {
    raft::trials()
        .into_iter()
        .chain(multi_paxos::trials())
        .chain(objects::trials())
        .chain(resources::trials())
}
