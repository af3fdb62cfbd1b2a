#include "front_door.hpp"

#include <algorithm>
#include <chrono>
#include <condition_variable>
#include <mutex>
#include <optional>
#include <string>

#include "behaviors/cafeteria/customercenter.hpp"
#include "behaviors/cafeteria/order.hpp"

namespace polyglot {

namespace {

using namespace std::chrono_literals;
using crema::cafeteria::mypage;
using crema::cafeteria::order;

std::string metadata_of(const grpc::ServerContext& call, const char* name) {
  const auto found = call.client_metadata().find(name);
  return found == call.client_metadata().end() ? std::string() : std::string(found->second.data(), found->second.size());
}

// The call's deadline becomes the command's, so the node begins no work for a caller that has given up.
crema::request_options options_of(const grpc::ServerContext& call) {
  crema::request_options options{.idempotency_key = metadata_of(call, "idempotency-key"), .traceparent = metadata_of(call, "traceparent")};
  if (const auto deadline = call.deadline(); deadline != std::chrono::system_clock::time_point::max())
    options.timeout = std::clamp<std::chrono::milliseconds>(
        std::chrono::ceil<std::chrono::milliseconds>(deadline - std::chrono::system_clock::now()), 1ms, 1h);
  return options;
}

// UNAVAILABLE is only for a request that had no effect, because gRPC clients repeat such a call by themselves.
grpc::StatusCode code_of(crema::rejection_kind kind) {
  using enum crema::rejection_kind;
  switch (kind) {
    case malformed:
    case invalid: return grpc::INVALID_ARGUMENT;
    case not_found: return grpc::NOT_FOUND;
    case conflict:
    case fenced: return grpc::FAILED_PRECONDITION;
    case stale: return grpc::ABORTED;
    case forbidden: return grpc::PERMISSION_DENIED;
    case overloaded:
    case stopped:
    case building: return grpc::UNAVAILABLE;
    case timed_out: return grpc::DEADLINE_EXCEEDED;
    case outcome_unknown: return grpc::UNKNOWN;
    case failed:
    case internal: break;
  }
  return grpc::INTERNAL;
}

// Row is the aggregate `order` or the view `mypage`, whose status also shows the barista's progress.
template <class Row>
grpc::Status respond(grpc::ServerContext& call, const crema::result<crema::versioned_row<Row>>& found, v1::Order& response) {
  if (!found) {
    const auto& why = found.why();
    const auto code = code_of(why.kind);
    if (code == grpc::UNAVAILABLE && why.retry_after_ms > 0)
      call.AddTrailingMetadata("grpc-retry-pushback-ms", std::to_string(why.retry_after_ms));
    return {code, why.detail};
  }
  if (found->is_replayed) call.AddTrailingMetadata("idempotency-replayed", "true");
  response.set_id(found->id);
  response.set_phone_number(found->row.phone_number);
  response.set_product_name(found->row.product_name);
  response.set_qty(found->row.qty);
  response.set_amt(found->row.amt);
  response.set_status(std::string(crema::literal_of(found->row.status)));
  return grpc::Status::OK;
}

// Hands the latest row from the node's callback thread to the call's thread, so that a slow caller delays no other.
class latest_row {
 public:
  using row = crema::result<crema::versioned_row<mypage>>;

  void put(row now) {
    const std::lock_guard lock(mutex_);
    latest_ = std::move(now);
    arrived_.notify_one();
  }
  std::optional<row> take(std::chrono::milliseconds limit) {
    std::unique_lock lock(mutex_);
    arrived_.wait_for(lock, limit, [this] { return latest_.has_value(); });
    return std::exchange(latest_, std::nullopt);
  }

 private:
  std::mutex mutex_;
  std::condition_variable arrived_;
  std::optional<row> latest_;
};

}  // namespace

grpc::Status front_door::Place(grpc::ServerContext* call, const v1::PlaceRequest* request, v1::Order* response) {
  crema::cafeteria::place_order command;
  command.phone_number = request->phone_number();
  command.product_name = request->product_name();
  command.qty = request->qty();
  command.amt = request->amt();
  return respond(*call, client_.send<order>(std::move(command), options_of(*call)).get(), *response);
}

grpc::Status front_door::Cancel(grpc::ServerContext* call, const v1::OrderId* request, v1::Order* response) {
  return respond(*call, client_.send<order>(request->id(), crema::cafeteria::cancel_order{}, options_of(*call)).get(), *response);
}

grpc::Status front_door::Get(grpc::ServerContext* call, const v1::OrderId* request, v1::Order* response) {
  return respond(*call, client_.read<mypage>(request->id(), options_of(*call)).get(), *response);
}

grpc::Status front_door::Watch(grpc::ServerContext* call, const v1::OrderId* request, grpc::ServerWriter<v1::Order>* stream) {
  latest_row latest;
  const auto watch = client_.watch<mypage>(request->id(), {}, [&latest](latest_row::row now) { latest.put(std::move(now)); });
  // The synchronous API has no callback for a canceled call, so the wait has a limit.
  while (!call->IsCancelled()) {
    const auto now = latest.take(200ms);
    if (!now) continue;
    v1::Order response;
    if (auto status = respond(*call, *now, response); !status.ok()) return status;
    if (!stream->Write(response)) break;
  }
  return grpc::Status::CANCELLED;
}

}  // namespace polyglot
