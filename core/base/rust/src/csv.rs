//! CSV parsing for app/import.

use csv_core::{ReadFieldResult, Reader, ReaderBuilder};

/// The result of one call of `crema_csv_read`. app/import/csv_reader.cpp has the same struct.
#[repr(C)]
pub struct Progress {
    read: usize,
    written: usize,
    ends_cell: bool,
    ends_row: bool,
}

/// Makes a parser, which `crema_csv_close` frees.
#[no_mangle]
pub extern "C" fn crema_csv_open(separator: u8) -> Box<Reader> {
    Box::new(ReaderBuilder::new().delimiter(separator).build())
}

#[no_mangle]
pub extern "C" fn crema_csv_close(_reader: Box<Reader>) {}

/// Reads up to the end of the next cell, and writes the cell's text without its quotes. An empty input means the end of the file.
///
/// # Safety
/// `input` must point to `size` readable bytes, and `out` to `room` writable bytes. Neither may be null.
#[no_mangle]
pub unsafe extern "C" fn crema_csv_read(reader: &mut Reader, input: *const u8, size: usize, out: *mut u8, room: usize) -> Progress {
    let (result, read, written) = reader.read_field(std::slice::from_raw_parts(input, size), std::slice::from_raw_parts_mut(out, room));
    Progress {
        read,
        written,
        ends_cell: matches!(result, ReadFieldResult::Field { .. }),
        ends_row: matches!(result, ReadFieldResult::Field { record_end: true }),
    }
}
