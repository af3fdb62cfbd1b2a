//! Cron expressions for core/base/calendar, which handles time zones. Times here are local times, in seconds since 1970 as if the local
//! time zone were UTC.

use chrono::DateTime;
use croner::parser::{CronParser, Year};
use croner::Cron;

/// Returns null if `text` is not a cron expression.
///
/// # Safety
/// `text` must point to `size` readable bytes.
#[no_mangle]
pub unsafe extern "C" fn crema_cron_parse(text: *const u8, size: usize) -> Option<Box<Cron>> {
    let text = std::str::from_utf8(std::slice::from_raw_parts(text, size)).ok()?;
    CronParser::builder().year(Year::Disallowed).build().parse(text).ok().map(Box::new)
}

#[no_mangle]
pub extern "C" fn crema_cron_free(_: Option<Box<Cron>>) {}

/// Finds the first match after `from` if `forward` is true, or else the last match at or before `from`. Returns false if there is no match.
#[no_mangle]
pub extern "C" fn crema_cron_find(cron: &Cron, from: i64, forward: bool, found: &mut i64) -> bool {
    let Some(from) = DateTime::from_timestamp(from, 0).map(|t| t.naive_utc()) else {
        return false;
    };
    let time = if forward { cron.find_next_occurrence(&from, false) } else { cron.find_previous_occurrence(&from, true) };
    time.map(|t| *found = t.and_utc().timestamp()).is_ok()
}
