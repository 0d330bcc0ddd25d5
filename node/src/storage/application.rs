//! Records the schema of the application that has written a store.

use super::{Error, Store};
use crate::layout::{Boundary, Layouts};
use crate::schema::{Schema, Version};

/// The keys in the identity table. Releases before 0.1.5 ignore both, and those before 0.2.0 the
/// second. Its number is the version of the layouts' encoding.
const VERSION_KEY: &str = "application version";
const LAYOUTS_KEY: &str = "layouts 1";

impl Store {
    /// Checks that the application `given` can read this store's records. A store without layouts
    /// accepts any.
    pub(crate) fn check_schema(&self, given: &Schema) -> Result<(), Error> {
        let kept = self.version()?;
        if !kept.agrees_with(&given.version) {
            return Err(Error::OtherApplication {
                kept: kept.number,
                given: given.version.number,
            });
        }
        let checked = given.layouts.check(&self.layouts()?, "the store");
        checked.map_err(Error::OtherLayout)
    }

    /// Records that the application `given` writes this store from now on.
    pub(crate) fn keep_schema(&self, given: &Schema) -> Result<(), Error> {
        self.keep_version(&given.version)?;
        let layouts = given.layouts.at(Boundary::Store);
        if self.layouts()? != layouts {
            self.write_identity(LAYOUTS_KEY, &layouts)?;
        }
        Ok(())
    }

    /// Records the version alone. A new store has no values yet, so its types may still change.
    pub(crate) fn keep_version(&self, given: &Version) -> Result<(), Error> {
        if self.version()? != *given {
            self.write_identity(VERSION_KEY, given)?;
        }
        Ok(())
    }

    fn version(&self) -> Result<Version, Error> {
        Ok(self.read_identity(VERSION_KEY)?.unwrap_or_default())
    }

    fn layouts(&self) -> Result<Layouts, Error> {
        Ok(self.read_identity(LAYOUTS_KEY)?.unwrap_or_default())
    }
}
