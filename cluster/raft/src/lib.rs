//! raft-rs behind a C ABI. Start with crema_raft.h, which declares each exported function under the same name.

mod abi;
mod log;
mod replica;

use std::ptr::null;

use prost::Message as _;
use raft::eraftpb::{Message, MessageType};

use abi::{AbiEntry, AbiMessage, AbiSnapshot, Members, Options, Read, Slice, Status, Work};
use log::Log;
use replica::{Found, Heard, Replica};

/// A replica, and the data last returned to its caller.
pub struct Handle {
    replica: Replica,
    shown: Shown,
}

/// Owns the data of the last `Work` that was returned to the caller. Every pointer in that `Work` points into this struct, or to a payload
/// in the log.
#[derive(Default)]
struct Shown {
    found: Found,
    encoded: Vec<Vec<u8>>,
    install: Option<AbiSnapshot>,
    append: Vec<AbiEntry>,
    send: Vec<AbiMessage>,
    send_when_durable: Vec<AbiMessage>,
    members: Vec<Members>,
    committed: Vec<AbiEntry>,
    reads: Vec<Read>,
}

impl Shown {
    fn of(found: Found, log: &Log) -> Self {
        let mut shown = Shown { found, ..Default::default() };
        shown.install = shown.found.install.as_ref().map(AbiSnapshot::of);
        shown.append = log.tail(shown.found.appended).map(AbiEntry::of).collect();
        shown.send = encode(&shown.found.send, &mut shown.encoded);
        shown.send_when_durable = encode(&shown.found.send_when_durable, &mut shown.encoded);
        shown.members = shown.found.committed.iter().filter_map(|(_, m)| m.as_ref()).map(Members::of).collect();
        let mut changed = shown.members.iter();
        for (entry, members) in &shown.found.committed {
            let mut e = AbiEntry::of(entry);
            e.members = members.as_ref().and_then(|_| changed.next()).map_or(null(), |m| m);
            shown.committed.push(e);
        }
        shown.reads = shown.found.reads.iter().map(|(read, index)| Read { read: *read, index: *index }).collect();
        shown
    }
}

fn encode(messages: &[Message], encoded: &mut Vec<Vec<u8>>) -> Vec<AbiMessage> {
    let as_shown = |m: &Message| {
        encoded.push(m.encode_to_vec());
        let is_snapshot = m.get_msg_type() == MessageType::MsgSnapshot;
        let snapshot = if is_snapshot { m.get_snapshot().get_metadata().index } else { 0 };
        AbiMessage { to: m.to, snapshot, payload: Slice::of(&encoded[encoded.len() - 1]) }
    };
    messages.iter().map(as_shown).collect()
}

/// # Safety
/// These rules apply to all functions in this file. Pointers must be valid as crema_raft.h describes, and only one thread at a time may
/// call functions for the same replica.
#[no_mangle]
pub unsafe extern "C" fn crema_raft_open(options: *const Options) -> *mut Handle {
    Box::into_raw(Box::new(Handle { replica: Replica::open(&*options), shown: Shown::default() }))
}

/// # Safety
/// See crema_raft_open.
#[no_mangle]
pub unsafe extern "C" fn crema_raft_close(h: *mut Handle) {
    drop(Box::from_raw(h));
}

/// # Safety
/// See crema_raft_open.
#[no_mangle]
pub unsafe extern "C" fn crema_raft_tick(h: *mut Handle) {
    (*h).replica.tick();
}

/// # Safety
/// See crema_raft_open.
#[no_mangle]
pub unsafe extern "C" fn crema_raft_skip_ticks(h: *mut Handle, ticks: u32, silence_max: u32) {
    (*h).replica.skip_ticks(ticks as usize, silence_max as usize);
}

/// # Safety
/// See crema_raft_open.
#[no_mangle]
pub unsafe extern "C" fn crema_raft_defer_elections(h: *mut Handle, yes: bool) {
    (*h).replica.defer_elections(yes);
}

