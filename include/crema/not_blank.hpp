// A limit for names, addresses and other texts that people must be able to read.
#pragma once

#include <crema/record.hpp>

namespace crema {

/// Makes a text field reject a value that consists of white space, such as "  ". Any other text is stored as it was sent. Whether the text
/// may be empty still depends on length(). It cannot be combined with sanitized_by() or with_format().
field_spec not_blank(field_spec text_field);

}  // namespace crema
