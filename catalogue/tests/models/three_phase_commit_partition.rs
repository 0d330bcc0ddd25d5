//! What a person sees when the network parts under three-phase commit: the run, who suspects whom, and the picture.

use quorate::three_phase_commit::{Published, Rules};
use quorate_checker::Settings;
use quorate_models::three_phase_commit::mutants::MutatedThreePhaseCommit;
use quorate_models::three_phase_commit::parameters::INSTANCES;
use quorate_models::three_phase_commit::properties::AGREEMENT_PARTED;
use quorate_models::three_phase_commit::{Model, model, protocol};
use quorate_system::explore;
use quorate_system::mutant::Mutated;
use quorate_test_support::Text;
use stateright::{Model as _, Path};

type TheModel = Model<MutatedThreePhaseCommit>;

/// The shortest run in which the processes on the two sides of a cut decide differently, told line by line.
const TOLD: &str = include_str!("golden/three_phase_commit_partition.txt");
/// Its picture, which docs/guide/three-phase-commit.md shows.
const PICTURE: &str = include_str!("../../../docs/guide/partition.svg");

#[test]
fn the_shortest_run_to_two_outcomes_reads_as_it_always_did_and_its_picture_has_the_cut() {
    let parameters = INSTANCES.parameters("partition");
    let protocol = Mutated::of(protocol(&parameters, &Published as &dyn Rules));
    let claimed = model(&parameters, protocol);
    let system: &TheModel = &claimed.model;
    let options = Settings {
        stop_at: Some(AGREEMENT_PARTED),
        ..Settings::default()
    };
    let exploration = explore(system, &claimed.properties, &claimed.fairness, &options);
    let verdict = exploration
        .verdict(AGREEMENT_PARTED)
        .expect("it is claimed");
    let run = verdict
        .counterexample()
        .expect("it fails under a partition");
    let told = system.describe_run(run).narrated().join("\n") + "\n";
    let actions = run.steps.iter().map(|(action, _)| action);
    let path = Path::from_actions(system, run.initial.clone(), actions);
    let picture = system.as_svg(path.expect("a run of the model"));
    let picture = picture.expect("a system draws its runs") + "\n";
    for (file, new, old) in [
        (
            "catalogue/tests/models/golden/three_phase_commit_partition.txt",
            &told,
            TOLD,
        ),
        ("docs/guide/partition.svg", &picture, PICTURE),
    ] {
        if std::env::var_os("UPDATE_GOLDEN").is_some() {
            std::fs::write(format!("../{file}"), new).expect("the file can be written");
        } else {
            assert_eq!(
                new, old,
                "{file}: run with UPDATE_GOLDEN=1 if this is as it should be"
            );
        }
    }

    format!("{:?}", run.last()).assert_contains_all(&["suspects", "partition: 0 | 1, 2"]);
    picture.assert_contains("partition: coordinator | 1, 2");
}
