//! Keeps the unused parts of sled's buffers out of RAM.
//!
//! sled allocates about 30 MiB of zeroed histograms and page tables, and touches only a few of their pages. With
//! transparent huge pages, which most distributions enable, the kernel soon fills 2 MiB around each of those pages.
//! `PR_SET_THP_DISABLE` is not used, because the services that agents start would inherit it.

use std::alloc::{GlobalAlloc, Layout, System};

use nix::libc;

/// The size of sled's smallest such buffer. Neighbouring mappings merge, and so share huge pages.
const SPARSE_BYTES_MIN: usize = 512 << 10;

/// The system's allocator, without huge pages for large zeroed buffers.
pub struct SparseAllocator;

#[expect(unsafe_code, reason = "the allocator's interface is unsafe")]
// SAFETY: `System` handles every call, with the caller's arguments.
unsafe impl GlobalAlloc for SparseAllocator {
    unsafe fn alloc(&self, layout: Layout) -> *mut u8 {
        unsafe { System.alloc(layout) }
    }

    unsafe fn dealloc(&self, buffer: *mut u8, layout: Layout) {
        unsafe { System.dealloc(buffer, layout) }
    }

    unsafe fn realloc(&self, buffer: *mut u8, layout: Layout, new_size: usize) -> *mut u8 {
        unsafe { System.realloc(buffer, layout, new_size) }
    }

    unsafe fn alloc_zeroed(&self, layout: Layout) -> *mut u8 {
        let buffer = unsafe { System.alloc_zeroed(layout) };
        if layout.size() >= SPARSE_BYTES_MIN && !buffer.is_null() {
            forbid_huge_pages(buffer, layout.size());
        }
        buffer
    }
}

/// Errors are ignored: a kernel without huge pages refuses the advice.
#[expect(unsafe_code, reason = "madvise takes an address")]
fn forbid_huge_pages(buffer: *mut u8, size: usize) {
    // SAFETY: this advice changes neither the content nor the protection of any page.
    unsafe {
        let offset = buffer.addr() % libc::sysconf(libc::_SC_PAGESIZE) as usize;
        libc::madvise(buffer.wrapping_sub(offset).cast(), offset + size, libc::MADV_NOHUGEPAGE);
    }
}
