//! Unicode case folding for core/base/text.

use unicase::UniCase;

/// Writes the folded text to `out`, and returns its size. Folding makes a text at most three times as long.
///
/// # Safety
/// `text` must point to `size` readable bytes, and `out` to three times as many writable bytes.
#[no_mangle]
pub unsafe extern "C" fn crema_fold_case(text: *const u8, size: usize, out: *mut u8) -> usize {
    let text = String::from_utf8_lossy(std::slice::from_raw_parts(text, size));
    let folded = UniCase::new(text).to_folded_case();
    std::slice::from_raw_parts_mut(out, 3 * size)[..folded.len()].copy_from_slice(folded.as_bytes());
    folded.len()
}
