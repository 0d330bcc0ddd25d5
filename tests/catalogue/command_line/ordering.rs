//! Tests the order of parameters and instances in `--help`, in `list` and in the Explorer's API.

use quorate_checker::entry::Purpose;
use quorate_models::catalogue::MODELS;

use super::models;
use super::serving::Explorer;

fn printed(arguments: &[&str]) -> String {
    String::from_utf8(models(arguments).stdout).unwrap()
}

/// The first word of each line of a section.
fn section<'a>(text: &'a str, heading: &str) -> Vec<&'a str> {
    let lines = text.lines().skip_while(|line| *line != heading).skip(1);
    let lines = lines.take_while(|line| !line.is_empty());
    lines.flat_map(|it| it.split_whitespace().next()).collect()
}

#[test]
fn every_model_with_its_own_flags_has_five_main_parameters_and_a_group_for_each_other_one() {
    // The four main protocols come first, and have the flags and groups of `cargo actors check`.
    for model in &MODELS[4..] {
        let (name, groups) = (model.name(), model.presentation().parameter_groups);
        let command = model.flags(Purpose::Check, clap::Command::new(name));
        let flags: Vec<&str> = command
            .get_arguments()
            .flat_map(|it| it.get_long())
            .collect();
        let main = groups[0].1.split(' ').filter(|flag| flags.contains(flag));
        assert_eq!(main.count(), 5, "{name}");
        for flag in flags {
            let mut grouped = groups.iter().flat_map(|(_, flags)| flags.split(' '));
            assert!(grouped.any(|it| it == flag), "{name} --{flag} has no group");
        }
    }
}

#[test]
fn help_shows_the_headline_instances_and_the_main_parameters_first() {
    let help = printed(&["check", "3pc", "-h"]);
    assert_eq!(
        section(&help, "Main parameters:"),
        [
            "--participants",
            "--transactions",
            "--on-failure",
            "--crashes",
            "--partition"
        ]
    );
    let parts = [
        "Headline instances: default, three, partition",
        "Main parameters:",
        "Faults:",
        "--time ",
    ];
    assert!(
        parts.map(|it| help.find(it).expect(it)).is_sorted(),
        "{help}"
    );
    let (introduction, _) = help.split_once("Options:").unwrap();
    assert!(introduction.lines().all(|line| line.len() <= 80));
}

#[test]
fn list_and_the_api_begin_with_the_headline_instances_of_each_model() {
    let explorer = Explorer::start("2pc");
    let all = explorer.json("GET /api/models");
    for (place, model) in MODELS.iter().enumerate() {
        let expected = model.presentation().headline_instances;
        assert!(!expected.is_empty(), "{}", model.name());
        assert_eq!(
            all[place]["sections"]["headline"],
            serde_json::json!(expected)
        );
    }
    let paxos = explorer.json("GET /api/models?model=paxos");
    assert_eq!(paxos, serde_json::json!([all[1]]));
    let list = printed(&["list", "paxos"]);
    let heading = "Headline instances (* is checked only on request):";
    assert_eq!(list.lines().nth(2), Some(heading));
    let names = section(&list, heading).into_iter();
    assert_eq!(
        serde_json::json!(Vec::from_iter(names.map(|it| it.trim_end_matches('*')))),
        paxos[0]["sections"]["headline"]
    );
}
