// The C ABI of this crate: raft-rs as a state machine. Its one caller is cluster/consensus.cpp, where everything is explained; keep this
// file and src/lib.rs alike.
//
// Bytes and arrays belong to the side that passes them, and live until the next call for the same replica.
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
  uint8_t kind;  // 0: data; 1: a change of the members
  crema_raft_bytes payload;
  const crema_raft_members* members;  // as a committed change leaves them; else null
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
  uint64_t snapshot;  // the index of the one that it offers; else 0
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
  crema_raft_snapshot state;  // what all entries up to its index made; no payload
  crema_raft_entries entries;
} crema_raft_options;

typedef struct {
  uint64_t number;  // 0: there is nothing to be made durable, nor anything that waits for it
  const crema_raft_ballot* ballot;
  const crema_raft_snapshot* install;
  crema_raft_entries append;
  crema_raft_messages send, send_when_durable;
  crema_raft_entries committed;
  const crema_raft_read* reads;
  size_t read_count;
  uint64_t wanted_entries;   // from this index on; 0: none
  uint64_t wanted_snapshot;  // of this index or a later one; 0: none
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
uint8_t crema_raft_step(crema_raft* replica, crema_raft_bytes message);  // 0: taken, 1: of no use, 2: it contradicts the log
uint8_t crema_raft_take_work(crema_raft* replica, crema_raft_work* work);  // 0: there is none
void crema_raft_persisted(crema_raft* replica, uint64_t number);

uint64_t crema_raft_propose(crema_raft* replica, crema_raft_bytes payload);  // 0: refused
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
