//! Links the engine's crates into one library.

extern crate crema_raft;

mod case_folding;
mod cron;
mod csv;

/// The number of usable cores, for core/base/process. Rust's standard library considers the affinity mask and the quotas of cgroups v1 and v2.
#[no_mangle]
pub extern "C" fn crema_available_parallelism() -> usize {
    std::thread::available_parallelism().map_or(1, usize::from)
}
