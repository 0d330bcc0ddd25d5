//! Lets a flag stand before or after the model's name.
//!
//! Clap parses the flags on each side of that name separately. It then keeps only one side's values
//! of a repeated flag, and overlooks a conflict between the sides.

use std::ffi::OsString;

use clap::Command;

/// Moves the model's name directly behind the command, so that all flags follow it.
pub fn with_model_first(parser: &Command, mut arguments: Vec<OsString>) -> Vec<OsString> {
    let Some(command) = arguments.get(1).and_then(|it| parser.find_subcommand(it)) else {
        return arguments;
    };
    // A flag's value may be spelt like a model.
    let ends_at_model = |end: &usize| {
        command.find_subcommand(&arguments[*end]).is_some()
            && (parser.clone().try_get_matches_from(&arguments[..=*end])).is_ok_and(|it| {
                it.subcommand()
                    .is_some_and(|it| it.1.subcommand().is_some())
            })
    };
    if let Some(model) = (2..arguments.len()).find(ends_at_model) {
        arguments[2..=model].rotate_right(1);
    }
    arguments
}
