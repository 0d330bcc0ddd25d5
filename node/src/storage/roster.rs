//! The roster that a store keeps.

use quorate::roster::{Roster, RosterStore};

use super::{Error, ROSTER_KEY, Store};

impl RosterStore for Store {
    type Error = Error;

    fn last_roster(&self) -> Result<Option<Roster>, Error> {
        self.read_identity(ROSTER_KEY)
    }
}
