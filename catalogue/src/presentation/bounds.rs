//! Formats an instance's bounds for display: sizes such as "3 servers", followed by the assumptions
//! about faults, the network, disks and timers.

use itertools::Itertools;
use serde_json::Value;

/// The bounds of an instance.
pub(crate) struct Bounds {
    /// The main bounds, for the summary line.
    pub brief: String,
    pub full: String,
}

/// Builds the text of an instance's bounds, such as "3 servers, 2 terms". Counts of 0 are omitted.
pub(crate) struct Sizes<'a> {
    parameters: &'a Value,
    brief: Vec<String>,
    full: Vec<String>,
}

impl<'a> Sizes<'a> {
    pub fn of(parameters: &'a Value) -> Self {
        Self {
            parameters,
            brief: Vec::new(),
            full: Vec::new(),
        }
    }

    /// Adds a count such as "2 terms" to both the brief and the full description of the bounds.
    pub fn main(self, parameter: &str, noun: &str) -> Self {
        let text = count(self.parameters, parameter, noun);
        self.briefly(text.clone()).note(text)
    }

    /// Adds a count such as "2 terms" to the full description only.
    pub fn other(self, parameter: &str, noun: &str) -> Self {
        self.phrase(parameter, noun, |count| count)
    }

    pub fn phrase(self, parameter: &str, noun: &str, phrase: fn(String) -> String) -> Self {
        let text = count(self.parameters, parameter, noun);
        self.note(text.map(phrase))
    }

    /// Adds a phrase such as "2 more terms after faults end". The one-line summary omits it.
    pub fn left(self, parameter: &str, noun: &str) -> Self {
        self.phrase(parameter, &format!("more {noun}"), |it| {
            it + " after faults end"
        })
    }

    pub fn when(self, parameter: &str, value: impl Into<Value>, text: &str) -> Self {
        let applies = self.parameters[parameter] == value.into();
        self.note(applies.then(|| text.to_owned()))
    }

    pub fn note(mut self, text: Option<String>) -> Self {
        self.full.extend(text);
        self
    }

    pub fn briefly(mut self, text: Option<String>) -> Self {
        self.brief.extend(text);
        self
    }

    /// Completes the text of a Stateright model, whose reports list the other assumptions.
    pub fn only(self) -> Bounds {
        Bounds {
            brief: self.brief.join(", "),
            full: self.full.join(", "),
        }
    }

    /// Adds `text` to both descriptions if `parameter` has this value.
    pub fn main_when(self, parameter: &str, value: impl Into<Value>, text: &str) -> Self {
        let applies = self.parameters[parameter] == value.into();
        let text = applies.then(|| text.to_owned());
        self.briefly(text.clone()).note(text)
    }

    /// Completes the text by describing the faults, the network, the disks and the timers.
    pub fn bounds(mut self) -> Bounds {
        let parameters = self.parameters;
        self.brief.extend(environment_briefly(parameters));
        let disk = match parameters["disk"] == "buffered" {
            true => "buffered disks",
            false => "atomic disks",
        };
        let (sizes, faults, network) = (
            self.full.join(", "),
            faults(parameters),
            network(parameters),
        );
        let (timers, framework) = (timers(parameters), framework(parameters));
        Bounds {
            brief: self.brief.join(", "),
            full: format!("{sizes}; {faults}; {network}; {disk}; {timers}{framework}"),
        }
    }
}

/// Short phrases for the summary line. They list the instance's faults and its simplifying
/// assumptions, such as FIFO links.
fn environment_briefly(parameters: &Value) -> Vec<String> {
    let network = parameters["network"].as_str();
    let mut parts = Vec::from_iter(match parameters["any_restarts"] == true {
        true => Some("any restarts".to_owned()),
        false => count(parameters, "crashes", "crash"),
    });
    let has_crash = !parts.is_empty();
    parts.extend(count(parameters, "partitions", "partition"));
    parts.extend(count(parameters, "drops", "loss"));
    let is_reliable = matches!(network, Some("fifo" | "bag")) && parameters["link_max"] == 0;
    let is_faultless = is_reliable && parts.is_empty();
    let others = [
        (is_faultless, "no faults"),
        (
            !is_faultless && !has_crash && parameters["crashes"] == 0,
            "no crash",
        ),
        (network == Some("fifo"), "FIFO"),
        (network == Some("bag") && !is_faultless, "no duplicates"),
        (parameters["timers"] == "accurate", "synchrony"),
    ];
    parts.extend(others.iter().filter(|it| it.0).map(|it| it.1.to_owned()));
    parts
}

/// Formats a count such as "3 servers". If the value of `parameter` is a list, the count is the
/// list's length.
pub(crate) fn count(parameters: &Value, parameter: &str, noun: &str) -> Option<String> {
    let value = &parameters[parameter];
    match value
        .as_u64()
        .or(value.as_array().map(|all| all.len() as u64))?
    {
        0 => None,
        1 => Some(format!("1 {noun}")),
        many if noun.ends_with(['s', 'h']) => Some(format!("{many} {noun}es")),
        many => Some(format!("{many} {noun}s")),
    }
}

fn framework(parameters: &Value) -> &'static str {
    let is_never_accurate = parameters["timers"] != "accurate" && parameters["stabilises"] != true;
    match parameters["framework"] == "actor-model" {
        true if is_never_accurate && parameters["campaigns"] == "leader" => {
            ", one campaigner; in Stateright's ActorModel"
        }
        true => "; in Stateright's ActorModel",
        false => "",
    }
}

fn faults(parameters: &Value) -> String {
    let permanent = |text: String, flag: &str| match parameters[flag] == false {
        true => format!("{text} (permanent)"),
        false => text,
    };
    let crashes = count(parameters, "crashes", "crash").map(|text| permanent(text, "recovery"));
    let partitions = match parameters["one_way"] == true {
        true => "one-way partition",
        false => "partition",
    };
    let partitions =
        count(parameters, "partitions", partitions).map(|text| permanent(text, "heals"));
    let drops = count(parameters, "drops", "permanent message loss");
    let crashes = match parameters["any_restarts"] == true {
        true => "any number of restarts".to_owned(),
        false => crashes.unwrap_or_else(|| "no crashes".to_owned()),
    };
    [Some(crashes), partitions, drops]
        .into_iter()
        .flatten()
        .join(", ")
}

fn network(parameters: &Value) -> String {
    let kind = match parameters["network"].as_str() {
        Some("fifo") => "FIFO network",
        Some("bag") => "network that delays and reorders",
        _ => "network that delays, duplicates and reorders",
    };
    let link = count(parameters, "link_max", "message");
    let link = link.map(|link| format!(", {link} per link"));
    format!("{kind}{}", link.unwrap_or_default())
}

fn timers(parameters: &Value) -> &'static str {
    match parameters["timers"].as_str() {
        _ if parameters["stabilises"] == true => "partial synchrony",
        _ if parameters["settles"] == true => {
            "asynchronous timeouts, and then partial synchrony without bounds"
        }
        Some("accurate") => "accurate timeouts",
        Some("never") => "no timeouts",
        Some("campaigns-asynchronous") => "asynchronous campaign timeouts",
        _ => "asynchronous timeouts",
    }
}
