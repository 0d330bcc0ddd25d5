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
  MayCrash,      \* The processes that may crash, any number of times.
  LostWrites,    \* Which writes a crash can lose: see Step.
  Losses,        \* Whether the loss of a message is a step.
  StaysDown      \* Whether a process may stay down after stabilisation.

Processes == Replicas \union Coordinators
Clients == Writers \union Readers
Outside == Cardinality(Processes)  \* The sender of the clients' requests.

ASSUME
  LET R == Cardinality(Replicas)
      C == Cardinality(Coordinators)
  IN  /\ Replicas = 0..(R - 1) /\ Coordinators = R..(R + C - 1)
      /\ {ReadQuorum, WriteQuorum} \subseteq 1..R
      /\ Clients \union MayCrash \subseteq Processes
      /\ {Clock, Background, Losses, StaysDown} \subseteq BOOLEAN
      /\ ReadsMax \in Nat
      /\ LostWrites \in {"none"} \union
           (IF MayCrash = {} THEN {} ELSE {"lazy", "all"})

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
  messages,    \* Every message ever sent and not dropped.  Receiving one
               \* does not remove it.
  history,     \* What clients have observed; see Invoke.
  stable       \* Whether faults have ended.  Only FairSpec sets it.

diskVariables == <<disk, pending>>
vars == <<up, store, op, diskVariables, messages, history, stable>>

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

(***************************************************************************)
(* Each operation is a request that is in the network from the start.  A   *)
(* process ignores it until the client's earlier operations have returned. *)
(***************************************************************************)
WritesOf(p) == IF p \in Writers THEN 1 ELSE 0
ReadsOf(p) == IF p \in Readers THEN ReadsMax ELSE 0

Request ==
  UNION {{[type |-> IF ticket <= WritesOf(p) THEN "Write" ELSE "Read",
           from |-> Outside, to |-> p, ticket |-> ticket] :
            ticket \in 1..(WritesOf(p) + ReadsOf(p))} : p \in Clients}

Queries(p, S, ticket) == Map(LAMBDA r : Query(p, r, ticket), InOrder(S \ {p}))
Stores(p, S, ticket, v) ==
  Map(LAMBDA r : Store(p, r, ticket, v), InOrder(S \ {p}))

-----------------------------------------------------------------------------
(***************************************************************************)
(* What is said is heard: a message is sent, a response returns to the     *)
(* client, who has observed h before.                                      *)
(***************************************************************************)
Hear(said, h) ==
  LET responses == {s \in Range(said) : s.type = "Respond"}
  IN  /\ messages' = messages \union (Range(said) \ responses)
      /\ history' = IF responses = {} THEN h
                    ELSE LET r == CHOOSE r \in responses : TRUE
                         IN  Return(h, r.from, r.val)

(***************************************************************************)
(* Durable before told: while a record is pending, what its process says   *)
(* waits for the last one.  What waits already need not wait twice.        *)
(***************************************************************************)
HoldBack(queue, said) ==
  LET last == Len(queue)
      waiting == UNION {Range(queue[i].waiting) : i \in DOMAIN queue}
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

RECURSIVE AllWaiting(_)
AllWaiting(queue) ==
  IF queue = <<>> THEN <<>> ELSE Head(queue).waiting \o AllWaiting(Tail(queue))

(***************************************************************************)
(* With LostWrites = "none", every record is durable at the end of the     *)
(* step that wrote it.  With "lazy", all pending records are if the step   *)
(* would otherwise say nothing.  With "all", each record stays pending     *)
(* until Flush.                                                            *)
(***************************************************************************)
Step(p, outcome, h) ==
  LET written == Map(LAMBDA v : [record |-> v, waiting |-> <<>>], outcome.stored)
      first == HoldBack(pending[p], outcome.at_once)
      queue == HoldBack(first \o written, outcome.after)
      said == (IF pending[p] = <<>> THEN outcome.at_once ELSE <<>>)
              \o (IF first \o written = <<>> THEN outcome.after ELSE <<>>)
  IN  /\ op' = [op EXCEPT ![p] = outcome.op]
      /\ store' = IF outcome.stored = <<>> THEN store
                  ELSE [store EXCEPT ![p] = outcome.stored[1]]
      /\ IF LostWrites = "none" \/ (LostWrites = "lazy" /\ said = <<>>)
           THEN /\ disk' = [disk EXCEPT ![p] = store'[p]]
                /\ pending' = [pending EXCEPT ![p] = <<>>]
                /\ Hear(said \o AllWaiting(queue), h)
           ELSE /\ pending' = [pending EXCEPT ![p] = queue]
                /\ Hear(said, h)
                /\ UNCHANGED disk
      /\ UNCHANGED <<up, stable>>

Receives(m, type) == m.type = type /\ m.to \in up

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
IsNext(m) == m.ticket = Len(history.ops[m.to]) + 1 /\ ~Waits(m.to)

Write(m) ==
  LET p == m.to
      o == [Idle EXCEPT !.phase = "tag", !.ticket = m.ticket, !.val = ValueOf(p)]
      v == Tagged(p, m.ticket, store[p].num, ValueOf(p))
  IN  /\ Receives(m, "Write") /\ IsNext(m)
      /\ Step(p, IF Clock THEN Propagate(p, m.ticket, v, {}, FALSE)
                          ELSE Ask(p, o),
              Invoke(history, p, TRUE))

