//! Decides what a sample measures, and names each declaration that it leaves out.

use std::time::Duration;

use itertools::Itertools;
use quorate_engine::check::ErasedCheck;

use super::choices::Choices;
use super::sampler::Collector;
use crate::cli::interrupt;
use crate::cli::properties::named_by;
use crate::reports::actors::ActorView;
use crate::reports::samples::{Observation, SampleReport, Sampling};
use crate::reports::summaries::UsageError;
use crate::search::Settings;
use crate::search::actors::{Beginning, Sampled, Target};
use crate::search::monitor::Monitor;

pub fn sample(
    mut check: ErasedCheck,
    choices: &Choices,
    settings: &Sampling,
) -> Result<SampleReport, UsageError> {
    choices.deselect(&mut check);
    sample_selected(&check, choices, settings).map_err(UsageError)
}

fn sample_selected(
    check: &ErasedCheck,
    choices: &Choices,
    settings: &Sampling,
) -> Result<SampleReport, String> {
    let (limits, model) = (
        &limits(choices, settings),
        check.phases().expect("the model has phases"),
    );
    let names = check.names(limits);
    let sampler = &Sampled::new(model, &names, &check.scopes);
    sampler.refusal().map_or(Ok(()), Err)?;
    if settings.delays.is_empty() || settings.runs == 0 || settings.horizon.is_zero() {
        return Err("the delays must go from the least to the longest, and the runs and the horizon must be positive".to_owned());
    }
    if !(0.0 < settings.percent && settings.percent < 100.0) {
        return Err(format!("no sample can confirm {}%", settings.percent));
    }
    if check.is_timed_from_start() && settings.from.contains(&Beginning::Faults) {
        return Err("a model that is timed from its start has no walk with faults".to_owned());
    }
    if check.has_ages() && settings.from.contains(&Beginning::Faults) {
        return Err(
            "a sample cannot begin with faults if some timers are never early or never late"
                .to_owned(),
        );
    }
    let (mut targets, mut report) = (sampler.targets(), empty_report(check, sampler, settings));
    let selected = select(&targets, &names, settings)?;
    for index in &selected {
        report
            .unchecked
            .extend(narrow(&mut targets[*index], settings)?);
    }
    let has_own_runs =
        |at: usize| targets[at].has_client || targets[at].downs.iter().any(|it| !it.is_empty());
    if (0..targets.len()).any(|at| !selected.contains(&at) && has_own_runs(at)) {
        (report.unchecked)
            .push("safety with the clients and crashes of unmeasured properties".to_owned());
    }
    let unused = unused(selected.iter().map(|it| &targets[*it]).collect(), settings);
    let skipped = [
        choices.deselected.clone(),
        choices.unused(check, None, limits),
        unused,
    ]
    .concat();
    report.unchecked = (report
        .unchecked
        .into_iter()
        .chain(skipped.into_iter().map_into())
        .unique())
    .collect();
    let view = ActorView::of(check, &choices.actor_names, &choices.views);
    report.recording.names = view.expect("the model has actors").names().to_vec();
    let collector = Collector {
        check,
        sampler,
        settings,
        targets,
        monitor: Monitor::start(limits),
        report,
        timers: Default::default(),
    };
    let mut report = collector.collect(selected);
    report.stray_messages = choices.stray_messages(check);
    sampler.refusal().map_or(Ok(report), Err)
}

fn limits<'a>(choices: &Choices, settings: &'a Sampling) -> Settings<'a> {
    let mut limits = Settings {
        interrupt: Some(settings.interrupt.as_deref().unwrap_or(&interrupt::FLAG)),
        time_max: settings.time.map(|it| Duration::from_secs(it.get())),
        ..Settings::default()
    };
    limits.threads = (settings.threads).map_or(limits.threads, |it| it.get().into());
    choices.applied_to(&limits)
}

fn empty_report(check: &ErasedCheck, sampler: &Sampled, settings: &Sampling) -> SampleReport {
    let observations = sampler.properties.iter().map(|it| Observation {
        property: it.name,
        is_witness: it.condition.witness_is_example(),
        expected: it.expected,
        seed: None,
        counterexample: None,
        reason: Vec::new(),
    });
    let liveness = (check.claimed.properties.iter()).filter(|it| it.condition.is_liveness());
    SampleReport {
        runs: settings.runs,
        seed: settings.seed,
        delay_milliseconds: [settings.delays.start(), settings.delays.end()]
            .map(|it| it.as_nanos() as f64 / 1e6),
        horizon: Some(settings.horizon),
        observations: observations.collect(),
        disks: check.phases().and_then(|it| it.assumed_disks()),
        broken_links: (check.phases()).map_or_else(Vec::new, |it| it.broken_links_in_words()),
        unmeasured: liveness.map(|it| it.name).collect(),
        ..SampleReport::default()
    }
}

