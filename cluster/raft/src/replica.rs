//! One replica of a log: raft-rs's RawNode over log.rs, with all randomness taken from a seed.

use prost::Message as _;
use raft::eraftpb::{
    ConfChangeSingle, ConfChangeTransition, ConfChangeType, ConfChangeV2, ConfState, Entry, EntryType, HardState, Message, MessageType,
    Snapshot,
};
use raft::{Config, ProgressTracker, RawNode, SnapshotStatus, StateRole, CAMPAIGN_TRANSFER};

use crate::abi::{Ballot, Options};
use crate::log::Log;

pub enum Heard {
    Taken,
    OfNoUse,
    /// The local log lacks entries that the sender knows to be committed: its disk has lost synced data, or something else wrote to it.
    Contradiction,
}

/// The work that `take_work` returns, before it is converted to the types of the C ABI.
#[derive(Default)]
pub struct Found {
    pub number: u64,
    pub ballot: Option<Ballot>,
    pub install: Option<Snapshot>,
    /// The number of new entries, which are the last of the log.
    pub appended: usize,
    pub send: Vec<Message>,
    pub send_when_durable: Vec<Message>,
    pub committed: Vec<(Entry, Option<ConfState>)>,
    pub reads: Vec<(u64, u64)>,
}

/// How many additional election timeouts a replica waits before it campaigns, if it prefers not to lead.
const WAITS_LONGER: usize = 3;

/// The term in which a cluster is bootstrapped. This term never has a leader.
const FOUNDED_IN: u64 = 1;

pub struct Replica {
    node: RawNode<Log>,
    random: u64,
    election_ticks: usize,
    time_out: usize,
    time_out_of: (u64, StateRole),
    defers_elections: bool,
    /// The remaining ticks during which this replica grants no vote. Before a restart, it may have acknowledged a leader whose lease relies
    /// on it not voting (see leader_lease).
    silent_ticks: usize,
    /// The committed configuration, saved while raft-rs uses a newer configuration that is not known to be committed.
    committed_members: Option<ProgressTracker>,
    /// The term and the vote that were last returned to the owner to be made durable.
    vote: (u64, u64),
    /// The snapshot that is being installed, and the number of the work that asked for it.
    installing: Option<(u64, u64)>,
    /// The number of the latest work that waits for the disk. `last_persisted` is the number of the latest work that is durable.
    last_waiting: u64,
    last_persisted: u64,
    reads_named: u64,
}

fn read_of(name: &[u8]) -> Option<u64> {
    Some(u64::from_le_bytes(name.get(8..)?.try_into().ok()?))
}

/// Whether the message requests a vote or a pre-vote. False if a leadership transfer has started the election.
fn asks_for_vote(m: &Message) -> bool {
    matches!(m.get_msg_type(), MessageType::MsgRequestVote | MessageType::MsgRequestPreVote) && m.context != CAMPAIGN_TRANSFER
}

impl Replica {
    /// # Safety
    /// As crema_raft_open.
    pub unsafe fn open(o: &Options) -> Self {
        let state = o.state.to_raft();
        let start = state.get_metadata().index;
        let entries: Vec<_> = o.entries.get().iter().map(|e| e.to_raft()).collect();
        // Entries that were written together with the ballot may not have reached the disk, so limit the commit index to the log.
        let committed = o.ballot.committed.min(entries.last().map_or(start, |e| e.index)).max(start);
        let vote = HardState { term: o.ballot.term, vote: o.ballot.vote, commit: committed };
        let log = Log::new(&state, vote, entries, o.recent_bytes_max as usize);
        let election_ticks = o.election_ticks as usize;
        let config = Config {
            id: o.id,
            election_tick: election_ticks,
            heartbeat_tick: o.heartbeat_ticks as usize,
            applied: start,
            max_size_per_msg: 1 << 20,
            max_inflight_msgs: 64,
            max_committed_size_per_ready: 4 << 20,
            check_quorum: true,
            pre_vote: true,
            max_election_tick: (WAITS_LONGER + 2) * election_ticks,
            ..Default::default()
        };
        let node = match RawNode::new(&config, log, &slog::Logger::root(slog::Discard, slog::o!())) {
            Ok(node) => node,
            Err(e) => panic!("the Raft settings of a replica are invalid: {e}"),
        };
        let time_out_of = (node.raft.term, node.raft.state);
        let mut replica = Replica {
            node,
            random: o.seed,
            election_ticks,
            time_out: 0,
            time_out_of,
            defers_elections: false,
            silent_ticks: if o.ballot.term > FOUNDED_IN { election_ticks } else { 0 },
            committed_members: None,
            vote: (o.ballot.term, o.ballot.vote),
            installing: None,
            last_waiting: 0,
            last_persisted: 0,
            reads_named: 0,
        };
        replica.choose_time_out();
        replica
    }

