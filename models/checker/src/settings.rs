//! The extensible settings of a search.

use crate::Options;

/// All settings of a search: the [`Options`], and those added since.
///
/// `Options` cannot gain fields, because programs construct it with struct literals. A new search
/// option is a field of this struct, with a default.
///
/// ```
/// use quorate_checker::{Options, Settings};
///
/// let mut settings = Settings::from(Options { threads: 1, ..Options::default() });
/// settings.caches_properties = false;
/// ```
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Settings<'a> {
    /// Threads, limits and progress reports.
    pub options: Options<'a>,
    /// If true (the default), a property that declares which parts of a state it reads is evaluated
    /// once for each distinct argument. If false, it is evaluated on every state.
    pub caches_properties: bool,
}

impl<'a> From<Options<'a>> for Settings<'a> {
    /// Every other setting has its default.
    fn from(options: Options<'a>) -> Self {
        Self {
            options,
            caches_properties: true,
        }
    }
}

impl Default for Settings<'_> {
    fn default() -> Self {
        Options::default().into()
    }
}
