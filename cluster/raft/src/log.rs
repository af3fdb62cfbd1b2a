//! The log storage for raft-rs, in memory: the latest entries, and the terms of all entries.
//!
//! It holds every entry that has not been returned as committed yet, so raft-rs never waits for a disk. It also holds up to
//! `recent_bytes_max` of committed entries. If a follower lags further behind, the replica's owner is asked to supply entries from disk,
//! or a snapshot.

use std::cell::Cell;
use std::collections::VecDeque;

use raft::eraftpb::{ConfState, Entry, HardState, Snapshot};
use raft::storage::{RaftState, Storage};
use raft::{Error, GetEntriesContext, Result, StorageError};

/// A range of entries with the same term. It begins at the index `first`, and ends where the next run begins.
struct Run {
    first: u64,
    term: u64,
}

pub struct Log {
    pub members: ConfState,
    vote: HardState,
    /// The index up to which the log is compacted. Those entries exist only as part of the applied state.
    start: u64,
    last: u64,
    runs: Vec<Run>,
    recent: VecDeque<Entry>,
    recent_bytes: usize,
    recent_bytes_max: usize,
    supplied: Vec<Entry>,
    snapshot: Cell<Option<Snapshot>>,
    pub wanted_entries: Cell<u64>,
    pub wanted_snapshot: Cell<u64>,
}

impl Log {
    /// `state` describes the applied state, and `entries` are the log entries that follow it.
    pub fn new(state: &Snapshot, vote: HardState, entries: Vec<Entry>, recent_bytes_max: usize) -> Self {
        let mut log = Log {
            members: ConfState::default(),
            vote,
            start: 0,
            last: 0,
            runs: Vec::new(),
            recent: VecDeque::new(),
            recent_bytes: 0,
            recent_bytes_max,
            supplied: Vec::new(),
            snapshot: Cell::new(None),
            wanted_entries: Cell::new(0),
            wanted_snapshot: Cell::new(0),
        };
        log.restart(state);
        log.append(entries);
        log
    }

    /// Discards the whole log, and starts an empty log after the snapshot `state`.
    pub fn restart(&mut self, state: &Snapshot) {
        let at = state.get_metadata();
        self.members = at.get_conf_state().clone();
        self.start = at.index;
        self.last = at.index;
        self.runs = vec![Run { first: at.index, term: at.term }];
        self.recent.clear();
        self.recent_bytes = 0;
        self.supplied.clear();
    }

    /// Appends the entries. They replace any existing entries from the index of the first new entry onwards.
    pub fn append(&mut self, entries: Vec<Entry>) {
        let Some(first) = entries.first().map(|e| e.index) else {
            return;
        };
        while self.recent.back().is_some_and(|e| e.index >= first) {
            self.recent_bytes -= self.recent.pop_back().map_or(0, |e| e.data.len());
        }
        while self.runs.last().is_some_and(|r| r.first >= first) {
            self.runs.pop();
        }
        for e in entries {
            if self.runs.last().is_none_or(|r| r.term != e.term) {
                self.runs.push(Run { first: e.index, term: e.term });
            }
            self.last = e.index;
            self.recent_bytes += e.data.len();
            self.recent.push_back(e);
        }
    }

    /// Drops the oldest entries from memory while the log exceeds `recent_bytes_max`. It drops only entries up to `committed`, which were
    /// already returned to the owner, so only lagging followers still need them.
    pub fn trim(&mut self, committed: u64) {
        while self.recent_bytes > self.recent_bytes_max && self.recent.front().is_some_and(|e| e.index <= committed) {
            self.recent_bytes -= self.recent.pop_front().map_or(0, |e| e.data.len());
        }
    }

    /// Iterates over the entries in memory, from the newest to the oldest.
    pub fn latest(&self) -> impl Iterator<Item = &Entry> {
        self.recent.iter().rev()
    }

    /// The last `count` entries, in order. They must not have been trimmed.
    pub fn tail(&self, count: usize) -> impl Iterator<Item = &Entry> {
        self.recent.range(self.recent.len() - count..)
    }

