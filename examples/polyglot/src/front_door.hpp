// A second inbound adapter for the cafeteria's unchanged rules. It translates gRPC calls into calls of system_client.
#pragma once

#include <utility>

#include <crema/system_client.hpp>
#include "cafeteria.grpc.pb.h"

namespace polyglot {

namespace v1 = ::cafeteria::v1;

class front_door final : public v1::Orders::Service {
 public:
  explicit front_door(crema::system_client client) : client_(std::move(client)) {}

  grpc::Status Place(grpc::ServerContext* call, const v1::PlaceRequest* request, v1::Order* response) override;
  grpc::Status Cancel(grpc::ServerContext* call, const v1::OrderId* request, v1::Order* response) override;
  grpc::Status Get(grpc::ServerContext* call, const v1::OrderId* request, v1::Order* response) override;
  grpc::Status Watch(grpc::ServerContext* call, const v1::OrderId* request, grpc::ServerWriter<v1::Order>* stream) override;

 private:
  const crema::system_client client_;
};

}  // namespace polyglot
