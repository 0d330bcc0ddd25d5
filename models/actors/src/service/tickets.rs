//! A ticket names a request, and tells which client has sent it.

use quorate::replicated_log::{ClientId, Ticket};

/// Client 2 has the tickets 200 to 299, then 1200 to 1299, and so on.
const TICKETS_PER_CLIENT: Ticket = 100;
const TICKETS_PER_SERIES: Ticket = 1000;

/// The ticket with which a client has opened its first session.
pub fn first_ticket(client: u8) -> Ticket {
    Ticket::from(client) * TICKETS_PER_CLIENT
}

/// The number of the client that owns a ticket.
pub fn owner(ticket: Ticket) -> u8 {
    (ticket % TICKETS_PER_SERIES / TICKETS_PER_CLIENT) as u8
}

/// Each session has a new identity, which is derived from the ticket that opens it.
pub fn identity(ticket: Ticket) -> ClientId {
    let mut bytes = [0; 16];
    bytes[0] = owner(ticket);
    bytes[1] = (ticket % TICKETS_PER_CLIENT) as u8;
    bytes[2..10].copy_from_slice(&(ticket / TICKETS_PER_SERIES).to_le_bytes());
    ClientId(bytes)
}

/// The ticket of the same client's next request.
pub fn next_ticket(ticket: Ticket) -> Ticket {
    let next = ticket + 1;
    if next.is_multiple_of(TICKETS_PER_CLIENT) {
        next + TICKETS_PER_SERIES - TICKETS_PER_CLIENT
    } else {
        next
    }
}