    fn first_recent(&self) -> u64 {
        self.recent.front().map_or(self.last + 1, |e| e.index)
    }

    /// Stores entries that the owner has read from disk for a lagging follower. An empty list means that the requested entries no longer
    /// exist.
    pub fn supply(&mut self, entries: Vec<Entry>) {
        if entries.is_empty() {
            self.start = self.first_recent() - 1;
        }
        self.supplied = entries;
    }

    pub fn offer(&mut self, snapshot: Snapshot) {
        self.snapshot.set(Some(snapshot));
    }
}

/// Returns as many of the leading entries as fit into `bytes_max`, but always at least the first entry.
fn first_of<'a>(entries: impl Iterator<Item = &'a Entry>, bytes_max: Option<u64>) -> Vec<Entry> {
    let mut bytes = 0;
    let has_room = |e: &&Entry| {
        let is_first = bytes == 0;
        bytes += 1 + e.data.len() as u64;
        is_first || bytes_max.is_none_or(|max| bytes <= max)
    };
    entries.take_while(has_room).cloned().collect()
}

fn is_member(who: &ConfState, id: u64) -> bool {
    who.voters.contains(&id) || who.voters_outgoing.contains(&id) || who.learners.contains(&id)
}

impl Storage for Log {
    fn initial_state(&self) -> Result<RaftState> {
        Ok(RaftState::new(self.vote.clone(), self.members.clone()))
    }

    fn entries(&self, low: u64, high: u64, bytes_max: impl Into<Option<u64>>, why: GetEntriesContext) -> Result<Vec<Entry>> {
        if low <= self.start {
            return Err(Error::Store(StorageError::Compacted));
        }
        let many = (high - low) as usize;
        let first = self.first_recent();
        if low >= first {
            let there = self.recent.range((low - first) as usize..);
            return Ok(first_of(there.take(many), bytes_max.into()));
        }
        if !why.can_async() {
            return Err(Error::Store(StorageError::Unavailable));
        }
        if let Some(at) = self.supplied.iter().position(|e| e.index == low) {
            return Ok(first_of(self.supplied[at..].iter().take(many), bytes_max.into()));
        }
        self.wanted_entries.set(low);
        Err(Error::Store(StorageError::LogTemporarilyUnavailable))
    }

    fn term(&self, index: u64) -> Result<u64> {
        if index < self.start {
            return Err(Error::Store(StorageError::Compacted));
        }
        if index > self.last {
            return Err(Error::Store(StorageError::Unavailable));
        }
        Ok(self.runs[self.runs.partition_point(|r| r.first <= index) - 1].term)
    }

    fn first_index(&self) -> Result<u64> {
        Ok(self.start + 1)
    }

    fn last_index(&self) -> Result<u64> {
        Ok(self.last)
    }

    /// Returns the supplied snapshot, or asks the owner for a snapshot. Each snapshot is returned only once, because it is prepared for one
    /// receiver.
    ///
    /// A receiver rejects a snapshot that does not list it as a member. So if the supplied snapshot is older than the change that added the
    /// receiver, a new snapshot is requested. Adding the receiver to the old snapshot's members would be wrong: the receiver would store a
    /// configuration that differs from the configuration of all other replicas at that index.
    fn snapshot(&self, least: u64, to: u64) -> Result<Snapshot> {
        // A leader may already use a membership change that is not committed. No copy of the state would include that change yet.
        if !is_member(&self.members, to) {
            return Err(Error::Store(StorageError::SnapshotTemporarilyUnavailable));
        }
        let least = least.max(self.start).max(1);
        match self.snapshot.take() {
            Some(s) if s.get_metadata().index >= least && is_member(s.get_metadata().get_conf_state(), to) => Ok(s),
            _ => {
                self.wanted_snapshot.set(least);
                Err(Error::Store(StorageError::SnapshotTemporarilyUnavailable))
            }
        }
    }
}
