// The list of settings: name, the member that it fills, bounds, meaning. The member's initializer is the default.
// What is written here is what `crema config explain` prints and docs/settings.md refers to.
// Names are the operator's files: FROZEN once released.
#include "config/settings.hpp"

#include <algorithm>
#include <map>

#include "behaviors/core/text.hpp"
#include "config/shapes.hpp"
#include "config/text_formats.hpp"
#include "config/time_zone.hpp"

namespace crema::config {

namespace {

constexpr std::int64_t kib = 1024, mib = 1024 * kib, gib = 1024 * mib, tib = 1024 * gib;
constexpr std::int64_t second_ms = 1000, minute_ms = 60 * second_ms, hour_ms = 60 * minute_ms;

void bind_data(const binder& bind, node_settings& s) {
  bind(s.runtime.partitions,
       integer("node.partitions", 1, 1024, "Partitions that each context's aggregates are spread over.").power().fixed());
  bind(s.data_directory,
       text("data.directory", "Where the node keeps everything: the journal with all state, and the log files under logs/. A local disk.")
           .shaped("the path of a directory", is_directory_name));
  bind(s.store.state.map_bytes_max, integer("data.mapBytesMax", 4 * mib, 16 * tib,
                                            "How large the data file may grow. It is address space, not memory or disk, until it is used.")
                                        .in("bytes"));
  bind(s.store.state.map_reserve_bytes,
       integer("data.mapReserveBytes", 1 * mib, 16 * gib,
               "The part of data.mapBytesMax that is kept for work that has begun. When only this much is left, changes are refused (503) "
               "until data.mapBytesMax is raised. At most a quarter of it.")
           .in("bytes"));
  bind(s.store.state.reserve_bytes, integer("data.reserveBytes", 0, tib,
                                            "Disk space to keep free. Below it, changes are refused (503). A commit that would need this "
                                            "space is not made: the node stops instead of filling the disk. 0: no reserve.")
                                        .in("bytes"));
  bind(s.store.state.preallocate_bytes,
       integer("data.preallocateBytes", 0, 16 * gib,
               "Disk space that is reserved for the data file before it is needed, and given back at a stop. 0: none.")
           .in("bytes"));
  bind(s.store.log.flush_bytes,
       integer("data.flushBytes", 64 * kib, 4 * gib,
               "Committed changes are in the log and in memory. When they take this much memory, they are written to the data file.")
           .in("bytes"));
  bind(s.store.log.memory_bytes_max, integer("data.memoryBytesMax", 256 * kib, 16 * gib,
                                             "Limit of this memory. Above two times data.flushBytes, each commit waits a little; at the "
                                             "limit, commits wait for the data file. A start replays at most about this much.")
                                         .in("bytes"));
  bind(s.store.log.snapshot_bytes_max,
       integer("data.snapshotBytesMax", mib, 16 * tib,
               "A long read keeps the state that it began with, in memory and in the file. When this much was written since, the read "
               "ends, and its client gets 503. At least two times data.memoryBytesMax. Backups have no such limit.")
           .in("bytes"));
  bind(s.store.log.log.segment_bytes, integer("data.logSegmentBytes", 64 * kib, 1 * gib,
                                              "Size of one file of the log. Files are made before they are needed, and used again.")
                                          .in("bytes"));
  bind(s.store.log.log.kept_bytes,
       integer("data.logKeptBytes", 0, 16 * tib,
               "How much of the log is kept after the data file has it, for 'crema backup --incremental': as much as is written between "
               "two backups. If the disk is short of space, it goes first. 0: nothing.")
           .in("bytes"));
  bind(s.store.filter_bytes, integer("data.filterBytes", 0, 4 * gib,
                                     "Memory, for each system, of a filter that knows which keys are not in the index, so that new ones "
                                     "need no search. The default is enough for some 10,000,000 texts. 0: no filter.")
                                 .in("bytes"));
  bind(s.runtime.scrub_bytes_per_s,
       integer(
           "data.scrubBytesPerSecond", 0, 4 * gib,
           "How fast stored data is read in the background, for each system, to find damage before somebody needs the data. 0: not at all.")
           .in("bytes"));
}

void bind_journal(const binder& bind, actors::runtime_settings& s) {
  bind(s.batch_items_max, integer("journal.batchRecordsMax", 1, 1000000, "Most records that one commit contains."));
  bind(
      s.batch_wait,
      integer("journal.batchWaitUs", 0, 100000, "How long a commit waits for more records to gather. 0: it takes what is there.").in("µs"));
  bind(s.linger, integer("journal.lingerMs", 0, 1000,
                         "How long a record for which no caller waits (of a message, a view, a notification) may wait for a commit that a "
                         "caller waits for. 0: not at all.")
                     .in("ms"));
  bind(s.journal_queue_max,
       integer("journal.queueMax", 100, 10000000, "Records that may wait for a commit. Above it, new requests are refused (503)."));
}

void bind_runtime(const binder& bind, actors::runtime_settings& s, http::server_settings& http) {
  bind(s.threads, integer("runtime.threads", 0, 1024, "Threads that run actors. 0: as many as the machine has cores."));
  bind(s.idle, integer("runtime.idleMs", 10, 24 * hour_ms, "An aggregate that gets no message for this long leaves memory.").in("ms"));
  bind(s.awake_max,
       integer("runtime.awakeMax", 16, 10000000,
               "Aggregates in memory at the same time, busy or idle. Above one and a half times this number, requests are refused (503)."));
  bind(s.kept_awake_max, integer("runtime.keptAwakeMax", 16, 10000000,
                                 "Above this number of aggregates in memory, idle ones leave it, the longest idle first. Few fit into the "
                                 "processor's cache, which makes all of them faster."));
  bind(s.cached_max, integer("runtime.cachedMax", 0, 10000000,
                             "States of passivated aggregates that a busy context keeps, some 300 bytes each, and as many of their keys. "
                             "Others are read from the store. Its partitions get equal shares, rounded down."));
  bind(s.mailbox_max,
       integer("runtime.mailboxMax", 1, 1000000, "Messages that may wait for one aggregate. Above it, requests to it are refused (503)."));
  bind(s.in_flight_max,
       integer("runtime.inFlightMax", 1, 1000000, "Requests in flight at the same time. Above it, new ones are refused (503)."));
  bind.also(http.in_flight_max, "runtime.inFlightMax");
  bind(s.outbox_max, integer("runtime.outboxMax", 100, 1000000000,
                             "Durable messages and notifications that may wait for one context, for example while it is stopped. Above it, "
                             "requests that would add to them are refused (503)."));
  bind(s.ask_time_limit, integer("runtime.askTimeLimitMs", 1, 10 * minute_ms, "How long one context waits for another's reply.").in("ms"));
  bind(http.request_time_limit_ms, integer("runtime.requestTimeLimitMs", 1, 10 * minute_ms,
                                           "How long a request may take with all its steps. Then it is undone and answered with 504.")
                                       .in("ms"));
  bind(s.poison_attempts, integer("runtime.poisonAttempts", 1, 1000,
                                  "A message whose handler failed this many times becomes a dead letter. An undo is retried instead, after "
                                  "runtime.undoRetryMinMs."));
  bind(s.undo_retry_min, integer("runtime.undoRetryMinMs", 1, hour_ms,
                                 "First pause before an undo that failed runtime.poisonAttempts times is retried. It doubles with each "
                                 "try, with some randomness. An undo is retried until it succeeds.")
                             .in("ms"));
  bind(s.undo_retry_max, integer("runtime.undoRetryMaxMs", 1, 24 * hour_ms, "Longest pause between two tries of an undo.").in("ms"));
  bind(s.restart_intensity, integer("runtime.restartIntensity", 0, 100000,
                                    "Restarts that a supervisor allows its children within runtime.restartPeriodMs. With one more, it ends "
                                    "itself, and its own supervisor decides."));
  bind(s.restart_period, integer("runtime.restartPeriodMs", 1, hour_ms, "The period of runtime.restartIntensity.").in("ms"));
  bind(s.backoff_min,
       integer("runtime.backoffMinMs", 0, hour_ms, "Pause before the first restart. It doubles with each restart, with some randomness.")
           .in("ms"));
  bind(s.backoff_max, integer("runtime.backoffMaxMs", 0, hour_ms, "Longest pause before a restart.").in("ms"));
  bind(s.idempotency_ttl,
       integer("runtime.idempotencyHours", 1, 8760, "How long the first answer to an Idempotency-Key is kept.").in("hours"));
  bind(s.clock_jump_min, integer("runtime.clockJumpMs", 1000, hour_ms,
                                 "A machine's clock that moves by more than this, against the time that has gone by, has jumped.")
                             .in("ms"));
  bind(s.clock_settle,
       integer("runtime.clockSettleMs", 0, hour_ms, "How long a jumped clock must stay where it is before the node follows it.").in("ms"));
  bind(s.sort_rows_max, integer("runtime.sortRowsMax", 100, 10000000,
                                "Rows that a list with ?sort=, or a sum, may read. Above it, the request is refused."));
  bind.require_ordered("runtime.backoffMinMs", "runtime.backoffMaxMs");
  bind.require_ordered("runtime.undoRetryMinMs", "runtime.undoRetryMaxMs");
}

void bind_books(const binder& bind, actors::runtime_settings& s) {
  bind(s.books_pending, integer("books.pendingSeconds", 1, 86400,
                                "How long the sides of a book may differ for an order, as something may be under way. Then the book is "
                                "broken.")
                            .in("s"));
  bind(s.books_open_max,
       integer("books.openMax", 0, 10000000,
               "Differences of each book that are known by their number. Of those above it, only groups of 1,024 numbers are "
               "known, and nothing is missed."));
}

void bind_notifications(const binder& bind, node_settings& s) {
  bind.choice(s.notify_by, "notify.adapter",
              {{"log", notify_adapter::log}, {"webhook", notify_adapter::webhook}, {"smtp", notify_adapter::smtp}},
              "How people are told: a line in the log, a POST of JSON to notify.webhookUrl, or an e-mail by notify.smtp.url.");
  bind(s.webhook.url, text("notify.webhookUrl", "Where the webhook adapter posts to.").shaped("an http:// or https:// URL", is_http_url));
  bind(s.webhook.ca_file, text("notify.webhookCaFile",
                               "A PEM file of CA certificates. The certificate of an https:// notify.webhookUrl must come from one of "
                               "them, or from one that the system trusts."));
  bind(s.webhook.keys,
       text("notify.webhookSecret",
            "The key that each POST is signed with, as Standard Webhooks has it: whsec_ and Base64. Two, with a comma between, sign each "
            "POST twice, while its receiver changes from one to the other. Empty: nothing is signed.")
           .kept_secret());
  bind(s.webhook.timeout, integer("notify.webhookTimeoutMs", 10, 10 * minute_ms, "How long one POST may take.").in("ms"));
  bind(s.smtp.url, text("notify.smtp.url",
                        "The mail server: smtps://mail.example.com, or smtp://mail.example.com:587 with STARTTLS. Only on this machine it "
                        "may do without TLS.")
                       .shaped("an smtp:// or smtps:// URL", [](std::string_view url) {
                         return url.empty() || url.starts_with("smtp://") || url.starts_with("smtps://");
                       }));
  bind(s.smtp.from, text("notify.smtp.from", "The sender's address.").shaped("an address such as cafe@example.com", [](std::string_view a) {
    return a.empty() || is_email_address(a);
  }));
  bind(s.smtp.user, text("notify.smtp.user", "Who signs in at the mail server. Empty: nobody."));
  bind(s.smtp.password, text("notify.smtp.password", "The password of that user.").kept_secret());
  bind(s.smtp.ca_file,
       text("notify.smtp.caFile", "A PEM file of CA certificates for the mail server, beside those that the system trusts."));
  bind(s.smtp.timeout, integer("notify.smtp.timeoutMs", 10, 10 * minute_ms, "How long one e-mail may take.").in("ms"));
  bind(s.runtime.notify_retry_min,
       integer("notify.retryMinMs", 1, hour_ms, "Pause before a receiver that failed is tried again. It doubles with each failure.")
           .in("ms"));
  bind(s.runtime.notify_retry_max, integer("notify.retryMaxMs", 1, 24 * hour_ms,
                                           "Longest pause before the next try, unless the receiver asks for a longer one (Retry-After).")
                                       .in("ms"));
  bind(
      s.runtime.notify_tries_max,
      integer("notify.triesMax", 1, 1000000,
              "A notification that failed this many times becomes a dead letter. One that its receiver refuses for good does so at once."));
  bind(s.runtime.notify_age_max,
       integer("notify.ageMaxMs", second_ms, 30 * (24 * hour_ms), "A notification that is older becomes a dead letter when a try fails.")
           .in("ms"));
  bind(
      s.runtime.notify_concurrent_max,
      integer(
          "notify.maxConcurrent", 1, 1000,
          "POSTs on their way at the same time, for each context that notifies. At most half of them go to receivers that failed before."));
  bind.require_ordered("notify.retryMinMs", "notify.retryMaxMs");
}

void bind_traces(const binder& bind, node_settings& s) {
  bind(s.traces.spans_max, integer("trace.ringSpans", 0, 10000000, "Spans of recent requests that are kept for /actuator/traces."));
  bind(s.http.trace_sample_percent, integer("trace.samplePercent", 0, 100,
                                            "Share of requests whose spans are kept. A request with a traceparent brings its own decision.")
                                        .in("%"));
  bind(s.http.trace_samples_per_s, integer("trace.samplesPerSecond", 0, 10000000,
                                           "Most requests a second whose spans are kept because of trace.samplePercent. 0: no limit."));
  bind(s.otlp.url, text("trace.otlp.url", "Where spans are posted to as OTLP/HTTP, say http://127.0.0.1:4318/v1/traces. Empty: nowhere.")
                       .shaped("an http:// or https:// URL", is_http_url)
                       .also_by({{"OTEL_EXPORTER_OTLP_TRACES_ENDPOINT", ""}, {"OTEL_EXPORTER_OTLP_ENDPOINT", "/v1/traces"}}));
  bind(s.otlp.service_name,
       text("trace.serviceName", "The service.name that exported spans carry. Empty: the one among trace.resourceAttributes, else crema.")
           .also_by({{"OTEL_SERVICE_NAME", ""}}));
  bind(s.otlp.resource_attributes,
       list("trace.resourceAttributes", "More attributes of the node in exported spans. Values are percent-encoded.")
           .shaped("key=value", is_assignment)
           .also_by({{"OTEL_RESOURCE_ATTRIBUTES", ""}}));
  bind(s.otlp.ca_file, text("trace.otlp.caFile",
                            "A PEM file of CA certificates. The certificate of an https:// trace.otlp.url must come from one of them, or "
                            "from one that the system trusts."));
  bind(s.otlp.batch_spans, integer("trace.otlp.batchSpans", 1, 100000, "Most spans in one POST."));
  bind(s.otlp.interval, integer("trace.otlp.intervalMs", 10, hour_ms, "How often spans are posted.").in("ms"));
  bind(s.otlp.queue_spans,
       integer("trace.otlp.queueSpans", 1, 10000000, "Most spans that wait for the collector. Others are dropped and counted."));
  bind(s.otlp.timeout, integer("trace.otlp.timeoutMs", 10, 10 * minute_ms, "How long one POST may take.").in("ms"));
  bind(s.otlp.retry_min,
       integer("trace.otlp.retryMinMs", 1, hour_ms, "Pause before a failed POST is tried again. It doubles with each try.").in("ms"));
  bind(s.otlp.retry_max, integer("trace.otlp.retryMaxMs", 1, hour_ms, "Longest pause before the next try.").in("ms"));
  bind(s.otlp.tries_max, integer("trace.otlp.triesMax", 1, 1000, "A batch that failed this many times is dropped."));
  bind.require_ordered("trace.otlp.retryMinMs", "trace.otlp.retryMaxMs");
  bind(s.traces.slow,
       integer("trace.slowMs", 0, hour_ms, "Spans that took this long are always kept, like failed ones. 0: only failed ones.").in("ms"));
}

void bind_log(const binder& bind, telemetry::log_settings& s) {
  using telemetry::level;
  bind.choice(s.threshold, "log.level", {{"info", level::info}, {"debug", level::debug}, {"warn", level::warn}, {"error", level::error}},
              "The least that is logged.");
  using style = telemetry::log_settings::style;
  bind.choice(s.format, "log.format", {{"automatic", style::automatic}, {"text", style::text}, {"json", style::json}},
              "What the console gets. automatic: text on a terminal, JSON lines otherwise. Files are always JSON lines.");
  bind(s.file_bytes_max, integer("log.fileBytesMax", 64 * kib, 4 * gib, "Largest size of a log file. Then a new one begins.").in("bytes"));
  bind(s.files_max, integer("log.filesMax", 1, 1000, "Old files that are kept of each log."));
  bind(s.access_log, boolean("log.access", "Whether each request is written to the access log."));
}

void bind_faults(const binder& bind, node_settings& s) {
  bind(
      s.runtime.faults_enabled,
      boolean("faults.enabled",
              "Whether faults can be injected (/actuator/faults, crema fault, /makeZombie). For drills only; needs http.managementToken."));
  bind.also(s.http.faults_enabled, "faults.enabled");
}

void bind_http(const binder& bind, http::server_settings& s) {
  bind(s.listen,
       text("http.listen",
            "The address that the front door listens on. Port 0: any free one. Not used where the socket is inherited (LISTEN_FDS).")
           .shaped("HOST:PORT", is_host_and_port));
  bind(s.certificate_file, text("http.certificateFile",
                                "PEM file with this node's certificate, and those between it and its authority. Then the door speaks "
                                "TLS, and sends who comes by http to https. SIGHUP reads it again."));
  bind(s.key_file, text("http.keyFile", "PEM file with the key of http.certificateFile."));
  bind(s.ocsp_file, text("http.ocspFile",
                         "The authority's OCSP response for that certificate, in DER: clients who ask get it (stapling). SIGHUP "
                         "reads it again."));
  bind(s.client_authority_file, text("http.clientAuthorityFile",
                                     "PEM file with an authority's certificate. Only clients with a certificate of it are let in. Empty: "
                                     "clients need none."));
  bind(s.hsts_s, integer("http.hstsSeconds", 0, 63072000,
                         "How long browsers remember to come by https only (Strict-Transport-Security). 0: they are not told.")
                     .in("s"));
  bind(s.threads, integer("http.threads", 0, 1024, "Threads that serve connections. 0: as many as the machine has cores."));
  bind(s.remote_query_threads,
       integer("http.remoteQueryThreads", 1, 1024,
               "So many pages, finders and event streams may wait for shards on other nodes at the same time (cluster.replicas). Further "
               "ones wait for their turn."));
  bind(s.connections_max,
       integer("http.connectionsMax", 1, 1000000, "Connections open at the same time. Above it, new ones are closed at once."));
  bind(s.body_bytes_max, integer("http.bodyBytesMax", kib, 64 * mib, "A longer body is refused (413).").in("bytes"));
  bind(s.header_bytes_max, integer("http.headerBytesMax", kib, mib, "Longer headers are refused (431).").in("bytes"));
  bind(s.uri_bytes_max, integer("http.uriBytesMax", 64, mib, "A longer request target is refused (414).").in("bytes"));
  bind(s.json_depth_max, integer("http.jsonDepthMax", 1, 1000, "JSON nested deeper is refused (400)."));
  bind(s.request_read_timeout_ms,
       integer("http.requestReadTimeoutMs", 10, hour_ms, "How long a request may take to arrive, from its first byte.").in("ms"));
  bind(s.keep_alive_idle_ms, integer("http.keepAliveIdleMs", 10, hour_ms,
                                     "How long a connection may be idle between requests. Make it longer than a proxy or load balancer "
                                     "in front keeps one: else some requests meet a closed connection, and get 502. While more than "
                                     "three quarters of http.connectionsMax are open: http.requestReadTimeoutMs at the most.")
                                 .in("ms"));
  bind(s.write_timeout_ms, integer("http.writeTimeoutMs", 10, hour_ms, "How long a client may take to accept an answer.").in("ms"));
  bind(s.drain_delay_ms, integer("http.drainDelayMs", 0, hour_ms,
                                 "On a graceful stop: how long readiness is DOWN while requests are still accepted, so that a load "
                                 "balancer notices. Make it longer than the time in which its probes fail.")
                             .in("ms"));
  bind(s.drain_limit_ms,
       integer("http.drainLimitMs", 0, hour_ms, "On a graceful stop: how long requests in flight may take to finish.").in("ms"));
  bind(s.drain_idle_ms, integer("http.drainIdleMs", 0, hour_ms, "On a graceful stop: how long an idle connection stays open.").in("ms"));
  bind(s.page_size_default, integer("http.pageSizeDefault", 1, 100000, "Rows of a page if the client names no size."));
  bind(s.page_size_max, integer("http.pageSizeMax", 1, 100000, "Most rows of a page. A larger size counts as this one."));
  bind.require_ordered("http.pageSizeDefault", "http.pageSizeMax");
  bind.require_ordered("http.drainIdleMs", "http.drainLimitMs");
  bind(
      s.require_idempotency_key,
      boolean("http.requireIdempotencyKey",
              "Whether changes of resources need an Idempotency-Key. Without one they are refused (400). Many clients send a request again "
              "by themselves, and without a key that is a second order."));
  bind(s.compress_bytes_min,
       integer("http.compressBytesMin", 0, gib,
               "Answers of at least this size are compressed (zstd, gzip) if Accept-Encoding allows it. Event streams never are. 0: none.")
           .in("bytes"));
  bind(s.cors_origins,
       list("http.corsOrigins",
            "Origins whose web pages may call this node and read its answers (CORS). *: any, without credentials. Empty: none.")
           .shaped("origins (https://shop.example) or *", is_origin));
  bind(s.cors_credentials, boolean("http.corsCredentials", "Whether those pages may send cookies and client certificates. Not with *."));
  bind(s.cors_max_age_s, integer("http.corsMaxAgeS", 0, 86400, "How long a browser may remember that an origin is allowed.").in("s"));
  bind(s.trusted_proxies, list("http.trustedProxies", "Peers whose X-Forwarded-* and Forwarded headers count. Empty: nobody's.")
                              .shaped("addresses or networks (10.0.0.0/8)", is_address_or_network));
  bind(s.rate_requests_per_s, integer("http.rateLimitPerSecond", 0, 1000000,
                                      "Requests a second from one client address. Above it, they are refused (429). 0: no limit.")
                                  .in("requests/s"));
  bind(s.rate_burst, integer("http.rateLimitBurst", 1, 1000000, "Requests that a client may send at once before its rate counts."));
  bind(s.event_streams_max, integer("http.eventStreamsMax", 0, 100000, "Event streams (SSE, NDJSON with follow) open at the same time."));
  bind(s.open_per_client_max,
       integer("http.openPerClientMax", 0, 1000000,
               "Requests under way and event streams that one client may have open at the same time. A client is a person, or an address "
               "where nobody is asked who he is. Above it, they are refused (429). 0: no limit."));
  bind(s.event_heartbeat_ms, integer("http.sseHeartbeatMs", 100, 10 * minute_ms,
                                     "How often a silent event stream gets a sign of life: a comment in SSE, an empty line in NDJSON.")
                                 .in("ms"));
  bind(s.tokens.keys_file,
       text("security.keysFile",
            "JSON Web Key Set with the public keys of who issues tokens. Then nobody gets in without one. SIGHUP reads it "
            "again. Empty: whoever reaches the port may do everything but manage."));
  bind(s.tokens.keys_url, text("security.keysUrl",
                               "Where such a set is fetched from, instead: the issuer's jwks_uri. The last one is kept while it "
                               "does not answer.")
                              .shaped("an http:// or https:// URL", is_http_url));
  bind(s.tokens.keys_every, integer("security.keysEverySeconds", 1, 86400, "How often it is fetched.").in("s"));
  bind(s.tokens.issuer, text("security.issuer", "Whose tokens count: their iss."));
  bind(s.tokens.audience, text("security.audience", "For whom they have to be: their aud."));
  bind(s.tokens.roles_claim, text("security.rolesClaim", "Where in a token the roles stand, such as realm_access.roles."));
  bind(s.tokens.leeway_s, integer("security.leewaySeconds", 0, 3600, "By how much the clocks of issuer and node may differ.").in("s"));
  bind(s.sign_in.client_id, text("security.clientId",
                                 "As whom security.issuer knows this node, an OpenID provider: then people can sign in there by a browser. "
                                 "It has to send them back to /session/callback."));
  bind(s.sign_in.client_secret,
       text("security.clientSecret", "The secret that goes with it. Empty: the issuer asks for none.").kept_secret());
  bind(s.sign_in.scopes, text("security.scopes", "What it is asked for, with spaces between: openid profile."));
  bind(s.machines_file, text("security.machinesFile",
                             "Who may come with an API key or a client certificate: a list that crema key writes. SIGHUP reads it again."));
  bind(s.permissions_file,
       text("security.permissionsFile",
            "What roles may do, in place of what the system declares: the collections of /actuator/permissions, as JSON."));
  bind(s.role_limits, list("security.rateLimits",
                           "Requests a second that each person of a role may send: customer=5, barista=100. Of several roles, the highest "
                           "counts. Who has none of them has no limit. http.rateLimitBurst holds here, too.")
                          .shaped("roles with a number above 0 (customer=5)", is_rate_of_role));
  bind(s.insecure, boolean("security.insecure",
                           "Whether a node may listen on a public address without tokens or TLS. Only where something "
                           "in front of it takes care of both."));
  bind(s.management_token, text("http.managementToken",
                                "The bearer token for management: contexts, dead letters, backup and faults under /actuator. Without one, "
                                "only programs on this machine may use them, and no web page of another origin.")
                               .kept_secret());
}

void bind_feed(const binder& bind, feed::feed_settings& s) {
  bind(s.linger_ms, integer("feed.lingerMs", 0, 1000,
                            "Waiting readers of topics get new events no more often than this, so that they get larger batches under load.")
                        .in("ms"));
  bind(s.busy_linger_ms,
       integer("feed.busyLingerMs", 0, 1000,
               "Replaces a shorter feed.lingerMs while the node uses over half of the machine's cores, so that orders come first.")
           .in("ms"));
  bind(s.wait_ms_max,
       integer("feed.waitMsMax", 100, minute_ms, "How long a reader of a topic may wait for events in one request.").in("ms"));
  bind(s.batch_bytes_max,
       integer("feed.batchBytesMax", kib, 4 * mib, "An answer to a reader of topics ends with the event that reaches this size.")
           .in("bytes"));
  bind(s.acknowledge_ms, integer("feed.acknowledgeMs", 100, 24 * hour_ms,
                                 "A batch of GET /events?group= that is not acknowledged within this time is given out again.")
                             .in("ms"));
  bind(s.groups_max, integer("feed.groupsMax", 1, 100000, "Consumer groups. Above it, a new one is refused (409, POLICY_VIOLATION)."));
  bind(s.aliases, list("kafka.aliases",
                       "More names for topics: orders=cafeteria.order. With /1, /2, /4 or /16 behind it, the alias has so many partitions "
                       "in each shard instead of 8.")
                      .shaped("NAME=TOPIC", is_assignment));
  bind(s.members_max, integer("kafka.membersMax", 1, 1000, "Members of one group. Above it: GROUP_MAX_SIZE_REACHED."));
  bind(s.member_bytes_max, integer("kafka.memberBytesMax", kib, mib,
                                   "A member's names and subscriptions together, and also its assignment. Above it: POLICY_VIOLATION.")
                               .in("bytes"));
  bind(s.groups_bytes_max, integer("kafka.groupsBytesMax", kib, 1024 * mib,
                                   "Memory for the members, assignments and committed texts of all groups. Above it: POLICY_VIOLATION.")
                               .in("bytes"));
  bind(s.assignors_max,
       integer("kafka.assignorsMax", 1, 100, "Assignors that a member offers; usual are up to three. Above it: POLICY_VIOLATION."));
  bind(s.commit_metadata_bytes_max, integer("kafka.offsetMetadataBytesMax", 0, 16 * kib,
                                            "The text that a client commits with an offset. Above it: OFFSET_METADATA_TOO_LARGE.")
                                        .in("bytes"));
  bind(s.join_delay_ms,
       integer("kafka.joinDelayMs", 0, minute_ms, "How long the first member of a group waits for others before it gets partitions.")
           .in("ms"));
  bind(s.session_ms_min,
       integer("kafka.sessionMsMin", 100, 24 * hour_ms, "The shortest session.timeout.ms that a member may ask for.").in("ms"));
  bind(s.session_ms_max,
       integer("kafka.sessionMsMax", 100, 24 * hour_ms,
               "The longest session.timeout.ms that a member may ask for, and the longest that a rebalance waits for one.")
           .in("ms"));
  bind.require_ordered("kafka.sessionMsMin", "kafka.sessionMsMax");
}

void bind_kafka(const binder& bind, kafka::listener_settings& s) {
  const auto is_address = [](std::string_view given) { return given.empty() || is_host_and_port(given); };
  bind(s.listen, text("kafka.listen",
                      "Where Kafka's clients read the events: 127.0.0.1:9092. TLS, tokens and API keys are those of HTTP. Empty: nowhere.")
                     .shaped("HOST:PORT", is_address));
  bind(s.advertise,
       text("kafka.advertise", "What clients are told instead, where they reach this node by another address. Empty: kafka.listen.")
           .shaped("HOST:PORT", is_address));
  bind.choice(s.compressed_by, "kafka.compression",
              {{"none", kafka::compression::none}, {"gzip", kafka::compression::gzip}, {"zstd", kafka::compression::zstd}},
              "How events are compressed for Kafka's clients. All of them read gzip; some need a library for zstd.");
  bind(s.connections_max,
       integer("kafka.connectionsMax", 1, 100000, "Connections open at the same time. Above it, new ones are closed at once."));
  bind(s.request_bytes_max, integer("kafka.requestBytesMax", kib, 16 * mib, "A longer request ends its connection.").in("bytes"));
  bind(s.request_entries_max, integer("kafka.requestEntriesMax", 16, 100000,
                                      "A request that lists more topics, partitions, groups and members together ends its connection."));
}

void bind_cluster(const binder& bind, cluster::node_settings& s) {
  bind(s.node, text("cluster.node", "This node's name among those that serve the same system together: n1. Empty: it stands alone.")
                   .shaped("letters, digits and dashes", is_plain_name));
  bind(s.name,
       text("cluster.name", "The cluster's name. A node of another one is refused.").shaped("letters, digits and dashes", is_plain_name));
  bind(s.shards,
       integer("cluster.shards", 1, 64,
               "In how many shards the data are, each with a leader of its own, so that several nodes carry out changes. The same for "
               "all nodes, from the beginning; crema restore --shards changes it."));
  bind(s.replicas, integer("cluster.replicas", 0, 64,
                           "So many nodes have a copy of each shard: 3 survive the loss of any one node, 5 of any two. Further nodes then "
                           "carry more orders. 0: each node has all the data. The same for all nodes."));
  bind(s.join, list("cluster.join",
                    "Where the cluster's nodes listen (cluster.listen), the same for all of them; this one may be in it. A cluster begins "
                    "once all of "
                    "them are there.")
                   .shaped("HOST:PORT", is_host_and_port));
  bind(s.remove_after,
       integer("cluster.removeAfterMs", 0, 24 * hour_ms,
               "A node that is not in cluster.join, and has not answered for so long, is taken out of the cluster. 0: only people do that. "
               "For nodes that come and go with the load.")
           .in("ms"));
  bind(s.links.listen, text("cluster.listen", "The address that other nodes reach this one at.").shaped("HOST:PORT", is_host_and_port));
  bind(s.links.advertise,
       text("cluster.advertise", "What other nodes are told instead, where they reach it by another address. Empty: cluster.listen."));
  bind(s.links.tls,
       boolean("cluster.tls",
               "Whether nodes show each other certificates and encrypt what they say. false: whoever reaches cluster.listen is let in."));
  bind(s.links.certificate_file, text("cluster.certificateFile", "This node's certificate, in PEM."));
  bind(s.links.key_file, text("cluster.keyFile", "Its key, in PEM."));
  bind(s.links.authority_file,
       text("cluster.authorityFile", "The certificate of the authority that signs those of all nodes, and of nobody else."));
  bind(s.links.silence_max,
       integer("cluster.silenceMs", 100, minute_ms, "A node that has not answered for so long is taken for gone.").in("ms"));
  bind(s.links.file_bytes_per_s,
       integer("cluster.copyBytesPerSecond", mib, 64 * gib, "How fast a node that has fallen behind, or is new, gets a copy of the state.")
           .in("bytes"));
}

void bind_bulkhead(const binder& bind, const std::string& name, actors::bulkhead_settings& s) {
  const auto at = name + ".bulkhead.";
  bind(s.concurrent_max, integer(at + "maxConcurrent", 1, 1000000, "Calls to " + name + " in flight at the same time."));
  bind(s.queued_max,
       integer(at + "maxQueued", 0, 1000000, "Calls that may wait for one of those places. Above it, calls are refused at once."));
  bind(s.call_timeout, integer(at + "callTimeoutMs", 1, minute_ms, "A call without an answer after this time has failed.").in("ms"));
  bind(s.window, integer(at + "windowMs", 100, hour_ms, "The failure rate and the slow rate count the calls of this period.").in("ms"));
  bind(s.window_calls_min, integer(at + "windowCallsMin", 1, 1000000, "With fewer calls in the window, the rates do not count."));
  bind(s.failure_rate_percent, integer(at + "failureRatePercent", 1, 100, "The circuit opens if this share of the calls failed.").in("%"));
  bind(s.slow_call, integer(at + "slowCallMs", 1, hour_ms, "A call that takes longer counts as slow.").in("ms"));
  bind(s.slow_rate_percent, integer(at + "slowRatePercent", 1, 100, "The circuit opens if this share of the calls was slow.").in("%"));
  bind(s.consecutive_errors,
       integer(at + "consecutiveErrors", 0, 1000000, "The circuit opens after this many failures in a row, whatever the rate. 0: off."));
  bind(s.open_time,
       integer(at + "openMs", 1, hour_ms, "How long an open circuit refuses every call. Then it lets some through as a test.").in("ms"));
  bind(s.half_open_probes,
       integer(at + "halfOpenProbes", 1, 10000, "How many calls it lets through. If they succeed, the circuit closes."));
}

void bind_slowness(const binder& bind, const std::string& context, actors::context_settings& s) {
  const auto at = context + ".slow.";
  bind(s.slow_min,
       integer(at + "minMs", 0, 10 * minute_ms, "For drills: each command to " + context + " takes at least so long.").in("ms"));
  bind(s.slow_max, integer(at + "maxMs", 0, 10 * minute_ms, "And at the most so long, at random in between. 0: not slowed.").in("ms"));
  bind.require_ordered(at + "minMs", at + "maxMs");
}

// Who names one means TLS; that what he sends goes out in the clear must not stay unseen.
std::optional<std::string> ca_file_in_vain(const values& v, const std::string& ca_file, const std::string& url) {
  if (v.get_text(ca_file).empty() || v.get_text(url).starts_with("https://")) return std::nullopt;
  return ca_file + " is set, but " + url + " is not an https:// URL; change that, or leave the file out";
}

// What operators call a setting that the system declares: "breakfast.autoShip"; of a context: "alarm.prefix".
std::string name_of(const system_declaration& system, const setting_declaration& s, const std::string& scope) {
  const bool of_context = system.find_context(s.name.substr(0, s.name.find('.'))) != nullptr;
  return (of_context ? scope : system.name + ".") + s.name;
}

void bind_own(const binder& bind, const std::string& name, const setting_declaration& declared, setting_value& value) {
  if (auto* b = std::get_if<bool>(&value)) return bind(*b, boolean(name, declared.meaning));
  if (auto* n = std::get_if<std::int64_t>(&value)) return bind(*n, integer(name, declared.min, declared.max, declared.meaning));
  auto d = text(name, declared.meaning);
  d.min = declared.min;
  if (declared.max > 0) d.max = declared.max;
  bind(std::get<std::string>(value), std::move(d));
}

}  // namespace

void bind_postgresql(const binder& bind, outbound::postgresql_settings& s) {
  bind(s.url, text("postgresql.url",
                   "A database that gets a copy of all views and events, for people who live in SQL: "
                   "postgresql://crema@db.example:5432/shop?sslmode=verify-full. Empty: none.")
                  .shaped("a postgresql:// URL", is_postgresql_url));
  bind(s.password, text("postgresql.password", "The password for it.").kept_secret());
  bind(s.remembered_max, integer("postgresql.rememberedRowsMax", 1, 1'000'000'000,
                                 "Rows of each view that the copier keeps in memory, so that it need not read them to change them."));
}

void bind_shop(const binder& bind, node_settings& n) {
  bind(n.time_zone,
       text("shop.timeZone",
            "Where the shop is, say Asia/Seoul: a day or month begins when it does there. What was counted already stays in its "
            "month. The same for all nodes of a cluster.")
           .shaped("a name of the IANA time zone database, such as Asia/Seoul (Debian's package tzdata has it)", is_time_zone));
  bind.also(n.http.time_zone, "shop.timeZone");
  bind(n.http.currency, text("shop.currency", "In which the pages show money, say KRW. Empty: as plain numbers.")
                            .shaped("a currency code of ISO 4217, such as KRW", is_currency));
  bind(n.country, text("shop.country",
                       "The country of phone numbers that come without a country code. Set it before the first order, and the same for all "
                       "nodes of a cluster. Empty: any text is taken as it is sent.")
                      .shaped("a country code of ISO 3166, such as KR", is_country));
}

void bind_settings(const binder& bind, node_settings& n) {
  bind_shop(bind, n);
  bind_data(bind, n);
  bind_journal(bind, n.runtime);
  bind_runtime(bind, n.runtime, n.http);
  bind.also(n.http.sum_rows_max, "runtime.sortRowsMax");
  bind_books(bind, n.runtime);
  bind_notifications(bind, n);
  bind_postgresql(bind, n.postgresql);
  bind_traces(bind, n);
  bind_log(bind, n.log);
  bind_faults(bind, n);
  bind_http(bind, n.http);
  bind_cluster(bind, n.cluster);
  bind_feed(bind, n.feed);
  bind_kafka(bind, n.kafka);
}

void bind_system(const binder& bind, const system_declaration& system, const std::string& scope, actors::runtime_settings& s) {
  std::map<std::string, const actors::bulkhead_settings*> bulkheads;
  for (const auto& c : system.contexts) {
    auto& own = s.contexts[c.name];
    if (c.state != nullptr) {  // else it only carries views: nobody asks it
      const auto [shared, is_first] = bulkheads.emplace(c.bulkhead, &own.bulkhead);
      if (is_first)
        bind_bulkhead(bind, scope + c.bulkhead, own.bulkhead);
      else
        own.bulkhead = *shared->second;
    }
    bind_slowness(bind, scope + c.name, own);
  }
  for (const auto& declared : system.settings) {
    auto& value = s.system.emplace(declared.name, declared.default_value).first->second;
    bind_own(bind, name_of(system, declared, scope), declared, value);
  }
}

node_settings settings_of(const values& v) {
  node_settings n;
  bind_settings(binder(v), n);
  if (auto& log = n.store.log.log; log.kept_bytes > 0) log.compress_from_bytes = 512;  // then it reaches twice as far back
  return n;
}

node_settings settings_of(const values& v, const system_declaration& system, const std::string& scope) {
  auto n = settings_of(v);
  bind_system(binder(v), system, scope, n.runtime);
  return n;
}

registry runtime_settings() {
  registry r;
  node_settings by_default;
  bind_settings(binder(r), by_default);
  r.require([](const values& v) -> std::optional<std::string> {
    if (v.get_text("notify.adapter") != "webhook" || !v.get_text("notify.webhookUrl").empty()) return std::nullopt;
    return "notify.adapter is webhook, but notify.webhookUrl is not set";
  });
  r.require([](const values& v) -> std::optional<std::string> {
    for (const std::string needed : {"notify.smtp.url", "notify.smtp.from"})
      if (v.get_text("notify.adapter") == "smtp" && v.get_text(needed).empty())
        return "notify.adapter is smtp, but " + needed + " is not set";
    return std::nullopt;
  });
  r.require([](const values& v) -> std::optional<std::string> {
    const auto& origins = v.get_list("http.corsOrigins");
    if (!v.get_bool("http.corsCredentials") || std::find(origins.begin(), origins.end(), "*") == origins.end()) return std::nullopt;
    return "http.corsCredentials is true, and http.corsOrigins has *: name the origins, so that not every page acts for its visitors";
  });
  r.require([](const values& v) -> std::optional<std::string> {
    if (!v.get_text("http.certificateFile").empty()) return std::nullopt;
    for (const auto* const other : {"http.keyFile", "http.clientAuthorityFile", "http.ocspFile"})
      if (!v.get_text(other).empty())
        return std::string(other) + " is set, but http.certificateFile is not: TLS needs both a certificate and its key";
    return std::nullopt;
  });
  r.require([](const values& v) -> std::optional<std::string> {
    if (v.get_text("security.keysFile").empty() || v.get_text("security.keysUrl").empty()) return std::nullopt;
    return "security.keysFile and security.keysUrl are both set; the keys come from one of them";
  });
  r.require([](const values& v) -> std::optional<std::string> {
    if (v.get_text("security.clientId").empty()) return std::nullopt;
    if (!is_http_url(v.get_text("security.issuer")))
      return "security.clientId is set, but security.issuer is no URL: people sign in there, so give the issuer's https:// URL";
    if (v.get_text("security.keysUrl").empty() && v.get_text("security.keysFile").empty())
      return "security.clientId is set, but neither security.keysUrl nor security.keysFile: the issuer's tokens cannot be checked";
    return std::nullopt;
  });
  for (const std::string setting : {"http.listen", "kafka.listen"})
    r.require([setting](const values& v) -> std::optional<std::string> {
      const auto& listen = v.get_text(setting);
      if (listen.empty() || is_loopback(listen) || v.get_bool("security.insecure")) return std::nullopt;
      const bool has_keys = !v.get_text("security.keysUrl").empty() || !v.get_text("security.machinesFile").empty();
      for (const auto* const missing : {"security.keysFile", "http.certificateFile"})
        if (v.get_text(missing).empty() && !(has_keys && missing == std::string_view("security.keysFile")))
          return setting + " is " + listen + ", which others reach, and " + missing +
                 " is not set: give both (docs/access.md), or say security.insecure=true where something in front takes care of that";
      return std::nullopt;
    });
  r.require([](const values& v) -> std::optional<std::string> {
    const std::string setting = v.get_text("kafka.advertise").empty() ? "kafka.listen" : "kafka.advertise";
    const auto& told = v.get_text(setting);
    if (!told.starts_with("0.0.0.0:") && !told.starts_with("[::]:")) return std::nullopt;
    return setting + " is " + told + ", to which no client can connect: set kafka.advertise to the HOST:PORT by which they reach this node";
  });
  r.require([](const values& v) -> std::optional<std::string> {
    if (!has_password(v.get_text("postgresql.url"))) return std::nullopt;
    return "postgresql.url has a password, and is shown to people: write the password into a file, and name that by "
           "postgresql.passwordFile";
  });
  r.require([](const values& v) -> std::optional<std::string> {
    if (v.get_list("cluster.join").empty() || !v.get_text("cluster.node").empty()) return std::nullopt;
    return "cluster.join is set, but cluster.node is not: a node of a cluster needs a name, so give it one with --node";
  });
  r.require([](const values& v) -> std::optional<std::string> {
    if (v.get_int("cluster.replicas") == 0 || v.get_int("cluster.shards") > 1) return std::nullopt;
    return "cluster.replicas is set, but the data are in one shard, so further nodes would have nothing to do: set cluster.shards, too";
  });
  r.require([](const values& v) { return ca_file_in_vain(v, "notify.webhookCaFile", "notify.webhookUrl"); });
  r.require([](const values& v) { return ca_file_in_vain(v, "trace.otlp.caFile", "trace.otlp.url"); });
  r.require([](const values& v) -> std::optional<std::string> {
    if (!v.get_bool("faults.enabled") || !v.get_text("http.managementToken").empty()) return std::nullopt;
    return "faults.enabled is true, but http.managementToken is not set: give a token, so that not everybody can break this node";
  });
  return r;
}

void add_system(registry& to, const system_declaration& system, const std::string& scope) {
  actors::runtime_settings by_default;
  bind_system(binder(to), system, scope, by_default);
}

}  // namespace crema::config
