//! Cron expressions for core/base/calendar, which handles time zones. A time here is what the clocks show, in seconds, as if they showed UTC.

use chrono::DateTime;
use croner::parser::{CronParser, Year};
use croner::Cron;

/// Null: `text` is no cron expression.
///
/// # Safety
/// `text` has `size` bytes.
#[no_mangle]
pub unsafe extern "C" fn crema_cron_parse(text: *const u8, size: usize) -> Option<Box<Cron>> {
    let text = std::str::from_utf8(std::slice::from_raw_parts(text, size)).ok()?;
    CronParser::builder().year(Year::Disallowed).build().parse(text).ok().map(Box::new)
}

#[no_mangle]
pub extern "C" fn crema_cron_free(_: Option<Box<Cron>>) {}

/// The first match after `from`, or the last one that is not after it. False: there is none.
#[no_mangle]
pub extern "C" fn crema_cron_find(cron: &Cron, from: i64, forward: bool, found: &mut i64) -> bool {
    let Some(from) = DateTime::from_timestamp(from, 0).map(|t| t.naive_utc()) else {
        return false;
    };
    let time = if forward { cron.find_next_occurrence(&from, false) } else { cron.find_previous_occurrence(&from, true) };
    time.map(|t| *found = t.and_utc().timestamp()).is_ok()
}
