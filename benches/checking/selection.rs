//! Criterion's choice of benchmarks, for the work that Criterion does not run itself.

use regex::Regex;

/// Criterion's flags that take no value.
const SWITCHES: &str = "--bench --discard-baseline --exact --ignored --include-ignored --list \
    --nocapture --noplot --quick --quiet --show-output --test --verbose -n -v";

fn has(flag: &str) -> bool {
    std::env::args().any(|argument| argument == flag)
}

/// Whether benchmarks are only listed.
pub fn is_listing() -> bool {
    has("--list")
}

/// Whether the filter on the command line, if there is one, matches this name.
pub fn matches(name: &str) -> bool {
    let mut arguments = std::env::args().skip(1);
    while let Some(argument) = arguments.next() {
        if !argument.starts_with('-') {
            return match has("--exact") {
                true => argument == name,
                false => Regex::new(&argument)
                    .expect("the filter is a regular expression")
                    .is_match(name),
            };
        }
        if !argument.contains('=') && !SWITCHES.split_whitespace().any(|it| it == argument) {
            arguments.next();
        }
    }
    true
}
