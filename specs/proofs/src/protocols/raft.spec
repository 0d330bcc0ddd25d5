# Raft with fixed membership (Ongaro and Ousterhout, 2014). Sections refer to that paper.
#
# A term, a vote or an entry counts once it is durable, so a crash changes nothing here. A log keeps
# its compacted prefix, so installing a snapshot is ordinary replication. Pre-Vote, CheckQuorum and
# leadership transfer only decide when a server campaigns, so they need no actions.
#
# An entry is identified by its index and its term. Term 0 has no leader.

sort server: C, M, N
sort quorum of server: P, Q
sort term ordered: S, T, U, W
sort index ordered: I, J
sort value: V, X

axiom "Any two quorums intersect."
    exists N. N in P and N in Q

assumption "The membership is fixed."
assumption "Processes fail only by crashing, and a crash loses no durable record."
assumption "Messages may be lost, duplicated and reordered, but not forged or corrupted."

# The server's current term is higher than this one.
relation left(server, term)
# The server's disk has an entry with this index and term.
relation log(server, index, term)
# RequestVote: the candidate, its term, and the index and term of its last entry.
relation request(server, term, index, term)
relation candidate(server, term)
# The voter, the term and the candidate.
relation vote(server, term, server)
relation leader(server, term)
# The leader of the first term has an entry with this index and term, perhaps only in memory.
relation leader_log(term, index, term)
# The value of the entry with this index and term.
relation entry(index, term, value)
# The server confirmed to the leader of the term that it stores the entry with this index and term.
relation acknowledged(server, term, index, term)
# The leader of the term advanced its commit index to this index.
relation commit_index(term, index)

define elected(t: term) = exists C. leader(C, t)

# The entry at index `i` with term `u` was committed in term `t` or earlier.
define committed(t: term, i: index, u: term) =
    exists S, J. commit_index(S, J) and S <= t and i <= J and leader_log(S, i, u)

# Elections (5.1, 5.2, 5.4.1)

action advance_term(n: server, t: term)
    add left(n, T) if T < t

action campaign(c: server, t: term, i: index, u: term)
    require "A candidate reports an entry of its own log, or an empty log."
        log(c, i, u) or i = 0 and u = 0
    require "A candidate's term is higher than the term of its last entry."
        u < t
    require "A server campaigns only once in a term."
        not candidate(c, t)
    add candidate(c, t)
    add request(c, t, i, u)

action grant_vote(n: server, t: term, c: server, i: index, u: term)
    require "A server votes only for a candidate that requested votes in the term."
        request(c, t, i, u)
    require "A server votes for only one candidate in a term."
        vote(n, t, C) implies C = c
    require "A server votes only for a candidate whose log is at least as up to date as its own."
        log(n, I, U) implies U < u or U = u and I <= i
    add vote(n, t, c)
    add left(n, T) if T < t

# The leader begins with the log that it reported as a candidate.
action become_leader(c: server, t: term, i: index, u: term, q: quorum)
    require "Only a candidate becomes leader."
        request(c, t, i, u)
    require "A server becomes leader only once in a term."
        not leader(c, t)
    require "A leader needs the votes of a quorum in its term."
        N in q implies vote(N, t, c)
    add leader(c, t)
    add leader_log(t, I, U) if I <= i and leader_log(u, I, U)

# Replication (5.3)

action append(n: server, t: term, i: index, v: value)
    require "Only the leader of a term creates entries of that term."
        leader(n, t)
    require "A leader creates entries only at the end of its log."
        leader_log(t, I, U) implies I < i
    add leader_log(t, i, t)
    add entry(i, t, v)

# A follower, or the leader itself, writes the leader's log up to index `i` to its disk.
action store(n: server, t: term, i: index, u: term)
    require "A server stores only entries of its leader's log."
        leader_log(t, i, u)
    require "A server rejects entries from the leader of an earlier term."
        not left(n, t)
    require "A server never truncates its log for entries that it already has."
        not log(n, i, u)
    remove log(n, I, U)
    add log(n, I, U) if I <= i and leader_log(t, I, U)
    add left(n, T) if T < t

action acknowledge(n: server, t: term, i: index, u: term)
    require "A server acknowledges only entries of its leader's log."
        leader_log(t, i, u)
    require "A server acknowledges only entries that are on its disk."
        log(n, i, u)
    require "A server acknowledges nothing to the leader of an earlier term."
        not left(n, t)
    add acknowledged(n, t, I, U) if I <= i and leader_log(t, I, U)
    add left(n, T) if T < t

