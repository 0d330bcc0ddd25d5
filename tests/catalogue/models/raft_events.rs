//! That each event of Raft happens somewhere.

use quorate_checker::entry::{Subject, no_flags};
use quorate_models::catalogue;
use quorate_models::raft::events::events;
use quorate_models::raft::mutants::MutatedRaft;

#[test]
fn each_event_happens_in_an_instance_that_is_checked_by_default() {
    let raft = catalogue::model("raft").unwrap();
    let headline = raft.open(Subject::Instance("four-terms"), &no_flags(raft));
    let (in_headline, known) = (headline.unwrap().exhibit.claims(), raft.instances());
    for event in events::<MutatedRaft>() {
        let name = event.property.name;
        let mut is_checked = in_headline.iter().any(|claim| claim.name == name);
        for instance in event.instances {
            let instance = known.iter().find(|known| known.instance == *instance);
            is_checked |= instance.expect(name).by_default;
        }
        assert!(is_checked, "{name}");
    }
}
