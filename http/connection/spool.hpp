// Decouples a download from its client. The body is produced at full speed into a temporary file, and is sent from there. So a slow client
// holds no snapshot of the data.
#pragma once

#include <filesystem>

#include "http/handlers/router.hpp"

namespace crema::http {

/// Returns a producer of the same bytes, which destroys `source` as soon as that has produced everything. Until then, most of its chunks
/// are empty. The file has no name, and is in `directory`. If that disk is nearly full, the rest of the body is produced at the client's
/// pace instead.
chunk_producer spooled(chunk_producer source, const std::filesystem::path& directory);

}  // namespace crema::http
