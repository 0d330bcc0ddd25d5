//! Cluster settings that must never change, because safety depends on them.

use std::collections::BTreeMap;

use super::{Error, Store};

/// The key under which the identity table holds the settings. Older releases ignore it.
const SETTINGS_KEY: &str = "settings";

/// A map from the name of a setting, such as the number of nodes or a quorum size, to its value.
pub type FixedSettings = BTreeMap<String, String>;

impl Store {
    /// Checks that the given settings agree with the stored ones.
    ///
    /// # Errors
    ///
    /// [`Error::OtherSetting`] if a setting differs from its stored value. Also fails if the store
    /// cannot be read.
    pub fn check_settings(&self, given: &FixedSettings) -> Result<(), Error> {
        let kept: FixedSettings = self.read_identity(SETTINGS_KEY)?.unwrap_or_default();
        for (setting, kept) in kept {
            if let Some(given) = given.get(&setting).filter(|given| **given != kept) {
                return Err(Error::OtherSetting {
                    setting,
                    kept,
                    given: given.clone(),
                });
            }
        }
        Ok(())
    }

    /// Overwrites the stored values of these settings. Call this only with the operator's consent,
    /// because data written under the old values may not meet the guarantees of the new ones.
    ///
    /// # Errors
    ///
    /// If the disk fails.
    pub fn replace_settings(&self, given: &FixedSettings) -> Result<(), Error> {
        let mut kept: FixedSettings = self.read_identity(SETTINGS_KEY)?.unwrap_or_default();
        kept.extend(given.clone());
        self.write_identity(SETTINGS_KEY, &kept)
    }

    /// Checks the given settings, and permanently stores those that are new.
    ///
    /// # Errors
    ///
    /// As for [`Store::check_settings`].
    pub fn keep_settings(&self, given: &FixedSettings) -> Result<(), Error> {
        self.check_settings(given)?;
        let mut kept: FixedSettings = self.read_identity(SETTINGS_KEY)?.unwrap_or_default();
        let before = kept.len();
        kept.extend(given.clone());
        if kept.len() > before {
            self.write_identity(SETTINGS_KEY, &kept)?;
        }
        Ok(())
    }
}
