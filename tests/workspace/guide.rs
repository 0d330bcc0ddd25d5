//! The code that the guide quotes is the code of the models.

use std::fs;

use quorate_test_support::documentation::pages;

#[test]
fn each_listing_of_the_guide_occurs_in_the_file_that_was_linked_last() {
    let mut listings = 0;
    for (page, _) in pages() {
        if !page.parent().unwrap().ends_with("guide") {
            continue;
        }
        let text = fs::read_to_string(&page).unwrap();
        for (position, fence) in text.match_indices("```rust\n") {
            let (listing, _) = text[position + fence.len()..].split_once("```").unwrap();
            let (before_end, _) = text[..position].rsplit_once(".rs)").unwrap();
            let (_, link) = before_end.rsplit_once("](").unwrap();
            let source = fs::read_to_string(page.with_file_name(format!("{link}.rs"))).unwrap();
            assert!(source.contains(listing), "{link}.rs lacks:\n{listing}");
            listings += 1;
        }
    }
    assert!(listings > 0);
}

#[test]
fn each_command_in_the_table_of_the_article_is_also_in_a_tested_block() {
    let pages = pages();
    let examples = pages.iter().flat_map(|(_, examples)| examples);
    let tested = Vec::from_iter(examples.map(|it| it.command.as_str()));
    let rows = include_str!("../../docs/guide/README.md").lines();
    let cells = rows.filter_map(|row| row.split(" | ").nth(1)?.strip_prefix("`cargo"));
    let commands = Vec::from_iter(cells.map(|it| format!("cargo{}", it.trim_end_matches('`'))));
    assert!(!commands.is_empty());
    for command in commands {
        assert!(tested.contains(&command.as_str()), "{command}");
    }
}
