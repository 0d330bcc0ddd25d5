//! The links and anchors of the manual.

use std::fs;
use std::path::Path;

use pulldown_cmark::{Event, Options, Parser, Tag, TagEnd};
use quorate_test_support::documentation::pages;

/// The anchors that GitHub gives to the headings of a page.
fn anchors(text: &str) -> Vec<String> {
    let (mut anchors, mut heading) = (Vec::new(), String::new());
    for event in Parser::new(text) {
        match event {
            Event::Start(Tag::Heading { .. }) => heading.clear(),
            Event::Text(text) | Event::Code(text) => heading.push_str(&text),
            Event::End(TagEnd::Heading(_)) => {
                heading.retain(|c| c.is_alphanumeric() || " -_".contains(c));
                anchors.push(heading.to_lowercase().replace(' ', "-"));
            }
            _ => {}
        }
    }
    anchors
}

fn exists(page: &Path, link: &str) -> bool {
    let (file, anchor) = link.split_once('#').unwrap_or((link, ""));
    let path = match file {
        "" => page.to_owned(),
        _ => page.with_file_name(file),
    };
    let has_anchor = |text: String| anchors(&text).iter().any(|it| it == anchor);
    path.exists() && (anchor.is_empty() || fs::read_to_string(path).is_ok_and(has_anchor))
}

fn broken_links(page: &Path) -> Vec<String> {
    let text = fs::read_to_string(page).unwrap();
    let links = Parser::new_ext(&text, Options::ENABLE_TABLES).filter_map(|event| match event {
        Event::Start(Tag::Link { dest_url, .. } | Tag::Image { dest_url, .. }) => {
            Some(dest_url.into_string())
        }
        _ => None,
    });
    links
        .filter(|link| !link.contains("://") && !exists(page, link))
        .collect()
}

#[test]
fn every_link_of_the_manual_leads_to_a_file_and_a_heading() {
    let mut pages = Vec::from_iter(pages().into_iter().map(|(it, _)| (broken_links(&it), it)));
    assert!(pages.iter().any(|(_, it)| it.ends_with("tutorial.md")));
    pages.retain(|(broken, _)| !broken.is_empty());
    assert_eq!(pages, []);
}

#[test]
fn a_missing_file_and_a_missing_heading_are_broken_links() {
    let directory = tempfile::tempdir().unwrap();
    let page = directory.path().join("a.md");
    let text = "# Raft's `log`\n[1](#rafts-log) [2](a.md#raft) ![3](b.svg) [4](a.md) `[5](c.md)`";
    fs::write(&page, text).unwrap();
    assert_eq!(broken_links(&page), ["a.md#raft", "b.svg"]);
}
