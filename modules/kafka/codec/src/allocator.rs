//! The allocator of this library only. Other Rust code in the program keeps its own.

use std::alloc::{GlobalAlloc, Layout, System};
use std::ptr::null_mut;

/// The system's allocator, except that a very large block is only address space until it is written to. So capacity that is reserved and
/// never used costs no memory. `crema_kafka_can_reserve` depends on it.
struct Reserving;

#[global_allocator]
static ALLOCATOR: Reserving = Reserving;

fn is_mapped(layout: Layout) -> bool {
    layout.size() >= 64 << 20 && layout.align() <= 4096
}

// SAFETY: a layout alone says who owns its block, and a mapping is aligned to a page.
unsafe impl GlobalAlloc for Reserving {
    unsafe fn alloc(&self, layout: Layout) -> *mut u8 {
        if !is_mapped(layout) {
            return System.alloc(layout);
        }
        let flags = libc::MAP_PRIVATE | libc::MAP_ANONYMOUS | libc::MAP_NORESERVE;
        match libc::mmap(null_mut(), layout.size(), libc::PROT_READ | libc::PROT_WRITE, flags, -1, 0) {
            libc::MAP_FAILED => null_mut(),
            block => block.cast(),
        }
    }

    unsafe fn alloc_zeroed(&self, layout: Layout) -> *mut u8 {
        if is_mapped(layout) {
            self.alloc(layout)
        } else {
            System.alloc_zeroed(layout)
        }
    }

    unsafe fn dealloc(&self, block: *mut u8, layout: Layout) {
        if is_mapped(layout) {
            libc::munmap(block.cast(), layout.size());
        } else {
            System.dealloc(block, layout);
        }
    }

    unsafe fn realloc(&self, block: *mut u8, layout: Layout, size: usize) -> *mut u8 {
        let wanted = Layout::from_size_align_unchecked(size, layout.align());
        if !is_mapped(layout) && !is_mapped(wanted) {
            return System.realloc(block, layout, size);
        }
        let moved = self.alloc(wanted);
        if !moved.is_null() {
            moved.copy_from_nonoverlapping(block, size.min(layout.size()));
            self.dealloc(block, layout);
        }
        moved
    }
}
