----------------------------- MODULE Membership -----------------------------
(***************************************************************************)
(* Raft's membership changes: joint consensus (section 6 of the paper),    *)
(* with learners (section 4.2.1 of the thesis).  The servers have the      *)
(* options of real nodes, as in the scenarios of the actor models:         *)
(* Pre-Vote (9.6), ignoring candidates (4.2.3), leadership transfer        *)
(* (3.10), and the checks for rolled-back disks.                           *)
(*                                                                         *)
(* Server 1 leads term 1 initially.  The first entry of every log is       *)
(* compacted, so a new server receives it as a snapshot of one chunk.      *)
(* Every other entry is a no-op or a configuration.                        *)
(*                                                                         *)
(* The network is a set: a message may arrive any number of times, in any  *)
(* order, or never.  Servers restart any number of times, and disks are    *)
(* atomic.  Leaders send no periodic heartbeats.  Raft.tla has those, and  *)
(* lost writes and liveness.                                               *)
(*                                                                         *)
(* A change can take several stages in one step of the leader.  So the     *)
(* handlers are functions from a step in progress to a step in progress.   *)
(***************************************************************************)
EXTENDS Naturals, Sequences, FiniteSets, TLC

CONSTANTS
  Servers,      \* {1, ..., n}.
  FirstVoters,  \* {1, ..., k}: the voters of the new cluster.
  NextVoters,   \* The voters that the operator asks server 1 for, or {}.
  ThenVoters,   \* The voters that it asks each of those for, or {}.
  TransferTo,   \* The server to which the operator asks server 1 to transfer
                \* its leadership, or 0.
  SecondOwner,  \* The server that may ask for pre-votes for term 2, or 0.
  MayCrash,     \* The servers that may crash.
  Losses,       \* Whether a step may remove a message from the network.
  \* Two constants keep instances small.
  Undelivered,  \* The types of the messages that never arrive.
  Arrivals      \* If it is not empty, the only messages that arrive.

VARIABLES
  server,       \* server[i]: the term, vote, log, commit index and role of i.
  up,           \* The servers that are up.
  messages,     \* The messages in flight.
  elected,      \* History: the terms and their leaders.
  committed     \* History: the committed entries, each with the lowest term
                \* of a server that committed it.

vars == <<server, up, messages, elected, committed>>

Operator == Cardinality(Servers) + 1
Nobody == 0
Max(S) == CHOOSE n \in S : \A k \in S : n >= k
Min(S) == CHOOSE n \in S : \A k \in S : n <= k
Range(s) == {s[n] : n \in DOMAIN s}
TermAt(log, n) == IF n \in DOMAIN log THEN log[n].term ELSE 0

-----------------------------------------------------------------------------
(***************************************************************************)
(*                             Configurations                              *)
(*                                                                         *)
(* A change from `voters` to `next` has the stages "catchingUp", "joint"   *)
(* and "stable".  `used` are all servers that were ever members.           *)
(***************************************************************************)
First ==
  [stage |-> "stable", voters |-> FirstVoters, next |-> FirstVoters,
   used |-> FirstVoters]

NoOp == [stage |-> "none"]

\* The log that the snapshot stands for.
Compacted == <<[term |-> 1, val |-> NoOp]>>

Members(c) == c.voters \union c.next
Voting(c) == IF c.stage = "joint" THEN Members(c) ELSE c.voters
Learners(c) == Members(c) \ Voting(c)

Begun(c, next) == [c EXCEPT !.stage = "catchingUp", !.next = next, !.used = @ \union next]
Joint(c) == [c EXCEPT !.stage = "joint"]
Finished(c) == [c EXCEPT !.stage = "stable", !.voters = c.next]

IsMajority(S, voters) == 2 * Cardinality(S \cap voters) > Cardinality(voters)

IsQuorum(S, c) ==
  /\ IsMajority(S, c.voters)
  /\ c.stage = "joint" => IsMajority(S, c.next)

(***************************************************************************)
(* A server uses the last configuration in its log, committed or not.      *)
(***************************************************************************)
LastChange(log, last) == Max({n \in 1..last : log[n].val.stage # "none"} \union {0})

ConfigurationAt(log, last) ==
  LET n == LastChange(log, last) IN IF n = 0 THEN First ELSE log[n].val

Latest(s) == ConfigurationAt(s.log, Len(s.log))
IsCommitted(s) == LastChange(s.log, Len(s.log)) <= s.commit

(***************************************************************************)
(* The members, and the servers whose removal is not known to be           *)
(* committed.  A leader replicates to these, and these may campaign.       *)
(***************************************************************************)
Replicas(s) ==
  LET previous == ConfigurationAt(s.log, LastChange(s.log, Len(s.log)) - 1)
  IN  Members(Latest(s)) \union IF IsCommitted(s) THEN {} ELSE Members(previous)

-----------------------------------------------------------------------------
(***************************************************************************)
(* A step in progress is a server's state, with its `id` and the messages  *)
(* that it has `sent`.                                                     *)
(***************************************************************************)
Begin(i) == server[i] @@ [id |-> i, sent |-> {}]

Envelope(s, j, m) == m @@ [from |-> s.id, to |-> j, term |-> s.term]

Send(s, receivers, m) ==
  [s EXCEPT !.sent = TLCEval(@ \union {Envelope(s, j, m) : j \in receivers})]

Follower(leader) == [state |-> "follower", leader |-> leader]
Leads(s) == s.role.state = "leader"
HasLeader(s) == Leads(s) \/ (s.role.state = "follower" /\ s.role.leader # Nobody)
OtherVoters(s) == Voting(Latest(s)) \ {s.id}

(***************************************************************************)
(* A leader's `progress` for a follower.  Its mode is "probe", "pipeline"  *)
(* or "snapshot".  A pipeline has room for one message, and `inFlight` is  *)
(* the last index of that message, or 0.                                   *)
(***************************************************************************)
Unknown(next) == [match |-> 0, next |-> next, mode |-> "probe", inFlight |-> 0]

Leader(first) ==
  [state |-> "leader", first |-> first, durable |-> 0, transfer |-> Nobody,
   progress |-> [j \in Servers |-> Unknown(first)]]

-----------------------------------------------------------------------------
(***************************************************************************)
(*                                The leader                               *)
(*                                                                         *)
(* It sends the entries from index `next` up to `last`, or the snapshot if *)
(* those entries are compacted.                                            *)
(***************************************************************************)
Entries(s, next, last) ==
  IF next <= Len(Compacted) THEN [type |-> "InstallSnapshot"]
  ELSE [type |-> "AppendEntries", commit |-> s.commit,
        index |-> next - 1, logTerm |-> TermAt(s.log, next - 1),
        entries |-> SubSeq(s.log, next, last)]

(***************************************************************************)
(* It sends the entries that they lack to the servers in `probed`, and to  *)
(* the `followers` whose pipelines have room.  If `announces`, the         *)
(* followers that lack nothing receive the commit index.                   *)
(***************************************************************************)
Replicate(s, followers, probed, announces) ==
  LET last == Len(s.log)
      p(j) == s.role.progress[j]
      piped == {j \in followers \ {s.id} : p(j).mode = "pipeline"}
      ahead == {j \in piped : p(j).next <= last /\ p(j).inFlight = 0}
      level == {j \in piped : p(j).next > last /\ announces}
      commit == [type |-> "Commit", commit |-> s.commit,
                 index |-> last, logTerm |-> TermAt(s.log, last)]
      progress(j) ==
        CASE j \in ahead -> [p(j) EXCEPT !.next = last + 1, !.inFlight = last]
          [] j \in probed \ {s.id} /\ p(j).next <= Len(Compacted) ->
               [p(j) EXCEPT !.mode = "snapshot"]
          [] OTHER -> p(j)
      sent == {Envelope(s, j, Entries(s, p(j).next, last)) :
                 j \in ahead \union (probed \ {s.id})}
  IN  [Send(s, level, commit) EXCEPT
         !.sent = TLCEval(@ \union sent),
         !.role.progress = TLCEval([j \in Servers |-> progress(j)])]

Appended(s, val) == [s EXCEPT !.log = Append(@, [term |-> s.term, val |-> val])]

AppendConfiguration(s, c) ==
  LET t == Appended(s, c)
  IN  Replicate(t, Replicas(t), Replicas(t) \ Replicas(s), FALSE)

(***************************************************************************)
(* The leader counts itself only if it is a voter.                         *)
(***************************************************************************)
Commit(s) ==
  LET match(j) == IF j = s.id THEN s.role.durable ELSE s.role.progress[j].match
      may == {n \in (s.commit + 1)..Len(s.log) :
                /\ IsQuorum({j \in Servers : match(j) >= n}, Latest(s))
                /\ s.log[n].term = s.term}
  IN  IF may = {} THEN s
      ELSE Replicate([s EXCEPT !.commit = Max(may)], Replicas(s), {}, TRUE)

(***************************************************************************)
(* A leader that is removed resigns, and tells the first voter that has    *)
(* its whole log to campaign (thesis 4.2.2).                               *)
(***************************************************************************)
HasWholeLog(s, j) == s.role.progress[j].match = Len(s.log)

Resign(s) ==
  LET ready == {j \in Latest(s).voters : HasWholeLog(s, j)}
      successor == IF ready = {} THEN {} ELSE {Min(ready)}
  IN  [Send(s, successor, [type |-> "TimeoutNow"]) EXCEPT !.role = Follower(Nobody)]

(***************************************************************************)
(* Once a stage is committed, the leader begins the next, unless it is     *)
(* transferring its leadership.                                            *)
(***************************************************************************)
Reconfigure(s) ==
  LET c == Latest(s)
      removed == c.used \ Replicas(s)
      t == [s EXCEPT !.role.progress = TLCEval([j \in Servers |->
              IF j \in removed THEN Unknown(s.role.first) ELSE @[j]])]
      isCaughtUp(j) == s.role.progress[j].match >= s.commit
  IN  IF ~IsCommitted(s) THEN t
      ELSE IF s.id \notin Members(c) THEN Resign(s)
      ELSE IF s.role.transfer # Nobody THEN t
      ELSE IF c.stage = "joint" THEN AppendConfiguration(t, Finished(c))
      ELSE IF c.stage = "catchingUp" /\ \A j \in Learners(c) \ {s.id} : isCaughtUp(j)
        THEN AppendConfiguration(t, Joint(c))
      ELSE t

(***************************************************************************)
(* The end of each step.  A leader's new entries become durable one by     *)
(* one, and each may complete a stage.                                     *)
(***************************************************************************)
RECURSIVE Settle(_)
Settle(s) ==
  LET t == IF Leads(s) THEN Reconfigure(s) ELSE s
  IN  IF Leads(t) /\ t.role.durable < Len(t.log)
        THEN Settle(TLCEval(Commit(
               [t EXCEPT !.role.durable = Max({@ + 1, t.role.first})])))
        ELSE t

OnAppended(s, j, m) ==
  LET p == s.role.progress[j]
      isPiped == p.mode = "pipeline"
      match == Max({p.match, m.match})
      t == Commit([s EXCEPT !.role.progress[j] =
             [match |-> match, mode |-> "pipeline",
              next |-> IF isPiped THEN Max({p.next, match + 1}) ELSE match + 1,
              inFlight |-> IF p.inFlight > m.match THEN p.inFlight ELSE 0]])
  IN  Replicate(t, {j}, {}, ~isPiped /\ t.commit = s.commit)

(***************************************************************************)
(* The target of a transfer is told to campaign once it has the whole log. *)
(***************************************************************************)
HandOver(s, j) ==
  IF j = s.role.transfer /\ j \in OtherVoters(s) /\ HasWholeLog(s, j)
    THEN Send(s, {j}, [type |-> "TimeoutNow"]) ELSE s

(***************************************************************************)
(* Two rules let a follower notice that its disk was rolled back.  The     *)
(* leader resends one entry more than it must, and it reminds a follower   *)
(* that rejects an entry which it has acknowledged.                        *)
(***************************************************************************)
OnNotAppended(s, j, m) ==
  LET p == s.role.progress[j]
      isCurrent == CASE p.mode = "probe" -> m.index = p.next - 1
                     [] p.mode = "pipeline" -> m.index < p.next
                     [] p.mode = "snapshot" -> FALSE
      same == {n \in 2..Len(s.log) : s.log[n].term = m.conflict}
      hint == IF same # {} /\ Max(same) < m.index THEN Max(same) + 1 ELSE m.first
      overlapping == IF hint > Len(Compacted) + 1 THEN hint - 1 ELSE hint
      next == Max({p.match + 1, Min({overlapping, m.index})})
      probe == [Unknown(next) EXCEPT !.match = p.match]
  IN  IF m.index <= p.match
        THEN Send(s, {j}, [type |-> "Reminder", index |-> p.match,
                           logTerm |-> TermAt(s.log, p.match)])
      ELSE IF isCurrent
        THEN Replicate([s EXCEPT !.role.progress[j] = probe], {}, {j}, FALSE)
      ELSE s

-----------------------------------------------------------------------------
(***************************************************************************)
(*                                Elections                                *)
(*                                                                         *)
(* A candidate asks the voters of its latest configuration.  At most one   *)
(* server asks for pre-votes in a term, so no tie is ever broken.          *)
(***************************************************************************)
Ask(s, type) ==
  Send(s, OtherVoters(s),
       [type |-> type, index |-> Len(s.log), logTerm |-> TermAt(s.log, Len(s.log))])

CountVotes(s, votes) ==
  IF IsQuorum(votes, Latest(s))
    THEN Replicate([Appended(s, NoOp) EXCEPT !.role = Leader(Len(s.log) + 1)],
                   {}, Replicas(s), FALSE)
    ELSE [s EXCEPT !.role = [state |-> "candidate", votes |-> votes]]

BeginTerm(s, request) ==
  CountVotes(Ask([s EXCEPT !.term = @ + 1, !.votedFor = s.id], request), {s.id})

CountPreVotes(s, votes) ==
  IF IsQuorum(votes, Latest(s))
    THEN BeginTerm(s, "RequestVote")
    ELSE [s EXCEPT !.role = [state |-> "preCandidate", votes |-> votes]]

MayCampaign(s) == s.id \in Replicas(s)

-----------------------------------------------------------------------------
(***************************************************************************)
(*                           The other servers                             *)
(*                                                                         *)
(* They answer every sender, because their own configuration may be        *)
(* outdated (thesis 4.1).                                                  *)
(***************************************************************************)
Reject(s, j, index) ==
  LET conflict == TermAt(s.log, index)
      first == Min({n \in 2..Len(s.log) : s.log[n].term = conflict} \union {Len(s.log) + 1})
  IN  Send(s, {j}, [type |-> "NotAppended", index |-> index,
                    conflict |-> conflict, first |-> first])

Accept(s, j, m) ==
  LET entries == IF m.type = "Commit" THEN <<>> ELSE m.entries
      last == m.index + Len(entries)
      isNew == \E n \in DOMAIN entries : TermAt(s.log, m.index + n) # entries[n].term
      t == [s EXCEPT !.log = IF isNew THEN SubSeq(@, 1, m.index) \o entries ELSE @,
                     !.commit = Max({@, Min({m.commit, last})})]
  IN  IF m.type = "Commit" THEN t
      ELSE Send(t, {j}, [type |-> "Appended", match |-> last])

Install(s, j) ==
  LET t == IF s.log = <<>> THEN [s EXCEPT !.log = Compacted, !.commit = 1] ELSE s
  IN  Send(t, {j}, [type |-> "Appended", match |-> t.commit])

Follow(s, j, m) ==
  LET t == [s EXCEPT !.role = Follower(j)]
  IN  IF m.term < s.term THEN Send(s, {j}, [type |-> "StaleTerm"])
      ELSE IF m.type = "InstallSnapshot" THEN Install(t, j)
      ELSE IF TermAt(s.log, m.index) = m.logTerm THEN Accept(t, j, m)
      ELSE Reject(t, j, m.index)

IsUpToDate(logTerm, index, log) ==
  LET own == TermAt(log, Len(log))
  IN  logTerm > own \/ (logTerm = own /\ index >= Len(log))

OnRequestVote(s, j, m) ==
  LET grants == /\ m.term = s.term /\ s.votedFor \in {Nobody, j}
                /\ IsUpToDate(m.logTerm, m.index, s.log)
  IN  Send([s EXCEPT !.votedFor = IF grants THEN j ELSE @], {j},
           [type |-> "Vote", granted |-> grants])

OnRequestPreVote(s, j, m) ==
  Send(s, {j}, [type |-> "PreVote",
                granted |-> m.term = s.term /\ IsUpToDate(m.logTerm, m.index, s.log)])

(***************************************************************************)
(* A server that has a leader refuses a candidate and ignores its term,    *)
(* because the candidate may be a removed server (thesis 4.2.3).  The      *)
(* target of a transfer is an exception.                                   *)
(***************************************************************************)
Handle(s, j, m) ==
  LET t == IF m.term > s.term
             THEN [s EXCEPT !.term = m.term, !.votedFor = Nobody, !.role = Follower(Nobody)]
             ELSE s
      isResponse == m.term = t.term /\ Leads(t) /\ j \in Replicas(t)
      counts(state) == m.granted /\ m.term = t.term /\ t.role.state = state
      refusal(type) == Send(s, {j}, [type |-> type, granted |-> FALSE])
  IN  CASE m.type = "RequestPreVote" ->
             IF HasLeader(s) THEN refusal("PreVote") ELSE OnRequestPreVote(t, j, m)
        [] m.type = "RequestVote" ->
             IF HasLeader(s) THEN refusal("Vote") ELSE OnRequestVote(t, j, m)
        [] m.type = "RequestVoteInTransfer" -> OnRequestVote(t, j, m)
        [] m.type = "PreVote" /\ counts("preCandidate") ->
             CountPreVotes(t, t.role.votes \union {j})
        [] m.type = "Vote" /\ counts("candidate") -> CountVotes(t, t.role.votes \union {j})
        [] m.type = "TimeoutNow" /\ m.term = t.term /\ MayCampaign(t) ->
             BeginTerm(t, "RequestVoteInTransfer")
        [] m.type \in {"AppendEntries", "Commit", "InstallSnapshot"} -> Follow(t, j, m)
        [] m.type = "Appended" /\ isResponse -> HandOver(OnAppended(t, j, m), j)
        [] m.type = "NotAppended" /\ isResponse -> OnNotAppended(t, j, m)
        [] OTHER -> t

-----------------------------------------------------------------------------
(***************************************************************************)
(*                                 Actions                                 *)
(*                                                                         *)
(* The scenario bounds the terms.  Only the owner of term 2 asks for       *)
(* pre-votes.  A transfer or a sole voter begins a term without them, and  *)
(* may exceed the last term that has an owner by a few terms.              *)
(***************************************************************************)
LastOwned == IF SecondOwner = Nobody THEN 1 ELSE 2

IsWithinBound(s) ==
  CASE s.role.state = "follower" -> TRUE
    [] s.role.state = "preCandidate" -> s.term = 1 /\ s.id = SecondOwner
    [] OTHER -> s.term <= LastOwned + Cardinality(FirstVoters \union {s.id})

Lowest(S) ==
  {e \in S : \A f \in S : f.index = e.index /\ f.term = e.term => e.by <= f.by}

(***************************************************************************)
(* Completes a step.  The quantifier makes TLC evaluate it once.           *)
(***************************************************************************)
Complete(step) ==
  \E s \in {Settle(TLCEval(step))} :
    /\ IsWithinBound(s)
    /\ server' = [server EXCEPT ![s.id] = [field \in DOMAIN @ |-> s[field]]]
    /\ messages' = messages \union s.sent
    /\ elected' = elected \union
         IF Leads(s) THEN {[term |-> s.term, server |-> s.id]} ELSE {}
    /\ committed' = Lowest(committed \union
         {[index |-> n, term |-> s.log[n].term, by |-> s.term] :
            n \in (server[s.id].commit + 1)..s.commit})
    /\ UNCHANGED up

(***************************************************************************)
(* A message's name in Arrivals, such as "Vote 2: 1 to 3" for one of term  *)
(* 2.  Requests may always arrive.                                         *)
(***************************************************************************)
Label(m) ==
  m.type \o " " \o ToString(m.term) \o ": "
    \o ToString(m.from) \o " to " \o ToString(m.to)

MayArrive(m) ==
  IF m.from = Operator THEN TRUE
  ELSE m.type \notin Undelivered /\ (Arrivals # {} => Label(m) \in Arrivals)

Deliverable == {m \in messages : m.to \in up /\ MayArrive(m)}

TakesRequests(s) == Leads(s) /\ s.role.transfer = Nobody

(***************************************************************************)
(* The leader accepts a change that begins at its latest configuration, if *)
(* that is stable and committed.  A removed server never returns.  A       *)
(* change without learners begins with the joint configuration.            *)
(***************************************************************************)
Change(m) ==
  LET s == Begin(m.to)
      c == Latest(s)
      entry == IF Learners(m.change) = {} THEN Joint(m.change) ELSE m.change
  IN  /\ m.type = "Change" /\ TakesRequests(s)
      /\ c.stage = "stable" /\ IsCommitted(s)
      /\ m.change = Begun(c, m.change.next)
      /\ Learners(m.change) \cap c.used = {}
      /\ Complete(AppendConfiguration(s, entry))

(***************************************************************************)
(* A transfer begins with heartbeats, whose responses show whether the     *)
(* target has the whole log.  The scenario allows it only in term 1.       *)
(***************************************************************************)
Transfer(m) ==
  LET s == Begin(m.to)
      p(j) == s.role.progress[j]
      heartbeats == {Envelope(s, j, Entries(s, p(j).next, p(j).next - 1)) :
                       j \in {k \in Replicas(s) \ {s.id} : p(k).mode # "snapshot"}}
  IN  /\ m.type = "Transfer" /\ TakesRequests(s) /\ s.term = 1
      /\ m.target \in OtherVoters(s)
      /\ Complete([s EXCEPT !.role.transfer = m.target, !.sent = heartbeats])

Campaign(i) ==
  LET s == Begin(i)
  IN  /\ ~Leads(s) /\ MayCampaign(s)
      /\ Complete(CountPreVotes(Ask(s, "RequestPreVote"), {i}))

(***************************************************************************)
(* A follower forgets its leader after the minimum election timeout.  The  *)
(* scenario lets that timer fire only if a later term has an owner.  A     *)
(* server that may not campaign also forgets its leader when its election  *)
(* timer fires.                                                            *)
(***************************************************************************)
ForgetLeader(i) ==
  LET s == Begin(i)
  IN  /\ ~Leads(s)
      /\ (HasLeader(s) /\ s.term < LastOwned) \/ ~MayCampaign(s)
      /\ Complete([s EXCEPT !.role = Follower(Nobody)])

Receive(m) == m.from \in Servers /\ Complete(Handle(Begin(m.to), m.from, m))

(***************************************************************************)
(* A crash loses the role, and the commit index beyond the snapshot.  No   *)
(* instance has enough voters for two servers to be down at once.          *)
(***************************************************************************)
Crash(i) ==
  /\ up = Servers
  /\ up' = up \ {i}
  /\ server' = [server EXCEPT ![i].commit = Min({@, Len(Compacted)}),
                              ![i].role = Follower(Nobody)]
  /\ UNCHANGED <<messages, elected, committed>>

Recover(i) ==
  /\ i \notin up
  /\ up' = up \union {i}
  /\ UNCHANGED <<server, messages, elected, committed>>

Drop(m) ==
  /\ Losses
  /\ messages' = messages \ {m}
  /\ UNCHANGED <<server, up, elected, committed>>

FirstLeader ==
  LET level == [match |-> 1, next |-> 2, mode |-> "pipeline", inFlight |-> 0]
  IN  [Leader(1) EXCEPT
         !.durable = 1,
         !.progress = [j \in Servers |-> IF j \in FirstVoters \ {1} THEN level ELSE @[j]]]

Requests ==
  LET request(receivers, m) == {m @@ [from |-> Operator, to |-> i] : i \in receivers}
      first == Begun(First, NextVoters)
      second == Begun(Finished(first), ThenVoters)
  IN  UNION {
        request(IF NextVoters = {} THEN {} ELSE {1}, [type |-> "Change", change |-> first]),
        request(IF ThenVoters = {} THEN {} ELSE NextVoters,
                [type |-> "Change", change |-> second]),
        request(IF TransferTo = Nobody THEN {} ELSE {1},
                [type |-> "Transfer", target |-> TransferTo])}

Init ==
  /\ server = [i \in Servers |->
       IF i \in FirstVoters
         THEN [term |-> 1, votedFor |-> 1, log |-> Compacted, commit |-> 1,
               role |-> IF i = 1 THEN FirstLeader ELSE Follower(1)]
         ELSE [term |-> 0, votedFor |-> Nobody, log |-> <<>>, commit |-> 0,
               role |-> Follower(Nobody)]]
  /\ up = Servers
  /\ messages = Requests
  /\ elected = {[term |-> 1, server |-> 1]}
  /\ committed = {}

Next ==
  \/ \E m \in Deliverable : Change(m)
  \/ \E m \in Deliverable : Transfer(m)
  \/ \E i \in up : Campaign(i)
  \/ \E i \in up : ForgetLeader(i)
  \/ \E m \in Deliverable : Receive(m)
  \/ \E i \in MayCrash : Crash(i)
  \/ \E i \in Servers : Recover(i)
  \/ \E m \in messages : Drop(m)

Spec == Init /\ [][Next]_vars

-----------------------------------------------------------------------------
(***************************************************************************)
(*                           Safety (Figure 3)                             *)
(***************************************************************************)
ElectionSafety == \A e, f \in elected : e.term = f.term => e = f

LogMatching ==
  \A i, j \in Servers :
    \A n \in DOMAIN server[i].log \cap DOMAIN server[j].log :
      server[i].log[n].term = server[j].log[n].term =>
        SubSeq(server[i].log, 1, n) = SubSeq(server[j].log, 1, n)

LeaderCompleteness ==
  \A s \in Range(server) : \A e \in committed :
    Leads(s) /\ e.by < s.term => TermAt(s.log, e.index) = e.term

StateMachineSafety == \A e, f \in committed : e.index = f.index => e.term = f.term

LeaderAppendOnly ==
  [][\A i \in Servers :
       Leads(server[i]) /\ Leads(server'[i]) /\ server[i].term = server'[i].term =>
         SubSeq(server'[i].log, 1, Len(server[i].log)) = server[i].log]_vars
=============================================================================
