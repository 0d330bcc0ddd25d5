-------------------------- MODULE QuorumRegisters --------------------------
(***************************************************************************)
(* A register at quorums of replicas, and the networks and disks that it   *)
(* stands on.                                                              *)
(*                                                                         *)
(* Attiya, Bar-Noy, Dolev: Sharing Memory Robustly in Message-Passing      *)
(* Systems, 1995, has one writer; Lynch, Shvartsman: Robust Emulation of   *)
(* Shared Memory Using Dynamic Quorum-Acknowledged Broadcasts, 1997, has   *)
(* many, and the names of the phases.  What many systems leave out are     *)
(* constants here: the query phase of a write, and the propagation phase   *)
(* of a read.                                                              *)
(*                                                                         *)
(* The client history is a variable, so TLC checks linearizability by its  *)
(* definition. The model uses Quorate's history checker instead.           *)
(***************************************************************************)
EXTENDS Integers, Sequences, FiniteSets

CONSTANTS
  Replicas,      \* The processes with a replica, numbered from 0,
  Coordinators,  \* and behind them those without.  All coordinate operations.
  ReadQuorum,    \* How many replicas a query phase waits for.
  WriteQuorum,   \* How many replicas a propagation phase waits for.
  Clock,         \* Whether a write takes its tag from its coordinator's clock,
                 \* and has no query phase.
  Background,    \* Whether a read returns before others store what it returns.
  Writers,       \* The processes whose client writes once, first.
  Readers,       \* The processes whose client reads, then.
  ReadsMax,      \* How often.
  Duplicates,    \* Whether receiving a message leaves it where it is, to be
                 \* received again.
  Buffered,      \* Whether records become durable in steps of their own.
  PendingMax,    \* With so many pending records, a process takes no input.
  CrashesMax,    \* How many crashes there may be.
  DownMax,       \* How many processes may be down at once.
  Recovery,      \* Whether a process that is down may come up again.
  DropsMax       \* How many messages may be lost for ever.

Processes == Replicas \union Coordinators
Clients == Writers \union Readers

ASSUME
  LET R == Cardinality(Replicas)
      C == Cardinality(Coordinators)
  IN  /\ Replicas = 0..(R - 1) /\ Coordinators = R..(R + C - 1)
      /\ {ReadQuorum, WriteQuorum} \subseteq 1..R
      /\ Clients \subseteq Processes
      /\ {Clock, Background, Duplicates, Buffered, Recovery} \subseteq BOOLEAN
      /\ PendingMax \in Nat \ {0}
      /\ {ReadsMax, CrashesMax, DownMax, DropsMax} \subseteq Nat

-----------------------------------------------------------------------------
(***************************************************************************)
(* A version is a value with its tag.  Tags are ordered by number, then by *)
(* writer, then by the number of the writer's operation, which is the      *)
(* ticket of the request.                                                  *)
(***************************************************************************)
NoVersion == [num |-> 0, writer |-> 0, ticket |-> 0, val |-> 0]

Later(v, w) ==
  \/ v.num > w.num
  \/ v.num = w.num /\ v.writer > w.writer
  \/ v.num = w.num /\ v.writer = w.writer /\ v.ticket > w.ticket

Max(m, n) == IF m > n THEN m ELSE n

Tagged(p, ticket, above, val) ==
  [num |-> above + 1, writer |-> p, ticket |-> ticket, val |-> val]

(***************************************************************************)
(* Each writer has a value of its own.  A register holds 0 at first.       *)
(***************************************************************************)
ValueOf(p) == Cardinality({q \in Writers : q <= p})

(***************************************************************************)
(* What a coordinator knows of its client's operation.                     *)
(*                                                                         *)
(* idle       There is none.                                               *)
(* tag        The query phase of a write: num is the highest number so     *)
(*            far.                                                         *)
(* version    The query phase of a read: latest is the latest version so   *)
(*            far, and holders are those that have answered with it.       *)
(* propagate  The propagation phase: a write quorum is to hold latest.     *)
(***************************************************************************)
Idle == [phase |-> "idle", ticket |-> 0, val |-> 0, num |-> 0,
         latest |-> NoVersion, answered |-> {}, holders |-> {},
         reads |-> FALSE]

-----------------------------------------------------------------------------
VARIABLES
  up,          \* The processes that are up.
  store,       \* store[p]: the latest version that p has stored.
  op,          \* op[p]: the operation that p coordinates.
  disk,        \* disk[p]: the version on p's disk.
  pending,     \* pending[p]: the versions that p has written and that are not
               \* durable, oldest first, each with what waits to be said.
  messages,    \* The messages in flight; no two of them are the same.
  history,     \* What clients have observed; see Invoke.
  crashes,     \* How many crashes there were.
  drops        \* How many messages were lost for ever.

diskVariables == <<disk, pending>>
faults == <<crashes, drops>>
vars == <<up, store, op, diskVariables, messages, history, faults>>

-----------------------------------------------------------------------------
(***************************************************************************)
(* The history.  Moments are counted as few as the order allows: a new one *)
(* begins when an operation is invoked after another has returned in the   *)
(* present one.  One operation precedes another if it returned at an       *)
(* earlier moment than the other was invoked.                              *)
(***************************************************************************)
Never == -1

Invoke(h, p, writes) ==
  LET now == IF h.closed THEN h.moment + 1 ELSE h.moment
      operation == [writes |-> writes, val |-> IF writes THEN ValueOf(p) ELSE 0,
                    invoked |-> now, returned |-> Never]
  IN  [ops |-> [h.ops EXCEPT ![p] = Append(@, operation)],
       moment |-> now, closed |-> FALSE]

Return(h, p, val) ==
  LET last == Len(h.ops[p])
      operation == h.ops[p][last]
      returned == [operation EXCEPT
                     !.returned = h.moment,
                     !.val = IF operation.writes THEN @ ELSE val]
  IN  [h EXCEPT !.ops[p][last] = returned, !.closed = TRUE]

Waits(p) ==
  LET ops == history.ops[p]
  IN  ops # <<>> /\ ops[Len(ops)].returned = Never

-----------------------------------------------------------------------------
Range(s) == {s[i] : i \in DOMAIN s}
Map(Function(_), s) == [i \in DOMAIN s |-> Function(s[i])]

InOrder(S) ==
  LET all == [i \in 1..Cardinality(Processes) |-> i - 1]
  IN  SelectSeq(all, LAMBDA p : p \in S)

Query(p, r, ticket) ==
  [type |-> "Query", from |-> p, to |-> r, ticket |-> ticket]
Latest(r, p, ticket, v) ==
  [type |-> "Latest", from |-> r, to |-> p, ticket |-> ticket, version |-> v]
Store(p, r, ticket, v) ==
  [type |-> "Store", from |-> p, to |-> r, ticket |-> ticket, version |-> v]
Stored(r, p, ticket) ==
  [type |-> "Stored", from |-> r, to |-> p, ticket |-> ticket]
Respond(p, val) == [type |-> "Respond", from |-> p, val |-> val]

Queries(p, S, ticket) == Map(LAMBDA r : Query(p, r, ticket), InOrder(S \ {p}))
Stores(p, S, ticket, v) ==
  Map(LAMBDA r : Store(p, r, ticket, v), InOrder(S \ {p}))

-----------------------------------------------------------------------------
(***************************************************************************)
(* What is said is heard: a message is sent, a response returns to the     *)
(* client, who has observed h before.                                      *)
(***************************************************************************)
Hear(said, received, h) ==
  LET responses == {s \in Range(said) : s.type = "Respond"}
  IN  /\ messages' = (messages \ received) \union (Range(said) \ responses)
      /\ history' = IF responses = {} THEN h
                    ELSE LET r == CHOOSE r \in responses : TRUE
                         IN  Return(h, r.from, r.val)

(***************************************************************************)
(* Durable before told: while a record is pending, what its process says   *)
(* waits for the last one.  What waits already need not wait twice: if     *)
(* messages are received again, it may wait for any record; else for the   *)
(* last.                                                                   *)
(***************************************************************************)
HoldBack(queue, said) ==
  LET last == Len(queue)
      waiting == UNION {Range(queue[i].waiting) :
                          i \in IF Duplicates THEN 1..last ELSE {last}}
      new == SelectSeq(said, LAMBDA s : s \notin waiting)
  IN  IF queue = <<>> THEN queue
                      ELSE [queue EXCEPT ![last].waiting = @ \o new]

(***************************************************************************)
(* The outcome of a step of p: what is left of its operation, what it says *)
(* at once, a version that it stores, and what it says after that.  A      *)
(* coordinator sends a version before it stores it itself: so nobody waits *)
(* for its disk.                                                           *)
(***************************************************************************)
Outcome(o, at_once, stored, after) ==
  [op |-> o, at_once |-> at_once, stored |-> stored, after |-> after]

Nothing(o) == Outcome(o, <<>>, <<>>, <<>>)

Step(p, input, outcome, h) ==
  LET written == Map(LAMBDA v : [record |-> v, waiting |-> <<>>], outcome.stored)
      first == HoldBack(pending[p], outcome.at_once)
      queue == HoldBack(first \o written, outcome.after)
      said == (IF pending[p] = <<>> THEN outcome.at_once ELSE <<>>)
              \o (IF first \o written = <<>> THEN outcome.after ELSE <<>>)
      received == IF Duplicates THEN {} ELSE input
  IN  /\ op' = [op EXCEPT ![p] = outcome.op]
      /\ store' = IF outcome.stored = <<>> THEN store
                  ELSE [store EXCEPT ![p] = outcome.stored[1]]
      /\ IF Buffered
           THEN /\ pending' = [pending EXCEPT ![p] = queue]
                /\ Hear(said, received, h)
                /\ UNCHANGED disk
           ELSE /\ disk' = [disk EXCEPT ![p] = store'[p]]
                /\ Hear(outcome.at_once \o outcome.after, received, h)
                /\ UNCHANGED pending
      /\ UNCHANGED <<up, faults>>

TakesInput(p) == p \in up /\ Len(pending[p]) < PendingMax

Receives(m, type) == m.type = type /\ TakesInput(m.to)

(***************************************************************************)
(* A process stores a version that is later than its own.                  *)
(***************************************************************************)
IfLater(p, v) == IF Later(v, store[p]) THEN <<v>> ELSE <<>>

-----------------------------------------------------------------------------
(***************************************************************************)
(*                            The coordinators                             *)
(***************************************************************************)

(***************************************************************************)
(* The propagation phase begins, of a version that some replicas hold.  A  *)
(* coordinator with a replica stores it there, and counts itself.  By its  *)
(* own version a writer also knows the last tag that it has taken from its *)
(* clock: so it stores it without a replica, too.                          *)
(***************************************************************************)
Propagate(p, ticket, v, holders, reads) ==
  LET missing == Replicas \ holders
      stored == IF p \in missing THEN holders \union {p} ELSE holders
      isDone == p \in missing /\ Cardinality(stored) >= WriteQuorum
      keeps == p \in missing \/ (p \notin Replicas /\ Clock /\ ~reads)
      o == [Idle EXCEPT !.phase = "propagate", !.ticket = ticket, !.latest = v,
                        !.answered = stored, !.reads = reads]
  IN  Outcome(IF isDone THEN Idle ELSE o,
              Stores(p, missing, ticket, v),
              IF keeps THEN IfLater(p, v) ELSE <<>>,
              IF isDone THEN <<Respond(p, v.val)>> ELSE <<>>)

(***************************************************************************)
(* A replica has answered the query of a write.  Its tag is above all that *)
(* a read quorum has.                                                      *)
(***************************************************************************)
CountTag(p, o, from, v) ==
  LET next == [o EXCEPT !.answered = @ \union {from}, !.num = Max(@, v.num)]
  IN  IF Cardinality(next.answered) >= ReadQuorum
        THEN Propagate(p, o.ticket, Tagged(p, o.ticket, next.num, o.val), {},
                       FALSE)
        ELSE Nothing(next)

(***************************************************************************)
(* A replica has answered the query of a read.  It returns the latest      *)
(* version that a read quorum has, once a write quorum has it.             *)
(***************************************************************************)
CountVersion(p, o, from, v) ==
  LET heard == [o EXCEPT !.answered = @ \union {from}]
      next == CASE v = NoVersion -> heard
                [] v # NoVersion /\ Later(v, o.latest) ->
                     [heard EXCEPT !.latest = v, !.holders = {from}]
                [] v # NoVersion /\ v = o.latest ->
                     [heard EXCEPT !.holders = @ \union {from}]
                [] OTHER -> heard
      latest == next.latest
      stale == next.answered \ next.holders
  IN  IF Cardinality(next.answered) < ReadQuorum THEN Nothing(next)
      ELSE IF latest = NoVersion \/ Cardinality(next.holders) >= WriteQuorum
        THEN Outcome(Idle, <<Respond(p, latest.val)>>, <<>>, <<>>)
      ELSE IF Background
        THEN Outcome(Idle,
                     <<Respond(p, latest.val)>> \o
                       Stores(p, stale, o.ticket, latest),
                     IF p \in stale THEN IfLater(p, latest) ELSE <<>>, <<>>)
        ELSE Propagate(p, o.ticket, latest, next.holders, TRUE)

CountLatest(p, o, from, v) ==
  CASE o.phase = "tag" -> CountTag(p, o, from, v)
    [] o.phase = "version" -> CountVersion(p, o, from, v)

(***************************************************************************)
(* A query phase begins.  The coordinator's own replica answers first, and *)
(* may suffice.                                                            *)
(***************************************************************************)
Ask(p, o) ==
  LET own == IF p \in Replicas THEN CountLatest(p, o, p, store[p])
                               ELSE Nothing(o)
  IN  IF own.op.phase \in {"tag", "version"}
        THEN [own EXCEPT !.at_once =
                Queries(p, Replicas \ own.op.answered, o.ticket)]
        ELSE own

(***************************************************************************)
(* A client invokes its next operation.                                    *)
(***************************************************************************)
TicketOf(p) == Len(history.ops[p]) + 1

Write(p) ==
  LET ticket == TicketOf(p)
      o == [Idle EXCEPT !.phase = "tag", !.ticket = ticket, !.val = ValueOf(p)]
      v == Tagged(p, ticket, store[p].num, ValueOf(p))
  IN  /\ TakesInput(p)
      /\ ticket = 1
      /\ Step(p, {}, IF Clock THEN Propagate(p, ticket, v, {}, FALSE)
                              ELSE Ask(p, o),
              Invoke(history, p, TRUE))

Read(p) ==
  LET ticket == TicketOf(p)
      writes == IF p \in Writers THEN 1 ELSE 0
      o == [Idle EXCEPT !.phase = "version", !.ticket = ticket]
  IN  /\ TakesInput(p)
      /\ ~Waits(p)
      /\ ticket \in (writes + 1)..(writes + ReadsMax)
      /\ Step(p, {}, Ask(p, o), Invoke(history, p, FALSE))

(***************************************************************************)
(* A coordinator hears from a replica.  It counts the first answer in each *)
(* phase.                                                                  *)
(***************************************************************************)
OnLatest(m) ==
  LET p == m.to
      counts == /\ op[p].ticket = m.ticket
                /\ op[p].phase \in {"tag", "version"}
                /\ m.from \notin op[p].answered
  IN  /\ Receives(m, "Latest")
      /\ Step(p, {m}, IF counts THEN CountLatest(p, op[p], m.from, m.version)
                                ELSE Nothing(op[p]),
              history)

OnStored(m) ==
  LET p == m.to
      counts == op[p].ticket = m.ticket /\ op[p].phase = "propagate"
      next == [op[p] EXCEPT !.answered = @ \union {m.from}]
      isDone == Cardinality(next.answered) >= WriteQuorum
  IN  /\ Receives(m, "Stored")
      /\ Step(p, {m},
              IF ~counts THEN Nothing(op[p])
              ELSE IF ~isDone THEN Nothing(next)
              ELSE Outcome(Idle, <<Respond(p, next.latest.val)>>, <<>>, <<>>),
              history)

(***************************************************************************)
(* Messages may have been lost: they are sent again.                       *)
(***************************************************************************)
Resend(p) ==
  LET missing == Replicas \ op[p].answered
  IN  /\ TakesInput(p)
      /\ op[p].phase # "idle"
      /\ Step(p, {}, Outcome(op[p],
                IF op[p].phase = "propagate"
                  THEN Stores(p, missing, op[p].ticket, op[p].latest)
                  ELSE Queries(p, missing, op[p].ticket), <<>>, <<>>),
              history)

-----------------------------------------------------------------------------
(***************************************************************************)
(*                              The replicas                               *)
(***************************************************************************)
OnQuery(m) ==
  /\ Receives(m, "Query")
  /\ Step(m.to, {m}, Outcome(op[m.to],
            <<Latest(m.to, m.from, m.ticket, store[m.to])>>, <<>>, <<>>),
          history)

OnStore(m) ==
  /\ Receives(m, "Store")
  /\ Step(m.to, {m}, Outcome(op[m.to], <<>>, IfLater(m.to, m.version),
            <<Stored(m.to, m.from, m.ticket)>>),
          history)

-----------------------------------------------------------------------------
(***************************************************************************)
(*                            The environment                              *)
(***************************************************************************)

(***************************************************************************)
(* A process's oldest pending record becomes durable, and what waits for   *)
(* it is heard.                                                            *)
(***************************************************************************)
Flush(p) ==
  /\ pending[p] # <<>>
  /\ disk' = [disk EXCEPT ![p] = Head(pending[p]).record]
  /\ pending' = [pending EXCEPT ![p] = Tail(@)]
  /\ Hear(Head(pending[p]).waiting, {}, history)
  /\ UNCHANGED <<up, store, op, faults>>

(***************************************************************************)
(* A crash leaves the disk.  Nobody will respond to the operation that the *)
(* process coordinated.  Where messages are received once, it may cut      *)
(* short what its process has just sent.                                   *)
(***************************************************************************)
Crash(p) ==
  /\ p \in up
  /\ crashes < CrashesMax
  /\ Cardinality(Processes \ up) < DownMax
  /\ up' = up \ {p}
  /\ crashes' = crashes + 1
  /\ store' = [store EXCEPT ![p] = NoVersion]
  /\ op' = [op EXCEPT ![p] = Idle]
  /\ pending' = [pending EXCEPT ![p] = <<>>]
  /\ \E lost \in SUBSET {m \in messages : m.from = p /\ ~Duplicates} :
       messages' = messages \ lost
  /\ UNCHANGED <<disk, history, drops>>

Recover(p) ==
  /\ Recovery /\ p \notin up
  /\ up' = up \union {p}
  /\ store' = [store EXCEPT ![p] = disk[p]]
  /\ UNCHANGED <<op, diskVariables, messages, history, faults>>

Drop(m) ==
  /\ drops < DropsMax
  /\ messages' = messages \ {m}
  /\ drops' = drops + 1
  /\ UNCHANGED <<up, store, op, diskVariables, history, crashes>>

-----------------------------------------------------------------------------
Init ==
  /\ up = Processes
  /\ store = [p \in Processes |-> NoVersion]
  /\ op = [p \in Processes |-> Idle]
  /\ disk = [p \in Processes |-> NoVersion]
  /\ pending = [p \in Processes |-> <<>>]
  /\ messages = {}
  /\ history = [ops |-> [p \in Clients |-> <<>>], moment |-> 0, closed |-> FALSE]
  /\ crashes = 0
  /\ drops = 0

Next ==
  \/ \E p \in Writers : Write(p)
  \/ \E p \in Readers : Read(p)
  \/ \E m \in messages : OnQuery(m)
  \/ \E m \in messages : OnLatest(m)
  \/ \E m \in messages : OnStore(m)
  \/ \E m \in messages : OnStored(m)
  \/ \E p \in Processes : Resend(p)
  \/ \E p \in Processes : Flush(p)
  \/ \E p \in Processes : Crash(p)
  \/ \E p \in Processes : Recover(p)
  \/ \E m \in messages : Drop(m)

Spec == Init /\ [][Next]_vars

-----------------------------------------------------------------------------
(***************************************************************************)
(*                        What clients can rely on                         *)
(***************************************************************************)
Operations == UNION {{<<p, i>> : i \in DOMAIN history.ops[p]} : p \in Clients}
Op(o) == history.ops[o[1]][o[2]]

Precedes(o, q) == Op(o).returned # Never /\ Op(o).returned < Op(q).invoked

(***************************************************************************)
(* Each operation takes effect at one moment between its invocation and    *)
(* its return (Herlihy, Wing 1990): some order of all that have returned,  *)
(* and of some that have not, explains each read by the last write before  *)
(* it, and leaves what precedes in front.                                  *)
(***************************************************************************)
Explains(order) ==
  /\ \A i, j \in DOMAIN order : i < j => ~Precedes(order[j], order[i])
  /\ \A i \in DOMAIN order : ~Op(order[i]).writes =>
       LET writes == {j \in 1..(i - 1) : Op(order[j]).writes}
           last == CHOOSE j \in writes : \A k \in writes : k <= j
       IN  Op(order[i]).val = IF writes = {} THEN 0 ELSE Op(order[last]).val

Linearizable ==
  LET returned == {o \in Operations : Op(o).returned # Never}
      writes == {o \in Operations : Op(o).writes}
  IN  \E some \in SUBSET (writes \ returned) :
        LET all == returned \union some
            n == Cardinality(all)
        IN  \E order \in [1..n -> all] : Range(order) = all /\ Explains(order)

(***************************************************************************)
(* What a disk will hold is what its process believes that it does.        *)
(***************************************************************************)
RecoveryReadsBack ==
  \A p \in up :
    LET queue == pending[p]
    IN  store[p] = IF queue = <<>> THEN disk[p] ELSE queue[Len(queue)].record

-----------------------------------------------------------------------------
(***************************************************************************)
(*                                Fairness                                 *)
(***************************************************************************)
Versions ==
  {v \in [num : 0..(Cardinality(Writers) + 1), writer : Processes, ticket : 0..1,
          val : 0..Cardinality(Writers)] :
     v = NoVersion \/ (v.num > 0 /\ v.writer \in Writers /\ v.ticket = 1
                         /\ v.val = ValueOf(v.writer))}

Tickets == 1..(ReadsMax + 1)

Message ==
       [type : {"Query"}, from : Clients, to : Replicas, ticket : Tickets]
  \union
       [type : {"Latest"}, from : Replicas, to : Clients, ticket : Tickets,
        version : Versions]
  \union
       [type : {"Store"}, from : Clients, to : Replicas, ticket : Tickets,
        version : Versions]
  \union
       [type : {"Stored"}, from : Replicas, to : Clients, ticket : Tickets]

TypeOK ==
  /\ up \subseteq Processes
  /\ \A p \in Processes : {store[p], disk[p]} \subseteq Versions
  /\ messages \subseteq Message
  /\ crashes \in 0..CrashesMax
  /\ drops \in 0..DropsMax

Receive(m) ==
  /\ m \in messages
  /\ CASE m.type = "Query" -> OnQuery(m)
       [] m.type = "Latest" -> OnLatest(m)
       [] m.type = "Store" -> OnStore(m)
       [] m.type = "Stored" -> OnStored(m)

Fairness ==
  /\ \A m \in Message : WF_vars(Receive(m))
  /\ \A p \in Processes : WF_vars(Resend(p))
  /\ \A p \in Processes : WF_vars(Flush(p))
  /\ \A p \in Processes : WF_vars(Recover(p))

FairSpec == Spec /\ Fairness

(***************************************************************************)
(* Whoever requests something has a response in the end, unless the        *)
(* process that coordinates it crashes.                                    *)
(***************************************************************************)
Coordinates(p) ==
  \/ op[p].phase # "idle"
  \/ \E i \in DOMAIN pending[p] :
       \E s \in Range(pending[p][i].waiting) : s.type = "Respond"

Available ==
  \A p \in Clients : Waits(p) /\ Coordinates(p) ~> p \notin up \/ ~Waits(p)
=============================================================================
