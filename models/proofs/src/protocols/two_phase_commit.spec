# Two-phase commit with presumed abort (Mohan, Lindsay and Obermarck, 1986), with cooperative
# termination. Every participant takes part in every transaction.
#
# A vote or a commit counts once it is durable, so a crash changes nothing here. A coordinator that
# restarts aborts its undecided transactions.

sort transaction: T
sort participant: P, Q

relation voted_yes(transaction, participant)
# The participant aborted on its own, instead of voting Yes.
relation refused(transaction, participant)
relation coordinator_committed(transaction)
relation coordinator_aborted(transaction)
# The coordinator or a peer sent Abort to the participant.
relation abort_sent(transaction, participant)
relation committed(transaction, participant)
relation aborted(transaction, participant)

define doomed(t: transaction) = coordinator_aborted(t) or exists Q. refused(t, Q)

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
    require "The coordinator commits only if every participant voted Yes."
        voted_yes(t, P)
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
    add committed(t, p)

action abort(t: transaction, p: participant)
    require "A participant follows only an Abort that was sent to it."
        abort_sent(t, p)
    require "A participant that committed ignores Abort."
        not committed(t, p)
    add aborted(t, p)

property "Agreement: no two decisions on a transaction differ, even those of one process."
    coordinator_committed(T) or committed(T, P) implies
        not coordinator_aborted(T) and not aborted(T, Q)

property "Validity: a process commits only if every participant voted Yes."
    coordinator_committed(T) or committed(T, P) implies voted_yes(T, Q)

invariant "No participant both votes Yes and refuses."
    not (voted_yes(T, P) and refused(T, P))

invariant "A committed transaction has every vote, and the coordinator has not aborted it."
    coordinator_committed(T) implies voted_yes(T, P) and not coordinator_aborted(T)

invariant "The coordinator committed every transaction that a participant committed."
    committed(T, P) implies coordinator_committed(T)

invariant "An Abort message is correct, or its receiver has committed."
    abort_sent(T, P) implies doomed(T) or committed(T, P)

invariant "A transaction that a participant aborted cannot commit."
    aborted(T, P) implies doomed(T)
