//! Makes glibc return large buffers to the kernel.
//!
//! By default glibc raises its mmap threshold whenever a large buffer is freed, so later snapshots
//! and CIB documents come from its per-thread heaps. Those cannot shrink while memory is locked.
//! The number of heaps is not limited: the heartbeat thread must not share an allocator lock.

use nix::libc;

/// The mmap threshold. It is below the size of sled's unused histograms, so their pages are never touched.
const MMAP_THRESHOLD: libc::c_int = 256 << 10;

/// Sets glibc's mmap threshold to a fixed value.
#[expect(unsafe_code, reason = "nix has no wrapper for mallopt")]
pub fn configure() {
    // SAFETY: the call takes two integers, and only sets a parameter of the allocator.
    unsafe { libc::mallopt(libc::M_MMAP_THRESHOLD, MMAP_THRESHOLD) };
}

#[cfg(test)]
mod tests {
    #[test]
    fn a_large_buffer_gets_its_own_mapping_after_a_larger_one_was_freed() {
        super::configure();
        let allocate = |mib: usize| std::hint::black_box(Vec::<u8>::with_capacity(mib << 20));
        drop(allocate(31));
        // A mapped chunk begins at a page boundary, with a 16-byte header.
        let buffers = [allocate(30), allocate(30), allocate(30)];
        assert_eq!(buffers[2].as_ptr().addr() % 4096, 16);
    }
}
