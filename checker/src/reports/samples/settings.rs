//! Defines the sampling settings, which are also the flags of the `sample` command.

use std::num::{NonZeroU16, NonZeroU64};
use std::ops::RangeInclusive;
use std::sync::Arc;
use std::sync::atomic::AtomicBool;
use std::time::Duration;

use clap::{Args, Command, FromArgMatches};

use crate::search::actors::Beginning;

/// The longest time that a flag accepts, which is a day.
const MILLISECONDS_MAX: f64 = 86_400_000.0;

const PERCENT: f64 = 99.0;

/// The settings of [`ModelCheck::sample`](crate::ModelCheck::sample).
#[derive(Args, Clone, Debug)]
#[command(next_help_heading = "Sampling")]
#[non_exhaustive]
pub struct Sampling {
    /// The one-way delay of each message: a time, or a range such as 30..40
    #[arg(long = "delay-ms", global = true, value_name = "MS", default_value = "30..40", value_parser = range)]
    pub delays: RangeInclusive<Duration>,
    /// The number of runs for each liveness property and each value of --from
    #[arg(long, global = true, default_value_t = 1000, value_parser = clap::value_parser!(u32).range(1..=10_000_000))]
    pub runs: u32,
    /// The seed of the first run; each further run adds 1
    #[arg(long, global = true, default_value_t = 0)]
    pub seed: u64,
    /// How runs begin; by default, in every way that the model allows
    #[arg(long, global = true, value_name = "BEGINNING", value_delimiter = ',')]
    pub from: Vec<Beginning>,
    /// How many actors are down; by default, the most that each property tolerates
    #[arg(long, global = true, value_name = "COUNT")]
    pub down: Option<usize>,
    /// In a failover, crash the actors just after one of their timers fires, such as a heartbeat
    #[arg(long, global = true)]
    pub at_timeout: bool,
    /// How long each run lasts, which is also the time limit for reaching a goal
    #[arg(long = "horizon-ms", global = true, value_name = "MS", default_value = "20000", value_parser = duration)]
    pub horizon: Duration,
    /// Demand that --percent of the runs reach each goal within this time
    #[arg(long = "within-ms", global = true, value_name = "MS", value_parser = duration)]
    pub within: Option<Duration>,
    /// The percentage of runs that must meet --within-ms, or else the time of the model's quantile
    #[arg(long, global = true, default_value_t = PERCENT, value_parser = percent)]
    pub percent: f64,
    #[arg(skip)]
    pub(crate) has_percent_flag: bool,
    /// Measure only this liveness property: all or part of its name; may be repeated
    #[arg(long, global = true, value_name = "NAME")]
    pub property: Vec<String>,
    /// Worker threads; by default, one for each processor
    #[arg(long, global = true, value_name = "COUNT")]
    pub threads: Option<NonZeroU16>,
    /// Stop after this time
    #[arg(long, global = true, value_name = "SECONDS")]
    pub time: Option<NonZeroU64>,
    /// Stops the sampling in place of Ctrl-C. This field is public for `quorate-actors`, and may
    /// change in any release.
    #[arg(skip)]
    #[doc(hidden)]
    pub interrupt: Option<Arc<AtomicBool>>,
}

impl Sampling {
    /// `percent`, if the user has chosen it.
    pub(crate) fn chosen_percent(&self) -> Option<f64> {
        (self.has_percent_flag || self.percent != PERCENT).then_some(self.percent)
    }

    /// Sets `percent`, which then replaces the percentage of the model's quantiles. Assigning 99 to
    /// the field does not replace it, because 99 is the field's default.
    #[must_use]
    pub fn with_percent(self, percent: f64) -> Self {
        Self {
            percent,
            has_percent_flag: true,
            ..self
        }
    }

    /// The default settings, except that each message's one-way delay is drawn from `delays`.
    pub fn with_delays(delays: RangeInclusive<Duration>) -> Self {
        let matches = Self::augment_args(Command::new("")).get_matches_from([""]);
        Self {
            delays,
            ..Self::from_arg_matches(&matches).expect("no flag is required")
        }
    }
}

fn duration(text: &str) -> Result<Duration, String> {
    let count = text
        .trim()
        .parse()
        .ok()
        .filter(|it| (0.0..=MILLISECONDS_MAX).contains(it));
    let count = count.ok_or("expected a number of milliseconds, from 0 to a day")?;
    Ok(Duration::from_micros((count * 1000.0).round() as u64))
}

fn range(text: &str) -> Result<RangeInclusive<Duration>, String> {
    let (least, most) = text.split_once("..").unwrap_or((text, text));
    Ok(duration(least)?..=duration(most.trim_start_matches('='))?)
}

fn percent(text: &str) -> Result<f64, &'static str> {
    let number = text.trim_end_matches('%').parse().ok();
    number
        .filter(|it| 0.0 < *it && *it < 100.0)
        .ok_or("expected a number above 0 and below 100")
}
