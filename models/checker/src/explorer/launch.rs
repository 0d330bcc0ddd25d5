//! Ties a link to the command that has started the Explorer. The numbers of a run mean other steps
//! in another model, so a link must not open under other flags.

use crate::families::selection::{encoded, query_value};

/// The command line of a program that serves a single model.
#[derive(Clone, Debug, Default)]
pub struct Launch {
    /// The words before the model, such as `cargo actors explore`.
    pub command: String,
    /// The model and its flags, separated by spaces.
    pub size: String,
    /// The name of the program, if it has rules of its own.
    pub variant: Option<String>,
}

impl Launch {
    /// The query of each link, without the question mark.
    pub fn query(&self) -> String {
        let mut query = format!("explore={}", encoded(&self.size).replace("%20", "+"));
        if let Some(variant) = &self.variant {
            query += &format!("&variant={}", encoded(variant));
        }
        query
    }
}

/// Refuses a `query` that names another launch than `own`. The error says what to run.
pub fn admit(own: Option<&Launch>, query: &str) -> Result<(), String> {
    let Some(size) = query_value(query, "explore") else {
        return Ok(());
    };
    let variant = query_value(query, "variant");
    let is_same_program = own.is_some_and(|own| own.variant == variant);
    if is_same_program && own.is_some_and(|own| own.size == size) {
        return Ok(());
    }
    let flags = shlex::try_join(size.split(' ')).map_err(|error| error.to_string())?;
    let remedy = match (own, variant) {
        (Some(own), _) if is_same_program => format!("run: {} {flags}", own.command),
        (_, Some(variant)) => format!("run the program “{variant}” with: explore {flags}"),
        (_, None) => format!("run: cargo actors explore {flags}"),
    };
    let shown = match own {
        Some(own) => format!("“{} {}”", own.command, own.size),
        None => "other models".to_owned(),
    };
    Err(format!(
        "This link belongs to another model or size, because this Explorer shows {shown}. To open \
         the link, stop the Explorer, and {remedy}"
    ))
}
