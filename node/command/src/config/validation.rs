//! Settings of a cluster that make no sense, and where they stand in its file.

use thiserror::Error;
use toml::de::{DeTable, DeValue};

/// A setting of a cluster makes no sense.
#[derive(Debug, Error)]
#[error("{why}")]
pub(crate) struct WrongSetting {
    /// Its name in the cluster's file, behind the name of its table if it is in one.
    setting: &'static str,
    why: String,
}

impl WrongSetting {
    /// This setting makes no sense, and `why` says what to do.
    pub(crate) fn new(setting: &'static str, why: impl ToString) -> Self {
        let why = why.to_string();
        Self { setting, why }
    }

    /// The line of the setting in a file: `None` if the file leaves it out.
    pub(crate) fn line(&self, file: &str) -> Option<usize> {
        let parsed = DeTable::parse(file).ok()?;
        let (mut table, mut place) = (Some(parsed.get_ref()), None);
        for name in self.setting.split('.') {
            let (key, value) = table?.get_key_value(name)?;
            place = Some(key.span().start);
            table = match value.get_ref() {
                DeValue::Table(table) => Some(table),
                _ => None,
            };
        }
        Some(1 + file[..place?].matches('\n').count())
    }
}

/// Refuses a setting unless this is true of it.
pub(crate) fn expect(
    is_right: bool,
    setting: &'static str,
    why: impl ToString,
) -> Result<(), WrongSetting> {
    match is_right {
        true => Ok(()),
        false => Err(WrongSetting::new(setting, why)),
    }
}

/// Refuses a number that is 0.
pub(crate) fn expect_positive(setting: &'static str, number: u64) -> Result<(), WrongSetting> {
    let name = setting.rsplit('.').next().unwrap_or(setting);
    expect(
        number > 0,
        setting,
        format!("{name} is 0, but must be at least 1"),
    )
}
