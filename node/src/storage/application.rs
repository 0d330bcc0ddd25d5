//! Records the schema of the application that has written a store.

use super::{Error, Store};
use crate::layout::{Boundary, Layouts};
use crate::schema::{Schema, Version};

/// The keys in the identity table, which 0.1.5, 0.2.0 and 0.3.0 have added in this order. Earlier
/// releases ignore them. The number is the version of the layouts' encoding.
const VERSION_KEY: &str = "application version";
const LAYOUTS_1_KEY: &str = "layouts 1";
const LAYOUTS_2_KEY: &str = "layouts 2";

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
        let checked = given.types.layouts().check(&self.layouts()?, "the store");
        checked.map_err(Error::OtherLayout)
    }

    /// Records that the application `given` writes this store from now on.
    pub(crate) fn keep_schema(&self, given: &Schema) -> Result<(), Error> {
        self.keep_version(&given.version)?;
        let layouts = given.types.layouts().at(Boundary::Store);
        // Version 1 comes first, because it prevails, also in 0.3.0 after a downgrade.
        let reduced = layouts.clone().in_version_1();
        for (key, layouts) in [(LAYOUTS_1_KEY, reduced), (LAYOUTS_2_KEY, layouts)] {
            if self.layouts_at(key)? != layouts {
                self.write_identity(key, &layouts)?;
            }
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

    /// A program of 0.2.0 updates only version 1, so version 2 is outdated if the two differ.
    fn layouts(&self) -> Result<Layouts, Error> {
        let reduced = self.layouts_at(LAYOUTS_1_KEY)?;
        let full = self.layouts_at(LAYOUTS_2_KEY)?;
        let is_current = full.clone().in_version_1() == reduced;
        Ok(if is_current { full } else { reduced })
    }

    fn layouts_at(&self, key: &str) -> Result<Layouts, Error> {
        Ok(self.read_identity(key)?.unwrap_or_default())
    }
}
