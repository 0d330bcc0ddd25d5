//! Samples runs in which messages take time.
//!
//! With delays, an adversary can split votes forever, and only randomness breaks the tie. The
//! result is therefore a distribution, as in chapter 9 of Ongaro's thesis. It is evidence, not
//! proof.
//!
//! | module | job |
//! | --- | --- |
//! | `settings` | what the user chooses |
//! | `world` | steps the actors of one run in the order of their drawn times |
//! | `trial` | begins a run, injects its failure, and measures its wait for the goal |
//! | `confidence` | decides a demanded quantile |

pub mod confidence;
pub mod settings;
pub mod trial;
pub mod world;
