// The C ABI of this crate: Kafka's messages to and from a tree that the caller owns. Its caller is modules/kafka/requests.cpp; keep this
// file and src/ alike. No state: any thread.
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

// How the caller's tree is written and read. A node that nothing was written to is null.
typedef struct {
  void* (*add_member)(void* node, crema_kafka_bytes name);
  void (*set_list)(void* node, size_t size);
  void (*set_number)(void* node, int64_t number);
  void (*set_bytes)(void* node, crema_kafka_bytes bytes);
  void* (*member)(void* node, crema_kafka_bytes name);  // NULL: there is none
  void* (*entry)(void* node, size_t index);
  bool (*is_null)(void* node);
  size_t (*size)(void* node);
  int64_t (*number)(void* node);
  crema_kafka_bytes (*bytes)(void* node);
} crema_kafka_tree;

typedef enum { crema_kafka_request, crema_kafka_subscription, crema_kafka_assignment } crema_kafka_kind;

// Sets the node `out`: to the result, or where it returns false to the reason.
bool crema_kafka_decode(const crema_kafka_tree* tree, uint32_t kind, crema_kafka_bytes bytes, size_t entries_max, void* out);
// A frame, which the caller frees. An empty one: the node `out` has the reason.
crema_kafka_bytes crema_kafka_encode(const crema_kafka_tree* tree, int16_t api, int16_t version, int32_t correlation, void* response, void* out);
void crema_kafka_free(const char* data, size_t size);

uint32_t crema_kafka_crc32c(crema_kafka_bytes bytes);
// Whether this process may reserve the address space that decoding can ask for.
bool crema_kafka_can_reserve(void);

#ifdef __cplusplus
}
#endif
