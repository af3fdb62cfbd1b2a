// Declares the engine's settings. Each has its name, target member, bounds and description. The member's initializer is the default.
// A setting exists only where an operator has a reason to choose. Its name appears in operators' files, so it is FROZEN once released.
#include "config/settings.hpp"

#include <algorithm>
#include <map>

#include <crema/text.hpp>
#include "config/shared_settings.hpp"
#include "config/text_formats.hpp"
#include "core/base/calendar/cron_calendar.hpp"
#include "core/base/text/program_name.hpp"
#include "core/base/text/text.hpp"
#include "core/queries/stored.hpp"

namespace crema::config {

namespace {

void bind_data(const binder& bind, node_settings& s) {
  bind(s.data_directory, "data.directory", text("the path of a directory", is_directory_name),
       "Directory for the journal, all stored state and the log files (logs/). It must be on a local disk.");
  bind(s.store.state.map_bytes_max, "data.mapBytesMax", integer(4 * mib, 16 * tib, "bytes"),
       "Maximum size of a shard's data file. By default, the file may fill its disk. Near the limit, writes are rejected (503).");
  bind(s.store.state.reserve_bytes, "data.reserveBytes", integer(0, tib, "bytes"),
       "Disk space to keep free. With less free space, writes are rejected (503). If a commit would need this space, the node stops "
       "instead of filling the disk. 0 disables the reserve.");

  bind.constant(s.runtime.partitions, "node.partitions");
  bind.constant(s.store.state.preallocate_bytes, "data.preallocateBytes");
  bind.constant(s.store.log.flush_bytes, "data.flushBytes");
  bind.constant(s.store.log.log.segment_bytes, "data.logSegmentBytes");
  bind.constant(s.runtime.scrub_bytes_per_s, "data.scrubBytesPerSecond");
}

void bind_backup(const binder& bind, offsite::backup_settings& s) {
  bind(s.url, "backup.url", text(),
       "Destination of the continuous backup: an existing directory, or s3://BUCKET/PREFIX. If empty, no continuous backup is made.");
  bind(s.base_interval, "backup.baseIntervalHours", integer(1, 8760, "hours"),
       "Time between two base backups. A base backup is a full copy of the data, to which the continuous backup adds the later commits.");
  bind(s.retention, "backup.retentionHours", integer(1, 87600, "hours"),
       "Time for which a base backup and its later commits are kept after a newer base backup has been made.");
  bind(s.buffer_bytes, "backup.bufferBytes", integer(64 * kib, 16 * gib, "bytes"),
       "Maximum memory for commits that are waiting to be written to the backup. It is divided among the shards, but each shard gets at "
       "least 16 MiB. If the buffer overflows, a new base backup is made.");
  bind(s.auto_restore, "backup.autoRestore", boolean(),
       "Whether an empty node, or a cluster of empty nodes, restores the backup when it starts. If false, it starts without data, on a new "
       "timeline.");
  bind(s.key_file, "backup.keyFile", text(),
       "File whose first line is the key that encrypts the backup, as 64 hexadecimal digits. Keys on further lines are used only to "
       "decrypt. If empty, the backup is not encrypted.");
  bind(s.endpoint, "backup.s3.endpoint", text(), "URL of the S3-compatible service. If empty, AWS_ENDPOINT_URL_S3 or Amazon S3 is used.");
  bind(s.region, "backup.s3.region", text("letters, digits and dashes", is_plain_name),
       "Region of the bucket. If empty, AWS_REGION or us-east-1 is used.");
  bind(s.credentials_file, "backup.s3.credentialsFile", text(),
       "File with one line, ACCESS_KEY_ID:SECRET_ACCESS_KEY. It is read again for each request. If empty, the AWS_ environment variables "
       "or the machine's IAM role are used.");
  bind(s.ca_file, "backup.s3.caFile", text(), "PEM file with additional CA certificates for backup.s3.endpoint.");
}

void bind_runtime(const binder& bind, actors::runtime_settings& s, http::server_settings& http) {
  bind(s.threads, "runtime.threads", integer(0, 1024),
       "Number of threads that run actors. 0 uses one per core, within the container's CPU limit.");
  bind(s.outbox_max, "runtime.outboxMax", integer(100, 1000000000),
       "Maximum number of undelivered messages in the outbox for one bounded context, for example while it is stopped. Requests that would "
       "add more are rejected (503).");
  bind(s.timers_max, "runtime.timersMax", integer(1, 1000000000),
       "Maximum number of pending timers of one context. Requests that would set a further timer are rejected (503).");
  bind(s.ask_time_limit, "runtime.askTimeoutMs", integer(1, 10 * minute_ms, "ms"),
       "Maximum time that a context waits for another context's reply.");
  bind(http.request_time_limit_ms, "runtime.requestTimeoutMs", integer(1, 10 * minute_ms, "ms"),
       "Maximum duration of a request, including all its steps. A request that takes longer has no effect and returns 504. This is also "
       "the longest time that requests wait for a microservice that is being restarted.");
  bind(s.step_timeout, "runtime.stepTimeoutMs", integer(100, hour_ms, "ms"),
       "Maximum time for one call of the system's own code: a rule, policy, projection or reader. If a call takes longer, its thread is "
       "replaced and its message becomes a dead letter.");
  bind(s.restart_intensity, "runtime.restartIntensity", integer(0, 100000),
       "Maximum number of restarts that a supervisor allows within 10 seconds. A further failure escalates to the parent "
       "supervisor.");
  bind(s.idempotency_ttl, "runtime.idempotencyHours", compared(integer(1, 8760, "hours")),
       "Time for which an Idempotency-Key and its first response are kept. A retry within this time gets the same response.");
  bind(s.clock_settle, "runtime.clockSettleMs", integer(0, hour_ms, "ms"),
       "Time for which the system clock must be stable after a jump before the node adopts the new time.");

  bind.constant(s.journal_queue_max, "journal.queueMax");
  bind.constant(s.idle, "runtime.idleMs");
  bind.constant(s.active_max, "runtime.activeMax");
  bind.constant(s.mailbox_max, "runtime.mailboxMax");
  bind.constant(s.in_flight_max, "runtime.inFlightMax");
  bind.also(http.in_flight_max, "runtime.inFlightMax");
  bind.constant(s.backlog_change_max, "runtime.backlogChangeMax");
  bind.constant(s.poison_attempts, "runtime.poisonAttempts");
  bind.constant(s.sort_rows_max, "runtime.sortRowsMax");
  bind.constant(s.build_step_size, "runtime.buildStepSize");
}

void bind_invariants(const binder& bind, actors::runtime_settings& s) {
  bind(s.invariants_pending, "invariants.pendingSeconds", integer(1, 86400, "s"),
       "Time for which the two sums that an invariant compares may differ, for example while a saga is in progress. If they differ for "
       "longer, the invariant is reported as violated.");
}

void bind_traces(const binder& bind, node_settings& s) {
  bind(s.http.trace_sample_percent, "trace.samplePercent", integer(0, 100, "%"),
       "Percentage of requests to sample for tracing. The sampling decision in a traceparent header takes precedence.");

  bind.constant(s.traces.slow, "trace.slowMs");
}

void bind_log(const binder& bind, telemetry::log_settings& s) {
  using telemetry::level;
  bind.choice(s.threshold, "log.level", {{"info", level::info}, {"debug", level::debug}, {"warn", level::warn}, {"error", level::error}},
              "Minimum severity of logged messages.");
  using style = telemetry::log_settings::style;
  bind.choice(
      s.format, "log.format", {{"automatic", style::automatic}, {"text", style::text}, {"json", style::json}},
      "Format of console output. automatic selects text on a terminal and JSON lines otherwise. Log files always contain JSON lines.");
  bind(s.access_log, "log.access", boolean(), "Whether each request is written to the access log.");

  bind.constant(s.file_bytes_max, "log.fileBytesMax");
}

void bind_faults(const binder& bind, node_settings& s) {
  bind(s.runtime.faults_enabled, "faults.enabled", compared(boolean(), agreement::opens),
       with_program_name(
           "Enables fault injection (/actuator/faults, crema fault, /makeZombie). Use it only for drills. Requires http.managementToken "
           "unless http.listen is a loopback address."));
  bind.also(s.http.faults_enabled, "faults.enabled");
}

void bind_quotas(const binder& bind, http::quota_settings& s) {
  bind(s.writes_per_minute, "http.quota.writesPerMinute", integer(2, 100000000),
       "Maximum number of commands and sign-ins per minute from all anonymous clients together. Above this rate, clients that use more "
       "than their fair share are rejected (429).");

  bind.constant(s.enabled, "http.quota.enabled");
  bind.constant(s.memory_bytes, "http.quota.memoryBytes");
}

void bind_http(const binder& bind, http::server_settings& s) {
  bind(s.listen, "http.listen", text("HOST:PORT", is_host_and_port),
       "Address on which the HTTP server listens. Port 0 selects a free port. Ignored if the socket is inherited (LISTEN_FDS).");
  bind(s.certificate_file, "http.certificateFile", text(),
       "PEM file with the server's certificate chain. Enables TLS and redirects HTTP requests to HTTPS. Reloaded on SIGHUP.");
  bind(s.key_file, "http.keyFile", text(), "PEM file with the private key for http.certificateFile.");
  bind(s.ocsp_file, "http.ocspFile", text(),
       "DER file with the OCSP response for http.certificateFile. Enables OCSP stapling. Reloaded on SIGHUP.");
  bind(s.client_authority_file, "http.clientAuthorityFile", compared(text(), agreement::restricts),
       "PEM file with a CA certificate. If set, every client must present a certificate issued by this CA (mutual TLS).");
  bind(s.hsts_s, "http.hstsSeconds", integer(0, 63072000, "s"),
       "The max-age of the Strict-Transport-Security header, which is sent over HTTPS, except to localhost. 0 omits the header.");
  bind(s.connections_max, "http.connectionsMax", integer(1, 1000000),
       "Maximum number of open connections. Further connections are closed immediately.");
  bind(s.body_bytes_max, "http.bodyBytesMax", compared(integer(kib, 64 * mib, "bytes")),
       "Maximum size of a request body. Larger requests are rejected (413).");
  bind(s.request_read_timeout_ms, "http.requestReadTimeoutMs", integer(10, hour_ms, "ms"),
       "Timeout for receiving a request, measured from its first byte.");
  bind(s.keep_alive_idle_ms, "http.keepAliveIdleMs", integer(10, hour_ms, "ms"),
       "Maximum idle time of a connection between requests. Set it higher than the idle timeout of any proxy or load balancer, or some "
       "requests will fail with 502. It is capped at http.requestReadTimeoutMs while more than 75% of http.connectionsMax are in use.");
  bind(s.drain_delay_ms, "http.drainDelayMs", integer(0, hour_ms, "ms"),
       "Time at the start of a graceful shutdown during which readiness is DOWN but requests are still accepted. Set it higher than the "
       "time that the load balancer needs to notice that the node is not ready.");
  bind(s.drain_limit_ms, "http.drainTimeoutMs", integer(0, hour_ms, "ms"),
       "Maximum time that a graceful shutdown waits for requests in flight.");
  bind(s.require_idempotency_key, "http.requireIdempotencyKey", compared(boolean()),
       "Rejects writes to resources without an Idempotency-Key (400). Many clients retry automatically, which creates duplicates unless "
       "the request has a key.");
  bind(s.cors_origins, "http.corsOrigins", compared(list("origins (https://app.example) or *", is_origin)),
       "Origins allowed to make cross-origin requests (CORS). * allows any origin, without credentials. If empty, none are allowed.");
  bind(s.cors_credentials, "http.corsCredentials", compared(boolean()),
       "Allows cookies and client certificates in cross-origin requests. Cannot be combined with the origin *.");
  bind(s.trusted_proxies, "http.trustedProxies", list("addresses or networks (10.0.0.0/8)", is_address_or_network),
       "Proxies whose X-Forwarded-* and Forwarded headers are trusted. If empty, these headers are not trusted.");
  bind_quotas(bind, s.quota);
  bind(s.tokens.keys_file, "security.keysFile", authenticating(text()),
       "JSON Web Key Set file with the token issuer's public keys. Enables authentication. Reloaded on SIGHUP. Without any authentication, "
       "every client that can connect has full access, except to management endpoints.");
  bind(s.tokens.keys_url, "security.keysUrl", authenticating(http_url()),
       "URL of the issuer's JSON Web Key Set (jwks_uri), as an alternative to security.keysFile. The last fetched keys stay in use while "
       "the URL is unavailable.");
  bind(s.tokens.issuer, "security.issuer", compared(text()), "Required issuer (iss claim) of tokens.");
  bind(s.tokens.audience, "security.audience", compared(text()), "Required audience (aud claim) of tokens.");
  bind(s.tokens.roles_claim, "security.rolesClaim", compared(text()),
       "Path of the token claim that lists the roles, such as realm_access.roles.");
  bind(s.sign_in.client_id, "security.clientId", compared(text()),
       "OpenID Connect client ID at security.issuer. Enables browser sign-in. Register /session/callback as the redirect URI.");
  bind(s.sign_in.client_secret, "security.clientSecret", secret(),
       "Client secret for security.clientId. Omit it if the issuer requires none.");
  bind(s.sign_in.scopes, "security.scopes", compared(text()), "OAuth scopes to request, separated by spaces, such as 'openid profile'.");
  bind(s.machines_file, "security.machinesFile", authenticating(text()),
       with_program_name(
           "File that lists the clients with an API key or a client certificate. It is written by 'crema key' and reloaded on SIGHUP."));
  bind(s.staff_roles, "security.staffRoles", compared(list()),
       "Roles that count as staff, in addition to the staff roles that the system declares. Quotas do not apply to staff.");
  bind(s.permissions_file, "security.permissionsFile", text(),
       "JSON file with role permissions that replace the permissions declared by the system. It has the same format as the collections in "
       "/actuator/permissions.");
  bind(
      s.insecure, "security.insecure", compared_without_sign_in(boolean(), agreement::opens),
      "Allows listening on a non-loopback address without authentication or TLS. A node without authentication then also accepts "
      "forwarded requests, and those of other users of its machine. Use it only behind a proxy that provides both authentication and TLS.");
  bind(s.allowed_hosts, "security.allowedHosts", list("host names without a port (crema.internal, .internal or *)", is_host_pattern),
       "Host names, besides localhost, that a node without authentication accepts in the Host header. A leading dot matches all "
       "subdomains. * matches every name, which lets web pages reach the node by DNS rebinding.");
  bind(s.management_token, "http.managementToken", compared_without_sign_in(secret(), agreement::restricts),
       "Bearer token for the management endpoints under /actuator (contexts, dead letters, backup, faults). If unset, they accept only "
       "local programs of root or of the node's user, and no cross-origin requests.");

  bind.constant(s.threads, "http.threads");
  bind.constant(s.header_bytes_max, "http.headerBytesMax");
  bind.constant(s.uri_bytes_max, "http.uriBytesMax");
  bind.constant(s.drain_idle_ms, "http.drainIdleMs");
  bind.constant(s.page_size_default, "http.pageSizeDefault");
  bind.constant(s.page_size_max, "http.pageSizeMax");
  bind.constant(s.compress_bytes_min, "http.compressBytesMin");
  bind.constant(s.event_streams_max, "http.eventStreamsMax");
  bind.constant(s.event_heartbeat_ms, "http.sseHeartbeatMs");
  bind.constant(s.tokens.keys_every, "security.keysRefreshSeconds");
  bind.constant(s.tokens.leeway_s, "security.leewaySeconds");
}

void bind_feed(const binder& bind, feed::feed_settings& s) {
  bind(s.acknowledge_ms, "feed.ackTimeoutMs", integer(100, 24 * hour_ms, "ms"),
       "Time after which an unacknowledged batch from GET /events?group= is redelivered.");

  bind.constant(s.linger_ms, "feed.lingerMs");
  bind.constant(s.wait_ms_max, "feed.waitMaxMs");
  bind.constant(s.batch_bytes_max, "feed.batchBytesMax");
  bind.constant(s.groups_max, "feed.groupsMax");
}

void bind_cluster(const binder& bind, cluster::node_settings& s) {
  bind(s.node, "cluster.node", text("letters, digits and dashes", is_plain_name),
       "Name of this node in the cluster, such as n1. If empty, the node runs standalone.");
  bind(s.name, "cluster.name", text("letters, digits and dashes", is_plain_name),
       "Name of the cluster. Nodes with a different cluster name are rejected.");
  bind(s.shards, "cluster.shards", integer(1, 64),
       with_program_name("Number of shards. Each shard has its own journal and leader, so more shards let more cores and nodes process "
                         "writes. In a cluster, use 24 on all nodes. A standalone node needs one shard for every four cores. Only 'crema "
                         "restore --shards' can change the number. With cluster.contexts, this is the number of shards of each "
                         "microservice, which can then spread its writes over that many nodes."));
  bind(s.replicas, "cluster.replicas", integer(0, 64),
       "Number of replicas per shard. 3 replicas tolerate the loss of one node, and 5 tolerate the loss of two nodes. Nodes beyond this "
       "number add capacity. 0 puts every shard on every node. It must be the same on all nodes.");
  bind(s.contexts, "cluster.contexts", list(),
       "Contexts that this node runs, as a microservice: one context, or a group of cluster.microservices. 'none' makes the node a "
       "gateway. If empty, the system is not split, and each node runs all contexts.");
  bind(s.microservices, "cluster.microservices", list(),
       "Groups of contexts that share a microservice, such as order+payment+sale. Each other context is a microservice by itself. Use the "
       "same list on all nodes. cluster.shards and cluster.replicas then apply to each microservice.");
  bind(s.reserved_shard_ranges, "cluster.reservedShardRanges", integer(0, 61),
       "Total number of microservices that can be added after the system's first start, including those already added. Their shards are "
       "reserved at the first start, so only a restore can change this number. It must be the same on all nodes.");
  bind(s.added_microservices, "cluster.addedMicroservices", list(),
       "Microservices that were added after the first start, each given as a context or a group of contexts. Append new entries, and never "
       "change the order. A program ignores an entry whose contexts it does not declare.");
  bind(s.join, "cluster.join", list("HOST:PORT", is_host_and_port),
       "Peer addresses (cluster.listen) of the cluster's nodes, which may include this node. Use the same list on all nodes. A new cluster "
       "starts once all listed nodes are up.");
  bind(s.remove_after, "cluster.removeAfterMs", integer(0, 24 * hour_ms, "ms"),
       "Time after which an unresponsive node is removed from the cluster, unless it is listed in cluster.join. Intended for autoscaling. "
       "An unlisted node of a microservice also leaves the cluster when it is stopped. 0 disables automatic removal.");
  bind(s.peer_connections.listen, "cluster.listen", text("HOST:PORT", is_host_and_port),
       "Address on which the node accepts connections from other nodes.");
  bind(s.peer_connections.advertise, "cluster.advertise", text(), "Address advertised to other nodes. If empty, cluster.listen is used.");
  bind(
      s.peer_connections.tls, "cluster.tls", boolean(),
      "Enables mutual TLS between nodes. If false, traffic is unencrypted, and any program that can connect to cluster.listen is accepted. "
      "On a loopback address, only programs of root or of the node's user are accepted.");
  bind(s.peer_connections.certificate_file, "cluster.certificateFile", text(),
       "PEM file with this node's certificate for peer connections.");
  bind(s.peer_connections.key_file, "cluster.keyFile", text(), "PEM file with the private key for cluster.certificateFile.");
  bind(s.peer_connections.authority_file, "cluster.authorityFile", text(),
       "PEM file with the certificate of the CA that signs the node certificates. This CA must sign no other certificates.");
  bind(s.peer_connections.file_bytes_per_s, "cluster.copyBytesPerSecond", integer(mib, 64 * gib, "bytes"),
       "Maximum transfer rate of a snapshot to a new or lagging node.");
  bind(s.peer_connections.allow_open, "cluster.allowOpen", list(),
       "Settings with which this node may allow more access than the other nodes, or than it did at its last start, such as faults.enabled "
       "or sign-in. Otherwise such a node exits. Set this to relax a cluster's security on purpose, and remove it afterwards.");
  bind.require(check_allow_open);
  bind.constant(s.peer_connections.silence_max, "cluster.peerTimeoutMs");
  bind.constant(s.query_time_limit, "cluster.queryTimeoutMs");
  bind.constant(s.node_health.slow_sync, "cluster.syncTimeoutMs");
}

void bind_bulkhead(const binder& bind, const std::string& name, actors::bulkhead_settings& s) {
  const auto at = name + ".bulkhead.";
  bind(s.concurrent_max, at + "maxConcurrent", integer(1, 1000000),
       "Maximum number of concurrent calls to " + name + ". Calls that wait for the same aggregate count as one.");
  bind(s.queued_max, at + "maxQueued", integer(0, 1000000),
       "Maximum number of calls that wait for a concurrency slot. Further calls are rejected immediately, as are calls that could not "
       "finish in time. Once a transaction has been admitted, its later calls may exceed this limit.");
  bind(s.call_timeout, at + "callTimeoutMs", integer(1, minute_ms, "ms"), "Time after which a call without a response fails.");
  bind(s.window, at + "windowMs", integer(100, hour_ms, "ms"),
       "Sliding window over which the failure rate and the slow call rate are measured.");
  bind(s.window_calls_min, at + "windowCallsMin", integer(1, 1000000),
       "Minimum number of calls in the window before the failure rate or the slow call rate can open the circuit. The circuit also opens "
       "after this many consecutive failures, if no call has succeeded for callTimeoutMs.");
  bind(s.failure_rate_percent, at + "failureRatePercent", integer(1, 100, "%"),
       "Percentage of failed calls at which the circuit opens. If sign-in is enabled, a majority of the recent senders must also have had "
       "a failed or slow last call, so that one client cannot open the circuit for everyone.");
  bind(s.slow_call, at + "slowCallMs", integer(1, hour_ms, "ms"), "Duration above which a call counts as slow.");
  bind(s.slow_rate_percent, at + "slowRatePercent", integer(1, 100, "%"), "Percentage of slow calls at which the circuit opens.");
  bind(s.consecutive_errors, at + "consecutiveErrors", integer(0, 1000000),
       "Number of consecutive failures at which the circuit opens, regardless of the rates. 0 disables this rule.");
  bind(s.open_time, at + "openMs", integer(1, hour_ms, "ms"),
       "Time for which an open circuit rejects all calls before it becomes half-open.");
  bind(s.half_open_probes, at + "halfOpenProbes", integer(1, 10000),
       "Number of trial calls that a half-open circuit allows. If they succeed, the circuit closes.");
}

void bind_slowness(const binder& bind, const std::string& context, actors::context_settings& s) {
  const auto at = context + ".slow.";
  bind(s.slow_min, at + "minMs", integer(0, 10 * minute_ms, "ms"), "Minimum artificial delay of commands to " + context + ", for drills.");
  bind(s.slow_max, at + "maxMs", integer(0, 10 * minute_ms, "ms"),
       "Maximum artificial delay. Each delay is random between the minimum and this value. 0 disables the delay.");
  bind.require_ordered(at + "minMs", at + "maxMs");
}

void bind_endpoint(const binder& bind, const service_declaration& service, outbound::endpoint_settings& s) {
  const auto at = s.section + ".";
  const auto is_base_url = [](std::string_view url) { return is_http_url(url) && url.find_first_of("@?#") == std::string_view::npos; };
  bind(s.url, at + "url", text("an http:// or https:// URL without user, query or fragment", is_base_url),
       "Base URL of the external service " + s.section + ". The path of each call is appended.");
  for (const auto& secret : service.secrets)
    bind(s.secret_files[secret.name], at + secret.name + "File", text(),
         secret.meaning + " Give the path of a file that contains the secret. Reloaded on SIGHUP.");
  bind(s.allows_plain_http, at + "allowPlainHttp", boolean(),
       "Allows " + at + "url to be an http:// URL of another machine. Secrets are then sent unencrypted.");
  bind(s.ca_file, at + "caFile", text(), "PEM file of CA certificates to trust for " + at + "url, in addition to the system trust store.");
  bind(s.response_bytes_max, at + "responseBytesMax", integer(kib, gib, "bytes"),
       "Maximum size of a response body. A larger response is treated as no response.");
}

void bind_calls(const binder& bind, const std::string& name, actors::service_settings& s) {
  const auto at = name + ".";
  bind(s.rate_per_second, at + "ratePerSecond", integer(0, 10000000, "requests/s"),
       "Maximum request rate from the whole cluster to " + name + ". 0 disables the limit.");
  bind(s.retry_max, at + "retryMaxMs", integer(1, 24 * hour_ms, "ms"),
       "Maximum delay between attempts, unless the service requests a longer one (Retry-After).");
  bind(s.unknown_after, at + "unknownAfterMs", integer(1, 30 * (24 * hour_ms), "ms"),
       "Time after a call's last possible attempt at which the call, if it still has no result, ends with the result unknown.");

  bind.constant(s.retry_min, at + "retryMinMs");
  bind.constant(s.repeatable_for_max, at + "repeatableForMaxMs");
  bind.constant(s.queue_wait_max, at + "queueWaitMaxMs");
  bind.constant(s.lookup_requests_max, at + "lookupRequestsMax");
}

void bind_service(const binder& bind, const context_declaration& c, const std::string& system_prefix, node_settings& n) {
  const auto section = system_prefix + c.name;
  const actors::context_settings defaults{actors::service_bulkhead, {.rate_per_second = c.service->rate_per_second}};
  auto& own = n.runtime.contexts.try_emplace(c.name, defaults).first->second;
  bind_endpoint(bind, *c.service, n.endpoints.try_emplace(c.name, outbound::endpoint_settings{section, c.service->url}).first->second);
  bind_calls(bind, section, own.service);
  bind_bulkhead(bind, section, own.bulkhead);
}

// Whether any bounded context sends `c` a command and waits for the reply (an ask). Only asks pass through a bulkhead, so a context that
// receives no asks gets no bulkhead settings.
bool receives_asks(const system_declaration& system, const context_declaration& c) {
  return std::ranges::any_of(system.contexts, [&](const context_declaration& caller) {
    return std::ranges::any_of(caller.asks, [&](const record_type* command) { return c.handler_of(*command) != nullptr; });
  });
}

// Returns the full name of a system's setting. "autoShip" becomes "breakfast.autoShip". A name that already has a section, such as
// "alarm.prefix", gets only the system prefix.
std::string name_of(const system_declaration& system, const setting_declaration& s, const std::string& system_prefix) {
  return (s.name.find('.') != std::string::npos ? system_prefix : system.name + ".") + s.name;
}

void bind_own(const binder& bind, const std::string& name, const setting_declaration& declared, setting_value& value) {
  if (auto* b = std::get_if<bool>(&value)) return bind(*b, name, compared(boolean()), declared.meaning);
  if (auto* n = std::get_if<std::int64_t>(&value)) return bind(*n, name, compared(integer(declared.min, declared.max)), declared.meaning);
  if (!declared.choices.empty()) return bind(std::get<std::string>(value), name, compared(choice_of(declared.choices)), declared.meaning);
  auto d = text();
  d.min = declared.min;
  if (declared.max > 0) d.max = declared.max;
  bind(std::get<std::string>(value), name, compared(std::move(d)), declared.meaning);
}

// Returns the declaration for the cron expression or the time zone of a schedule, or nullopt if the setting does not belong to a schedule.
std::optional<declaration> schedule_form(const system_declaration& system, const std::string& setting) {
  for (const auto& s : system.schedules) {
    if (setting == s.cron_setting())
      return text("a cron expression such as \"30 4 * * *\" (minute, hour, day, month, weekday), or empty",
                  [](std::string_view t) { return t.empty() || is_cron_expression(t); });
    if (setting == s.time_zone_setting())
      return text("an IANA time zone such as Asia/Seoul, or empty", [](std::string_view t) { return t.empty() || is_time_zone(t); });
  }
  return std::nullopt;
}

void bind_time_zone(const binder& bind, node_settings& n) {
  bind(n.time_zone, "node.timeZone", compared(text("an IANA time zone such as Asia/Seoul (requires the tzdata package)", is_time_zone)),
       "Time zone in which days and months begin, such as Asia/Seoul. A change does not move recorded events to another month. "
       "It must be the same on all nodes.");
  bind.also(n.http.time_zone, "node.timeZone");
}

// Describes the first conflict between settings, if there is one.
std::optional<std::string> first_conflict_in(const values& v) {
  const auto has = [&](std::string_view name) { return !v.get_text(name).empty(); };
  const auto& origins = v.get_list("http.corsOrigins");
  if (v.get_bool("http.corsCredentials") && std::find(origins.begin(), origins.end(), "*") != origins.end())
    return "http.corsCredentials is true, and http.corsOrigins contains *: name the origins that may send credentials";
  for (const std::string other : {"http.keyFile", "http.clientAuthorityFile", "http.ocspFile"})
    if (has(other) && !has("http.certificateFile"))
      return other + " is set, but http.certificateFile is not: TLS needs both a certificate and its key";

  const bool has_keys = has("security.keysFile") || has("security.keysUrl");
  if (has("security.keysFile") && has("security.keysUrl")) return "security.keysFile and security.keysUrl are both set; remove one of them";
  if (has("security.clientId") && !is_http_url(v.get_text("security.issuer")))
    return "security.clientId is set, but security.issuer is not a URL: set it to the OpenID provider's https:// URL";
  if (has("security.clientId") && !has_keys)
    return "security.clientId is set, but neither security.keysUrl nor security.keysFile is: set one of them to verify tokens";
  if (auto exposed = protected_listener("http.listen")(v)) return exposed;

  if (!v.get_list("cluster.join").empty() && !has("cluster.node"))
    return "cluster.join is set, but cluster.node is not: name this node with --node";
  const bool is_split = !v.get_list("cluster.contexts").empty();
  if (is_split && v.get_list("cluster.join").empty())
    return "cluster.contexts is set, but cluster.join is not: list the peer addresses of all microservices (docs/how-to/microservices.md)";
  if (!is_split && !v.get_list("cluster.microservices").empty())
    return "cluster.microservices is set, but cluster.contexts is not: name this node's contexts with --contexts, or none for a gateway";
  if (std::ssize(v.get_list("cluster.addedMicroservices")) > v.get_int("cluster.reservedShardRanges"))
    return "cluster.addedMicroservices lists more than cluster.reservedShardRanges allows: put the new context into a group of "
           "cluster.microservices, or restore a backup with --microservices";
  if (v.get_int("cluster.replicas") != 0 && v.get_int("cluster.shards") <= 1 && !is_split)
    return "cluster.replicas is set, but there is only one shard, so additional nodes would be idle: set cluster.shards to 2 or more";
  if (v.get_bool("faults.enabled") && !has("http.managementToken") && !is_loopback(v.get_text("http.listen")))
    return "faults.enabled is true, and http.listen is not a loopback address: set http.managementToken to restrict fault injection";
  return std::nullopt;
}

}  // namespace

void bind_settings(const binder& bind, node_settings& n) {
  bind_time_zone(bind, n);
  bind_data(bind, n);
  bind_runtime(bind, n.runtime, n.http);
  bind.also(n.http.sum_rows_max, "runtime.sortRowsMax");
  bind_invariants(bind, n.runtime);
  bind_traces(bind, n);
  bind_log(bind, n.log);
  bind_faults(bind, n);
  bind_http(bind, n.http);
  bind_cluster(bind, n.cluster);
  bind(n.http.start_command, "cluster.startCommand", text(),
       "Shell command that starts a node of this cluster, with {node} in place of the node's name. The health report and the console "
       "suggest this command when a node is down.");
  bind_feed(bind, n.feed);
  bind_backup(bind, n.backup);
}

void bind_system(const binder& bind, const system_declaration& system, const std::string& system_prefix, node_settings& n) {
  auto& s = n.runtime;
  std::map<std::string, const actors::bulkhead_settings*> bulkheads;
  for (const auto& c : system.contexts) {
    if (c.service) {
      bind_service(bind, c, system_prefix, n);
      continue;
    }
    auto& own = s.contexts[c.name];
    if (receives_asks(system, c)) {
      const auto [shared, is_first] = bulkheads.emplace(c.bulkhead, &own.bulkhead);
      if (is_first)
        bind_bulkhead(bind, system_prefix + c.bulkhead, own.bulkhead);
      else
        own.bulkhead = *shared->second;
    }
    bind_slowness(bind, system_prefix + c.name, own);
  }
  for (const auto& declared : system.settings) {
    auto& value = s.system.emplace(declared.name, declared.default_value).first->second;
    if (auto form = schedule_form(system, declared.name))
      bind(std::get<std::string>(value), name_of(system, declared, system_prefix), compared(std::move(*form)), declared.meaning);
    else
      bind_own(bind, name_of(system, declared, system_prefix), declared, value);
  }
}

node_settings settings_of(const values& v) {
  node_settings n;
  bind_settings(binder(v), n);
  return n;
}

node_settings settings_of(const values& v, const system_declaration& system, const std::string& system_prefix) {
  auto n = settings_of(v);
  bind_system(binder(v), system, system_prefix, n);
  return n;
}

void check_services(const system_declaration& system, const system_settings& settings, const std::string& system_prefix) {
  for (const auto& c : system.contexts) {
    if (!c.service || !c.service->check_settings || !c.is_used(settings)) continue;
    if (const auto problem = c.service->check_settings(settings); !problem.empty()) throw config_error(system_prefix + problem);
  }
}

shard_id shards_of_microservice(const values& v, shard_id microservices) {
  const auto most = static_cast<shard_id>(shard_mask().size() - 1) / microservices;
  const auto wanted = static_cast<shard_id>(v.get_int("cluster.shards"));
  if (wanted <= most) return wanted;
  throw config_error("cluster.shards is " + std::to_string(wanted) + ", but each of " + std::to_string(microservices) +
                     " microservices, including the reserved shard ranges, can have " + std::to_string(most) +
                     " at most; lower cluster.shards");
}

bool requires_sign_in(const values& v) {
  return std::ranges::any_of(v.declared().all(),
                             [&](const auto& d) { return d.enables_authentication && v.get(d.name) != d.default_value; });
}

check protected_listener(std::string listen) {
  return [listen = std::move(listen)](const values& v) -> std::optional<std::string> {
    const auto& address = v.get_text(listen);
    if (address.empty() || is_loopback(address) || v.get_bool("security.insecure")) return std::nullopt;
    const bool authenticates = requires_sign_in(v);
    if (authenticates && !v.get_text("http.certificateFile").empty()) return std::nullopt;
    return listen + " is " + address + ", which is not a loopback address, and " +
           (authenticates ? "http.certificateFile" : "security.keysFile") +
           " is not set: configure authentication and TLS (docs/how-to/sign-in.md), or set security.insecure=true if a proxy provides both";
  };
}

check ca_file_needs_https(std::string ca_file, std::string url) {
  return [ca_file = std::move(ca_file), url = std::move(url)](const values& v) -> std::optional<std::string> {
    if (v.get_text(ca_file).empty() || v.get_text(url).starts_with("https://")) return std::nullopt;
    return ca_file + " is set, but " + url + " is not an https:// URL; use https:// or remove the CA file setting";
  };
}

registry runtime_settings() {
  registry r;
  node_settings defaults;
  bind_settings(binder(r), defaults);
  r.mark_essential({"data.directory", "http.listen", "http.certificateFile", "http.keyFile", "http.trustedProxies", "http.managementToken",
                    "security.keysFile", "node.timeZone", "log.level", "cluster.node", "cluster.listen", "cluster.join"});
  r.require(first_conflict_in);
  return r;
}

void add_system(registry& to, const system_declaration& system, const std::string& system_prefix) {
  node_settings defaults;
  bind_system(binder(to), system, system_prefix, defaults);
}

}  // namespace crema::config
