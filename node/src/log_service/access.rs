//! Authorises calls by the client's certificate, and binds sessions to the client's identity.

use quorate::raft::ClientId;
use quorate::roster::Change;
use ring::digest::{SHA256, digest};

use super::extension::Call;
use super::{Operation, ViewId};
use crate::tls::{ClientRole, Principal};
use crate::transport::{Caller, Roster};

fn required_role<C, Q>(operation: &Operation<C, Q>) -> ClientRole {
    match operation {
        Operation::Read(_)
        | Operation::Status
        | Operation::Hashes
        | Operation::BeginRange { .. }
        | Operation::ContinueRange { .. }
        | Operation::ReleaseView(ViewId::Range(_)) => ClientRole::Read,
        Operation::Open { .. } | Operation::Execute { .. } => ClientRole::Write,
        Operation::TransferLeadership { .. }
        | Operation::BeginBackup { .. }
        | Operation::CopyPart { .. }
        | Operation::ReleaseView(ViewId::Backup(_)) => ClientRole::Admin,
        Operation::Versioned(never) => match *never {},
    }
}

/// Returns the caller if it may request the operation, and denies the request otherwise.
///
/// If the client is authenticated, a hash of its name replaces the client id in the operation. This
/// keeps a client from using other clients' sessions. It also keeps a client from evicting those
/// sessions by opening its own under many ids.
pub(super) fn authorise<C, Q>(caller: Caller, operation: &mut Operation<C, Q>) -> Option<Caller> {
    let caller = caller.require(required_role(operation))?;
    let id = match operation {
        Operation::Open { client } => client,
        Operation::Execute { origin, .. } => &mut origin.client,
        _ => return Some(caller),
    };
    if let Some(Principal::Client { name, .. }) = caller.principal() {
        *id = client_id(name);
    }
    Some(caller)
}

/// Like [`authorise`], but the caller may also be a node that has not been removed:
///
/// * Any such node may read the membership, and may register its own store to join.
/// * A member may also forward client operations. The member has already authorised them.
pub(super) fn authorise_call<C, Q>(
    caller: Caller,
    call: &mut Call<C, Q>,
    roster: &Roster,
) -> Option<Caller> {
    let Some(&Principal::Node(from)) = caller.principal() else {
        return match call {
            Call::Operation(operation) => authorise(caller, operation),
            Call::Overview => caller.require(ClientRole::Read),
            Call::Change(_) => caller.require(ClientRole::Admin),
        };
    };
    let why = match call {
        _ if roster.is_removed(from) => "was removed from the cluster",
        Call::Overview => return Some(caller),
        Call::Change(Change::Join { node, .. }) if *node == from => return Some(caller),
        Call::Change(_) => "lacks the role admin: use a client's certificate",
        Call::Operation(_) if roster.member(from).is_some() => return Some(caller),
        Call::Operation(_) => "is not a member",
    };
    caller.deny(format_args!("node {} {why}", from.0));
    None
}

/// Derives a client id from a client's name. The hash function must never change, because logs and
/// snapshots store these ids.
fn client_id(name: &str) -> ClientId {
    let hash = digest(&SHA256, name.as_bytes());
    ClientId(*hash.as_ref().first_chunk().expect("SHA-256 has 32 bytes"))
}
