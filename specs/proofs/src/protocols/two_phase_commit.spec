# Two-phase commit with presumed abort (Mohan, Lindsay and Obermarck, 1986), with cooperative
# termination. Each transaction has its own participants, which are any subset of the sort.
#
# A vote or a commit counts once it is durable, so a crash changes nothing here. A coordinator that
# restarts aborts its undecided transactions.

sort transaction: T
sort participant: P, Q

assumption "There is one coordinator, and it never reuses a transaction id."
assumption "The application's commit request names every participant of the transaction."
assumption "The application never both abandons a transaction and requests its commit."
assumption "Processes fail only by crashing, and a crash loses no durable record."
assumption "Messages may be lost, duplicated and reordered, but not forged or corrupted."

relation takes_part(transaction, participant)
relation commit_requested(transaction)
# The application promised that it will never request a commit.
relation abandoned(transaction)
relation voted_yes(transaction, participant)
# The participant aborted on its own, instead of voting Yes.
relation refused(transaction, participant)
relation coordinator_committed(transaction)
relation coordinator_aborted(transaction)
# The coordinator or a peer sent Abort to the participant.
relation abort_sent(transaction, participant)
relation committed(transaction, participant)
relation aborted(transaction, participant)

define doomed(t: transaction) =
    abandoned(t) or coordinator_aborted(t) or exists Q. takes_part(t, Q) and refused(t, Q)

# The application

action enlist(t: transaction, p: participant)
    require "The participants of a transaction are fixed once its commit is requested."
        not commit_requested(t)
    add takes_part(t, p)

action request_commit(t: transaction)
    require "The application never requests the commit of an abandoned transaction."
        not abandoned(t)
    add commit_requested(t)

action abandon(t: transaction)
    require "The application never abandons a transaction whose commit it requested."
        not commit_requested(t)
    add abandoned(t)

# Unlike `refuse`, this needs no record, so it does not prevent a later Yes vote.
action abort_abandoned(t: transaction, p: participant)
    require "A participant drops its work without a record only if the transaction is abandoned."
        abandoned(t)
    add aborted(t, p)

# Phase 1

action vote_yes(t: transaction, p: participant)
    require "A participant that aborted on its own never votes Yes."
        not refused(t, p)
    add voted_yes(t, p)

action refuse(t: transaction, p: participant)
    require "A participant that voted Yes never aborts on its own."
        not voted_yes(t, p)
    add refused(t, p)
    add aborted(t, p)

# The decision

action decide_commit(t: transaction)
    require "The coordinator commits only at the application's request."
        commit_requested(t)
    require "The coordinator commits only if every participant voted Yes."
        takes_part(t, P) implies voted_yes(t, P)
    require "The coordinator never commits a transaction that it aborted."
        not coordinator_aborted(t)
    add coordinator_committed(t)

action decide_abort(t: transaction)
    require "The coordinator never aborts a transaction that it committed."
        not coordinator_committed(t)
    add coordinator_aborted(t)

# Phase 2

# A process that has forgotten a committed transaction answers a late inquiry with Abort. This is
# safe only because the participant that inquired has committed in the meantime.
action send_abort(t: transaction, p: participant)
    require "Abort is sent only if the transaction cannot commit, or its receiver has committed."
        doomed(t) or committed(t, p)
    add abort_sent(t, p)

action commit(t: transaction, p: participant)
    require "A participant commits only after the coordinator."
        coordinator_committed(t)
    require "A participant commits only a transaction in which it takes part."
        takes_part(t, p)
    add committed(t, p)

action abort(t: transaction, p: participant)
    require "A participant follows only an Abort that was sent to it."
        abort_sent(t, p)
    require "A participant that committed ignores Abort."
        not committed(t, p)
    add aborted(t, p)

define is_committed(t: transaction) = coordinator_committed(t) or exists P. committed(t, P)

property "Agreement: no two decisions of a transaction's coordinator and participants differ."
    is_committed(T) implies
        not coordinator_aborted(T) and (takes_part(T, Q) implies not aborted(T, Q))

property "Validity: a process commits only if every participant voted Yes."
    is_committed(T) and takes_part(T, Q) implies voted_yes(T, Q)

property "A transaction commits only at its own participants."
    committed(T, P) implies takes_part(T, P)

property "An abandoned transaction never commits."
    abandoned(T) implies not is_committed(T)

invariant "No transaction has both a commit request and a promise that none will come."
    not (commit_requested(T) and abandoned(T))

invariant "No participant both votes Yes and refuses."
    not (voted_yes(T, P) and refused(T, P))

invariant "A committed transaction was requested, has every vote, and was not aborted."
    coordinator_committed(T) implies
        commit_requested(T) and (takes_part(T, P) implies voted_yes(T, P)) and
        not coordinator_aborted(T)

invariant "A participant that committed takes part, and the coordinator committed too."
    committed(T, P) implies takes_part(T, P) and coordinator_committed(T)

invariant "An Abort message is correct, or its receiver has committed."
    abort_sent(T, P) implies doomed(T) or committed(T, P)

invariant "A participant aborts only on its own, or if the transaction cannot commit."
    aborted(T, P) implies refused(T, P) or doomed(T)
