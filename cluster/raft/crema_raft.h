// The C ABI of this crate, which exposes raft-rs as a state machine. Its only caller is cluster/consensus.cpp, and cluster/consensus.hpp
// documents the types and functions. Keep this file in sync with src/abi.rs and src/lib.rs.
//
// Bytes and arrays are owned by the side that passes them. They stay valid until the next call for the same replica.
#pragma once

#include <stddef.h>
#include <stdint.h>

#ifdef __cplusplus
extern "C" {
#endif

typedef struct crema_raft crema_raft;

typedef struct {
  const uint8_t* data;
  size_t size;
} crema_raft_bytes;

typedef struct {
  const uint64_t* data;
  size_t size;
} crema_raft_ids;

typedef struct {
  crema_raft_ids voters, learners, voters_outgoing, learners_next;
  uint8_t auto_leave;
} crema_raft_members;

typedef struct {
  uint64_t index, term;
  uint8_t kind;  // 0 for data, 1 for a membership change
  crema_raft_bytes payload;
  const crema_raft_members* members;  // the new configuration if this is a committed membership change; otherwise null
} crema_raft_entry;

typedef struct {
  const crema_raft_entry* data;
  size_t size;
} crema_raft_entries;

typedef struct {
  uint64_t term, vote, committed;
} crema_raft_ballot;

typedef struct {
  uint64_t index, term;
  crema_raft_members members;
  crema_raft_bytes payload;
} crema_raft_snapshot;

typedef struct {
  uint64_t to;
  uint64_t snapshot;  // the index of the snapshot that the message offers; 0 if it offers no snapshot
  crema_raft_bytes payload;
} crema_raft_message;

typedef struct {
  const crema_raft_message* data;
  size_t size;
} crema_raft_messages;

typedef struct {
  uint64_t read, index;
} crema_raft_read;

typedef struct {
  uint64_t id, seed, recent_bytes_max;
  uint32_t election_ticks, heartbeat_ticks;
  crema_raft_ballot ballot;
  crema_raft_snapshot state;  // the position and configuration of the applied state; its payload is empty
  crema_raft_entries entries;
} crema_raft_options;

typedef struct {
  uint64_t number;  // the number for crema_raft_persisted(); 0 if nothing in this work waits for the disk
  const crema_raft_ballot* ballot;
  const crema_raft_snapshot* install;
  crema_raft_entries append;
  crema_raft_messages send, send_when_durable;
  crema_raft_entries committed;
  const crema_raft_read* reads;
  size_t read_count;
  uint64_t wanted_entries;   // if not 0, a follower needs the entries from this index onwards
  uint64_t wanted_snapshot;  // if not 0, a follower needs a snapshot with at least this index
} crema_raft_work;

typedef struct {
  uint64_t term, leader, committed, last;
  uint8_t role;  // 0: follower, 1: candidate, 2: leader
  uint8_t is_replicated;
} crema_raft_status;

crema_raft* crema_raft_open(const crema_raft_options* options);
void crema_raft_close(crema_raft* replica);

void crema_raft_tick(crema_raft* replica);
void crema_raft_skip_ticks(crema_raft* replica, uint32_t ticks, uint32_t silence_max);
void crema_raft_defer_elections(crema_raft* replica, uint8_t yes);
// Returns 0 if the message was accepted, 1 if it was discarded, and 2 if it contradicts the local log.
uint8_t crema_raft_step(crema_raft* replica, crema_raft_bytes message);
uint8_t crema_raft_take_work(crema_raft* replica, crema_raft_work* work);  // returns 0 if there is no work
void crema_raft_persisted(crema_raft* replica, uint64_t number);

uint64_t crema_raft_propose(crema_raft* replica, crema_raft_bytes payload);  // returns the entry's index, or 0 if it is rejected
uint8_t crema_raft_change_members(crema_raft* replica, crema_raft_ids voters, crema_raft_ids learners);
uint8_t crema_raft_read_index(crema_raft* replica, uint64_t read);
void crema_raft_campaign(crema_raft* replica);
void crema_raft_transfer(crema_raft* replica, uint64_t to);

void crema_raft_supply_entries(crema_raft* replica, crema_raft_entries entries);
void crema_raft_supply_snapshot(crema_raft* replica, const crema_raft_snapshot* snapshot);
void crema_raft_report_unreachable(crema_raft* replica, uint64_t to);
void crema_raft_report_snapshot(crema_raft* replica, uint64_t to, uint8_t arrived);

uint64_t crema_raft_term_of(const crema_raft* replica, uint64_t index);
crema_raft_status crema_raft_get_status(const crema_raft* replica);

#ifdef __cplusplus
}
#endif
