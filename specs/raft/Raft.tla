-------------------------------- MODULE Raft --------------------------------
(***************************************************************************)
(* Raft's elections and replicated log, in the environment of its actor    *)
(* model.                                                                  *)
(*                                                                         *)
(* Ongaro, Ousterhout: In Search of an Understandable Consensus Algorithm  *)
(* (Extended Version), 2014, is the protocol, with its names of variables  *)
(* (Figure 2); sections without more are of it.  Ongaro: Consensus:        *)
(* Bridging Theory and Practice, 2014, "the thesis", has the leader that   *)
(* writes to its disk while it sends (10.2.1), and that sends ahead of     *)
(* answers (10.2.2), and what keeps a leader in office: pre-vote (9.6) and *)
(* check quorum (6.2).                                                     *)
(*                                                                         *)
(* A record is *forced* if nothing that its writer says after it may be    *)
(* heard before it is durable; else it is *lazy*.                          *)
(*                                                                         *)
(* Until the system stabilises, the network is a set: a message may arrive *)
(* any number of times, in any order, or never.  Servers restart any       *)
(* number of times, and timers fire at any moment.  Spec describes that    *)
(* phase, and FairSpec adds the stable phase.                              *)
(*                                                                         *)
(* Snapshots, reads and sessions are left out.  Membership.tla has changes *)
(* of the members, and leadership transfers.                               *)
(*                                                                         *)
(* Unlike in the paper, the leader announces a new commit index to an      *)
(* up-to-date follower with a separate message. The follower responds only *)
(* if the logs disagree or the term is stale.                              *)
(***************************************************************************)
EXTENDS Naturals, Sequences, FiniteSets, TLC

CONSTANTS
  Servers,          \* The servers: {1, ..., n}.
  TermsMax,         \* The highest term before stabilisation.
  CommandsMax,      \* How many commands the client proposes.
  Heartbeats,       \* Whether leaders send heartbeats before stabilisation.
  PreVoting,        \* Whether servers ask who would vote for them before they
                    \* campaign.
  CheckQuorum,      \* With so many heartbeats in a row that no quorum answers,
                    \* a leader steps down; 0 for any number.
  SingleEntries,    \* Whether a message has at most one entry.
  LostWrites,       \* The records that a crash can lose: "none", "lazy" or
                    \* "all".  See WriteAndSay.
  MayCrash,         \* The servers that may crash.
  StayDownMax,      \* How many servers may stay down after stabilisation.
  Losses,           \* Whether a step may remove a message from the network.
  \* Four constants keep instances small.  They apply before stabilisation.
  FirstCandidates,  \* The servers that may campaign for term 1,
  LaterCandidates,  \* and for later terms.
  Undelivered,      \* The types of the messages that never arrive.
  Arrivals          \* If it is not empty, the only messages that arrive.

ASSUME
  /\ Servers = 1..Cardinality(Servers) /\ Servers # {}
  /\ {Heartbeats, PreVoting, SingleEntries, Losses} \subseteq BOOLEAN
  /\ LostWrites \in {"none", "lazy", "all"}
  /\ MayCrash \union FirstCandidates \union LaterCandidates \subseteq Servers
  /\ {TermsMax, CommandsMax, CheckQuorum, StayDownMax} \subseteq Nat

Client == Cardinality(Servers) + 1
Nobody == 0     \* It is no server.

(***************************************************************************)
(* A majority of the servers.  Any two of them have a server in common.    *)
(***************************************************************************)
IsQuorum(S) == 2 * Cardinality(S) > Cardinality(Servers)

Max(S) == CHOOSE n \in S : \A k \in S : n >= k
Min(S) == CHOOSE n \in S : \A k \in S : n <= k

(***************************************************************************)
(* How many servers may be down at once, and how many messages with        *)
(* entries a leader sends ahead of answers.                                *)
(***************************************************************************)
DownMax == Max({1, (Cardinality(Servers) - 1) \div 2})
InFlightMax == Max({1, CommandsMax})

(***************************************************************************)
(* Sequences, for what has an order: a server says something to others in  *)
(* their order.                                                            *)
(***************************************************************************)
Range(s) == {s[n] : n \in DOMAIN s}
Map(Function(_), s) == [n \in DOMAIN s |-> Function(s[n])]

RECURSIVE Concat(_)
Concat(s) == IF s = <<>> THEN <<>> ELSE Head(s) \o Concat(Tail(s))

InOrder(S) ==
  SelectSeq([n \in 1..Cardinality(Servers) |-> n], LAMBDA i : i \in S)

Others(i) == InOrder(Servers \ {i})

-----------------------------------------------------------------------------
(***************************************************************************)
(*                               The log                                   *)
(*                                                                         *)
(* An entry has the term in which a leader took it.  A leader begins its   *)
(* term with an entry that does nothing, so that it has one of its own to  *)
(* commit (8).  Indexes begin with 1; index 0 and term 0 come before all.  *)
(***************************************************************************)
Terms == Nat \ {0}
Indexes == Nat \ {0}

NoOp == 0
Commands == 1..CommandsMax
Entry == [term : Terms, val : Commands \union {NoOp}]

TermAt(entries, n) == IF n = 0 THEN 0 ELSE entries[n].term
LastTerm(entries) == TermAt(entries, Len(entries))

(***************************************************************************)
(* Whether a log that ends so is at least as up to date as this one: the   *)
(* later term wins, then the longer log (5.4.1).                           *)
(***************************************************************************)
IsUpToDate(lastTerm, lastIndex, entries) ==
  \/ lastTerm > LastTerm(entries)
  \/ /\ lastTerm = LastTerm(entries)
     /\ lastIndex >= Len(entries)

(***************************************************************************)
(* The entries from index first on that are sent in one message, up to     *)
(* last: where they end.                                                   *)
(***************************************************************************)
EndOfMessage(first, last) ==
  IF SingleEntries THEN Min({first, last}) ELSE last

(***************************************************************************)
(* The entries from index first up to last, in so many messages: each by   *)
(* the indexes of the first and the last of its entries.                   *)
(***************************************************************************)
RECURSIVE InMessages(_, _, _)
InMessages(first, last, messages) ==
  IF first > last \/ messages = 0
    THEN <<>>
    ELSE LET end == EndOfMessage(first, last)
         IN  <<[first |-> first, last |-> end]>>
               \o InMessages(end + 1, last, messages - 1)

-----------------------------------------------------------------------------
(***************************************************************************)
(* What servers send each other.                                           *)
(*                                                                         *)
(* Propose        The client sends each command to every server.           *)
(* RequestVote    A candidate asks for a vote, and says where its log      *)
(*                ends.                                                    *)
(* Vote           The answer.                                              *)
(* RequestPreVote, PreVote                                                 *)
(*                The same before a campaign, of whether there would be a  *)
(*                vote.  The term is that before the campaign.             *)
(* AppendEntries  A leader sends entries, and what comes before them;      *)
(*                without entries, it says that it leads.                  *)
(* Commit         A leader has committed, and the follower lacks no        *)
(*                entries.  Answered only if the logs do not agree.        *)
(* Appended       The answer, if the logs agree: as far as that is known.  *)
(* StaleTerm      The answer to either, if the leader's term is over.      *)
(* NotAppended    If they do not: at which index; the term of the          *)
(*                follower's entry there, or 0 if it has none; and the     *)
(*                first index of that term, or the end of its log.         *)
(***************************************************************************)
Requests == [type : {"Propose"}, from : {Client}, to : Servers, val : Commands]

Message ==
       Requests
  \union
       [type : {"RequestVote", "RequestPreVote"}, from : Servers, to : Servers,
        term : Nat, lastLogTerm : Nat, lastLogIndex : Nat]
  \union
       [type : {"Vote", "PreVote"}, from : Servers, to : Servers, term : Nat,
        granted : BOOLEAN]
  \union
       [type : {"StaleTerm"}, from : Servers, to : Servers, term : Terms]
  \union
       [type : {"AppendEntries"}, from : Servers, to : Servers, term : Terms,
        prevLogIndex : Nat, prevLogTerm : Nat, entries : Seq(Entry),
        leaderCommit : Nat]
  \union
       [type : {"Commit"}, from : Servers, to : Servers, term : Terms,
        lastLogIndex : Nat, lastLogTerm : Nat, leaderCommit : Nat]
  \union
       [type : {"Appended"}, from : Servers, to : Servers, term : Terms,
        matched : Nat]
  \union
       [type : {"NotAppended"}, from : Servers, to : Servers, term : Terms,
        rejected : Nat, conflict : Nat, first : Nat]

(***************************************************************************)
(* What a server tells: that it leads; and that an entry is committed,     *)
(* with the term of the server that says so.                               *)
(***************************************************************************)
Output ==
       [type : {"Leads"}, term : Terms]
  \union
       [type : {"Committed"}, by : Terms, index : Indexes, term : Terms]

(***************************************************************************)
(* What a server writes: its term and whom it has voted for, together; and *)
(* that its log ends at an index, behind which come these entries.         *)
(***************************************************************************)
Record ==
       [type : {"Term"}, term : Terms, votedFor : Servers \union {Nobody}]
  \union
       [type : {"Append"}, after : Nat, entries : Seq(Entry)]

-----------------------------------------------------------------------------
VARIABLES
  up,           \* The servers that are up.  A crash resets what a server knows
                \* to its initial value.

  currentTerm,  \* currentTerm[i]: the latest term that server i has seen.
  votedFor,     \* votedFor[i]: whom it has voted for in that term.
  log,          \* log[i]: its log.
  commitIndex,  \* commitIndex[i]: up to where it knows its log to be committed.
  role,         \* role[i]: what it is in its term; see Follower, Candidate,
                \* Leader.

  disk,         \* disk[i] is the fold of i's durable records.
  pending,      \* pending[i] are the records that i has written and that are
                \* not durable, oldest first, each with what waits to be said
                \* until it is.

  messages,     \* The messages in flight.

  elected,      \* The terms and the servers that have told that they lead.
  committed,    \* Which entries servers have told to be committed, and the
                \* lowest term of a server that has told so.  Crashes erase
                \* neither of the two.

  stable,       \* Whether the system has stabilised.
  campaigned    \* The server that has campaigned last since then.

knowledge == <<currentTerm, votedFor, log, commitIndex, role>>
diskVariables == <<disk, pending>>
history == <<elected, committed>>
time == <<stable, campaigned>>
vars == <<up, knowledge, diskVariables, messages, history, time>>

(***************************************************************************)
(* What a server is in a term (5.1).                                       *)
(*                                                                         *)
(* A follower has heard somebody lead, or nobody yet.  A candidate knows   *)
(* who has voted for it.  A leader knows of each other server from where   *)
(* on to send it entries (nextIndex), and up to where its log agrees       *)
(* (matchIndex).  If it does not know where, it is probing: one message,   *)
(* and its answer, at a time.  Else it sends ahead, and knows what is in   *)
(* flight.  Of itself it knows up to where its log is durable (matchIndex, *)
(* thesis 10.2.1), and where its own entries begin (nextIndex).  If it     *)
(* checks for a quorum, it knows who has answered since it last found one  *)
(* (heard), and how many heartbeats in a row no quorum has (unanswered).   *)
(***************************************************************************)
Follower(leader) == [state |-> "follower", leader |-> leader]

PreCandidate(votes) == [state |-> "preCandidate", votesGranted |-> votes]

Candidate(votes) == [state |-> "candidate", votesGranted |-> votes]

Leader(next, durable, i) ==
  [state |-> "leader",
   nextIndex |-> [j \in Servers |-> next],
   matchIndex |-> [j \in Servers |-> IF j = i THEN durable ELSE 0],
   probing |-> Servers \ {i},
   inFlight |-> [j \in Servers |-> <<>>],
   heard |-> {},
   unanswered |-> 0]

Role ==
       [state : {"follower"}, leader : Servers \union {Nobody}]
  \union
       [state : {"preCandidate", "candidate"}, votesGranted : SUBSET Servers]
  \union
       [state : {"leader"},
        nextIndex : [Servers -> Indexes],
        matchIndex : [Servers -> Nat],
        probing : SUBSET Servers,
        inFlight : [Servers -> Seq([first : Indexes, last : Indexes])],
        heard : SUBSET Servers,
        unanswered : Nat]

Leads(i) == role[i].state = "leader"

HearsLeader(i) ==
  Leads(i) \/ (role[i].state = "follower" /\ role[i].leader # Nobody)

-----------------------------------------------------------------------------
(***************************************************************************)
(*                       Disks, and what is heard                          *)
(*                                                                         *)
(* What a disk holds after one more record, and after a queue of them.     *)
(***************************************************************************)
EmptyDisk == [currentTerm |-> 0, votedFor |-> Nobody, log |-> <<>>]

Apply(held, record) ==
  CASE record.type = "Term" ->
         [held EXCEPT !.currentTerm = record.term,
                      !.votedFor = record.votedFor]
    [] record.type = "Append" ->
         [held EXCEPT !.log = SubSeq(@, 1, record.after) \o record.entries]

RECURSIVE ApplyAll(_, _)
ApplyAll(held, queue) ==
  IF queue = <<>> THEN held
                  ELSE ApplyAll(Apply(held, Head(queue).record), Tail(queue))

Forced(record) == [record |-> record, forced |-> TRUE, waiting |-> <<>>]
Lazy(record) == [record |-> record, forced |-> FALSE, waiting |-> <<>>]

(***************************************************************************)
(* A message's name in Arrivals, such as "Vote 2: 1 to 3" for one of term  *)
(* 2.  Requests may always arrive.                                         *)
(***************************************************************************)
Label(m) ==
  m.type \o " " \o ToString(m.term) \o ": "
    \o ToString(m.from) \o " to " \o ToString(m.to)

MayArrive(m) ==
  IF m.from = Client THEN TRUE
  ELSE m.type \notin Undelivered /\ (Arrivals # {} => Label(m) \in Arrivals)

Deliverable == {m \in messages : m.to \in up /\ (stable \/ MayArrive(m))}

IsOutput(s) == s.type \in {"Leads", "Committed"}

(***************************************************************************)
(* The entries that are told to be committed, each with the lowest term of *)
(* a server that has told so.                                              *)
(***************************************************************************)
Lowest(told) ==
  {o \in told : \A other \in told :
     other.index = o.index /\ other.term = o.term => o.by <= other.by}

(***************************************************************************)
(* What server i says is heard: sent, or told.  A message that it has      *)
(* received stays in flight until the system is stable.  The quantifier    *)
(* makes TLC evaluate `said` once: under ENABLED it evaluates each use of  *)
(* an argument again.                                                      *)
(***************************************************************************)
Hear(i, received, said) ==
  \E heard \in {Range(said)} :
    LET are(type) == {o \in heard : o.type = type}
    IN  /\ messages' = (IF stable THEN messages \ received ELSE messages)
                         \union {s \in heard : ~IsOutput(s)}
        /\ elected' = elected \union
             {[term |-> o.term, server |-> i] : o \in are("Leads")}
        /\ committed' = Lowest(committed \union
             {[index |-> o.index, term |-> o.term, by |-> o.by] :
                o \in are("Committed")})

LastForced(queue) == Max({n \in DOMAIN queue : queue[n].forced} \union {0})

(***************************************************************************)
(* Durable before told: while a forced record is pending, whatever its     *)
(* server says waits for the last such record, unless it waits already.    *)
(***************************************************************************)
SayBehind(i, queue, received, said) ==
  LET last == LastForced(queue)
      waiting == UNION {Range(queue[n].waiting) : n \in DOMAIN queue}
      new == SelectSeq(said, LAMBDA s : s \notin waiting)
  IN  IF last = 0
        THEN /\ pending' = [pending EXCEPT ![i] = queue]
             /\ Hear(i, received, said)
        ELSE /\ pending' = [pending EXCEPT ![i] =
                  [queue EXCEPT ![last].waiting = @ \o new]]
             /\ Hear(i, received, <<>>)

(***************************************************************************)
(* A step of a server receives at most one message, writes records and     *)
(* then says things: it sends messages, and tells.  LostWrites says which  *)
(* records are durable at the end of the step:                             *)
(*                                                                         *)
(* none   All of them.                                                     *)
(* lazy   Those up to the last forced record.  A server sends nothing      *)
(*        before a forced record of the same step, so it waits for it.     *)
(* all    No new ones.  Each becomes durable in a step of its own.         *)
(***************************************************************************)
WriteAndSay(i, received, written, said) ==
  \E queue \in {pending[i] \o written} :
    LET synced == CASE LostWrites = "none" -> Len(queue)
                    [] LostWrites = "lazy" -> LastForced(queue)
                    [] LostWrites = "all" -> 0
    IN  /\ disk' = [disk EXCEPT ![i] = ApplyAll(@, SubSeq(queue, 1, synced))]
        /\ SayBehind(i, SubSeq(queue, synced + 1, Len(queue)), received, said)

React(m, written, said) ==
  /\ UNCHANGED <<up, time>>
  /\ WriteAndSay(m.to, {m}, written, said)

Act(i, written, said) ==
  /\ UNCHANGED <<up, stable>>
  /\ WriteAndSay(i, {}, written, said)

-----------------------------------------------------------------------------
RequestVote(i, j) ==
  [type |-> "RequestVote", from |-> i, to |-> j, term |-> currentTerm'[i],
   lastLogTerm |-> LastTerm(log[i]), lastLogIndex |-> Len(log[i])]

Vote(i, j, granted) ==
  [type |-> "Vote", from |-> i, to |-> j, term |-> currentTerm'[i],
   granted |-> granted]

RequestPreVote(i, j) == [RequestVote(i, j) EXCEPT !.type = "RequestPreVote"]
PreVote(i, j, granted) == [Vote(i, j, granted) EXCEPT !.type = "PreVote"]

(***************************************************************************)
(* Leader i sends j its entries from index first up to last, and says how  *)
(* far it has committed.                                                   *)
(***************************************************************************)
AppendEntries(i, j, first, last) ==
  [type |-> "AppendEntries", from |-> i, to |-> j, term |-> currentTerm'[i],
   prevLogIndex |-> first - 1, prevLogTerm |-> TermAt(log'[i], first - 1),
   entries |-> SubSeq(log'[i], first, last), leaderCommit |-> commitIndex'[i]]

(***************************************************************************)
(* Leader i says how far it has committed to j, which lacks nothing.       *)
(***************************************************************************)
Commit(i, j) ==
  [type |-> "Commit", from |-> i, to |-> j, term |-> currentTerm'[i],
   lastLogIndex |-> Len(log'[i]), lastLogTerm |-> LastTerm(log'[i]),
   leaderCommit |-> commitIndex'[i]]

Probe(i, j, next) ==
  AppendEntries(i, j, next, EndOfMessage(next, Len(log'[i])))

Appended(i, j, matched) ==
  [type |-> "Appended", from |-> i, to |-> j, term |-> currentTerm'[i],
   matched |-> matched]

StaleTerm(i, j) ==
  [type |-> "StaleTerm", from |-> i, to |-> j, term |-> currentTerm'[i]]

NotAppended(i, j, rejected, conflict, first) ==
  [type |-> "NotAppended", from |-> i, to |-> j, term |-> currentTerm'[i],
   rejected |-> rejected, conflict |-> conflict, first |-> first]

TellLeads(i) == [type |-> "Leads", term |-> currentTerm'[i]]

(***************************************************************************)
(* What a server tells that commits further than before.                   *)
(***************************************************************************)
TellCommitted(i) ==
  [n \in 1..(commitIndex'[i] - commitIndex[i]) |->
    LET index == commitIndex[i] + n
    IN  [type |-> "Committed", by |-> currentTerm'[i],
         index |-> index, term |-> log'[i][index].term]]

TermRecord(i) ==
  [type |-> "Term", term |-> currentTerm'[i], votedFor |-> votedFor'[i]]

AppendRecord(after, entries) ==
  [type |-> "Append", after |-> after, entries |-> entries]

-----------------------------------------------------------------------------
(***************************************************************************)
(*                                 Terms                                   *)
(*                                                                         *)
(* Whoever hears of a higher term comes to it, and has voted for nobody    *)
(* there (5.1).                                                            *)
(***************************************************************************)
IsNewTerm(m) == m.term > currentTerm[m.to]

HearOfTerm(m) ==
  /\ currentTerm' = [currentTerm EXCEPT ![m.to] = Max({@, m.term})]
  /\ votedFor' = [votedFor EXCEPT ![m.to] = IF IsNewTerm(m) THEN Nobody ELSE @]

NewTermRecord(m) == IF IsNewTerm(m) THEN <<Forced(TermRecord(m.to))>> ELSE <<>>

(***************************************************************************)
(* An answer of a higher term: whoever asked in a lower one does not lead, *)
(* nor will.  StaleTerm says nothing but its term.                         *)
(***************************************************************************)
StepDown(m) ==
  /\ m.type \in {"Vote", "PreVote", "Appended", "NotAppended", "StaleTerm"}
  /\ IsNewTerm(m) \/ m.type = "StaleTerm"
  /\ HearOfTerm(m)
  /\ role' = IF IsNewTerm(m) THEN [role EXCEPT ![m.to] = Follower(Nobody)] ELSE role
  /\ React(m, NewTermRecord(m), <<>>)
  /\ UNCHANGED <<log, commitIndex>>

-----------------------------------------------------------------------------
(***************************************************************************)
(*                                  Timers                                 *)
(*                                                                         *)
(* Before stabilisation, a timer fires at any moment.  Afterwards it fires *)
(* only at rest: while no message can arrive and no record is pending.     *)
(***************************************************************************)
AtRest == Deliverable = {} /\ \A i \in Servers : pending[i] = <<>>

(***************************************************************************)
(* Whoever does not lead waits for a leader.  The heartbeats of one start  *)
(* the election timers of its term anew, and those of earlier ones (5.2):  *)
(* after stabilisation, they do not fire.                                  *)
(***************************************************************************)
IsHeartened(i) == \E j \in up \ {i} : Leads(j) /\ currentTerm[j] >= currentTerm[i]

WaitsInVain(i) == i \in up /\ ~Leads(i) /\ ~IsHeartened(i)

(***************************************************************************)
(* Time-outs of random length let one server campaign at a time, and each  *)
(* some time (5.2): the next after the last that did.                      *)
(***************************************************************************)
Turn ==
  LET waiting == {i \in Servers : WaitsInVain(i)}
      later == {i \in waiting : i > campaigned}
  IN  IF later # {} THEN Min(later) ELSE Min(waiting)

ElectionTimesOut(i) ==
  IF stable THEN AtRest /\ WaitsInVain(i) /\ i = Turn
            ELSE /\ i \in up /\ ~Leads(i) /\ currentTerm[i] < TermsMax
                 /\ i \in IF currentTerm[i] = 0 THEN FirstCandidates
                                                ELSE LaterCandidates

HeartbeatTimesOut(i) == Leads(i) /\ IF stable THEN AtRest ELSE Heartbeats

-----------------------------------------------------------------------------
(***************************************************************************)
(*                              Replication                                *)
(***************************************************************************)

(***************************************************************************)
(* Up to where leader i, which has the role r, may commit: to an entry of  *)
(* its own term that a quorum has.  Entries of earlier terms go with it,   *)
(* for that a quorum has one of those does not keep it (5.4.2, Figure 8).  *)
(***************************************************************************)
CommitTo(i, r) ==
  LET has(n) == {j \in Servers : r.matchIndex[j] >= n}
      may == {n \in 1..Len(log'[i]) :
                IsQuorum(has(n)) /\ log'[i][n].term = currentTerm'[i]}
  IN  Max(may \union {commitIndex[i]})

(***************************************************************************)
(* What a leader sends ahead of answers to each follower that it does not  *)
(* probe: all that it lacks, as far as there may be in flight.             *)
(***************************************************************************)
Ahead(i, r) == [j \in Servers |->
  IF j \in r.probing \union {i}
    THEN <<>>
    ELSE InMessages(r.nextIndex[j], Len(log'[i]),
                    InFlightMax - Len(r.inFlight[j]))]

SentAhead(i, r) ==
  LET ahead == Ahead(i, r)
  IN  [r EXCEPT
        !.inFlight = [j \in Servers |-> @[j] \o ahead[j]],
        !.nextIndex = [j \in Servers |->
          IF ahead[j] = <<>> THEN @[j] ELSE ahead[j][Len(ahead[j])].last + 1]]

(***************************************************************************)
(* A leader that has come to know r commits what it may, and sends ahead   *)
(* what there is.  If it has committed, it tells that to all who lack      *)
(* nothing; else to nobody but these.                                      *)
(***************************************************************************)
Proceed(i, r) ==
  /\ commitIndex' = [commitIndex EXCEPT ![i] = CommitTo(i, r)]
  /\ role' = [role EXCEPT ![i] = SentAhead(i, r)]

Said(i, r, these) ==
  LET last == Len(log'[i])
      tells(j) == commitIndex'[i] > commitIndex[i] \/ j \in these
      to(j) ==
        CASE r.nextIndex[j] <= last ->
               Map(LAMBDA s : AppendEntries(i, j, s.first, s.last),
                   Ahead(i, r)[j])
          [] r.nextIndex[j] > last /\ tells(j) /\ j \notin r.probing ->
               <<Commit(i, j)>>
          [] OTHER -> <<>>
  IN  TellCommitted(i) \o Concat(Map(to, Others(i)))

(***************************************************************************)
(* A leader takes a command unless its log has it already.  It does not    *)
(* wait for its disk: it sends the entry meanwhile, and counts itself when *)
(* the entry is durable (thesis 10.2.1).  Other servers ignore the         *)
(* request.                                                                *)
(***************************************************************************)
Propose(m) ==
  LET i == m.to
      entry == [term |-> currentTerm[i], val |-> m.val]
      r == IF LostWrites = "none"
             THEN [role[i] EXCEPT !.matchIndex[i] = Len(log[i]) + 1]
             ELSE role[i]
  IN  /\ m.type = "Propose"
      /\ IF Leads(i) /\ \A e \in Range(log[i]) : e.val # m.val
           THEN /\ log' = [log EXCEPT ![i] = Append(@, entry)]
                /\ UNCHANGED <<currentTerm, votedFor>>
                /\ Proceed(i, r)
                /\ React(m, <<Lazy(AppendRecord(Len(log[i]), <<entry>>))>>,
                         Said(i, r, {}))
           ELSE /\ UNCHANGED knowledge
                /\ React(m, <<>>, <<>>)

(***************************************************************************)
(* Whether a server has the entry of this index and term, as the one       *)
(* before the first; and how it says that it has not.                      *)
(***************************************************************************)
TermHere(i, index) == IF index > Len(log[i]) THEN 0 ELSE TermAt(log[i], index)

HasEntry(i, index, term) == index <= Len(log[i]) /\ TermHere(i, index) = term

Disagree(i, j, index) ==
  NotAppended(i, j, index, TermHere(i, index),
    IF index > Len(log[i])
      THEN Len(log[i]) + 1
      ELSE Min({n \in 1..index : log[i][n].term = TermHere(i, index)}))

(***************************************************************************)
(* A leader sends entries.  Whoever hears it follows it, whatever it was.  *)
(* It takes the entries only if its log agrees with the leader's just      *)
(* before them.  An entry that conflicts, of the same index and another    *)
(* term, is deleted with all that follow it; those that do not conflict    *)
(* stay, for a late message must not shorten a log (5.3).  What it has     *)
(* taken is durable before it says so.  It commits as far as its leader,   *)
(* and no further than its log is known to agree.                          *)
(***************************************************************************)
TakeEntries(m) ==
  LET i == m.to
      before == m.prevLogIndex
      agrees == HasEntry(i, before, m.prevLogTerm)
      lastNew == before + Len(m.entries)
      conflicts == {n \in (before + 1)..Min({lastNew, Len(log[i])}) :
                      log[i][n].term # m.entries[n - before].term}
      after == IF conflicts = {} THEN Len(log[i]) ELSE Min(conflicts) - 1
      new == SubSeq(m.entries, after - before + 1, Len(m.entries))
      append == IF new = <<>> THEN <<>> ELSE <<Forced(AppendRecord(after, new))>>
  IN  /\ m.type = "AppendEntries"
      /\ HearOfTerm(m)
      /\ CASE m.term < currentTerm[i] ->
                /\ UNCHANGED <<log, commitIndex, role>>
                /\ React(m, <<>>, <<StaleTerm(i, m.from)>>)
           [] m.term >= currentTerm[i] /\ ~agrees ->
                /\ role' = [role EXCEPT ![i] = Follower(m.from)]
                /\ React(m, NewTermRecord(m), <<Disagree(i, m.from, before)>>)
                /\ UNCHANGED <<log, commitIndex>>
           [] m.term >= currentTerm[i] /\ agrees ->
                /\ role' = [role EXCEPT ![i] = Follower(m.from)]
                /\ log' = [log EXCEPT ![i] = SubSeq(@, 1, after) \o new]
                /\ commitIndex' = [commitIndex EXCEPT ![i] =
                     Max({@, Min({m.leaderCommit, lastNew})})]
                /\ React(m, NewTermRecord(m) \o append,
                         TellCommitted(i) \o <<Appended(i, m.from, lastNew)>>)

(***************************************************************************)
(* A leader has committed.  If the follower's log is the leader's, as far  *)
(* as that has told of it, there is no more to say.                        *)
(***************************************************************************)
HearOfCommit(m) ==
  LET i == m.to
      last == m.lastLogIndex
      agrees == HasEntry(i, last, m.lastLogTerm)
  IN  /\ m.type = "Commit"
      /\ HearOfTerm(m)
      /\ UNCHANGED log
      /\ CASE m.term < currentTerm[i] ->
                /\ UNCHANGED <<commitIndex, role>>
                /\ React(m, <<>>, <<StaleTerm(i, m.from)>>)
           [] m.term >= currentTerm[i] /\ ~agrees ->
                /\ role' = [role EXCEPT ![i] = Follower(m.from)]
                /\ React(m, NewTermRecord(m), <<Disagree(i, m.from, last)>>)
                /\ UNCHANGED commitIndex
           [] m.term >= currentTerm[i] /\ agrees ->
                /\ role' = [role EXCEPT ![i] = Follower(m.from)]
                /\ commitIndex' = [commitIndex EXCEPT ![i] =
                     Max({@, Min({m.leaderCommit, last})})]
                /\ React(m, NewTermRecord(m), TellCommitted(i))

(***************************************************************************)
(* A follower's log agrees with the leader's up to an index.               *)
(***************************************************************************)
Agrees(r, j, index) ==
  LET match == Max({r.matchIndex[j], index})
  IN  [r EXCEPT
        !.matchIndex[j] = match,
        !.nextIndex[j] =
          IF j \in r.probing THEN match + 1 ELSE Max({@, match + 1}),
        !.probing = @ \ {j},
        !.inFlight[j] = SelectSeq(@, LAMBDA s : s.last > index)]

(***************************************************************************)
(* A leader that checks for a quorum notes who has answered.               *)
(***************************************************************************)
Heard(r, j) == IF CheckQuorum > 0 THEN [r EXCEPT !.heard = @ \union {j}] ELSE r

(***************************************************************************)
(* The leader hears of that.  If it has probed the follower, it says at    *)
(* once how far it has committed.                                          *)
(***************************************************************************)
CountAppended(m) ==
  LET i == m.to
      isLed == m.term = currentTerm[i] /\ Leads(i)
      r == Heard(Agrees(role[i], m.from, m.matched), m.from)
  IN  /\ m.type = "Appended"
      /\ ~IsNewTerm(m)
      /\ UNCHANGED <<currentTerm, votedFor, log>>
      /\ IF isLed
           THEN /\ Proceed(i, r)
                /\ React(m, <<>>, Said(i, r, role[i].probing \ r.probing))
           ELSE /\ UNCHANGED <<commitIndex, role>>
                /\ React(m, <<>>, <<>>)

(***************************************************************************)
(* It does not agree there.  The leader looks further back, a term at a    *)
(* time: behind its own last entry of the term that the follower has       *)
(* there, or, if it has none, where that term begins in the follower's log *)
(* (5.3, the last paragraph).  It believes nobody who speaks of something  *)
(* else than it has asked, or whose log is known to agree there.           *)
(***************************************************************************)
BackOff(m) ==
  LET i == m.to
      j == m.from
      isLed == m.term = currentTerm[i] /\ Leads(i)
      r == IF isLed THEN Heard(role[i], j) ELSE role[i]
      isAbout == IF j \in r.probing THEN m.rejected = r.nextIndex[j] - 1
                                    ELSE m.rejected < r.nextIndex[j]
      same == {n \in 1..(m.rejected - 1) : log[i][n].term = m.conflict}
      agreesPerhaps == IF same = {} THEN m.first ELSE Max(same) + 1
      next == Max({r.matchIndex[j] + 1, Min({agreesPerhaps, m.rejected})})
  IN  /\ m.type = "NotAppended"
      /\ ~IsNewTerm(m)
      /\ UNCHANGED <<currentTerm, votedFor, log, commitIndex>>
      /\ IF isLed /\ isAbout /\ m.rejected > r.matchIndex[j]
           THEN /\ role' = [role EXCEPT ![i] =
                     [r EXCEPT !.nextIndex[j] = next,
                               !.probing = @ \union {j},
                               !.inFlight[j] = <<>>]]
                /\ React(m, <<>>, <<Probe(i, j, next)>>)
           ELSE /\ role' = [role EXCEPT ![i] = r]
                /\ React(m, <<>>, <<>>)

(***************************************************************************)
(* A leader says that it leads, and how far it has committed.  By the      *)
(* answer it learns whether something was lost.  If no quorum has answered *)
(* for too long, it steps down (thesis 6.2): otherwise it might keep       *)
(* others from electing a leader that hears them.                          *)
(***************************************************************************)
Beat(i, j) ==
  AppendEntries(i, j, role[i].nextIndex[j], role[i].nextIndex[j] - 1)

Heartbeat(i) ==
  LET isHeard == IsQuorum(role[i].heard \union {i})
      unanswered ==
        IF isHeard THEN 0 ELSE Min({role[i].unanswered + 1, CheckQuorum})
      stepsDown == CheckQuorum > 0 /\ unanswered >= CheckQuorum
  IN  /\ HeartbeatTimesOut(i)
      /\ UNCHANGED <<currentTerm, votedFor, log, commitIndex, campaigned>>
      /\ role' = [role EXCEPT ![i] =
           CASE CheckQuorum = 0 -> @
             [] stepsDown -> Follower(Nobody)
             [] OTHER -> [role[i] EXCEPT !.heard = IF isHeard THEN {} ELSE @,
                                         !.unanswered = unanswered]]
      /\ Act(i, <<>>, IF stepsDown THEN <<>>
                                   ELSE Map(LAMBDA j : Beat(i, j), Others(i)))

-----------------------------------------------------------------------------
(***************************************************************************)
(*                               Elections                                 *)
(***************************************************************************)

(***************************************************************************)
(* Whoever has won begins its term with an entry that does nothing, and    *)
(* sends it to everybody: it does not know yet where their logs agree.     *)
(***************************************************************************)
FirstEntry(i) == [term |-> currentTerm'[i], val |-> NoOp]

NewLeader(i) ==
  Leader(Len(log[i]) + 1, IF LostWrites = "none" THEN Len(log[i]) + 1 ELSE 0, i)

Lead(i) ==
  /\ log' = [log EXCEPT ![i] = Append(@, FirstEntry(i))]
  /\ commitIndex' = [commitIndex EXCEPT ![i] = CommitTo(i, NewLeader(i))]

WrittenFirst(i) == <<Lazy(AppendRecord(Len(log[i]), <<FirstEntry(i)>>))>>

SaidFirst(i) ==
  <<TellLeads(i)>> \o TellCommitted(i)
    \o Map(LAMBDA j : Probe(i, j, Len(log'[i])), Others(i))

(***************************************************************************)
(* Nothing was heard of a leader for too long.  A server begins a new      *)
(* term, votes for itself, and asks all others (5.2).  Its vote is durable *)
(* before anyone hears of it.  Whoever is alone has won.                   *)
(***************************************************************************)
Campaign(i) ==
  LET hasWon == IsQuorum({i})
      vote == <<Forced(TermRecord(i))>>
  IN  /\ ~PreVoting \/ hasWon
      /\ ElectionTimesOut(i)
      /\ campaigned' = IF stable THEN i ELSE campaigned
      /\ currentTerm' = [currentTerm EXCEPT ![i] = @ + 1]
      /\ votedFor' = [votedFor EXCEPT ![i] = i]
      /\ IF hasWon
           THEN /\ Lead(i)
                /\ role' = [role EXCEPT ![i] = NewLeader(i)]
                /\ Act(i, vote \o WrittenFirst(i), SaidFirst(i))
           ELSE /\ role' = [role EXCEPT ![i] = Candidate({i})]
                /\ Act(i, vote, Map(LAMBDA j : RequestVote(i, j), Others(i)))
                /\ UNCHANGED <<log, commitIndex>>

(***************************************************************************)
(* With pre-vote a server asks first who would vote for it, and keeps its  *)
(* term (thesis 9.6).                                                      *)
(***************************************************************************)
AskBeforeCampaign(i) ==
  /\ PreVoting /\ ~IsQuorum({i})
  /\ ElectionTimesOut(i)
  /\ campaigned' = IF stable THEN i ELSE campaigned
  /\ role' = [role EXCEPT ![i] = PreCandidate({i})]
  /\ UNCHANGED <<currentTerm, votedFor, log, commitIndex>>
  /\ Act(i, <<>>, Map(LAMBDA j : RequestPreVote(i, j), Others(i)))

(***************************************************************************)
(* A server that hears a leader refuses, and does not adopt the term of    *)
(* the request (thesis 9.6).                                               *)
(***************************************************************************)
Ignores(m) == HearsLeader(m.to)

RefusePreVote(m) ==
  /\ m.type = "RequestPreVote"
  /\ Ignores(m)
  /\ UNCHANGED knowledge
  /\ React(m, <<>>, <<PreVote(m.to, m.from, FALSE)>>)

(***************************************************************************)
(* Others say whether they would vote.  That binds them to nothing.        *)
(***************************************************************************)
CastPreVote(m) ==
  LET i == m.to
      grants == /\ m.term >= currentTerm[i]
                /\ IsUpToDate(m.lastLogTerm, m.lastLogIndex, log[i])
  IN  /\ m.type = "RequestPreVote"
      /\ ~Ignores(m)
      /\ HearOfTerm(m)
      /\ role' = IF IsNewTerm(m)
                   THEN [role EXCEPT ![i] = Follower(Nobody)] ELSE role
      /\ React(m, NewTermRecord(m), <<PreVote(i, m.from, grants)>>)
      /\ UNCHANGED <<log, commitIndex>>

(***************************************************************************)
(* A server for which a quorum would vote campaigns.                       *)
(***************************************************************************)
CountPreVote(m) ==
  LET i == m.to
      counts == /\ m.term = currentTerm[i] /\ m.granted
                /\ role[i].state = "preCandidate"
      votes == role[i].votesGranted \union {m.from}
  IN  /\ m.type = "PreVote"
      /\ ~IsNewTerm(m)
      /\ UNCHANGED <<log, commitIndex>>
      /\ CASE ~counts ->
                /\ UNCHANGED <<currentTerm, votedFor, role>>
                /\ React(m, <<>>, <<>>)
           [] counts /\ ~IsQuorum(votes) ->
                /\ role' = [role EXCEPT ![i] = PreCandidate(votes)]
                /\ React(m, <<>>, <<>>)
                /\ UNCHANGED <<currentTerm, votedFor>>
           [] counts /\ IsQuorum(votes) ->
                /\ currentTerm' = [currentTerm EXCEPT ![i] = @ + 1]
                /\ votedFor' = [votedFor EXCEPT ![i] = i]
                /\ role' = [role EXCEPT ![i] = Candidate({i})]
                /\ React(m, <<Forced(TermRecord(i))>>,
                         Map(LAMBDA j : RequestVote(i, j), Others(i)))

(***************************************************************************)
(* A server votes in its own term, for one candidate, and only for one     *)
(* whose log is at least as up to date as its own (5.2, 5.4.1).  Term and  *)
(* vote are durable together, before it answers.                           *)
(***************************************************************************)
CastVote(m) ==
  LET i == m.to
      voted == IF IsNewTerm(m) THEN Nobody ELSE votedFor[i]
      mayVote == m.term >= currentTerm[i] /\ voted \in {Nobody, m.from}
      grants == mayVote /\ IsUpToDate(m.lastLogTerm, m.lastLogIndex, log[i])
      vote == IF grants THEN m.from ELSE voted
  IN  /\ m.type = "RequestVote"
      /\ currentTerm' = [currentTerm EXCEPT ![i] = Max({@, m.term})]
      /\ votedFor' = [votedFor EXCEPT ![i] = vote]
      /\ role' = IF IsNewTerm(m)
                   THEN [role EXCEPT ![i] = Follower(Nobody)] ELSE role
      /\ React(m, IF IsNewTerm(m) \/ vote # votedFor[i]
                    THEN <<Forced(TermRecord(i))>> ELSE <<>>,
                  <<Vote(i, m.from, grants)>>)
      /\ UNCHANGED <<log, commitIndex>>

(***************************************************************************)
(* A candidate for which a quorum has voted leads.                         *)
(***************************************************************************)
CountVote(m) ==
  LET i == m.to
      counts == /\ m.term = currentTerm[i] /\ m.granted
                /\ role[i].state = "candidate"
      votes == role[i].votesGranted \union {m.from}
  IN  /\ m.type = "Vote"
      /\ ~IsNewTerm(m)
      /\ UNCHANGED <<currentTerm, votedFor>>
      /\ CASE ~counts ->
                /\ UNCHANGED <<log, commitIndex, role>>
                /\ React(m, <<>>, <<>>)
           [] counts /\ ~IsQuorum(votes) ->
                /\ role' = [role EXCEPT ![i] = Candidate(votes)]
                /\ React(m, <<>>, <<>>)
                /\ UNCHANGED <<log, commitIndex>>
           [] counts /\ IsQuorum(votes) ->
                /\ Lead(i)
                /\ role' = [role EXCEPT ![i] = NewLeader(i)]
                /\ React(m, WrittenFirst(i), SaidFirst(i))

-----------------------------------------------------------------------------
(***************************************************************************)
(*                           The environment                               *)
(***************************************************************************)

(***************************************************************************)
(* A server's oldest pending record becomes durable, and what waits for it *)
(* is heard.  A lazy one is what a leader has taken: it counts itself now. *)
(***************************************************************************)
Flush(i) ==
  LET oldest == Head(pending[i])
      record == oldest.record
      durable == record.after + Len(record.entries)
      r == [role[i] EXCEPT !.matchIndex[i] = Max({@, durable})]
  IN  /\ pending[i] # <<>>
      /\ disk' = [disk EXCEPT ![i] = Apply(@, record)]
      /\ UNCHANGED <<up, currentTerm, votedFor, log, time>>
      /\ IF ~oldest.forced /\ Leads(i)
           THEN /\ Proceed(i, r)
                /\ SayBehind(i, Tail(pending[i]), {}, Said(i, r, {}))
           ELSE /\ UNCHANGED <<commitIndex, role>>
                /\ pending' = [pending EXCEPT ![i] = Tail(@)]
                /\ Hear(i, {}, oldest.waiting)

(***************************************************************************)
(* What a server knows that finds this on its disk.  How far its log is    *)
(* committed it will be told.                                              *)
(***************************************************************************)
Knows(i, held) ==
  /\ currentTerm' = [currentTerm EXCEPT ![i] = held.currentTerm]
  /\ votedFor' = [votedFor EXCEPT ![i] = held.votedFor]
  /\ log' = [log EXCEPT ![i] = held.log]
  /\ commitIndex' = [commitIndex EXCEPT ![i] = 0]
  /\ role' = [role EXCEPT ![i] = Follower(Nobody)]

(***************************************************************************)
(* A crash leaves the disk, and the messages that the server has sent.     *)
(***************************************************************************)
Crash(i) ==
  /\ i \in up /\ ~stable
  /\ Cardinality(Servers \ up) < DownMax
  /\ up' = up \ {i}
  /\ Knows(i, EmptyDisk)
  /\ pending' = [pending EXCEPT ![i] = <<>>]
  /\ UNCHANGED <<disk, messages, history, time>>

(***************************************************************************)
(* A server comes up again with its disk.                                  *)
(***************************************************************************)
Recover(i) ==
  /\ i \notin up /\ ~stable
  /\ up' = up \union {i}
  /\ Knows(i, disk[i])
  /\ UNCHANGED <<diskVariables, messages, history, time>>

(***************************************************************************)
(* A message is lost, and cannot arrive unless it is sent again.           *)
(***************************************************************************)
Drop(m) ==
  /\ Losses /\ ~stable
  /\ messages' = messages \ {m}
  /\ UNCHANGED <<up, knowledge, diskVariables, history, time>>

-----------------------------------------------------------------------------
Init ==
  /\ up = Servers
  /\ currentTerm = [i \in Servers |-> 0]
  /\ votedFor = [i \in Servers |-> Nobody]
  /\ log = [i \in Servers |-> <<>>]
  /\ commitIndex = [i \in Servers |-> 0]
  /\ role = [i \in Servers |-> Follower(Nobody)]
  /\ disk = [i \in Servers |-> EmptyDisk]
  /\ pending = [i \in Servers |-> <<>>]
  /\ messages = Requests
  /\ elected = {}
  /\ committed = {}
  /\ stable = FALSE
  /\ campaigned = Nobody

Next ==
  \/ \E m \in Deliverable : Propose(m)
  \/ \E i \in Servers : Campaign(i)
  \/ \E i \in Servers : AskBeforeCampaign(i)
  \/ \E m \in Deliverable : RefusePreVote(m)
  \/ \E m \in Deliverable : CastPreVote(m)
  \/ \E m \in Deliverable : CountPreVote(m)
  \/ \E m \in Deliverable : CastVote(m)
  \/ \E m \in Deliverable : CountVote(m)
  \/ \E m \in Deliverable : StepDown(m)
  \/ \E m \in Deliverable : TakeEntries(m)
  \/ \E m \in Deliverable : HearOfCommit(m)
  \/ \E m \in Deliverable : CountAppended(m)
  \/ \E m \in Deliverable : BackOff(m)
  \/ \E i \in Servers : Heartbeat(i)
  \/ \E i \in Servers : Flush(i)
  \/ \E i \in MayCrash : Crash(i)
  \/ \E i \in Servers : Recover(i)
  \/ \E m \in messages : Drop(m)

Spec == Init /\ [][Next]_vars

-----------------------------------------------------------------------------
(***************************************************************************)
(*                        Stabilisation and fairness                       *)
(*                                                                         *)
(* Faults end, and the servers that are down stay down.  Each message then *)
(* arrives once.  In the actor model, any set of the messages in flight    *)
(* survives this moment.  Here at most one does, because TLC would         *)
(* otherwise visit every subset.                                           *)
(*                                                                         *)
(* No bound applies to the terms.  If no quorum is up, they grow forever,  *)
(* unless the servers use pre-vote.                                        *)
(***************************************************************************)
Stabilise ==
  /\ ~stable /\ Cardinality(Servers \ up) <= StayDownMax
  /\ stable' = TRUE
  /\ messages' \in {{}} \union {{m} : m \in messages}
  /\ UNCHANGED <<up, knowledge, diskVariables, history, campaigned>>

UnfairSpec == Init /\ [][Next \/ Stabilise]_vars

Receive ==
  \E m \in Deliverable :
    /\ stable
    /\ CASE m.type = "Propose" -> Propose(m)
         [] m.type = "RequestVote" -> CastVote(m)
         [] m.type = "RequestPreVote" -> CastPreVote(m) \/ RefusePreVote(m)
         [] m.type = "PreVote" -> CountPreVote(m) \/ StepDown(m)
         [] m.type = "Vote" -> CountVote(m) \/ StepDown(m)
         [] m.type = "AppendEntries" -> TakeEntries(m)
         [] m.type = "Commit" -> HearOfCommit(m)
         [] m.type = "Appended" -> CountAppended(m) \/ StepDown(m)
         [] m.type = "NotAppended" -> BackOff(m) \/ StepDown(m)
         [] m.type = "StaleTerm" -> StepDown(m)

SomebodyCampaigns == \E i \in Servers : Campaign(i) \/ AskBeforeCampaign(i)

(***************************************************************************)
(* Messages arrive, timers fire, and disks sync.  A timer needs strong     *)
(* fairness, because the messages of another timer disable it for a while. *)
(* The servers campaign in turn, so their elections need only one          *)
(* assumption.                                                             *)
(***************************************************************************)
Fairness ==
  /\ WF_vars(Receive)
  /\ SF_vars(SomebodyCampaigns)
  /\ \A i \in Servers : SF_vars(Heartbeat(i))
  /\ \A i \in Servers : WF_vars(Flush(i))

FairSpec == UnfairSpec /\ Fairness

-----------------------------------------------------------------------------
(***************************************************************************)
(*                             Why it is safe                              *)
(***************************************************************************)

(***************************************************************************)
(* At most one server leads a term (Figure 3, 5.2).                        *)
(***************************************************************************)
ElectionSafety == \A e, other \in elected : e.term = other.term => e = other

(***************************************************************************)
(* The log of each server: what it knows, or will know when it comes up    *)
(* again.                                                                  *)
(***************************************************************************)
LogOf(i) == IF i \in up THEN log[i] ELSE disk[i].log

(***************************************************************************)
(* Logs that have an entry of the same index and term are the same up to   *)
(* it (Figure 3, 5.3).                                                     *)
(***************************************************************************)
LogMatching ==
  \A i, j \in Servers :
    \A n \in 1..Min({Len(LogOf(i)), Len(LogOf(j))}) :
      LogOf(i)[n].term = LogOf(j)[n].term =>
        SubSeq(LogOf(i), 1, n) = SubSeq(LogOf(j), 1, n)

LogTermsGrow ==
  \A i \in Servers : \A n \in 2..Len(LogOf(i)) :
    LogOf(i)[n - 1].term <= LogOf(i)[n].term

(***************************************************************************)
(* What is committed in a term is in the log of every leader of a higher   *)
(* one (Figure 3, 5.4).                                                    *)
(***************************************************************************)
LeaderCompleteness ==
  \A i \in up : Leads(i) =>
    \A o \in committed : o.by < currentTerm[i] =>
      Len(log[i]) >= o.index /\ log[i][o.index].term = o.term

(***************************************************************************)
(* One entry is committed at an index, by whomever, and for ever (Figure   *)
(* 3, 5.4.3).  So servers that have applied as much have applied the same. *)
(***************************************************************************)
StateMachineSafety ==
  \A o, other \in committed : o.index = other.index => o.term = other.term

ReplicasAgree ==
  \A i, j \in up : commitIndex[i] = commitIndex[j] =>
    SubSeq(log[i], 1, commitIndex[i]) = SubSeq(log[j], 1, commitIndex[j])

(***************************************************************************)
(* Whatever a server has answered is on its disk: votes, and entries of    *)
(* the answer's term.  In a later term they may have been replaced.        *)
(***************************************************************************)
AnswersAreDurable ==
  \A m \in messages \ Requests :
    LET held == disk[m.from]
        isOfItsTerm == held.currentTerm = m.term
    IN  /\ held.currentTerm >= m.term
        /\ m.type = "Vote" /\ m.granted /\ isOfItsTerm => held.votedFor = m.to
        /\ m.type = "Appended" /\ isOfItsTerm => Len(held.log) >= m.matched

(***************************************************************************)
(* What a disk will hold is what its server believes that it does.         *)
(***************************************************************************)
Believed(i) ==
  [currentTerm |-> currentTerm[i], votedFor |-> votedFor[i], log |-> log[i]]

RecoveryReadsBack == \A i \in up : ApplyAll(disk[i], pending[i]) = Believed(i)

(***************************************************************************)
(* Each entry that a leader could send ahead it has sent.                  *)
(***************************************************************************)
AllIsSentAhead ==
  \A i \in up : Leads(i) =>
    \A j \in Servers \ (role[i].probing \union {i}) :
      \/ role[i].nextIndex[j] > Len(log[i])
      \/ Len(role[i].inFlight[j]) = InFlightMax

TypeOK ==
  LET candidates == Servers \union {Nobody}
  IN  /\ up \subseteq Servers
      /\ currentTerm \in [Servers -> Nat]
      /\ votedFor \in [Servers -> candidates]
      /\ \A i \in Servers : log[i] \in Seq(Entry)
      /\ commitIndex \in [Servers -> Nat]
      /\ \A i \in Servers : role[i] \in Role
      /\ disk \in [Servers -> [currentTerm : Nat, votedFor : candidates,
                               log : Seq(Entry)]]
      /\ \A i \in Servers : \A n \in DOMAIN pending[i] :
           /\ pending[i][n].record \in Record
           /\ pending[i][n].forced \in BOOLEAN
           /\ \A s \in Range(pending[i][n].waiting) : s \in Message \/ s \in Output
      /\ \A m \in messages : m \in Message /\ m.from # m.to
      /\ \A e \in elected : e \in [term : Terms, server : Servers]
      /\ \A o \in committed : o \in [index : Indexes, term : Terms, by : Terms]
      /\ stable \in BOOLEAN
      /\ campaigned \in candidates

-----------------------------------------------------------------------------
(***************************************************************************)
(*                          What steps do not do                           *)
(***************************************************************************)
IsPrefix(s, t) == Len(s) <= Len(t) /\ SubSeq(t, 1, Len(s)) = s

(***************************************************************************)
(* A leader only appends to its log (Figure 3, 5.3).                       *)
(***************************************************************************)
LeaderAppendOnly ==
  [][\A i \in up \intersect up' :
       Leads(i) /\ Leads(i)' /\ currentTerm[i] = currentTerm'[i] =>
         IsPrefix(log[i], log'[i])]_vars

(***************************************************************************)
(* Terms never decrease, also across a crash; nor does a commit index      *)
(* while its server is up.                                                 *)
(***************************************************************************)
TermsGrow ==
  [][\A i \in Servers :
       /\ disk'[i].currentTerm >= disk[i].currentTerm
       /\ i \in up \intersect up' => currentTerm'[i] >= currentTerm[i]]_vars

CommitsGrow ==
  [][\A i \in up \intersect up' : commitIndex'[i] >= commitIndex[i]]_vars

-----------------------------------------------------------------------------
(***************************************************************************)
(*                                 Liveness                                *)
(*                                                                         *)
(* If a quorum is up, all running servers eventually have the term and the *)
(* log of one leader, and commit that whole log.                           *)
(***************************************************************************)
IsSettled ==
  \E i \in up :
    /\ Leads(i)
    /\ \A j \in up : /\ currentTerm[j] = currentTerm[i]
                     /\ log[j] = log[i]
                     /\ commitIndex[j] = Len(log[i])

QuorumIsUp == Cardinality(up) > Cardinality(Servers \ up)

Settles == <>[](stable /\ QuorumIsUp => IsSettled)

(***************************************************************************)
(* This property is violated if a majority may stay down.                  *)
(***************************************************************************)
SomebodyLeads == \E i \in up : Leads(i)

LeadsWithoutQuorum == <>[](stable => SomebodyLeads)
=============================================================================
