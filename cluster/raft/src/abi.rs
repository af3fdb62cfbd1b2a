//! The types of crema_raft.h.

use std::ptr::null;

use raft::eraftpb::{ConfState, Entry, EntryType, Snapshot};

/// A borrowed array, as a pointer and a length. It represents `crema_raft_bytes` and the other array types of the C ABI.
#[repr(C)]
pub struct Slice<T> {
    data: *const T,
    size: usize,
}

impl<T> Slice<T> {
    pub fn of(items: &[T]) -> Self {
        Slice { data: items.as_ptr(), size: items.len() }
    }

    /// # Safety
    /// The memory that this slice points to must stay valid for as long as the result is used.
    pub unsafe fn get<'a>(&self) -> &'a [T] {
        if self.size == 0 {
            return &[];
        }
        std::slice::from_raw_parts(self.data, self.size)
    }
}

#[repr(C)]
pub struct Members {
    voters: Slice<u64>,
    learners: Slice<u64>,
    voters_outgoing: Slice<u64>,
    learners_next: Slice<u64>,
    auto_leave: bool,
}

impl Members {
    pub fn of(m: &ConfState) -> Self {
        Members {
            voters: Slice::of(&m.voters),
            learners: Slice::of(&m.learners),
            voters_outgoing: Slice::of(&m.voters_outgoing),
            learners_next: Slice::of(&m.learners_next),
            auto_leave: m.auto_leave,
        }
    }

    unsafe fn to_raft(&self) -> ConfState {
        ConfState {
            voters: self.voters.get().to_vec(),
            learners: self.learners.get().to_vec(),
            voters_outgoing: self.voters_outgoing.get().to_vec(),
            learners_next: self.learners_next.get().to_vec(),
            auto_leave: self.auto_leave,
        }
    }
}

#[repr(C)]
pub struct AbiEntry {
    index: u64,
    term: u64,
    kind: u8,
    payload: Slice<u8>,
    pub members: *const Members,
}

impl AbiEntry {
    pub fn of(e: &Entry) -> Self {
        let kind = u8::from(e.entry_type != EntryType::EntryNormal as i32);
        AbiEntry { index: e.index, term: e.term, kind, payload: Slice::of(&e.data), members: null() }
    }

    pub unsafe fn to_raft(&self) -> Entry {
        let kind = if self.kind == 0 { EntryType::EntryNormal } else { EntryType::EntryConfChangeV2 };
        let mut e = Entry { index: self.index, term: self.term, data: self.payload.get().to_vec(), ..Default::default() };
        e.set_entry_type(kind);
        e
    }
}

#[repr(C)]
pub struct Ballot {
    pub term: u64,
    pub vote: u64,
    pub committed: u64,
}

#[repr(C)]
pub struct AbiSnapshot {
    index: u64,
    term: u64,
    members: Members,
    payload: Slice<u8>,
}

impl AbiSnapshot {
    pub fn of(s: &Snapshot) -> Self {
        let at = s.get_metadata();
        AbiSnapshot { index: at.index, term: at.term, members: Members::of(at.get_conf_state()), payload: Slice::of(&s.data) }
    }

    pub unsafe fn to_raft(&self) -> Snapshot {
        let mut s = Snapshot { data: self.payload.get().to_vec(), ..Default::default() };
        let at = s.mut_metadata();
        at.index = self.index;
        at.term = self.term;
        at.set_conf_state(self.members.to_raft());
        s
    }
}

#[repr(C)]
pub struct AbiMessage {
    pub to: u64,
    pub snapshot: u64,
    pub payload: Slice<u8>,
}

#[repr(C)]
pub struct Read {
    pub read: u64,
    pub index: u64,
}

#[repr(C)]
pub struct Options {
    pub id: u64,
    pub seed: u64,
    pub recent_bytes_max: u64,
    pub election_ticks: u32,
    pub heartbeat_ticks: u32,
    pub ballot: Ballot,
    pub state: AbiSnapshot,
    pub entries: Slice<AbiEntry>,
}

#[repr(C)]
pub struct Work {
    pub number: u64,
    pub ballot: *const Ballot,
    pub install: *const AbiSnapshot,
    pub append: Slice<AbiEntry>,
    pub send: Slice<AbiMessage>,
    pub send_when_durable: Slice<AbiMessage>,
    pub committed: Slice<AbiEntry>,
    pub reads: Slice<Read>,
    pub wanted_entries: u64,
    pub wanted_snapshot: u64,
}

#[repr(C)]
pub struct Status {
    pub term: u64,
    pub leader: u64,
    pub committed: u64,
    pub last: u64,
    pub role: u8,
    pub is_replicated: bool,
}
