------------------------------- MODULE Paxos -------------------------------
(***************************************************************************)
(* Single-decree Paxos, in the environment of its actor model.             *)
(*                                                                         *)
(* Lamport: Paxos Made Simple, 2001, is the protocol, with its names of    *)
(* roles and phases; The Part-Time Parliament, 1998, its origin, with what *)
(* a proposer notes.  Howard, Malkhi, Spiegelman: Flexible Paxos, 2016,    *)
(* has quorums that differ between the phases.  Each record is *forced*:   *)
(* nothing that its writer says after it may be heard before it is         *)
(* durable.                                                                *)
(*                                                                         *)
(* Until the system stabilises, the network is a set: a message may arrive *)
(* any number of times, in any order, or never.  Processes restart any     *)
(* number of times, and timers fire at any moment.  Spec describes that    *)
(* phase, and FairSpec adds the stable phase.                              *)
(***************************************************************************)
EXTENDS Naturals, Sequences, FiniteSets, TLC

CONSTANTS
  Proposers,    \* The proposers.  Processes are numbered from 0: first these,
  Acceptors,    \* then the acceptors,
  Learners,     \* then the learners.
  Quorum1,      \* How many acceptors have to promise.
  Quorum2,      \* How many acceptors have to accept.
  BallotsMax,   \* The highest ballot before stabilisation.
  Inquiries,    \* Whether learners ask before stabilisation.
  LostWrites,   \* "all" if records become durable in steps of their own, or
                \* "none".  With "lazy", Paxos loses no write.
  MayCrash,     \* The processes that may crash.
  Losses,       \* Whether a step may remove a message from the network.
  \* Two constants keep instances small.  They apply before stabilisation.
  Undelivered,  \* The types of the messages that never arrive.
  Arrivals      \* If it is not empty, the only messages that arrive.

Processes == Proposers \union Acceptors \union Learners
Client == Cardinality(Processes)

ASSUME
  LET P == Cardinality(Proposers)
      A == Cardinality(Acceptors)
      L == Cardinality(Learners)
  IN  /\ Proposers = 0..(P - 1)
      /\ Acceptors = P..(P + A - 1)
      /\ Learners = (P + A)..(P + A + L - 1)
      \* A quorum that promises and one that accepts have somebody in common.
      /\ {Quorum1, Quorum2} \subseteq 1..A /\ Quorum1 + Quorum2 > A
      /\ P > 0 /\ BallotsMax \in Nat /\ BallotsMax >= P
      /\ {Inquiries, Losses} \subseteq BOOLEAN
      /\ LostWrites \in {"none", "lazy", "all"}
      /\ MayCrash \subseteq Processes

HavePromised(S) == Cardinality(S) >= Quorum1
HaveAccepted(S) == Cardinality(S) >= Quorum2