# Commitment (5.3, 5.4.2)

action commit(t: term, i: index, u: term, q: quorum)
    require "A leader commits only entries that a quorum acknowledged in its term."
        N in q implies acknowledged(N, t, i, u)
    require "A leader counts replicas only for entries of its own term (Figure 8)."
        u = t
    add commit_index(t, i)

# This action changes nothing. It connects the properties to the entries that servers apply.
action apply(t: term, i: index, u: term)
    require "A server applies only committed entries."
        committed(t, i, u)

# The properties of Figure 3

property "Election Safety: each term has at most one leader."
    leader(C, T) and leader(N, T) implies C = N

property "Log Matching: logs that share an entry have the same entries and values up to it."
    log(N, I, U) and log(M, I, U) and J <= I and log(N, J, W) implies
        log(M, J, W) and
        (log(M, J, S) and entry(J, W, V) and entry(J, S, X) implies S = W and V = X)

property "Leader Completeness: a committed entry is in the log of every later leader."
    committed(T, I, U) and leader(N, S) and T <= S implies leader_log(S, I, U)

property "State Machine Safety: only one entry, with one value, is committed at each index."
    committed(T, I, U) and committed(S, I, W) implies
        U = W and (entry(I, U, V) and entry(I, W, X) implies V = X)

# The inductive invariant

invariant "A server votes for at most one candidate in a term."
    vote(N, T, C) and vote(N, T, M) implies C = M

invariant "A voter has left all earlier terms."
    vote(N, T, C) and S < T implies left(N, S)

invariant "Each term has at most one leader."
    leader(C, T) and leader(N, T) implies C = N

invariant "A leader has a term above 0, and the votes of a quorum."
    elected(T) implies 0 < T and
        exists Q. forall C, N. leader(C, T) and N in Q implies vote(N, T, C)

invariant "A request reports an empty log, or an entry that an earlier leader created."
    request(C, T, I, U) implies U < T and (leader_log(U, I, U) or I = 0 and U = 0)

invariant "Only candidates request and receive votes."
    request(C, T, I, U) or vote(N, T, C) implies candidate(C, T)

invariant "A candidate sends only one request in a term."
    request(C, T, I, U) and request(C, T, J, W) implies I = J and U = W

invariant "A leader's entries were created by that leader or an earlier one."
    leader_log(T, I, U) implies elected(T) and U <= T and leader_log(U, I, U)

invariant "Terms never decrease along a leader's log."
    leader_log(T, I, U) and leader_log(T, J, W) and I <= J implies U <= W

invariant "Up to each entry, a leader's log equals the log of that entry's creator."
    leader_log(T, I, U) and J <= I implies (leader_log(T, J, W) iff leader_log(U, J, W))

invariant "Up to each entry, a server's log equals the log of that entry's creator."
    log(N, I, U) and J <= I implies (log(N, J, W) iff leader_log(U, J, W))

invariant "An entry with a value is in its creator's log, and has no other value."
    entry(I, U, V) implies leader_log(U, I, U) and (entry(I, U, X) implies V = X)

invariant "An acknowledged entry is in the leader's log, and its server has left all earlier terms."
    acknowledged(N, T, I, U) implies leader_log(T, I, U) and (S < T implies left(N, S))

invariant "A quorum acknowledged the entry at every commit index."
    commit_index(T, I) implies exists Q. forall N. N in Q implies acknowledged(N, T, I, T)

# The leader of `t` can never commit its entry at index `i`, because every quorum has a server that
# left the term without acknowledging the entry.
define abandoned(t: term, i: index) =
    forall Q. exists M. M in Q and left(M, t) and not acknowledged(M, t, i, t)

invariant "A server keeps an entry that it acknowledged to its creator, unless it is abandoned."
    acknowledged(N, T, I, T) implies log(N, I, T) or abandoned(T, I)

invariant "That server later votes only for candidates that have the entry, unless it is abandoned."
    acknowledged(N, T, I, T) and T < S and vote(N, S, C) and request(C, S, J, U) implies
        I <= J and leader_log(U, I, T) or abandoned(T, I)

invariant "A leader has every entry of an earlier term that is not abandoned."
    leader(N, S) and T < S implies leader_log(S, I, T) or abandoned(T, I)