/// # Safety
/// See crema_raft_open.
#[no_mangle]
pub unsafe extern "C" fn crema_raft_step(h: *mut Handle, message: Slice<u8>) -> u8 {
    match (*h).replica.step(message.get()) {
        Heard::Taken => 0,
        Heard::OfNoUse => 1,
        Heard::Contradiction => 2,
    }
}

/// # Safety
/// See crema_raft_open.
#[no_mangle]
pub unsafe extern "C" fn crema_raft_take_work(h: *mut Handle, work: *mut Work) -> bool {
    let h = &mut *h;
    let found = h.replica.take_work();
    let (wanted_entries, wanted_snapshot) = h.replica.wishes();
    if found.is_none() && wanted_entries == 0 && wanted_snapshot == 0 {
        return false;
    }
    h.shown = Shown::of(found.unwrap_or_default(), h.replica.log());
    let s = &h.shown;
    *work = Work {
        number: s.found.number,
        ballot: s.found.ballot.as_ref().map_or(null(), |b| b),
        install: s.install.as_ref().map_or(null(), |i| i),
        append: Slice::of(&s.append),
        send: Slice::of(&s.send),
        send_when_durable: Slice::of(&s.send_when_durable),
        committed: Slice::of(&s.committed),
        reads: Slice::of(&s.reads),
        wanted_entries,
        wanted_snapshot,
    };
    true
}

/// # Safety
/// See crema_raft_open.
#[no_mangle]
pub unsafe extern "C" fn crema_raft_persisted(h: *mut Handle, number: u64) {
    (*h).replica.persisted(number);
}

/// # Safety
/// See crema_raft_open.
#[no_mangle]
pub unsafe extern "C" fn crema_raft_propose(h: *mut Handle, payload: Slice<u8>) -> u64 {
    (*h).replica.propose(payload.get())
}

/// # Safety
/// See crema_raft_open.
#[no_mangle]
pub unsafe extern "C" fn crema_raft_change_members(h: *mut Handle, voters: Slice<u64>, learners: Slice<u64>) -> bool {
    (*h).replica.change_members(voters.get(), learners.get())
}

/// # Safety
/// See crema_raft_open.
#[no_mangle]
pub unsafe extern "C" fn crema_raft_read_index(h: *mut Handle, read: u64) -> bool {
    (*h).replica.read_index(read)
}

/// # Safety
/// See crema_raft_open.
#[no_mangle]
pub unsafe extern "C" fn crema_raft_campaign(h: *mut Handle) {
    (*h).replica.campaign();
}

/// # Safety
/// See crema_raft_open.
#[no_mangle]
pub unsafe extern "C" fn crema_raft_transfer(h: *mut Handle, to: u64) {
    (*h).replica.transfer(to);
}

/// # Safety
/// See crema_raft_open.
#[no_mangle]
pub unsafe extern "C" fn crema_raft_supply_entries(h: *mut Handle, entries: Slice<AbiEntry>) {
    (*h).replica.supply_entries(entries.get().iter().map(|e| e.to_raft()).collect());
}

/// # Safety
/// See crema_raft_open.
#[no_mangle]
pub unsafe extern "C" fn crema_raft_supply_snapshot(h: *mut Handle, snapshot: *const AbiSnapshot) {
    (*h).replica.supply_snapshot((*snapshot).to_raft());
}

/// # Safety
/// See crema_raft_open.
#[no_mangle]
pub unsafe extern "C" fn crema_raft_report_unreachable(h: *mut Handle, to: u64) {
    (*h).replica.report_unreachable(to);
}

/// # Safety
/// See crema_raft_open.
#[no_mangle]
pub unsafe extern "C" fn crema_raft_report_snapshot(h: *mut Handle, to: u64, arrived: bool) {
    (*h).replica.report_snapshot(to, arrived);
}

/// # Safety
/// See crema_raft_open.
#[no_mangle]
pub unsafe extern "C" fn crema_raft_term_of(h: *const Handle, index: u64) -> u64 {
    (*h).replica.term_of(index)
}

/// # Safety
/// See crema_raft_open.
#[no_mangle]
pub unsafe extern "C" fn crema_raft_get_status(h: *const Handle) -> Status {
    (*h).replica.status()
}
