//! Reads the latest roster (the cluster's membership) from a store.

use quorate::roster::{Roster, RosterStore};

use super::log::Log;
use super::tables::{self, ROSTER_KEY};
use super::{Error, Store, shared};

impl RosterStore for Store {
    type Error = Error;

    fn last_roster(&self) -> Result<Option<Roster>, Error> {
        let logged = shared(&self.engine).log.as_ref().and_then(Log::roster);
        match logged {
            Some(bytes) => tables::decode(ROSTER_KEY, &bytes).map(Some),
            None => self.read_identity(ROSTER_KEY),
        }
    }
}