Read(m) ==
  LET o == [Idle EXCEPT !.phase = "version", !.ticket = m.ticket]
  IN  /\ Receives(m, "Read") /\ IsNext(m)
      /\ Step(m.to, Ask(m.to, o), Invoke(history, m.to, FALSE))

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
      /\ Step(p, IF counts THEN CountLatest(p, op[p], m.from, m.version)
                           ELSE Nothing(op[p]),
              history)

OnStored(m) ==
  LET p == m.to
      counts == op[p].ticket = m.ticket /\ op[p].phase = "propagate"
      next == [op[p] EXCEPT !.answered = @ \union {m.from}]
      isDone == Cardinality(next.answered) >= WriteQuorum
  IN  /\ Receives(m, "Stored")
      /\ Step(p,
              IF ~counts THEN Nothing(op[p])
              ELSE IF ~isDone THEN Nothing(next)
              ELSE Outcome(Idle, <<Respond(p, next.latest.val)>>, <<>>, <<>>),
              history)

(***************************************************************************)
(* Messages may have been lost: they are sent again.                       *)
(***************************************************************************)
Resend(p) ==
  LET missing == Replicas \ op[p].answered
  IN  /\ op[p].phase # "idle"
      /\ Step(p, Outcome(op[p],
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
  /\ Step(m.to, Outcome(op[m.to],
            <<Latest(m.to, m.from, m.ticket, store[m.to])>>, <<>>, <<>>),
          history)

OnStore(m) ==
  /\ Receives(m, "Store")
  /\ Step(m.to, Outcome(op[m.to], <<>>, IfLater(m.to, m.version),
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
  /\ Hear(Head(pending[p]).waiting, history)
  /\ UNCHANGED <<up, store, op, stable>>

(***************************************************************************)
(* A crash leaves the disk.  Nobody will respond to the operation that the *)
(* process coordinated.  Only one process is down at a time.               *)
(***************************************************************************)
Crash(p) ==
  /\ ~stable /\ p \in MayCrash /\ up = Processes
  /\ up' = up \ {p}
  /\ store' = [store EXCEPT ![p] = NoVersion]
  /\ op' = [op EXCEPT ![p] = Idle]
  /\ pending' = [pending EXCEPT ![p] = <<>>]
  /\ UNCHANGED <<disk, messages, history, stable>>

Recover(p) ==
  /\ ~stable /\ p \notin up
  /\ up' = up \union {p}
  /\ store' = [store EXCEPT ![p] = disk[p]]
  /\ UNCHANGED <<op, diskVariables, messages, history, stable>>

Drop(m) ==
  /\ ~stable /\ Losses
  /\ messages' = messages \ {m}
  /\ UNCHANGED <<up, store, op, diskVariables, history, stable>>

-----------------------------------------------------------------------------
Init ==
  /\ up = Processes
  /\ store = [p \in Processes |-> NoVersion]
  /\ op = [p \in Processes |-> Idle]
  /\ disk = [p \in Processes |-> NoVersion]
  /\ pending = [p \in Processes |-> <<>>]
  /\ messages = Request
  /\ history = [ops |-> [p \in Clients |-> <<>>], moment |-> 0, closed |-> FALSE]
  /\ stable = FALSE

Next ==
  \/ \E m \in messages : Write(m)
  \/ \E m \in messages : Read(m)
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
  /\ messages \subseteq Message \union Request
  /\ stable \in BOOLEAN

(***************************************************************************)
(* Liveness is claimed only of runs that stabilise.  From then on nothing  *)
(* fails, and nobody recovers.  The messages in flight are all lost, or    *)
(* none is.                                                                *)
(***************************************************************************)
Stabilise ==
  /\ ~stable /\ (StaysDown \/ up = Processes)
  /\ stable' = TRUE
  /\ messages' \in {messages, {}}
  /\ UNCHANGED <<up, store, op, diskVariables, history>>

UnfairSpec == Init /\ [][Next \/ Stabilise]_vars

Receive ==
  \E m \in messages : OnQuery(m) \/ OnLatest(m) \/ OnStore(m) \/ OnStored(m)

(***************************************************************************)
(* No state recurs after stabilisation, so weak fairness of all deliveries *)
(* together is as good as strong fairness of each.                         *)
(***************************************************************************)
Fairness ==
  /\ WF_vars(Receive)
  /\ \A p \in Processes : WF_vars(Resend(p))
  /\ \A p \in Processes : WF_vars(Flush(p))

FairSpec == UnfairSpec /\ Fairness

(***************************************************************************)
(* Whoever requests something has a response in the end, unless the        *)
(* process that coordinates it crashes.                                    *)
(***************************************************************************)
Coordinates(p) ==
  \/ op[p].phase # "idle"
  \/ \E i \in DOMAIN pending[p] :
       \E s \in Range(pending[p][i].waiting) : s.type = "Respond"

Available == <>[](stable => \A p \in Clients : ~Coordinates(p))
=============================================================================
