// The C ABI of this crate. It converts Kafka's messages to and from a tree of values that the caller owns. The caller is
// modules/kafka/requests.cpp. Keep these declarations consistent with src/. The functions have no state, so any thread may call them.
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#ifdef __cplusplus
extern "C" {
#endif

typedef struct {
  const char* data;
  size_t size;
} crema_kafka_bytes;

// The callbacks through which the crate writes and reads the caller's tree. A node is null until a value is written to it.
typedef struct {
  void* (*add_member)(void* node, crema_kafka_bytes name);
  void (*set_list)(void* node, size_t size);
  void (*set_number)(void* node, int64_t number);
  void (*set_bytes)(void* node, crema_kafka_bytes bytes);
  void* (*member)(void* node, crema_kafka_bytes name);  // returns NULL if the node has no such member
  void* (*entry)(void* node, size_t index);
  bool (*is_null)(void* node);
  size_t (*size)(void* node);
  int64_t (*number)(void* node);
  crema_kafka_bytes (*bytes)(void* node);
} crema_kafka_tree;

typedef enum { crema_kafka_request, crema_kafka_subscription, crema_kafka_assignment } crema_kafka_kind;

// Decodes `bytes` into the node `out`. On failure, returns false and writes the error message to `out`.
bool crema_kafka_decode(const crema_kafka_tree* tree, uint32_t kind, crema_kafka_bytes bytes, size_t entries_max, void* out);
// Encodes a response as a frame, which the caller must release with crema_kafka_free(). On failure, returns an empty frame and writes the
// error message to the node `out`.
crema_kafka_bytes crema_kafka_encode(const crema_kafka_tree* tree, int16_t api, int16_t version, int32_t correlation, void* response, void* out);
void crema_kafka_free(const char* data, size_t size);

uint32_t crema_kafka_crc32c(crema_kafka_bytes bytes);
// Whether this process may reserve the address space that decoding can ask for.
bool crema_kafka_can_reserve(void);

#ifdef __cplusplus
}
#endif
