# Single-decree Paxos (Lamport, 2001), with separate quorums for its two phases (Howard, Malkhi and
# Spiegelman, 2016). The encoding follows the method of Padon, Losa, Sagiv and Shoham (2017).
#
# A promise or a vote counts once it is durable, so a crash changes nothing here. Ballot 0 stands
# for "no ballot".

sort acceptor: A
sort phase_1_quorum of acceptor: P
sort phase_2_quorum of acceptor: Q
sort ballot ordered: B, C
sort value: V, W

axiom "Every phase 1 quorum intersects every phase 2 quorum."
    exists A. A in P and A in Q

assumption "The acceptors and their quorums are fixed."
assumption "No two proposers use the same ballot."
assumption "Processes fail only by crashing, and a crash loses no durable record."
assumption "Messages may be lost, duplicated and reordered, but not forged or corrupted."

# A client asked for the value.
relation requested(value)
# The acceptor has promised a higher ballot than this one.
relation left(acceptor, ballot)
# The proposer of the ballot sent Accept with the value.
relation proposal(ballot, value)
relation vote(acceptor, ballot, value)
relation learned(value)

action request(v: value)
    add requested(v)

# Phase 1b
action promise(a: acceptor, b: ballot)
    add left(a, B) if B < b

# Phase 2a. `c` is the highest ballot below `b` in which a member of `p` voted, or 0.
action propose(b: ballot, v: value, p: phase_1_quorum, c: ballot)
    require "Ballots begin above 0."
        0 < b
    require "A ballot proposes only one value."
        proposal(b, V) implies V = v
    require "A proposer needs the promises of a phase 1 quorum."
        A in p and B < b implies left(A, B)
    require "A proposer considers the highest vote in its quorum."
        A in p and vote(A, B, V) and B < b implies B <= c
    require "A proposer adopts the value of the highest vote, or else a client's value."
        c = 0 and requested(v) or c < b and exists A. A in p and vote(A, c, v)
    add proposal(b, v)

# Phase 2b
action accept(a: acceptor, b: ballot, v: value)
    require "An acceptor votes only for a ballot's proposal."
        proposal(b, v)
    require "An acceptor never votes below its promise."
        not left(a, b)
    add vote(a, b, v)
    add left(a, B) if B < b

action learn(v: value, b: ballot, q: phase_2_quorum)
    require "A value is learned only if a phase 2 quorum voted for it in one ballot."
        A in q implies vote(A, b, v)
    add learned(v)

define chosen(v: value) = exists B, Q. forall A. A in Q implies vote(A, B, v)

property "At most one value is chosen (P2)."
    chosen(V) and chosen(W) implies V = W

property "Agreement: at most one value is learned."
    learned(V) and learned(W) implies V = W

property "Validity: only a requested value is learned."
    learned(V) implies requested(V)

invariant "Each ballot has at most one proposal."
    proposal(B, V) and proposal(B, W) implies V = W

invariant "Every proposal has a ballot above 0 and a requested value."
    proposal(B, V) implies 0 < B and requested(V)

invariant "Every vote is for a proposal."
    vote(A, B, V) implies proposal(B, V)

invariant "Every learned value is chosen."
    learned(V) implies chosen(V)

invariant "If a higher ballot proposes another value, no quorum can choose this one in the ballot."
    proposal(C, W) and B < C and V != W implies
        exists A. A in Q and left(A, B) and not vote(A, B, V)