    /// raft-rs draws a timeout from its own generator at each reset. This replaces it with the seeded one before it takes effect.
    fn keep_time_out(&mut self) {
        let now = (self.node.raft.term, self.node.raft.state);
        if now != self.time_out_of {
            self.time_out_of = now;
            self.choose_time_out();
        }
        self.node.raft.set_randomized_election_timeout(self.time_out);
    }

    /// The generator is splitmix64.
    fn choose_time_out(&mut self) {
        self.random = self.random.wrapping_add(0x9e37_79b9_7f4a_7c15);
        let mut n = self.random;
        n = (n ^ (n >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
        n = (n ^ (n >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
        n ^= n >> 31;
        let waits = if self.defers_elections { 1 + WAITS_LONGER } else { 1 };
        self.time_out = waits * self.election_ticks + (n % self.election_ticks as u64) as usize;
        self.node.raft.set_randomized_election_timeout(self.time_out);
    }

    pub fn defer_elections(&mut self, yes: bool) {
        if std::mem::replace(&mut self.defers_elections, yes) != yes {
            self.choose_time_out();
        }
    }

    /// Ignores ticks while a snapshot is being installed, because the replica has no durable log to base an election on.
    pub fn tick(&mut self) {
        if self.installing.is_none() {
            self.silent_ticks = self.silent_ticks.saturating_sub(1);
            if self.node.raft.election_elapsed + 1 >= self.time_out {
                self.use_newest_members();
            }
            self.node.tick();
            self.keep_time_out();
        }
    }

    pub fn skip_ticks(&mut self, ticks: usize, silence_max: usize) {
        self.silent_ticks = self.silent_ticks.saturating_sub(ticks);
        let raft = &mut self.node.raft;
        raft.election_elapsed = (raft.election_elapsed + ticks).min(silence_max);
        if raft.state == StateRole::Leader {
            let id = raft.id;
            raft.mut_prs().quorum_recently_active(id); // clears the activity flags, so that the next quorum check starts from now
        }
    }

    /// Switches to the newest configuration in the log, even if it is not known to be committed. Called before campaigning. raft-rs applies
    /// a membership change only once it knows that the change is committed, and a power failure can erase that knowledge. The replica would
    /// then ask the former members for votes, and a majority of them may no longer exist.
    fn use_newest_members(&mut self) {
        if self.is_leader() {
            return;
        }
        self.use_committed_members();
        let Some(change) = self.open_change() else {
            return;
        };
        let committed = self.node.raft.prs().clone();
        if self.node.apply_conf_change(&change).is_ok() {
            self.committed_members = Some(committed);
        }
        // A leaving member may be the only replica that has this change. It must then be elected once more, by both sets of members.
        if change.leave_joint() && !self.node.raft.promotable() {
            self.use_committed_members();
        }
    }

    /// Switches back to the committed configuration. The saved votes are discarded, because they may belong to an earlier term.
    fn use_committed_members(&mut self) {
        if let Some(mut committed) = self.committed_members.take() {
            committed.reset_votes();
            *self.node.raft.mut_prs() = committed;
            self.node.raft.post_conf_change();
        }
    }

    /// Returns the membership change that is in the log but not known to be committed. There is at most one, because each change is
    /// proposed only after the previous change was committed.
    fn open_change(&self) -> Option<ConfChangeV2> {
        let log = &self.node.raft.raft_log;
        let stored = self.node.store().latest().skip_while(|e| e.index >= log.unstable.offset);
        let mut open = log.unstable.entries.iter().rev().chain(stored).take_while(|e| e.index > log.committed);
        open.find(|e| e.get_entry_type() == EntryType::EntryConfChangeV2).and_then(|e| ConfChangeV2::decode(&*e.data).ok())
    }

    pub fn step(&mut self, message: &[u8]) -> Heard {
        let Ok(mut m) = Message::decode(message) else {
            return Heard::OfNoUse;
        };
        if self.installing.is_some() || m.to != self.node.raft.id {
            return Heard::OfNoUse;
        }
        if self.contradicts(&m) {
            return Heard::Contradiction;
        }
        if self.silent_ticks > 0 && asks_for_vote(&m) {
            return Heard::OfNoUse;
        }
        if m.get_msg_type() == MessageType::MsgTimeoutNow && self.node.raft.state == StateRole::Follower {
            self.use_newest_members();
        }
        if m.get_msg_type() == MessageType::MsgReadIndex {
            let Some(read) = m.entries.first().and_then(|e| read_of(&e.data)) else {
                return Heard::OfNoUse;
            };
            m.entries[0].data = self.name_read(read);
        }
        let log = &self.node.raft.raft_log;
        let is_notice = m.get_msg_type() == MessageType::MsgAppend
            && m.entries.is_empty()
            && m.commit > log.committed
            && (m.term, m.index, m.index) == (self.node.raft.term, log.last_index(), log.persisted);
        let (queued, index) = (self.node.raft.msgs.len(), m.index);
        let heard = self.node.step(m);
        // A commit notice needs no response, because this replica has already acknowledged the entries. If that acknowledgement was lost,
        // the leader's next message does not advance the commit index, so it is not a commit notice and gets a response.
        if is_notice && matches!(&self.node.raft.msgs[queued..], [answer] if !answer.reject && answer.index == index) {
            self.node.raft.msgs.pop();
        }
        if self.node.raft.raft_log.unstable.snapshot.is_some() {
            self.committed_members = None; // raft-rs now uses the snapshot's configuration
        }
        self.keep_time_out();
        if heard.is_ok() {
            Heard::Taken
        } else {
            Heard::OfNoUse
        }
    }

    /// Whether the message proves that the local log has lost or changed acknowledged entries. raft-rs would panic on such a message, or
    /// would not notice the problem.
    fn contradicts(&self, m: &Message) -> bool {
        let log = &self.node.raft.raft_log;
        let is_known = log.first_index()..=log.committed;
        m.term >= self.node.raft.term
            && match m.get_msg_type() {
                MessageType::MsgHeartbeat => m.commit > log.last_index(),
                MessageType::MsgAppend => m.entries.iter().any(|e| is_known.contains(&e.index) && !log.match_term(e.index, e.term)),
                _ => false,
            }
    }

    pub fn take_work(&mut self) -> Option<Found> {
        let handed_out = self.node.raft.raft_log.applied;
        self.node.mut_store().trim(handed_out);
        if !self.node.has_ready() {
            return None;
        }
        let mut ready = self.node.ready();
        let number = ready.number();
        let append = ready.take_entries();
        let mut found = Found {
            ballot: self.new_ballot(&append),
            appended: append.len(),
            send: ready.take_messages(),
            send_when_durable: ready.take_persisted_messages(),
            reads: ready.take_read_states().iter().filter_map(|r| Some((read_of(&r.request_ctx)?, r.index))).collect(),
            ..Default::default()
        };
        // raft-rs lets a leader send messages at once, even if it was elected by its own vote alone and that vote is not durable yet. So
        // these messages are delayed until the ballot is durable.
        if found.ballot.is_some() {
            found.send_when_durable.append(&mut found.send);
        }
        if !ready.snapshot().is_empty() {
            let snapshot = ready.snapshot().clone();
            self.node.mut_store().restart(&snapshot);
            self.installing = Some((number, snapshot.get_metadata().index));
            found.install = Some(snapshot);
        }
        self.node.mut_store().append(append);
        let committed = ready.take_committed_entries();
        self.node.advance_append_async(ready);
        if found.ballot.is_some() || found.install.is_some() || found.appended > 0 || !found.send_when_durable.is_empty() {
            found.number = number;
            self.last_waiting = number;
        } else if self.last_waiting <= self.last_persisted {
            self.node.on_persist_ready(number);
        }
        found.committed = committed.into_iter().map(|e| self.apply(e)).collect();
        if let Some((last, _)) = found.committed.last() {
            self.node.advance_apply_to(last.index);
        }
        self.keep_time_out();
        Some(found)
    }

    /// Returns a ballot to store if the term or the vote has changed, or if `append` contains a membership change. A membership change
    /// enters the log only after the previous change is committed, and the ballot's commit index records that fact. Without it, a restart
    /// could fall back to the configuration of two changes ago, whose majority need not overlap with the current majority.
    fn new_ballot(&mut self, append: &[Entry]) -> Option<Ballot> {
        let raft = &self.node.raft;
        let now = (raft.term, raft.vote);
        let is_new = std::mem::replace(&mut self.vote, now) != now;
        let changes_members = append.iter().any(|e| e.get_entry_type() != EntryType::EntryNormal);
        (is_new || changes_members).then_some(Ballot { term: now.0, vote: now.1, committed: raft.raft_log.committed })
    }

    /// Applies a committed entry if it is a membership change. The change takes effect when the entry is returned to the owner.
    fn apply(&mut self, e: Entry) -> (Entry, Option<ConfState>) {
        if e.get_entry_type() != EntryType::EntryConfChangeV2 {
            return (e, None);
        }
        // A leader that was elected by the new members has already applied this change.
        let is_made = self.is_leader() && self.committed_members.take().is_some();
        let changed = if is_made {
            Some(self.node.raft.prs().conf().to_conf_state())
        } else {
            self.use_committed_members();
            ConfChangeV2::decode(&*e.data).ok().and_then(|c| self.node.apply_conf_change(&c).ok())
        };
        if let Some(members) = &changed {
            self.node.mut_store().members = members.clone();
            // A leader that is no longer a voter must step down, because raft-rs would panic when it counts the leader's own
            // acknowledgement.
            if self.is_leader() && !self.node.raft.promotable() {
                let term = self.node.raft.term;
                self.node.raft.become_follower(term, 0);
            }
        }
        (e, changed)
    }

    /// Records that the work with this number, and all earlier work, is durable.
    pub fn persisted(&mut self, number: u64) {
        self.last_persisted = number;
        self.node.on_persist_ready(number);
        if let Some((_, index)) = self.installing.take_if(|(asked, _)| *asked <= number) {
            self.node.advance_apply_to(index);
        }
    }

    pub fn is_leader(&self) -> bool {
        self.node.raft.state == StateRole::Leader
    }

    pub fn propose(&mut self, payload: &[u8]) -> u64 {
        if !self.is_leader() || self.node.propose(Vec::new(), payload.to_vec()).is_err() {
            return 0;
        }
        self.node.raft.raft_log.last_index()
    }

    pub fn change_members(&mut self, voters: &[u64], learners: &[u64]) -> bool {
        let now = &self.node.store().members;
        if !self.is_leader() || self.node.raft.has_pending_conf() || !now.voters_outgoing.is_empty() {
            return false;
        }
        let mut changes = Vec::new();
        let mut change = |id: u64, to: ConfChangeType| {
            let mut c = ConfChangeSingle { node_id: id, ..Default::default() };
            c.set_change_type(to);
            changes.push(c);
        };
        voters.iter().filter(|id| !now.voters.contains(id)).for_each(|id| change(*id, ConfChangeType::AddNode));
        learners.iter().filter(|id| !now.learners.contains(id)).for_each(|id| change(*id, ConfChangeType::AddLearnerNode));
        let stays = |id: &&u64| voters.contains(id) || learners.contains(id);
        now.voters.iter().chain(&now.learners).filter(|id| !stays(id)).for_each(|id| change(*id, ConfChangeType::RemoveNode));
        let mut all = ConfChangeV2 { changes, ..Default::default() };
        all.set_transition(ConfChangeTransition::Auto);
        !all.changes.is_empty() && self.node.propose_conf_change(Vec::new(), all).is_ok()
    }

    pub fn read_index(&mut self, read: u64) -> bool {
        let raft = &self.node.raft;
        if raft.leader_id == 0 || (self.is_leader() && !raft.commit_to_current_term()) {
            return false;
        }
        let name = self.name_read(read);
        self.node.read_index(name);
        true
    }

    /// Returns a unique context for a ReadIndex request. The leader identifies requests by their context, and when a majority confirms a
    /// request, it also confirms all earlier requests. So a retry must get a new context. Otherwise a late response to the first attempt
    /// would confirm the reads that arrived since then, although another leader may have committed writes in between.
    fn name_read(&mut self, read: u64) -> Vec<u8> {
        self.reads_named += 1;
        [self.reads_named.to_le_bytes(), read.to_le_bytes()].concat()
    }

    pub fn campaign(&mut self) {
        if self.installing.is_none() {
            self.use_newest_members();
            let _ = self.node.campaign();
            self.keep_time_out();
        }
    }

    pub fn transfer(&mut self, to: u64) {
        // A follower would forward the request, and its leader would obey.
        if self.is_leader() {
            self.node.transfer_leader(to);
        }
    }

    /// Sends the entries at once to a follower that waits for them.
    pub fn supply_entries(&mut self, entries: Vec<Entry>) {
        self.node.mut_store().supply(entries);
        self.send_what_is_there();
    }
    pub fn supply_snapshot(&mut self, snapshot: Snapshot) {
        self.node.mut_store().offer(snapshot);
        self.send_what_is_there();
    }
    fn send_what_is_there(&mut self) {
        if self.is_leader() {
            self.node.raft.bcast_append();
        }
    }

    pub fn report_unreachable(&mut self, to: u64) {
        self.node.report_unreachable(to);
    }
    pub fn report_snapshot(&mut self, to: u64, arrived: bool) {
        self.node.report_snapshot(to, if arrived { SnapshotStatus::Finish } else { SnapshotStatus::Failure });
    }

    pub fn log(&self) -> &Log {
        self.node.store()
    }

    pub fn wishes(&self) -> (u64, u64) {
        let log = self.node.store();
        (log.wanted_entries.take(), log.wanted_snapshot.take())
    }

    pub fn term_of(&self, index: u64) -> u64 {
        self.node.raft.raft_log.term(index).unwrap_or(0)
    }

    pub fn status(&self) -> crate::abi::Status {
        let raft = &self.node.raft;
        let role = match raft.state {
            StateRole::Follower => 0,
            StateRole::PreCandidate | StateRole::Candidate => 1,
            StateRole::Leader => 2,
        };
        crate::abi::Status {
            term: raft.term,
            leader: raft.leader_id,
            committed: raft.raft_log.committed,
            last: raft.raft_log.last_index(),
            role,
            is_replicated: self.is_leader() && raft.prs().iter().all(|(_, p)| p.matched == raft.raft_log.last_index()),
        }
    }
}
