//! The caller's tree, and how the plain types of a message are copied to and from it.

use anyhow::{Context, Result};
use bytes::Bytes;
use kafka_protocol::messages::{BrokerId, GroupId, ProducerId, TopicName};
use kafka_protocol::protocol::StrBytes;
use std::ffi::c_void;
use uuid::Uuid;

#[repr(C)]
pub struct Slice {
    data: *const u8,
    size: usize,
}

impl Slice {
    pub(crate) fn of(bytes: &[u8]) -> Slice {
        Slice { data: bytes.as_ptr(), size: bytes.len() }
    }

    /// The caller keeps the bytes for as long as its call lasts, and the result must not outlive that call.
    pub(crate) unsafe fn borrow(&self) -> &'static [u8] {
        if self.size == 0 {
            &[]
        } else {
            std::slice::from_raw_parts(self.data, self.size)
        }
    }
}

pub type Handle = *mut c_void;

#[repr(C)]
pub struct Tree {
    add_member: extern "C" fn(Handle, Slice) -> Handle,
    set_list: extern "C" fn(Handle, usize),
    set_number: extern "C" fn(Handle, i64),
    set_bytes: extern "C" fn(Handle, Slice),
    member: extern "C" fn(Handle, Slice) -> Handle,
    entry: extern "C" fn(Handle, usize) -> Handle,
    is_null: extern "C" fn(Handle) -> bool,
    size: extern "C" fn(Handle) -> usize,
    number: extern "C" fn(Handle) -> i64,
    bytes: extern "C" fn(Handle) -> Slice,
}

#[derive(Clone, Copy)]
pub struct Node<'a>(pub &'a Tree, pub Handle);

impl Node<'_> {
    pub fn add_member(self, name: &str) -> Self {
        Node(self.0, (self.0.add_member)(self.1, Slice::of(name.as_bytes())))
    }

    pub fn set_bytes(self, bytes: &[u8]) {
        (self.0.set_bytes)(self.1, Slice::of(bytes));
    }

    pub fn member(self, name: &str) -> Option<Self> {
        let found = (self.0.member)(self.1, Slice::of(name.as_bytes()));
        (!found.is_null()).then_some(Node(self.0, found))
    }

    pub fn size(self) -> usize {
        (self.0.size)(self.1)
    }

    fn entry(self, index: usize) -> Self {
        Node(self.0, (self.0.entry)(self.1, index))
    }
}

pub trait ToTree {
    /// `room`: how many entries all further lists may have together.
    fn write(&self, to: Node, room: &mut usize) -> Result<()>;
}

pub trait FromTree: Sized {
    fn read(from: Node) -> Result<Self>;
}

macro_rules! numbers {
    ($($type:ty),*) => {$(
        impl ToTree for $type {
            fn write(&self, to: Node, _: &mut usize) -> Result<()> {
                (to.0.set_number)(to.1, i64::from(*self));
                Ok(())
            }
        }
        impl FromTree for $type {
            fn read(from: Node) -> Result<Self> {
                Ok(Self::try_from((from.0.number)(from.1))?)
            }
        }
    )*};
}
numbers!(i8, i16, i32, i64);

macro_rules! wrappers {
    ($($type:ident),*) => {$(
        impl ToTree for $type {
            fn write(&self, to: Node, room: &mut usize) -> Result<()> {
                self.0.write(to, room)
            }
        }
        impl FromTree for $type {
            fn read(from: Node) -> Result<Self> {
                FromTree::read(from).map($type)
            }
        }
    )*};
}
wrappers!(BrokerId, GroupId, ProducerId, TopicName);

impl FromTree for bool {
    fn read(from: Node) -> Result<Self> {
        Ok(i64::read(from)? != 0)
    }
}

impl ToTree for Bytes {
    fn write(&self, to: Node, _: &mut usize) -> Result<()> {
        to.set_bytes(self);
        Ok(())
    }
}

impl FromTree for Bytes {
    fn read(from: Node) -> Result<Self> {
        // SAFETY: a response is encoded and dropped within the call that read it.
        Ok(Bytes::from_static(unsafe { (from.0.bytes)(from.1).borrow() }))
    }
}

impl ToTree for Uuid {
    fn write(&self, to: Node, _: &mut usize) -> Result<()> {
        to.set_bytes(self.as_bytes());
        Ok(())
    }
}

impl FromTree for Uuid {
    fn read(from: Node) -> Result<Self> {
        Ok(Uuid::from_bytes(Bytes::read(from)?[..].try_into()?))
    }
}

impl ToTree for StrBytes {
    fn write(&self, to: Node, _: &mut usize) -> Result<()> {
        to.set_bytes(self.as_bytes());
        Ok(())
    }
}

impl FromTree for StrBytes {
    fn read(from: Node) -> Result<Self> {
        Ok(StrBytes::from_utf8(Bytes::read(from)?)?)
    }
}

impl<T: ToTree> ToTree for Option<T> {
    fn write(&self, to: Node, room: &mut usize) -> Result<()> {
        self.as_ref().map_or(Ok(()), |value| value.write(to, room))
    }
}

impl<T: FromTree> FromTree for Option<T> {
    fn read(from: Node) -> Result<Self> {
        Ok(if (from.0.is_null)(from.1) { None } else { Some(T::read(from)?) })
    }
}

impl<T: ToTree> ToTree for Vec<T> {
    fn write(&self, to: Node, room: &mut usize) -> Result<()> {
        *room = room.checked_sub(self.len()).context("its lists have more entries than kafka.requestEntriesMax allows")?;
        (to.0.set_list)(to.1, self.len());
        for (index, value) in self.iter().enumerate() {
            value.write(to.entry(index), room)?;
        }
        Ok(())
    }
}

impl<T: FromTree> FromTree for Vec<T> {
    fn read(from: Node) -> Result<Self> {
        let mut all = Vec::new();
        for index in 0..from.size() {
            all.push(T::read(from.entry(index))?);
        }
        Ok(all)
    }
}
