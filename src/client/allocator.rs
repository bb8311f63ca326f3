//! Tunes how much freed memory glibc's allocator keeps for reuse.

/// Makes glibc keep up to 256 MiB of freed memory. By default it returns each buffer of a few hundred kilobytes to the
/// kernel, which has to zero the pages of the next one. Does nothing with other C libraries.
pub fn keep_freed_memory() {
    // 32 MiB is the largest mmap threshold that glibc accepts.
    set_thresholds(32 << 20, 256 << 20);
}

/// Makes glibc return large buffers at once. By default, each thread keeps twice the largest one that was ever freed.
#[doc(hidden)]
pub fn return_freed_memory() {
    set_thresholds(1 << 20, 2 << 20);
}

#[cfg(all(target_os = "linux", target_env = "gnu"))]
fn set_thresholds(mmap_bytes: i32, trim_bytes: i32) {
    // SAFETY: mallopt only changes settings of the allocator, and holds the allocator's lock while it does.
    unsafe {
        libc::mallopt(libc::M_MMAP_THRESHOLD, mmap_bytes);
        libc::mallopt(libc::M_TRIM_THRESHOLD, trim_bytes);
    }
}

#[cfg(not(all(target_os = "linux", target_env = "gnu")))]
fn set_thresholds(_: i32, _: i32) {}
