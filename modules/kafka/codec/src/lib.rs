//! Exposes the crate kafka-protocol through the C ABI of crema_kafka.h. messages.rs lists the fields that are passed to and from C++.

mod allocator;
mod messages;
mod tree;

use anyhow::{anyhow, ensure, Result};
use bytes::{Buf, Bytes};
use kafka_protocol::messages::{ApiKey, ConsumerProtocolAssignment, ConsumerProtocolSubscription, RequestHeader, ResponseHeader};
use kafka_protocol::protocol::{Decodable, Encodable};
use tree::{Handle, Node, Slice, ToTree, Tree};

const REQUEST: u32 = 0;
const SUBSCRIPTION: u32 = 1;

fn key_of(api: i16) -> Result<ApiKey> {
    ApiKey::try_from(api).map_err(|()| anyhow!("there is no request {api}"))
}

fn decode(kind: u32, mut bytes: Bytes, room: &mut usize, to: Node) -> Result<()> {
    ensure!(bytes.len() >= 4, "it is too short");
    if kind == REQUEST {
        let mut start = &bytes[..];
        let (key, version) = (key_of(start.get_i16())?, start.get_i16());
        RequestHeader::decode(&mut bytes, key.request_header_version(version))?.write(to, room)?;
        return messages::decode_request(key, version, &mut bytes, to, room);
    }
    bytes.advance(2); // the version: each one begins as version 0 does
    if kind == SUBSCRIPTION {
        ConsumerProtocolSubscription::decode(&mut bytes, 0)?.write(to, room)
    } else {
        ConsumerProtocolAssignment::decode(&mut bytes, 0)?.write(to, room)
    }
}

fn encode(api: i16, version: i16, correlation: i32, response: Node) -> Result<Box<[u8]>> {
    let key = key_of(api)?;
    let mut frame = vec![0; 4];
    ResponseHeader::default().with_correlation_id(correlation).encode(&mut frame, key.response_header_version(version))?;
    messages::encode_response(key, version, response, &mut frame)?;
    let size = i32::try_from(frame.len() - 4)?;
    frame[..4].copy_from_slice(&size.to_be_bytes());
    Ok(frame.into_boxed_slice())
}

fn report(outcome: Result<()>, to: Node) -> bool {
    outcome.inspect_err(|why| to.set_bytes(why.to_string().as_bytes())).is_ok()
}

/// # Safety
/// `bytes` are readable, and `out` is a node of `tree`.
#[no_mangle]
pub unsafe extern "C" fn crema_kafka_decode(tree: &Tree, kind: u32, bytes: Slice, mut entries_max: usize, out: Handle) -> bool {
    let out = Node(tree, out);
    report(decode(kind, Bytes::from_static(bytes.borrow()), &mut entries_max, out), out)
}

/// # Safety
/// `response` and `out` are different nodes of `tree`.
#[no_mangle]
pub unsafe extern "C" fn crema_kafka_encode(tree: &Tree, api: i16, version: i16, correlation: i32, response: Handle, out: Handle) -> Slice {
    let mut frame: &[u8] = &[];
    report(encode(api, version, correlation, Node(tree, response)).map(|made| frame = Box::leak(made)), Node(tree, out));
    Slice::of(frame)
}

/// # Safety
/// `data` and `size` describe a frame that `crema_kafka_encode` has returned, and that is no longer in use.
#[no_mangle]
pub unsafe extern "C" fn crema_kafka_free(data: *mut u8, size: usize) {
    drop(Box::from_raw(std::ptr::slice_from_raw_parts_mut(data, size)));
}

/// # Safety
/// `bytes` are readable.
#[no_mangle]
pub unsafe extern "C" fn crema_kafka_crc32c(bytes: Slice) -> u32 {
    crc32c::crc32c(bytes.borrow())
}

#[no_mangle]
pub extern "C" fn crema_kafka_can_reserve() -> bool {
    const ADDRESS_SPACE_BYTES: usize = 2 << 40;
    std::hint::black_box(&mut Vec::<u8>::new()).try_reserve_exact(ADDRESS_SPACE_BYTES).is_ok()
}
