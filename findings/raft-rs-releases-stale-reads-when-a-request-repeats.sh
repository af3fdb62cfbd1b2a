#!/usr/bin/env bash
# raft-rs (the crate raft 0.7.0, default settings, so ReadOnlyOption::Safe) lets a leader that was replaced release a stale read. Our guess
# was that a follower whose answer is slow may ask for the same read again, under the same context. But the leader knows a request only by
# its context, and a majority that confirms one confirms all before it. If the first request is finished, the repeated one goes to the end
# of the queue. A late heartbeat response for the first then confirms it, and with it reads that began after another leader's write.
#
# The documentation of read_index() asks nothing of the context. That of ReadState suggests "a unique id", as an example of how the caller
# can tell which answer is its own. Neither says that safety depends on it, or that asking again needs a new one. Nor is a new one enough
# where the network can deliver a message twice: that is the second case. The third is the control. etcd had this too: etcd-io/etcd#20418.
#
# Needs cargo and protoc. Exits with 1 when this has changed. Seen on 2026-12-26 with Rust 1.95:
seen='asked again, same context: 3 has committed index 3, then 1 releases ["new read at index 1"]
asked once, delivered twice: 3 has committed index 3, then 1 releases ["new read at index 1"]
asked again, new context: 3 has committed index 3, then 1 releases []'
set -euo pipefail

directory=$(mktemp -d)
trap 'rm -rf "$directory"' EXIT
mkdir "$directory/src"
cat >"$directory/Cargo.toml" <<'END'
[package]
name = "finding"
version = "0.0.0"
edition = "2021"

[dependencies]
raft = { version = "=0.7.0", default-features = false, features = ["prost-codec"] }
raft-proto = { version = "=0.7.0", default-features = false }
slog = "=2.7.0"

[profile.dev]
debug = false
END

cat >"$directory/src/main.rs" <<'END'
use raft::{prelude::*, storage::MemStorage};

struct Group {
    nodes: Vec<RawNode<MemStorage>>,
    released: Vec<(u64, ReadState)>,
}

impl Group {
    fn new() -> Group {
        let logger = slog::Logger::root(slog::Discard, slog::o!());
        let node = |id| RawNode::new(&Config::new(id), MemStorage::new_with_conf_state((vec![1, 2, 3], vec![])), &logger).unwrap();
        Group { nodes: (1..=3).map(node).collect(), released: vec![] }
    }

    fn node(&mut self, id: u64) -> &mut RawNode<MemStorage> {
        &mut self.nodes[id as usize - 1]
    }

    /// Stores what a node wants stored, notes the reads that it releases, and returns its messages.
    fn sent_by(&mut self, id: u64) -> Vec<Message> {
        let mut sent = vec![];
        while self.node(id).has_ready() {
            let mut ready = self.node(id).ready();
            self.released.extend(ready.take_read_states().into_iter().map(|read| (id, read)));
            let node = self.node(id);
            node.store().wl().append(ready.entries()).unwrap();
            if let Some(state) = ready.hs() {
                node.store().wl().set_hardstate(state.clone());
            }
            sent.extend(ready.take_messages());
            sent.extend(ready.take_persisted_messages());
            sent.extend(node.advance(ready).take_messages());
            node.advance_apply();
        }
        sent
    }

    fn deliver(&mut self, messages: Vec<Message>) {
        for message in messages {
            self.node(message.to).step(message).unwrap();
        }
    }

    /// These nodes talk until nothing is left to say. What they send to others is lost.
    fn settle(&mut self, ids: &[u64]) {
        loop {
            let sent: Vec<_> = ids.iter().flat_map(|&id| self.sent_by(id)).filter(|message| ids.contains(&message.to)).collect();
            if sent.is_empty() {
                return;
            }
            self.deliver(sent);
        }
    }
}

fn main() {
    for (case, second_context) in
        [("asked again, same context", Some("a")), ("asked once, delivered twice", None), ("asked again, new context", Some("b"))]
    {
        let mut group = Group::new();
        group.node(1).campaign().unwrap();
        group.settle(&[1, 2, 3]);

        // Follower 2 asks for a read, and leader 1 sends heartbeats. The response of 3 and the second request are held up on their way.
        group.node(2).read_index("a".into());
        let first_request = group.sent_by(2);
        group.deliver(first_request.clone());
        let heartbeats = group.sent_by(1);
        group.deliver(heartbeats);
        let late_response = group.sent_by(3);
        let timely_response = group.sent_by(2);
        let second_request = second_context.map_or(first_request, |context| {
            group.node(2).read_index(context.into());
            group.sent_by(2)
        });
        group.deliver(timely_response); // a majority: the first request is finished
        group.settle(&[1, 2]);

        // 1 is cut off. The others elect 3, which commits a write.
        group.node(3).campaign().unwrap();
        group.settle(&[2, 3]);
        group.node(3).propose(vec![], "write".into()).unwrap();
        group.settle(&[2, 3]);
        let committed = group.node(3).raft.raft_log.committed;

        // Only now a new read begins at 1. Then the two old messages arrive, and nothing else.
        group.node(1).read_index("new read".into());
        group.deliver(second_request);
        group.deliver(late_response);
        group.settle(&[1]);

        let at_1 = group.released.iter().filter(|(id, _)| *id == 1);
        let reads: Vec<_> = at_1.map(|(_, read)| format!("{} at index {}", String::from_utf8_lossy(&read.request_ctx), read.index)).collect();
        println!("{case}: 3 has committed index {committed}, then 1 releases {reads:?}");
    }
}
END

now=$(cargo run --quiet --manifest-path "$directory/Cargo.toml")
echo "$now"
[[ $now == "$seen" ]]