(***************************************************************************)
(* Ballots are numbers, and each has one owner.  A proposer's next ballot  *)
(* is its lowest above those that it knows of.  No bound applies after     *)
(* stabilisation, and TypeOK checks that three more rounds are enough.     *)
(***************************************************************************)
Ballots == 1..(BallotsMax + 3 * Cardinality(Proposers))
NoBallot == 0       \* It is below all others.

Owner(b) == (b - 1) % Cardinality(Proposers)
NextBallot(p, above) ==
  CHOOSE b \in (above + 1)..(above + Cardinality(Proposers)) : Owner(b) = p

Max(b, c) == IF b > c THEN b ELSE c

(***************************************************************************)
(* How many acceptors both phases can do without, and how many processes   *)
(* may be down at once.                                                    *)
(***************************************************************************)
Spare == Cardinality(Acceptors) - Max(Quorum1, Quorum2)
DownMax == Max(1, Spare + Cardinality(Proposers) - 1)

(***************************************************************************)
(* What each proposer proposes.  Values fall while ballots rise: were the  *)
(* order the same, whoever took the highest value for that of the highest  *)
(* ballot would not be found out.                                          *)
(***************************************************************************)
Values == 1..Cardinality(Proposers)
NoValue == 0

Proposal(p) == Cardinality(Proposers) - p

Vote == [bal : Ballots, val : Values]
NoVote == [bal |-> NoBallot, val |-> NoValue]

-----------------------------------------------------------------------------
(***************************************************************************)
(* What processes send each other.                                         *)
(*                                                                         *)
(* Propose   The client gives a proposer its value.                        *)
(* Prepare   A proposer asks for a promise (1a) to accept nothing below    *)
(*           its ballot.                                                   *)
(* Promise   An acceptor promises (1b), and reports its last vote.         *)
(* Accept    A proposer asks to accept a value in its ballot (2a).         *)
(* Accepted  An acceptor has accepted (2b).                                *)
(* Rejected  An acceptor has promised a higher ballot.                     *)
(* Decision  A value is chosen.                                            *)
(* Inquire   A learner asks.                                               *)
(***************************************************************************)
Requests == {[type |-> "Propose", from |-> Client, to |-> p, val |-> Proposal(p)] :
               p \in Proposers}

Message ==
       Requests
  \union
       {m \in [type : {"Prepare"}, from : Proposers, to : Acceptors,
               bal : Ballots] : m.from = Owner(m.bal)}
  \union
       {m \in [type : {"Promise"}, from : Acceptors, to : Proposers,
               bal : Ballots, vote : Vote \union {NoVote}] :
          m.to = Owner(m.bal) /\ m.vote.bal <= m.bal}
  \union
       {m \in [type : {"Accept"}, from : Proposers, to : Acceptors,
               bal : Ballots, val : Values] : m.from = Owner(m.bal)}
  \union
       [type : {"Accepted"}, from : Acceptors, to : Learners,
        bal : Ballots, val : Values]
  \union
       {m \in [type : {"Rejected"}, from : Acceptors, to : Proposers,
               bal : Ballots, promised : Ballots] :
          m.to = Owner(m.bal) /\ m.promised > m.bal}
  \union
       {m \in [type : {"Decision"}, from : Proposers \union Learners,
               to : Proposers \union Learners, val : Values] : m.from # m.to}
  \union
       {m \in [type : {"Inquire"}, from : Learners, to : Processes] :
          m.from # m.to}

(***************************************************************************)
(* What a proposer or a learner tells the application: what is chosen.     *)
(***************************************************************************)
Output ==
  [type : {"Output"}, from : Proposers \union Learners, val : Values]

(***************************************************************************)
(* What processes write: a proposer its ballot before it uses it, so that  *)
(* it will not use it again; an acceptor its promise and its vote before   *)
(* it answers.                                                             *)
(***************************************************************************)
Record ==
       [type : {"Campaign", "Promised"}, bal : Ballots]
  \union
       [type : {"Accepted"}, bal : Ballots, val : Values]

-----------------------------------------------------------------------------
VARIABLES
  up,          \* The processes that are up.  A crash resets what a process
               \* knows to its initial value.

  lastTried,   \* lastTried[p]: the last ballot of proposer p.
  progress,    \* progress[p]: how far it has come in it; see Progress.

  maxBal,      \* maxBal[a]: acceptor a takes part in no ballot below this.
  maxVBal,     \* maxVBal[a], maxVal[a]: the last ballot in which it has
  maxVal,      \* accepted, and what.

  votes,       \* votes[l][a]: of all votes of acceptor a that learner l has
               \* heard of, the one in the highest ballot.

  outcome,     \* outcome[p]: what is chosen, as far as proposer or learner p
               \* knows.

  disk,        \* disk[p] is the fold of p's durable records.
  pending,     \* pending[p] are the records that p has written and that are
               \* not durable, oldest first, each with what waits to be said
               \* until it is.

  messages,    \* The messages in flight.

  told,        \* The values that processes have reported as chosen.  Crashes
               \* do not erase them.

  stable       \* Whether the system has stabilised.

proposerVariables == <<lastTried, progress>>
acceptorVariables == <<maxBal, maxVBal, maxVal>>
learnerVariables == <<votes, outcome>>
knowledge == <<proposerVariables, acceptorVariables, learnerVariables>>
diskVariables == <<disk, pending>>
vars == <<up, knowledge, diskVariables, messages, told, stable>>

(***************************************************************************)
(* How far a proposer has come.                                            *)
(*                                                                         *)
(* idle      It has no proposal, or knows the outcome.                     *)
(* trying    Phase 1: who has promised, and of the votes that promises     *)
(*           have reported, the one in the highest ballot.                 *)
(* polling   Phase 2: the value that it asks to accept.                    *)
(* waiting   It was rejected, or has come up again, and waits before it    *)
(*           tries again, above the ballot that it was rejected for, or    *)
(*           its own.                                                      *)
(***************************************************************************)
Progress ==
  [status : {"idle", "trying", "polling", "waiting"},
   promises : SUBSET Acceptors,
   adopted : Vote \union {NoVote},
   decree : Values \union {NoValue},
   heard : Ballots \union {NoBallot}]

Idle == [status |-> "idle", promises |-> {}, adopted |-> NoVote,
         decree |-> NoValue, heard |-> NoBallot]
Trying == [Idle EXCEPT !.status = "trying"]
Polling(v) == [Idle EXCEPT !.status = "polling", !.decree = v]
Waiting(b) == [Idle EXCEPT !.status = "waiting", !.heard = b]

NoVotes == [a \in Acceptors |-> NoVote]

-----------------------------------------------------------------------------
(***************************************************************************)
(* Sequences, for what has an order: broadcasts go out in the order of     *)
(* processes.                                                              *)
(***************************************************************************)
Range(s) == {s[i] : i \in DOMAIN s}
Map(Function(_), s) == [i \in DOMAIN s |-> Function(s[i])]

InOrder(S) ==
  LET all == [i \in 1..Cardinality(Processes) |-> i - 1]
  IN  SelectSeq(all, LAMBDA p : p \in S)

(***************************************************************************)
(* The function f, but for its value at p, if it has one.                  *)
(***************************************************************************)
With(f, p, value) == [q \in DOMAIN f |-> IF q = p THEN value ELSE f[q]]

(***************************************************************************)
(* What a disk holds after one more record, and after a queue of them.  A  *)
(* process has one role: what other roles write stays empty.               *)
(***************************************************************************)
EmptyDisk == [lastTried |-> NoBallot,
              maxBal |-> NoBallot, maxVBal |-> NoBallot, maxVal |-> NoValue]

Apply(held, record) ==
  CASE record.type = "Campaign" -> [held EXCEPT !.lastTried = record.bal]
    [] record.type = "Promised" -> [held EXCEPT !.maxBal = record.bal]
    [] record.type = "Accepted" ->
         [held EXCEPT !.maxBal = Max(@, record.bal),
                      !.maxVBal = record.bal, !.maxVal = record.val]

RECURSIVE ApplyAll(_, _)
ApplyAll(held, queue) ==
  IF queue = <<>> THEN held
                  ELSE ApplyAll(Apply(held, Head(queue).record), Tail(queue))

-----------------------------------------------------------------------------
(***************************************************************************)
(* What is said is heard: sent, or told.                                   *)
(***************************************************************************)
Hear(said, received) ==
  LET outputs == {s \in Range(said) : s.type = "Output"}
  IN  /\ messages' = (messages \ received) \union (Range(said) \ outputs)
      /\ told' = told \union {o.val : o \in outputs}

(***************************************************************************)
(* A step of a process receives at most one message, writes records and    *)
(* then says things: it sends messages and tells the application.  A       *)
(* message stays in flight until the system is stable.                     *)
(*                                                                         *)
(* Durable before told: while a record is pending, whatever its process    *)
(* says waits for the last one, unless it waits already.  If no write is   *)
(* lost, every record is durable at the end of the step that wrote it.     *)
(***************************************************************************)
WriteAndSay(p, input, written, said) ==
  LET entries == Map(LAMBDA r : [record |-> r, waiting |-> <<>>], written)
      queue == pending[p] \o entries
      last == Len(queue)
      waiting == UNION {Range(queue[i].waiting) : i \in 1..last}
      new == SelectSeq(said, LAMBDA s : s \notin waiting)
      received == IF stable THEN input ELSE {}
  IN  IF LostWrites = "all" /\ queue # <<>>
        THEN /\ pending' = [pending EXCEPT ![p] =
                  [queue EXCEPT ![last].waiting = @ \o new]]
             /\ messages' = messages \ received
             /\ UNCHANGED <<disk, told>>
        ELSE /\ disk' = [disk EXCEPT ![p] = ApplyAll(@, entries)]
             /\ Hear(said, received)
             /\ UNCHANGED pending

React(m, written, said) ==
  /\ WriteAndSay(m.to, {m}, written, said)
  /\ UNCHANGED <<up, stable>>

Act(p, written, said) ==
  /\ WriteAndSay(p, {}, written, said)
  /\ UNCHANGED <<up, stable>>

(***************************************************************************)
(* A message's name in Arrivals, such as "Accept 2: 1 to 3" for one of     *)
(* ballot 2.  Requests may always arrive.                                  *)
(***************************************************************************)
Label(m) ==
  m.type \o " " \o ToString(IF "bal" \in DOMAIN m THEN m.bal ELSE NoBallot) \o ": "
    \o ToString(m.from) \o " to " \o ToString(m.to)

MayArrive(m) ==
  IF m.from = Client THEN TRUE
  ELSE m.type \notin Undelivered /\ (Arrivals # {} => Label(m) \in Arrivals)

Deliverable == {m \in messages : m.to \in up /\ (stable \/ MayArrive(m))}

(***************************************************************************)
(* After stabilisation, a timer fires only while no message can arrive and *)
(* no record is pending.                                                   *)
(***************************************************************************)
TimesOut(p) ==
  /\ p \in up
  /\ stable => Deliverable = {} /\ \A q \in Processes : pending[q] = <<>>

-----------------------------------------------------------------------------
Prepare(p, a, b) == [type |-> "Prepare", from |-> p, to |-> a, bal |-> b]
Promise(a, p, b, vote) ==
  [type |-> "Promise", from |-> a, to |-> p, bal |-> b, vote |-> vote]
Accept(p, a, b, v) ==
  [type |-> "Accept", from |-> p, to |-> a, bal |-> b, val |-> v]
Accepted(a, l, b, v) ==
  [type |-> "Accepted", from |-> a, to |-> l, bal |-> b, val |-> v]
Rejected(a, p, b, promised) ==
  [type |-> "Rejected", from |-> a, to |-> p, bal |-> b, promised |-> promised]
Decision(p, q, v) == [type |-> "Decision", from |-> p, to |-> q, val |-> v]
Inquiry(l, p) == [type |-> "Inquire", from |-> l, to |-> p]
Tell(p, v) == [type |-> "Output", from |-> p, val |-> v]

-----------------------------------------------------------------------------
(***************************************************************************)
(*                             The proposers                               *)
(***************************************************************************)

(***************************************************************************)
(* Phase 1a.  The ballot is on disk before anyone hears of it, so that a   *)
(* restart takes a higher one.                                             *)
(***************************************************************************)
Phase1a(p, input, b) ==
  /\ stable \/ b <= BallotsMax
  /\ lastTried' = [lastTried EXCEPT ![p] = b]
  /\ progress' = [progress EXCEPT ![p] = Trying]
  /\ WriteAndSay(p, input, <<[type |-> "Campaign", bal |-> b]>>,
                 Map(LAMBDA a : Prepare(p, a, b), InOrder(Acceptors)))
  /\ UNCHANGED <<up, stable, acceptorVariables, learnerVariables>>

(***************************************************************************)
(* The client wants a value chosen.  A proposer that knows the outcome     *)
(* reports it again, and one that has the value already ignores it.        *)
(***************************************************************************)
Propose(m) ==
  LET p == m.to
  IN  /\ m.type = "Propose"
      /\ IF lastTried[p] = NoBallot /\ outcome[p] = NoValue
           THEN Phase1a(p, {m}, NextBallot(p, NoBallot))
           ELSE /\ React(m, <<>>, IF outcome[p] = NoValue
                                    THEN <<>> ELSE <<Tell(p, outcome[p])>>)
                /\ UNCHANGED knowledge

(***************************************************************************)
(* A proposer that was rejected, or has restarted, tries again.            *)
(***************************************************************************)
Campaign(p) ==
  /\ progress[p].status = "waiting"
  /\ TimesOut(p)
  /\ Phase1a(p, {}, NextBallot(p, Max(lastTried[p], progress[p].heard)))

AcceptFromAll(p, b, v) ==
  Map(LAMBDA a : Accept(p, a, b, v), InOrder(Acceptors))

(***************************************************************************)
(* A promise.  Of what promises report, the vote in the highest ballot     *)
(* counts.                                                                 *)
(*                                                                         *)
(* Phase 2a, when a quorum has promised: the value of that vote, and the   *)
(* proposer's own only if there is none.  So once a value is chosen every  *)
(* higher ballot proposes it: a quorum of promises has an acceptor in      *)
(* common with the quorum that chose it.                                   *)
(***************************************************************************)
CountPromise(m) ==
  LET p == m.to
      k == progress[p]
      counts == m.bal = lastTried[p] /\ k.status = "trying"
      promises == k.promises \union {m.from}
      adopted == IF m.vote.bal > k.adopted.bal THEN m.vote ELSE k.adopted
      decree == IF adopted = NoVote THEN Proposal(p) ELSE adopted.val
  IN  /\ m.type = "Promise"
      /\ CASE ~counts ->
                /\ React(m, <<>>, <<>>)
                /\ UNCHANGED progress
           [] counts /\ ~HavePromised(promises) ->
                /\ React(m, <<>>, <<>>)
                /\ progress' = [progress EXCEPT ![p].promises = promises,
                                                ![p].adopted = adopted]
           [] counts /\ HavePromised(promises) ->
                /\ React(m, <<>>, AcceptFromAll(p, m.bal, decree))
                /\ progress' = [progress EXCEPT ![p] = Polling(decree)]
      /\ UNCHANGED <<lastTried, acceptorVariables, learnerVariables>>

(***************************************************************************)
(* One rejection is enough to give up a ballot: whoever has promised more  *)
(* takes no part in it any more.                                           *)
(***************************************************************************)
GiveUp(m) ==
  LET p == m.to
      counts == /\ m.bal = lastTried[p]
                /\ progress[p].status \in {"trying", "polling"}
  IN  /\ m.type = "Rejected"
      /\ React(m, <<>>, <<>>)
      /\ progress' = IF counts
                       THEN [progress EXCEPT ![p] = Waiting(m.promised)]
                       ELSE progress
      /\ UNCHANGED <<lastTried, acceptorVariables, learnerVariables>>

(***************************************************************************)
(* Something may have been lost: it is said once more.                     *)
(***************************************************************************)
Resend(p) ==
  LET k == progress[p]
      b == lastTried[p]
  IN  /\ TimesOut(p)
      /\ \/ /\ k.status = "trying"
            /\ Act(p, <<>>, Map(LAMBDA a : Prepare(p, a, b),
                                InOrder(Acceptors \ k.promises)))
         \/ /\ k.status = "polling"
            /\ Act(p, <<>>, AcceptFromAll(p, b, k.decree))
      /\ UNCHANGED knowledge

-----------------------------------------------------------------------------
(***************************************************************************)
(*                             The acceptors                               *)
(***************************************************************************)
LastVote(a) == [bal |-> maxVBal[a], val |-> maxVal[a]]

(***************************************************************************)
(* Phase 1b: a promise, with the last vote; or, to whom a higher ballot    *)
(* was promised, a rejection that names it.  A promise is durable before   *)
(* it is given.  One that was given is given again.                        *)
(***************************************************************************)
Phase1b(m) ==
  LET a == m.to
      isNew == m.bal > maxBal[a]
  IN  /\ m.type = "Prepare"
      /\ maxBal' = [maxBal EXCEPT ![a] = Max(@, m.bal)]
      /\ React(m,
           IF isNew THEN <<[type |-> "Promised", bal |-> m.bal]>> ELSE <<>>,
           IF m.bal >= maxBal[a]
             THEN <<Promise(a, m.from, m.bal, LastVote(a))>>
             ELSE <<Rejected(a, m.from, m.bal, maxBal[a])>>)
      /\ UNCHANGED <<proposerVariables, maxVBal, maxVal, learnerVariables>>

(***************************************************************************)
(* Phase 2b: it accepts, unless it has promised a higher ballot.  To       *)
(* accept is a promise too.  A vote is durable before learners hear of it. *)
(***************************************************************************)
Phase2b(m) ==
  LET a == m.to
      vote == [bal |-> m.bal, val |-> m.val]
      accepts == m.bal >= maxBal[a]
      isNew == accepts /\ vote # LastVote(a)
      record == [type |-> "Accepted", bal |-> m.bal, val |-> m.val]
  IN  /\ m.type = "Accept"
      /\ maxBal' = [maxBal EXCEPT ![a] = Max(@, m.bal)]
      /\ maxVBal' = [maxVBal EXCEPT ![a] = IF accepts THEN m.bal ELSE @]
      /\ maxVal' = [maxVal EXCEPT ![a] = IF accepts THEN m.val ELSE @]
      /\ React(m,
           IF isNew THEN <<record>> ELSE <<>>,
           IF accepts
             THEN Map(LAMBDA l : Accepted(a, l, m.bal, m.val),
                      InOrder(Learners))
             ELSE <<Rejected(a, m.from, m.bal, maxBal[a])>>)
      /\ UNCHANGED <<proposerVariables, learnerVariables>>

-----------------------------------------------------------------------------
(***************************************************************************)
(*                    The learners, and what is chosen                     *)
(***************************************************************************)

(***************************************************************************)
(* A learner knows.  Proposers may rest.                                   *)
(***************************************************************************)
Announce(l, v) ==
  <<Tell(l, v)>> \o Map(LAMBDA p : Decision(l, p, v), InOrder(Proposers))

(***************************************************************************)
(* A learner counts votes, of each acceptor the one in the highest ballot: *)
(* what was chosen by older ones, higher ballots choose again.  A value is *)
(* chosen when a quorum has accepted it in one ballot.  Who has learned    *)
(* that already tells it to whoever still asks acceptors.                  *)
(***************************************************************************)
CountVote(m) ==
  LET l == m.to
      next == [votes[l] EXCEPT ![m.from] = [bal |-> m.bal, val |-> m.val]]
      same == {a \in Acceptors : next[a] = next[m.from]}
  IN  /\ m.type = "Accepted"
      /\ CASE outcome[l] # NoValue ->
                /\ React(m, <<>>, <<Decision(l, Owner(m.bal), outcome[l])>>)
                /\ UNCHANGED learnerVariables
           [] outcome[l] = NoValue /\ m.bal <= votes[l][m.from].bal ->
                /\ React(m, <<>>, <<>>)
                /\ UNCHANGED learnerVariables
           [] outcome[l] = NoValue /\ m.bal > votes[l][m.from].bal ->
                IF HaveAccepted(same)
                  THEN /\ React(m, <<>>, Announce(l, m.val))
                       /\ outcome' = [outcome EXCEPT ![l] = m.val]
                       /\ votes' = [votes EXCEPT ![l] = NoVotes]
                  ELSE /\ React(m, <<>>, <<>>)
                       /\ votes' = [votes EXCEPT ![l] = next]
                       /\ UNCHANGED outcome
      /\ UNCHANGED <<proposerVariables, acceptorVariables>>

(***************************************************************************)
(* A proposer or a learner is told what is chosen.                         *)
(***************************************************************************)
Learn(m) ==
  LET p == m.to
  IN  /\ m.type = "Decision"
      /\ IF outcome[p] # NoValue
           THEN /\ React(m, <<>>, <<>>)
                /\ UNCHANGED <<progress, learnerVariables>>
           ELSE /\ React(m, <<>>, IF p \in Learners THEN Announce(p, m.val)
                                                    ELSE <<Tell(p, m.val)>>)
                /\ outcome' = [outcome EXCEPT ![p] = m.val]
                /\ progress' = With(progress, p, Idle)
                /\ votes' = With(votes, p, NoVotes)
      /\ UNCHANGED <<lastTried, acceptorVariables>>

(***************************************************************************)
(* A learner has heard nothing, or a crash has lost it: it asks everybody. *)
(***************************************************************************)
Inquire(l) ==
  /\ Inquiries \/ stable
  /\ TimesOut(l)
  /\ outcome[l] = NoValue
  /\ Act(l, <<>>, Map(LAMBDA p : Inquiry(l, p), InOrder(Processes \ {l})))
  /\ UNCHANGED knowledge

(***************************************************************************)
(* Acceptors answer with their last vote, others if they know the outcome. *)
(***************************************************************************)
Answer(m) ==
  LET p == m.to
      l == m.from
  IN  /\ m.type = "Inquire"
      /\ React(m, <<>>,
           CASE p \in Acceptors ->
                  IF LastVote(p) = NoVote
                    THEN <<>> ELSE <<Accepted(p, l, maxVBal[p], maxVal[p])>>
             [] p \notin Acceptors ->
                  IF outcome[p] = NoValue
                    THEN <<>> ELSE <<Decision(p, l, outcome[p])>>)
      /\ UNCHANGED knowledge

-----------------------------------------------------------------------------
(***************************************************************************)
(*                           The environment                               *)
(***************************************************************************)

(***************************************************************************)
(* A process's oldest pending record becomes durable, and what waits for   *)
(* it is heard.                                                            *)
(***************************************************************************)
Flush(p) ==
  /\ pending[p] # <<>>
  /\ disk' = [disk EXCEPT ![p] = Apply(@, Head(pending[p]).record)]
  /\ pending' = [pending EXCEPT ![p] = Tail(@)]
  /\ Hear(Head(pending[p]).waiting, {})
  /\ UNCHANGED <<up, knowledge, stable>>

(***************************************************************************)
(* What a process knows that finds this on its disk.  A learner finds      *)
(* nothing.                                                                *)
(***************************************************************************)
Knows(p, held) ==
  /\ lastTried' = With(lastTried, p, held.lastTried)
  /\ progress' = With(progress, p, IF held.lastTried = NoBallot
                                     THEN Idle ELSE Waiting(held.lastTried))
  /\ maxBal' = With(maxBal, p, held.maxBal)
  /\ maxVBal' = With(maxVBal, p, held.maxVBal)
  /\ maxVal' = With(maxVal, p, held.maxVal)
  /\ votes' = With(votes, p, NoVotes)
  /\ outcome' = With(outcome, p, NoValue)

(***************************************************************************)
(* A crash leaves the disk, and the messages that the process has sent.    *)
(***************************************************************************)
Crash(p) ==
  /\ p \in up /\ ~stable
  /\ Cardinality(Processes \ up) < DownMax
  /\ up' = up \ {p}
  /\ Knows(p, EmptyDisk)
  /\ pending' = [pending EXCEPT ![p] = <<>>]
  /\ UNCHANGED <<disk, messages, told, stable>>

(***************************************************************************)
(* A process comes up again with its disk.  A proposer does not go on with *)
(* its ballot: it has lost who has promised, and what it asked to accept.  *)
(***************************************************************************)
Recover(p) ==
  /\ p \notin up /\ ~stable
  /\ up' = up \union {p}
  /\ Knows(p, disk[p])
  /\ UNCHANGED <<diskVariables, messages, told, stable>>

(***************************************************************************)
(* A message is lost, and cannot arrive unless it is sent again.           *)
(***************************************************************************)
Drop(m) ==
  /\ Losses /\ ~stable
  /\ messages' = messages \ {m}
  /\ UNCHANGED <<up, knowledge, diskVariables, told, stable>>

-----------------------------------------------------------------------------
Init ==
  /\ up = Processes
  /\ lastTried = [p \in Proposers |-> NoBallot]
  /\ progress = [p \in Proposers |-> Idle]
  /\ maxBal = [a \in Acceptors |-> NoBallot]
  /\ maxVBal = [a \in Acceptors |-> NoBallot]
  /\ maxVal = [a \in Acceptors |-> NoValue]
  /\ votes = [l \in Learners |-> NoVotes]
  /\ outcome = [p \in Proposers \union Learners |-> NoValue]
  /\ disk = [p \in Processes |-> EmptyDisk]
  /\ pending = [p \in Processes |-> <<>>]
  /\ messages = Requests
  /\ told = {}
  /\ stable = FALSE

Next ==
  \/ \E m \in Deliverable : Propose(m)
  \/ \E p \in Proposers : Campaign(p)
  \/ \E m \in Deliverable : CountPromise(m)
  \/ \E m \in Deliverable : GiveUp(m)
  \/ \E p \in Proposers : Resend(p)
  \/ \E m \in Deliverable : Phase1b(m)
  \/ \E m \in Deliverable : Phase2b(m)
  \/ \E m \in Deliverable : CountVote(m)
  \/ \E m \in Deliverable : Learn(m)
  \/ \E l \in Learners : Inquire(l)
  \/ \E m \in Deliverable : Answer(m)
  \/ \E p \in Processes : Flush(p)
  \/ \E p \in MayCrash : Crash(p)
  \/ \E p \in Processes : Recover(p)
  \/ \E m \in messages : Drop(m)

Spec == Init /\ [][Next]_vars

-----------------------------------------------------------------------------
(***************************************************************************)
(*                         What is chosen, and why                         *)
(*                                                                         *)
(* A value is chosen when a quorum of acceptors has accepted it in one     *)
(* ballot, whether or not any process knows.  The votes are read from the  *)
(* network, so Refines and LearnedIsChosen hold only while no message      *)
(* leaves it: without Losses, and before stabilisation.                    *)
(***************************************************************************)
ChosenVotes ==
  LET cast == {m \in messages : m.type = "Accepted"}
      voters(m) == {n.from : n \in {k \in cast : k.bal = m.bal /\ k.val = m.val}}
  IN  {m \in cast : HaveAccepted(voters(m))}

Chosen == {m.val : m \in ChosenVotes}

(***************************************************************************)
(* Paxos is a way to reach consensus: each of its steps chooses a value    *)
(* that is the first to be chosen, or changes nothing of what is chosen.   *)
(***************************************************************************)
Abstract == INSTANCE Consensus WITH chosen <- Chosen

Refines == Abstract!Spec

(***************************************************************************)
(* P2: one value is chosen.                                                *)
(***************************************************************************)
OneIsChosen == Cardinality(Chosen) <= 1

(***************************************************************************)
(* P2b: once a value is chosen, every higher ballot proposes it.           *)
(***************************************************************************)
HigherBallotsProposeIt ==
  \A vote \in ChosenVotes : \A m \in messages :
    m.type = "Accept" /\ m.bal > vote.bal => m.val = vote.val

OneValueABallot ==
  \A m, n \in messages :
    m.type = "Accept" /\ n.type = "Accept" /\ m.bal = n.bal => m.val = n.val

(***************************************************************************)
(* Whatever an acceptor has answered is on its disk.                       *)
(***************************************************************************)
AnswersAreDurable ==
  \A m \in messages :
    /\ m.type = "Promise" => disk[m.from].maxBal >= m.bal
    /\ m.type = "Accepted" =>
         disk[m.from].maxVBal >= m.bal /\ disk[m.from].maxBal >= m.bal

(***************************************************************************)
(* What the application is told is one value, whoever tells it, and for    *)
(* ever; it was proposed; and it was chosen.                               *)
(***************************************************************************)
Agreement == Cardinality(told) <= 1

Validity ==
  \A v \in told : \E p \in Proposers :
    Proposal(p) = v /\ disk[p].lastTried # NoBallot

LearnedIsChosen == told \subseteq Chosen

(***************************************************************************)
(* What a disk will hold is what its process believes that it does.        *)
(***************************************************************************)
Believed(p) ==
  CASE p \in Proposers -> [EmptyDisk EXCEPT !.lastTried = lastTried[p]]
    [] p \in Acceptors -> [EmptyDisk EXCEPT !.maxBal = maxBal[p],
                                            !.maxVBal = maxVBal[p],
                                            !.maxVal = maxVal[p]]
    [] p \in Learners -> EmptyDisk

RecoveryReadsBack == \A p \in up : ApplyAll(disk[p], pending[p]) = Believed(p)

TypeOK ==
  LET ballots == Ballots \union {NoBallot}
      values == Values \union {NoValue}
      cast == Vote \union {NoVote}
  IN  /\ up \subseteq Processes
      /\ lastTried \in [Proposers -> ballots]
      /\ \A p \in Proposers : progress[p] \in Progress
      /\ maxBal \in [Acceptors -> ballots]
      /\ \A a \in Acceptors : LastVote(a) \in cast
      /\ \A l \in Learners, a \in Acceptors : votes[l][a] \in cast
      /\ outcome \in [Proposers \union Learners -> values]
      /\ disk \in [Processes -> [lastTried : ballots, maxBal : ballots,
                                 maxVBal : ballots, maxVal : values]]
      /\ \A p \in Processes : \A i \in DOMAIN pending[p] :
           /\ pending[p][i].record \in Record
           /\ Range(pending[p][i].waiting) \subseteq Message \union Output
      /\ messages \subseteq Message
      /\ told \subseteq Values
      /\ stable \in BOOLEAN

-----------------------------------------------------------------------------
(***************************************************************************)
(*                        Stabilisation and fairness                       *)
(*                                                                         *)
(* Faults end, and the processes that are down stay down.  Each message    *)
(* then arrives once.  In the actor model, any set of the messages in      *)
(* flight survives this moment.  Here at most one does, because TLC would  *)
(* otherwise visit every subset.                                           *)
(*                                                                         *)
(* The learners must be up.  Otherwise no proposer would ever stop, and    *)
(* the ballots would grow forever.                                         *)
(***************************************************************************)
Stabilise ==
  /\ ~stable /\ Learners \subseteq up
  /\ stable' = TRUE
  /\ messages' \in {{}} \union {{m} : m \in messages}
  /\ UNCHANGED <<up, knowledge, diskVariables, told>>

UnfairSpec == Init /\ [][Next \/ Stabilise]_vars

Receive ==
  \E m \in Deliverable :
    /\ stable
    /\ CASE m.type = "Propose" -> Propose(m)
         [] m.type = "Prepare" -> Phase1b(m)
         [] m.type = "Promise" -> CountPromise(m)
         [] m.type = "Accept" -> Phase2b(m)
         [] m.type = "Accepted" -> CountVote(m)
         [] m.type = "Rejected" -> GiveUp(m)
         [] m.type = "Decision" -> Learn(m)
         [] m.type = "Inquire" -> Answer(m)

(***************************************************************************)
(* Messages arrive, timers fire, and disks sync.  A timer needs strong     *)
(* fairness, because the messages of another timer disable it for a while. *)
(***************************************************************************)
Fairness ==
  /\ WF_vars(Receive)
  /\ \A p \in Proposers : SF_vars(Campaign(p))
  /\ \A p \in Proposers : SF_vars(Resend(p))
  /\ \A l \in Learners : SF_vars(Inquire(l))
  /\ \A p \in Processes : WF_vars(Flush(p))

FairSpec == UnfairSpec /\ Fairness

-----------------------------------------------------------------------------
(***************************************************************************)
(*                                 Liveness                                *)
(*                                                                         *)
(* Each property says which processes may stay down.                       *)
(***************************************************************************)
Down == Processes \ up

IsProposed == \E p \in Proposers : lastTried[p] # NoBallot

IsDecided ==
  \A l \in Learners :
    /\ outcome[l] # NoValue
    /\ \A p \in Proposers : lastTried[p] # NoBallot => outcome[p] = outcome[l]

IsUndecided == stable /\ IsProposed /\ ~IsDecided

OnlyAcceptorsAreDown == Down \subseteq Acceptors
QuorumsAreUp == Cardinality(Down \cap Acceptors) <= Spare

(***************************************************************************)
(* A proposal leads to a decision, while both phases have a quorum.        *)
(***************************************************************************)
Decides == <>[](OnlyAcceptorsAreDown /\ QuorumsAreUp => ~IsUndecided)

(***************************************************************************)
(* One running proposer is enough.                                         *)
(***************************************************************************)
Survives == <>[](QuorumsAreUp => ~IsUndecided)

(***************************************************************************)
(* A learner finds a chosen value without any proposer (2.3).              *)
(***************************************************************************)
HasQuorumVoted ==
  \E b \in Ballots : HaveAccepted({a \in Acceptors : maxVBal[a] = b})

Learns ==
  <>[](stable /\ Down \subseteq Proposers /\ HasQuorumVoted =>
         \A l \in Learners : outcome[l] # NoValue)

(***************************************************************************)
(* This property is violated: a decision needs a quorum.                   *)
(***************************************************************************)
DecidesWithoutQuorum == <>[](OnlyAcceptorsAreDown => ~IsUndecided)
=============================================================================
