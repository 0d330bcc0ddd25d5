----------------------------- MODULE Membership -----------------------------
(***************************************************************************)
(* Raft's membership changes: joint consensus (section 6 of the paper),    *)
(* with learners (section 4.2.1 of the thesis).                            *)
(*                                                                         *)
(* Raft.tla has the other features and environments.  Here disks are       *)
(* atomic, links are FIFO queues that lose their oldest message when they  *)
(* are full, timers fire at any time, and servers crash and recover.       *)
(* Every log entry is a no-op or a configuration.                          *)
(*                                                                         *)
(* A change can take several stages in one step of the leader.  So the     *)
(* handlers are functions from a step in progress to a step in progress.   *)
(***************************************************************************)
EXTENDS Naturals, Sequences, FiniteSets, TLC

CONSTANTS
  Servers,      \* {1, ..., n}.
  FirstVoters,  \* The voters of the new cluster.
  Goals,        \* The sets of voters that the operator asks for, once each.
  TermsMax,     \* The highest term.
  LinkMax,      \* The capacity of a link.
  CrashesMax    \* The number of crashes.  One server is down at a time.

VARIABLES
  server,       \* server[i]: the term, vote, log, commit index and role of i.
  up,           \* The servers that are up.
  links,        \* links[i][j]: the messages from i to j, oldest first.
  accepted,     \* History: the changes that leaders have accepted.
  elected,      \* History: elected[t] are the leaders of term t.
  committed,    \* History: the committed entries, each with the lowest term
                \* of a server that committed it.
  crashes       \* The number of crashes so far.

vars == <<server, up, links, accepted, elected, committed, crashes>>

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

Members(c) == c.voters \union c.next
Voting(c) == IF c.stage = "joint" THEN Members(c) ELSE c.voters
Learners(c) == Members(c) \ Voting(c)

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
(* that it has `sent` to each server.                                      *)
(***************************************************************************)
Begin(i) == server[i] @@ [id |-> i, sent |-> [j \in Servers |-> <<>>]]

Send(s, receivers, m) ==
  [s EXCEPT !.sent = TLCEval([j \in Servers |->
     IF j \in receivers THEN Append(@[j], m @@ [term |-> s.term]) ELSE @[j]])]

Follower(leader) == [state |-> "follower", leader |-> leader]
Leads(s) == s.role.state = "leader"
HasLeader(s) == Leads(s) \/ (s.role.state = "follower" /\ s.role.leader # Nobody)

Unknown(next) == [match |-> 0, next |-> next, probing |-> TRUE, inFlight |-> <<>>]

-----------------------------------------------------------------------------
(***************************************************************************)
(*                               The leader                                *)
(*                                                                         *)
(* It sends the entries that they lack to the servers in `probed`, and to  *)
(* the `followers` whose logs are known to agree.  If `announces`, the     *)
(* followers that lack nothing receive the commit index.                   *)
(***************************************************************************)
Replicate(s, followers, probed, announces) ==
  LET last == Len(s.log)
      p(j) == s.role.progress[j]
      isPiped(j) == j \in followers \ {s.id} /\ ~p(j).probing
      isAhead(j) == isPiped(j) /\ p(j).next <= last
      messages(j) ==
        IF isAhead(j) \/ j \in probed \ {s.id}
          THEN <<[type |-> "AppendEntries", term |-> s.term, commit |-> s.commit,
                  index |-> p(j).next - 1, logTerm |-> TermAt(s.log, p(j).next - 1),
                  entries |-> SubSeq(s.log, p(j).next, last)]>>
        ELSE IF isPiped(j) /\ announces
          THEN <<[type |-> "Commit", term |-> s.term, commit |-> s.commit,
                  index |-> last, logTerm |-> TermAt(s.log, last)]>>
        ELSE <<>>
      progress(j) ==
        IF isAhead(j)
          THEN [p(j) EXCEPT !.next = last + 1,
                            !.inFlight = Append(@, <<p(j).next, last>>)]
          ELSE p(j)
  IN  [s EXCEPT !.sent = TLCEval([j \in Servers |-> @[j] \o messages(j)]),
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
(* Once a stage is committed, the leader begins the next.  If it is        *)
(* removed, it resigns.                                                    *)
(***************************************************************************)
Reconfigure(s) ==
  LET c == Latest(s)
      removed == c.used \ Replicas(s)
      t == [s EXCEPT !.role.progress = TLCEval([j \in Servers |->
              IF j \in removed THEN Unknown(s.role.first) ELSE @[j]])]
      isCaughtUp(j) == s.role.progress[j].match >= Max({1, s.commit})
  IN  IF ~IsCommitted(s) THEN t
      ELSE IF s.id \notin Members(c) THEN [s EXCEPT !.role = Follower(Nobody)]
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

CountVotes(s, votes) ==
  LET first == Len(s.log) + 1
      leader == [state |-> "leader", first |-> first, durable |-> 0,
                 progress |-> [j \in Servers |-> Unknown(first)]]
  IN  IF IsQuorum(votes, Latest(s))
        THEN Replicate([Appended(s, NoOp) EXCEPT !.role = leader], {}, Replicas(s), FALSE)
        ELSE [s EXCEPT !.role = [state |-> "candidate", votes |-> votes]]

OnAppended(s, j, m) ==
  LET p == s.role.progress[j]
      match == Max({p.match, m.match})
      t == Commit([s EXCEPT !.role.progress[j] =
             [match |-> match, probing |-> FALSE,
              next |-> IF p.probing THEN match + 1 ELSE Max({p.next, match + 1}),
              inFlight |-> SelectSeq(p.inFlight, LAMBDA sent : sent[2] > m.match)]])
  IN  Replicate(t, {j}, {}, p.probing /\ t.commit = s.commit)

OnNotAppended(s, j, m) ==
  LET p == s.role.progress[j]
      isCurrent == IF p.probing THEN m.index = p.next - 1 ELSE m.index < p.next
      same == {n \in DOMAIN s.log : s.log[n].term = m.conflict}
      hint == IF same # {} /\ Max(same) < m.index THEN Max(same) + 1 ELSE m.first
      next == Max({p.match + 1, Min({hint, m.index})})
      probe == [Unknown(next) EXCEPT !.match = p.match]
  IN  IF isCurrent /\ m.index > p.match
        THEN Replicate([s EXCEPT !.role.progress[j] = probe], {}, {j}, FALSE)
        ELSE s

-----------------------------------------------------------------------------
(***************************************************************************)
(*                           The other servers                             *)
(*                                                                         *)
(* They answer every sender, because their own configuration may be        *)
(* outdated (thesis 4.1).                                                  *)
(***************************************************************************)
Reject(s, j, index) ==
  LET conflict == TermAt(s.log, index)
      first == Min({n \in DOMAIN s.log : s.log[n].term = conflict} \union {Len(s.log) + 1})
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

Follow(s, j, m) ==
  LET t == [s EXCEPT !.role = Follower(j)]
  IN  IF m.term < s.term THEN Send(s, {j}, [type |-> "StaleTerm"])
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

(***************************************************************************)
(* A server that has a leader ignores the term of a candidate that is no   *)
(* voter, because that may be a removed server (thesis 4.2.3).             *)
(***************************************************************************)
Handle(s, j, m) ==
  LET t == IF m.term > s.term
             THEN [s EXCEPT !.term = m.term, !.votedFor = Nobody, !.role = Follower(Nobody)]
             ELSE s
      isResponse == m.term = t.term /\ Leads(t) /\ j \in Replicas(t)
      isIgnored == HasLeader(s) /\ j \notin Voting(Latest(s))
  IN  CASE m.type = "RequestVote" ->
             IF isIgnored THEN Send(s, {j}, [type |-> "Vote", granted |-> FALSE])
                          ELSE OnRequestVote(t, j, m)
        [] m.type = "Vote" /\ m.granted /\ m.term = t.term /\ t.role.state = "candidate" ->
             CountVotes(t, t.role.votes \union {j})
        [] m.type \in {"AppendEntries", "Commit"} -> Follow(t, j, m)
        [] m.type = "Appended" /\ isResponse -> OnAppended(t, j, m)
        [] m.type = "NotAppended" /\ isResponse -> OnNotAppended(t, j, m)
        [] OTHER -> t

-----------------------------------------------------------------------------
(***************************************************************************)
(*                                Actions                                  *)
(*                                                                         *)
(* A link holds one copy of each message, and only the newest LinkMax.     *)
(***************************************************************************)
RECURSIVE Enqueue(_, _)
Enqueue(link, sent) ==
  IF sent = <<>> THEN SubSeq(link, Max({Len(link), LinkMax}) - LinkMax + 1, Len(link))
  ELSE Enqueue(IF Head(sent) \in Range(link) THEN link ELSE Append(link, Head(sent)),
               Tail(sent))

Lowest(S) ==
  {e \in S : \A f \in S : f.index = e.index /\ f.term = e.term => e.by <= f.by}

(***************************************************************************)
(* Completes a step.  The quantifier makes TLC evaluate it once.           *)
(***************************************************************************)
Complete(step, remaining) ==
  \E s \in {Settle(TLCEval(step))} :
    /\ server' = [server EXCEPT ![s.id] = [field \in DOMAIN @ |-> s[field]]]
    /\ links' = [remaining EXCEPT ![s.id] = [j \in Servers |-> Enqueue(@[j], s.sent[j])]]
    /\ elected' = IF Leads(s) THEN [elected EXCEPT ![s.term] = @ \union {s.id}] ELSE elected
    /\ committed' = Lowest(committed \union
         {[index |-> n, term |-> s.log[n].term, by |-> s.term] :
            n \in (server[s.id].commit + 1)..s.commit})
    /\ UNCHANGED <<up, crashes>>

(***************************************************************************)
(* The leader accepts a change if its latest configuration is committed.   *)
(* While learners catch up, it accepts only a cancellation.  A change      *)
(* without learners begins with the joint configuration.                   *)
(***************************************************************************)
Change(i, goal) ==
  LET c == Latest(server[i])
      begins == /\ c.stage = "stable" /\ goal \notin {{}, c.voters}
                /\ (goal \ c.voters) \cap c.used = {}
      cancels == c.stage = "catchingUp" /\ goal = c.voters
      change == [c EXCEPT !.stage = IF cancels THEN "stable" ELSE "catchingUp",
                          !.next = goal, !.used = @ \union goal]
      entry == IF begins /\ Learners(change) = {} THEN Joint(change) ELSE change
  IN  /\ Leads(server[i]) /\ IsCommitted(server[i])
      /\ \A earlier \in accepted : earlier.next # goal
      /\ begins \/ cancels
      /\ accepted' = accepted \union {change}
      /\ Complete(AppendConfiguration(Begin(i), entry), links)

MayCampaign(i) == i \in Replicas(server[i])

Campaign(i) ==
  LET s == [Begin(i) EXCEPT !.term = @ + 1, !.votedFor = i]
      request == [type |-> "RequestVote", index |-> Len(s.log),
                  logTerm |-> TermAt(s.log, Len(s.log))]
  IN  /\ i \in up /\ ~Leads(server[i]) /\ MayCampaign(i) /\ server[i].term < TermsMax
      /\ Complete(CountVotes(Send(s, Voting(Latest(s)) \ {i}, request), {i}), links)
      /\ UNCHANGED accepted

(***************************************************************************)
(* The election timeout of a server that may not campaign.                 *)
(***************************************************************************)
ForgetLeader(i) ==
  /\ ~Leads(server[i]) /\ HasLeader(server[i]) /\ ~MayCampaign(i)
  /\ server' = [server EXCEPT ![i].role = Follower(Nobody)]
  /\ UNCHANGED <<up, links, accepted, elected, committed, crashes>>

Receive(i, j) ==
  /\ i \in up /\ links[j][i] # <<>>
  /\ Complete(Handle(Begin(i), j, Head(links[j][i])), [links EXCEPT ![j][i] = Tail(@)])
  /\ UNCHANGED accepted

(***************************************************************************)
(* A crash loses the commit index, the role, and any number of the last    *)
(* messages on each of the server's links.                                 *)
(***************************************************************************)
Crash(i) ==
  /\ up = Servers /\ crashes < CrashesMax
  /\ up' = up \ {i}
  /\ crashes' = crashes + 1
  /\ server' = [server EXCEPT ![i].commit = 0, ![i].role = Follower(Nobody)]
  /\ \E kept \in [Servers -> 0..LinkMax] :
       /\ \A j \in Servers : kept[j] <= Len(links[i][j])
       /\ links' = [links EXCEPT ![i] = [j \in Servers |-> SubSeq(@[j], 1, kept[j])]]
  /\ UNCHANGED <<accepted, elected, committed>>

Recover(i) ==
  /\ i \notin up
  /\ up' = up \union {i}
  /\ UNCHANGED <<server, links, accepted, elected, committed, crashes>>

Init ==
  /\ server = [i \in Servers |-> [term |-> 0, votedFor |-> Nobody, log |-> <<>>,
                                  commit |-> 0, role |-> Follower(Nobody)]]
  /\ up = Servers
  /\ links = [i \in Servers |-> [j \in Servers |-> <<>>]]
  /\ accepted = {}
  /\ elected = [t \in 1..TermsMax |-> {}]
  /\ committed = {}
  /\ crashes = 0

Next ==
  \/ \E i \in Servers : \E goal \in Goals : Change(i, goal)
  \/ \E i \in Servers : Campaign(i)
  \/ \E i \in Servers : ForgetLeader(i)
  \/ \E i, j \in Servers : Receive(i, j)
  \/ \E i \in Servers : Crash(i)
  \/ \E i \in Servers : Recover(i)

Spec == Init /\ [][Next]_vars

-----------------------------------------------------------------------------
(***************************************************************************)
(*                           Safety (Figure 3)                             *)
(***************************************************************************)
ElectionSafety == \A t \in DOMAIN elected : Cardinality(elected[t]) <= 1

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