/// Returns the indices in `targets` of the liveness properties to measure, among `names`.
fn select(targets: &[Target], names: &[&str], settings: &Sampling) -> Result<Vec<usize>, String> {
    let known = targets.iter().filter(|it| names.contains(&it.name));
    let titled = Vec::from_iter(known.clone().map(|it| (it.name, it.name)));
    let mut wanted = Vec::from_iter(
        known
            .filter(|it| it.expected && settings.property.is_empty())
            .map(|it| it.name),
    );
    for text in &settings.property {
        let all = titled.iter().map(|it| it.0).collect_vec();
        let unknown = || format!("no liveness property is named {text:?}; the model has {all:?}");
        wanted.extend(named_by(text, &titled).ok_or_else(unknown)?);
    }
    Ok(targets
        .iter()
        .positions(|it| wanted.contains(&it.name))
        .collect())
}

/// Applies `settings` to a property's demands, and keeps only the sets of crashed actors that have
/// the chosen size, by default the largest. Returns what the sample therefore leaves out.
fn narrow(target: &mut Target, settings: &Sampling) -> Result<Vec<String>, String> {
    let Target {
        name,
        downs,
        quantiles,
        ..
    } = target;
    let mut skipped = Vec::from_iter(
        target
            .skips_deadline
            .then(|| "deadlines that apply only without delays".to_owned()),
    );
    skipped.extend((!target.expected).then(|| format!("that “{name}” fails")));
    if target.tolerates_nobody {
        return Err(format!("{name:?} tolerates crashes, but names no actor"));
    }
    let is_replaced = |it: &(f64, _)| {
        settings.within.is_some() || settings.chosen_percent().is_some_and(|own| own < it.0)
    };
    if quantiles.iter().any(is_replaced) {
        skipped.push(format!(
            "the quantile of “{name}”, which --within-ms or --percent replaces"
        ));
    }
    if let Some(within) = settings.within {
        *quantiles = vec![(settings.percent, within)];
    }
    (quantiles.iter_mut()).for_each(|it| it.0 = settings.chosen_percent().unwrap_or(it.0));
    if quantiles.iter().any(|it| it.1 > settings.horizon) {
        return Err(format!(
            "the time demanded of {name:?} exceeds the horizon: raise --horizon-ms"
        ));
    }
    let count = settings
        .down
        .or(downs.iter().map(Vec::len).max())
        .unwrap_or(0);
    let others = downs.extract_if(.., |it| it.len() != count);
    let others = others.map(|it| it.len()).sorted().dedup().join(" or ");
    skipped.extend((!others.is_empty()).then(|| format!("runs with --down {others}")));
    match downs.is_empty() {
        true => Err(format!(
            "{name:?} tolerates no set of {count} actors that are down"
        )),
        false => Ok(skipped),
    }
}

/// The flags that apply to none of the `measured` properties.
fn unused(measured: Vec<&Target>, settings: &Sampling) -> Vec<&'static str> {
    let crashes = measured.iter().any(|it| !it.downs[0].is_empty());
    let wants_failover = settings.from.contains(&Beginning::Failover);
    let fails_over = crashes && (wants_failover || settings.from.is_empty());
    let has_demand = measured.iter().any(|it| !it.quantiles.is_empty());
    let all = [
        (
            "--within-ms, because no goal is measured",
            settings.within.is_some() && !has_demand,
        ),
        (
            "--percent, because no time is demanded of it",
            settings.chosen_percent().is_some() && !has_demand,
        ),
        (
            "--down, because no goal is measured",
            settings.down > Some(0) && !crashes,
        ),
        (
            "failovers, because no actor crashes",
            (wants_failover || settings.from.contains(&Beginning::Crashes)) && !crashes,
        ),
        (
            "delays beyond the horizon",
            *settings.delays.end() > settings.horizon,
        ),
        (
            "--at-timeout, because no run has a failover",
            settings.at_timeout && !fails_over,
        ),
    ];
    all.iter().filter(|it| it.1).map(|it| it.0).collect()
}
