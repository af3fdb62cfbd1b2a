//! Links the engine's crates into one library.

extern crate crema_raft;

mod cron;

/// For core/base/process: the standard library knows the affinity mask and the quotas of both versions of cgroups.
#[no_mangle]
pub extern "C" fn crema_available_parallelism() -> usize {
    std::thread::available_parallelism().map_or(1, usize::from)
}
