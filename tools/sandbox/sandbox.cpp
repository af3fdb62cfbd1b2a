#include "tools/sandbox/sandbox.hpp"

#include "tools/sandbox/payment_page.hpp"

namespace crema::sim {

void sandbox::start(const json& run) {
  faults_.random = testing::rng(run.at("seed").get<std::uint64_t>());
  stripe_.account->options.id_suffix = toss_.account->options.id_suffix = run.at("idSuffix");
  set_faults(json::object());
  set_webhooks(run.at("webhooks"));
}

void sandbox::advance_to(timestamp real_time) {
  const auto before = std::exchange(real_time_, std::max(real_time_, real_time));
  clock_.advance(real_time_.ms - before.ms);
}

void sandbox::handle(const http_request& r, const reply::callback& done) {
  for (const auto& [name, api] : apis_)
    if (r.target.starts_with("/" + name + "/")) return call_api(name, r, done);
  http_response response;
  try {
    if (const auto id = match_route(r, r.method + " /pay/*"))
      return done({serve_payment_page(r, owner_of(*id), owner_of(*id).account->find(*id), faults_["lateMs"])});
    response = response_with_json(200, control(r));
  } catch (const std::exception& e) {
    const bool is_missing = dynamic_cast<const std::out_of_range*>(&e) != nullptr;
    response = response_with_json(is_missing ? 404 : 400, {{"error", e.what()}});
  }
  response.body += '\n';
  done({std::move(response)});
}

void sandbox::call_api(const std::string& provider, http_request r, const reply::callback& done) {
  r.target.erase(0, provider.size() + 1);
  json record;
  if (is_recording) {
    const auto mark = r.target.find('?');
    record = {{"provider", provider},
              {"method", r.method},
              {"path", r.target.substr(0, mark)},
              {"query", mark == std::string::npos ? "" : r.target.substr(mark + 1)},
              {"body", r.body}};
    for (const auto& [name, text] : r.headers) record["headers"][name].push_back(text);
  }
  const http_header id{provider == "toss" ? "X-Tosspayments-Trace-Id" : "Request-Id", "req_" + std::to_string(++requests_)};
  apis_.at(provider).handle(r, [this, record, id, done](http_response response) {
    if (!record.is_null()) recorded_.emplace_back(record)["status"] = response.status;
    response.headers.push_back(id);
    reply result{std::move(response)};
    if (faults_.fires("loseAnswers")) result.lost = faults_.random.one_in(2) ? reply::loss::half : reply::loss::all;
    done(std::move(result));
  });
}

nlohmann::json sandbox::health() const {
  int forgotten_keys = 0;
  for (const auto& [name, api] : apis_) forgotten_keys += api.forgotten_keys();
  return {{"requests", requests_},
          {"injected", faults_.injected()},
          {"forgottenKeys", forgotten_keys},
          {"payments", stripe_.account->ledger().payments.size() + toss_.account->ledger().payments.size()},
          {"pending", clock_.pending() + deliveries_.due()}};
}

}  // namespace crema::sim
