//! Records the version of the application that has written a store.

use super::{Error, Store};
use crate::version::Version;

/// The key in the identity table. Releases before 0.1.5 ignore it.
const VERSION_KEY: &str = "application version";

impl Store {
    /// Checks that the application `given` can read this store's records.
    pub(crate) fn check_version(&self, given: &Version) -> Result<(), Error> {
        let kept = self.version()?;
        if !kept.agrees_with(given) {
            return Err(Error::OtherApplication {
                kept: kept.number,
                given: given.number,
            });
        }
        Ok(())
    }

    /// Records that the application `given` writes this store from now on.
    pub(crate) fn keep_version(&self, given: &Version) -> Result<(), Error> {
        if self.version()? != *given {
            self.write_identity(VERSION_KEY, given)?;
        }
        Ok(())
    }

    fn version(&self) -> Result<Version, Error> {
        Ok(self.read_identity(VERSION_KEY)?.unwrap_or_default())
    }
}
