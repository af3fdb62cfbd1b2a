#include "actors/runtime/delivery.hpp"

#include "actors/runtime/message_dispatcher.hpp"

namespace crema::actors {

delivery::~delivery() {
  if (!acknowledged) dispatcher->redeliver(std::move(*this));
}

storage::dead_letter dead_letter_of(const delivery& d, std::string error, std::uint32_t attempts, storage::lane where, timestamp at) {
  storage::dead_letter letter{{}, std::move(error), attempts, at};
  copy_message(letter.message, d);
  letter.message.is_external_fact = d.is_external_fact();
  letter.message.ref.where = where;
  if (d.is<delivery::ask>()) letter.was = storage::dead_letter_kind::ask;
  if (d.is<delivery::request>()) {
    const auto& request = d.as<delivery::request>();
    letter.was = storage::dead_letter_kind::request;
    letter.creates = request.creates;
    letter.expected_version = request.expected_version;
    letter.idempotency = request.idempotency;
    letter.owners = request.owners;
  }
  return letter;
}

}  // namespace crema::actors
