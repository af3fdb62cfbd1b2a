#include "testkit/sim/simulated_import.hpp"

#include <algorithm>
#include <utility>

#include "core/encoding/json.hpp"
#include "core/import/import_line.hpp"
#include "core/import/line_id.hpp"
#include "testkit/sim/tokens.hpp"

namespace crema::sim {

simulated_import::simulated_import(const workload& s, std::uint64_t batch_lines, violations& found)
    : batch_lines_(batch_lines), uses_token_(s.uses_tokens), found_(found) {
  for (std::string_view rest = s.imported; !rest.empty();) lines_.push_back(take_import_line(rest));
}

void simulated_import::take_step(transport* to) {
  if (in_flight_) {
    if (in_flight_->answer) {
      read_response(*std::exchange(in_flight_, nullptr)->answer);
    } else if (in_flight_->cut) {
      in_flight_.reset();
      next_ = 1;
    }
    return;
  }
  if (to == nullptr || has_ended()) return;
  std::string body;
  batch_end_ = next_;
  for (; batch_end_ <= lines_.size() && batch_end_ - next_ < batch_lines_; ++batch_end_) {
    const auto line = lines_[batch_end_ - 1];
    if (body.size() + line.size() + 1 > import_batch_bytes_max) break;
    body.append(line).push_back('\n');
  }
  auto bytes = "POST /actuator/imports/simulation/lines?firstLine=" + std::to_string(next_) + " HTTP/1.1\r\nHost: localhost\r\n";
  if (uses_token_) bytes += "Authorization: Bearer " + staff_token() + "\r\n";
  in_flight_ =
      to->send(bytes + "Content-Type: application/octet-stream\r\nContent-Length: " + std::to_string(body.size()) + "\r\n\r\n" + body);
}

void simulated_import::read_response(const http::response& r) {
  const auto outcome = json_or_discarded(r.body);
  if (r.status != 200) {
    found_.add("the import failed with the status ", r.status, " ", r.body);
    next_ = lines_.size() + 1;
  } else if (!outcome.contains("stopped")) {
    next_ = batch_end_;
  } else if (const auto& stopped = outcome["stopped"]; stopped["retryable"] == true) {
    next_ = stopped["line"].get<std::uint64_t>();
    last_failure_ = stopped["detail"].get<std::string>();
  } else {
    found_.add("line ", stopped["line"].get<std::uint64_t>(), " of the import is rejected: ", stopped["detail"].get<std::string>());
    next_ = lines_.size() + 1;
  }
}

void simulated_import::check(const final_state& end) const {
  std::vector<std::size_t> records(lines_.size() + 1);
  for (const auto& r : end.journal)
    if (r.idempotency && r.idempotency->is_of_import && !r.is_failure) ++records.at(line_id::of(*r.idempotency).number);
  for (std::size_t number = 1; number <= lines_.size(); ++number)
    found_.expect(records[number] == (lines_[number - 1].empty() ? 0 : 1), "line ", number, " of the import has ", records[number],
                  " records");
}

}  // namespace crema::sim
