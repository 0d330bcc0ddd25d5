//! Cluster settings that must never change, because safety depends on them.

use std::collections::BTreeMap;

use quorate::protocol::ProcessId;

use super::opening::check_format;
use super::tables::{self, FORMAT_KEY, FORMAT_WITH_LEASES, FORMAT_WITH_LOG};
use super::{Error, Store, shared};
use crate::compatibility::name_of_reads;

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

    /// Checks and stores whether the cluster serves reads from leases. That can change only while
    /// the node `me` has no records, because it has then neither voted nor promised.
    ///
    /// # Errors
    ///
    /// [`Error::OtherSetting`] if the node has run with the other setting. Also fails if leases
    /// need the log file that the store lacks, or if the disk fails.
    pub fn keep_leases(&self, me: ProcessId, leases: bool) -> Result<(), Error> {
        let format = check_format(&shared(&self.engine).database)?;
        if leases == (format == FORMAT_WITH_LEASES) {
            return Ok(());
        }
        if self.bytes(me)? > 0 {
            return Err(Error::OtherSetting {
                setting: "reads".to_owned(),
                kept: name_of_reads(!leases).to_owned(),
                given: name_of_reads(leases).to_owned(),
            });
        }
        let next = match format {
            FORMAT_WITH_LOG => FORMAT_WITH_LEASES,
            FORMAT_WITH_LEASES => FORMAT_WITH_LOG,
            _ => return Err(Error::LeasesNeedLog),
        };
        self.check_writable()?;
        shared(&self.engine).save(|transaction| tables::put_number(transaction, FORMAT_KEY, next))
    }
}
