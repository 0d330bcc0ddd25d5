--------------------------- MODULE ActorFairness ---------------------------
(***************************************************************************)
(* A small ActorModel of Stateright, with the fairness that Quorate's      *)
(* checker assumes by default. tests/specs/actor_fairness.rs has the same  *)
(* model in Rust.                                                          *)
(*                                                                         *)
(* Actor 0 sends Data to actors 1 and 2 when its timer Send fires. Two     *)
(* endless activities compete with that: actors 0 and 1 exchange Ping and  *)
(* Pong, and the timer Tick of actor 0 flips a bit.                        *)
(***************************************************************************)
EXTENDS Naturals, Sequences, FiniteSets

CONSTANTS
    Network,    \* "bag" (unordered), "set" (unordered and duplicating) or "fifo"
    Lossy,      \* If TRUE, messages can be dropped, and Send fires repeatedly.
    MaxCrashes, \* The number of actors that can be down at once.
    \* Each of these is a set of fairness classes.
    WeakDeliveries, StrongDeliveries, Timeouts, Recoveries

\* Otherwise a link could hold several copies of a message.
ASSUME Lossy \/ MaxCrashes > 0 => Network = "set"

Actors == 0..2
Timers == {"Send", "Tick"}
Ping == [src |-> 0, dst |-> 1, msg |-> "Ping"]
Pong == [src |-> 1, dst |-> 0, msg |-> "Pong"]
Data(a) == [src |-> 0, dst |-> a, msg |-> "Data"]
Envelopes == {Ping, Pong, Data(1), Data(2)}
Link(e) == <<e.src, e.dst>>
Links == {Link(e) : e \in Envelopes}

VARIABLES
    flag,   \* The bit of actor 0, and whether each other actor has received Data.
    timers, \* The running timers of actor 0.
    down,
    queue,  \* The envelopes on each link. An unordered link has them in a fixed order.
    last    \* Stateright's duplicating network remembers the last delivery.
vars == <<flag, timers, down, queue, last>>

Has(q, e) == \E i \in DOMAIN q[Link(e)] : q[Link(e)][i] = e
Without(q, e) == [q EXCEPT ![Link(e)] = SelectSeq(@, LAMBDA other : other # e)]
With(q, e) ==
    IF Has(q, e) THEN q
    ELSE [q EXCEPT ![Link(e)] = IF Network # "fifo" /\ e = Ping THEN <<e>> \o @ ELSE Append(@, e)]

Init ==
    /\ flag = [a \in Actors |-> FALSE]
    /\ timers = Timers
    /\ down = {}
    /\ queue = With([l \in Links |-> <<>>], Ping)
    /\ last = {}

Deliver(e) ==
    /\ Has(queue, e)
    /\ Network = "fifo" => Head(queue[Link(e)]) = e
    /\ e.dst \notin down
    \* Stateright skips a delivery that the actor ignores.
    /\ e.msg = "Data" => ~flag[e.dst]
    /\ flag' = IF e.msg = "Data" THEN [flag EXCEPT ![e.dst] = TRUE] ELSE flag
    /\ LET rest == IF Network = "set" THEN queue ELSE Without(queue, e)
       IN  queue' = CASE e = Ping -> With(rest, Pong)
                      [] e = Pong -> With(rest, Ping)
                      [] OTHER -> rest
    /\ last' = IF Network = "set" THEN {e} ELSE last
    /\ UNCHANGED <<timers, down>>

Drop(e) ==
    /\ Lossy /\ Has(queue, e)
    /\ queue' = Without(queue, e)
    /\ UNCHANGED <<flag, timers, down, last>>

Timeout(t) ==
    /\ t \in timers
    /\ IF t = "Tick"
       THEN flag' = [flag EXCEPT ![0] = ~@] /\ UNCHANGED <<timers, queue>>
       ELSE /\ queue' = With(With(queue, Data(1)), Data(2))
            /\ timers' = IF Lossy THEN timers ELSE timers \ {t}
            /\ UNCHANGED flag
    /\ UNCHANGED <<down, last>>

Crash(a) ==
    /\ a \notin down /\ Cardinality(down) < MaxCrashes
    /\ down' = down \cup {a}
    /\ timers' = IF a = 0 THEN {} ELSE timers
    /\ UNCHANGED <<flag, queue, last>>

Recover(a) ==
    /\ a \in down
    /\ down' = down \ {a}
    /\ flag' = [flag EXCEPT ![a] = FALSE]
    /\ IF a = 0 THEN timers' = Timers /\ queue' = With(queue, Ping)
                ELSE UNCHANGED <<timers, queue>>
    /\ UNCHANGED last

Next ==
    \/ \E e \in Envelopes : Deliver(e) \/ Drop(e)
    \/ \E t \in Timers : Timeout(t)
    \/ \E a \in Actors : Crash(a) \/ Recover(a)

FairSpec ==
    /\ Init /\ [][Next]_vars
    /\ \A class \in WeakDeliveries : WF_vars(\E e \in class : Deliver(e))
    /\ \A class \in StrongDeliveries : SF_vars(\E e \in class : Deliver(e))
    /\ \A class \in Timeouts : WF_vars(\E t \in class : Timeout(t))
    /\ \A class \in Recoveries : WF_vars(\E a \in class : Recover(a))

\* Sets of fairness classes.
None == {}
PerEnvelope == {{e} : e \in Envelopes}
PerLink == {{e \in Envelopes : Link(e) = l} : l \in Links}
AnyEnvelope == {Envelopes}
PerTimer == {{t} : t \in Timers}
AnyTimer == {Timers}
PerActor == {{a} : a \in Actors}
AnyActor == {Actors}

DataArrives == <>(flag[1] /\ flag[2])
AllRecover == \A a \in Actors : a \in down ~> a \notin down
=============================================================================
