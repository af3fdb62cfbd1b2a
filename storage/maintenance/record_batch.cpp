#include "storage/maintenance/record_batch.hpp"

#include <deque>

#include "storage/maintenance/pipeline_stage.hpp"

namespace crema::storage {

namespace {

void decode_batch(record_batch& batch, const type_catalog& types) {
  for (auto& r : batch) try {
      r.record = std::make_shared<journal_record>(decode_body(r.sequence, r.partition, r.body, types));
    } catch (const std::exception&) { r.error = std::current_exception(); }
}

}  // namespace

void decode_records(const type_catalog& types, const job_options& job, const std::function<std::optional<merged_log::entry>()>& next,
                    const std::function<void(const std::shared_ptr<record_batch>&)>& handle) {
  std::deque<pipeline_stage> decoders;
  while (decoders.size() < job.cores) decoders.emplace_back(job);
  std::deque<std::shared_ptr<record_batch>> decoding;
  for (std::size_t turn = 0; decoding.empty() || decoding.back()->size() == record_batch_size; ++turn) {
    const auto batch = decoding.emplace_back(std::make_shared<record_batch>());
    batch->reserve(record_batch_size);
    for (std::optional<merged_log::entry> e; batch->size() < record_batch_size && (e = next());)
      batch->push_back({nullptr, std::string(e->raw.body), e->shard, e->raw.partition, e->raw.sequence});
    auto& decoder = decoders[turn % decoders.size()];
    decoder.post([batch, &types] { decode_batch(*batch, types); });
    if (decoding.size() <= decoders.size()) continue;
    // Batches go to the decoders in turn, so this decoder also got the oldest batch in `decoding`. Wait until the decoder has only the new
    // batch left. The oldest batch is then fully decoded.
    decoder.wait(1);
    handle(decoding.front());
    decoding.pop_front();
  }
  for (auto& decoder : decoders) decoder.wait();
  for (const auto& batch : decoding) handle(batch);
}

}  // namespace crema::storage
