//! Raft's clients in models: what was refused is requested again, and nothing else in its place.

use quorate::protocol::ProcessId;
use quorate::raft::{Output, Proposal, Published, Raft, Refusal, Register, Request};
use quorate_models::raft::application::{Clients, View};
use quorate_models::raft::clients;
use quorate_models::raft::parameters::Parameters;
use quorate_system::Application;

use crate::setters::RaftSetters;

type Protocol = Raft<Register, Published>;

const SERVER: ProcessId = ProcessId(0);

/// The requests that may be made to a server that leads.
fn requests(clients: &Clients, view: &View) -> Vec<Request<Register>> {
    let mut requests = Vec::new();
    Application::<Protocol>::requests(clients, view, &mut requests);
    requests.into_iter().map(|(_, request)| request).collect()
}

/// The view after both requests were made, and the first was refused after that.
fn first_refused(clients: &Clients) -> (Request<Register>, View) {
    let leads = Output::Leads { term: 1 };
    let initial = Application::<Protocol>::initial(clients);
    let mut view = Application::<Protocol>::told(clients, &initial, SERVER, &leads).expect("news");
    let mut made = Vec::new();
    for _ in 0..2 {
        let request = requests(clients, &view).remove(0);
        let submitted = Application::<Protocol>::submitted(clients, &view, SERVER, &request);
        view = submitted.expect("it is noted");
        made.push(request);
    }
    let request = made.remove(0);
    assert_eq!(requests(clients, &view), []);
    let refused = Output::Refused {
        request: request.clone(),
        why: Refusal::NotLeader { leader: None },
    };
    let told = Application::<Protocol>::told(clients, &view, SERVER, &refused);
    (request, told.expect("news"))
}

#[test]
fn a_command_that_is_refused_late_is_proposed_again_and_not_the_next_one_twice() {
    let clients = clients(&Parameters::default().with_commands(2));
    let (refused, view) = first_refused(&clients);
    let first = Proposal::Command {
        origin: None,
        command: 1,
    };
    assert_eq!(refused, Request::Propose(vec![first]));
    assert_eq!(requests(&clients, &view), [refused]);
}

#[test]
fn a_read_that_is_refused_late_is_requested_again_under_its_own_ticket() {
    let clients = clients(
        &Parameters::default()
            .with_commands(0)
            .with_proposals(1)
            .with_reads(2),
    );
    let (refused, view) = first_refused(&clients);
    assert_eq!(refused, Request::Read(vec![(0, ())]));
    assert_eq!(requests(&clients, &view), [refused]);
}
