// The list of settings: name, the member that it fills, bounds, meaning. The member's initializer is the default.
// What is written here is what `crema config explain` prints and docs/settings.md refers to.
// Names are the operator's files: FROZEN once released.
#include "config/settings.hpp"

#include <algorithm>
#include <map>

#include <crema/text.hpp>
#include "base/calendar/cron_calendar.hpp"
#include "base/text/program_name.hpp"
#include "base/text/text.hpp"
#include "config/text_formats.hpp"

namespace crema::config {

namespace {

constexpr std::int64_t kib = 1024, mib = 1024 * kib, gib = 1024 * mib, tib = 1024 * gib;
constexpr std::int64_t second_ms = 1000, minute_ms = 60 * second_ms, hour_ms = 60 * minute_ms;

declaration http_url() { return text("an http:// or https:// URL", is_http_url); }

void bind_data(const binder& bind, node_settings& s) {
  bind(s.runtime.partitions, "node.partitions", {.min = 1, .max = 1024, .fixed_at_creation = true, .power_of_two = true},
       "Partitions that each context's aggregates are spread over.");
  bind(s.data_directory, "data.directory", text("the path of a directory", is_directory_name),
       "Where the node keeps everything: the journal with all state, and the log files under logs/. A local disk.");
  bind(s.store.state.map_bytes_max, "data.mapBytesMax", integer(4 * mib, 16 * tib, "bytes"),
       "How large the data file may grow. It is address space, not memory or disk, until it is used.");
  bind(s.store.state.map_reserve_bytes, "data.mapReserveBytes", integer(1 * mib, 16 * gib, "bytes"),
       "The part of data.mapBytesMax that is kept for work that has begun. When only this much is left, changes are refused (503) until "
       "data.mapBytesMax is raised. At most a quarter of it.");
  bind(s.store.state.reserve_bytes, "data.reserveBytes", integer(0, tib, "bytes"),
       "Disk space to keep free. Below it, changes are refused (503). A commit that would need this space is not made: the node stops "
       "instead of filling the disk. 0: no reserve.");
  bind(s.store.state.preallocate_bytes, "data.preallocateBytes", integer(0, 16 * gib, "bytes"),
       "Disk space that is reserved for the data file before it is needed, and given back at a stop. 0: none.");
  bind(s.store.log.flush_bytes, "data.flushBytes", integer(64 * kib, 4 * gib, "bytes"),
       "Committed changes are in the log and in memory. When they take this much memory, they are written to the data file. The "
       "replicas on a node share it, down to 4 MiB each.");
  bind(s.store.log.memory_bytes_max, "data.memoryBytesMax", integer(256 * kib, 16 * gib, "bytes"),
       "Limit of this memory. Above two times data.flushBytes, each commit waits a little; at the limit, commits wait for the data file. A "
       "start replays at most about this much.");
  bind(s.store.log.snapshot_bytes_max, "data.snapshotBytesMax", integer(mib, 16 * tib, "bytes"),
       "A long read keeps the state that it began with, in memory and in the file. When this much was written since, the read ends, and "
       "its client gets 503. At least two times data.memoryBytesMax. Backups have no such limit.");
  bind(s.store.log.log.segment_bytes, "data.logSegmentBytes", integer(64 * kib, 1 * gib, "bytes"),
       "Size of one file of the log. Files are made before they are needed, and used again. The replicas on a node share it, down to 4 MiB "
       "each.");
  bind(s.store.log.log.kept_bytes, "data.logKeptBytes", integer(0, 16 * tib, "bytes"),
       with_program_name(
           "How much of the log is kept after the data file has it, for 'crema backup --incremental': as much as is written between two "
           "backups. If the disk is short of space, it goes first. 0: nothing."));
  bind(s.store.filter_bytes, "data.filterBytes", integer(0, 4 * gib, "bytes"),
       "Memory, for each system, of a filter that knows which keys are not in the index, so that new ones need no search. The default is "
       "enough for some 10,000,000 texts. 0: no filter.");
  bind(s.runtime.scrub_bytes_per_s, "data.scrubBytesPerSecond", integer(0, 4 * gib, "bytes"),
       "How fast stored data is read in the background, for each system, to find damage before somebody needs the data. 0: not at all.");
}

void bind_journal(const binder& bind, actors::runtime_settings& s) {
  bind(s.batch_items_max, "journal.batchRecordsMax", integer(1, 1000000), "Most records that one commit contains.");
  bind(s.batch_wait, "journal.batchWaitUs", integer(0, 100000, "µs"),
       "How long a commit waits for more records to gather. 0: it takes what is there.");
  bind(s.linger, "journal.lingerMs", integer(0, 1000, "ms"),
       "How long a record for which no caller waits (of a message, a view, a notification) may wait for a commit that a caller waits for. "
       "0: not at all.");
  bind(s.journal_queue_max, "journal.queueMax", integer(100, 10000000),
       "Records that may wait for a commit. Above it, new requests are refused (503).");
}

void bind_runtime(const binder& bind, actors::runtime_settings& s, http::server_settings& http) {
  bind(s.threads, "runtime.threads", integer(0, 1024), "Threads that run actors. 0: one for each core, within a container's limit.");
  bind(s.idle, "runtime.idleMs", integer(10, 24 * hour_ms, "ms"), "An aggregate that gets no message for this long leaves memory.");
  bind(s.awake_max, "runtime.awakeMax", integer(16, 10000000),
       "Aggregates in memory at the same time, busy or idle. Above one and a half times this number, requests are refused (503).");
  bind(s.kept_awake_max, "runtime.keptAwakeMax", integer(16, 10000000),
       "Above this number of aggregates in memory, idle ones leave it, the longest idle first. Few fit into the processor's cache, which "
       "makes all of them faster.");
  bind(s.cached_max, "runtime.cachedMax", integer(0, 10000000),
       "States of passivated aggregates that a busy context keeps, some 300 bytes each, and as many of their keys. Others are read from "
       "the store. Its partitions get equal shares, rounded down.");
  bind(s.mailbox_max, "runtime.mailboxMax", integer(1, 1000000),
       "Messages that may wait for one aggregate. Above it, requests to it are refused (503).");
  bind(s.in_flight_max, "runtime.inFlightMax", integer(1, 1000000),
       "Requests in flight at the same time. Above it, new ones are refused (503).");
  bind.also(http.in_flight_max, "runtime.inFlightMax");
  bind(s.outbox_max, "runtime.outboxMax", integer(100, 1000000000),
       "Durable messages and notifications that may wait for one context, for example while it is stopped. Above it, requests that would "
       "add to them are refused (503).");
  bind(s.ask_time_limit, "runtime.askTimeLimitMs", integer(1, 10 * minute_ms, "ms"), "How long one context waits for another's reply.");
  bind(http.request_time_limit_ms, "runtime.requestTimeLimitMs", integer(1, 10 * minute_ms, "ms"),
       "How long a request may take with all its steps. Then it is undone and answered with 504.");
  bind(s.poison_attempts, "runtime.poisonAttempts", integer(1, 1000),
       "A message whose handler failed this many times becomes a dead letter. An undo is retried instead, after runtime.undoRetryMinMs.");
  bind(s.undo_retry_min, "runtime.undoRetryMinMs", integer(1, hour_ms, "ms"),
       "First pause before an undo that failed runtime.poisonAttempts times is retried. It doubles with each try, with some randomness. An "
       "undo is retried until it succeeds.");
  bind(s.undo_retry_max, "runtime.undoRetryMaxMs", integer(1, 24 * hour_ms, "ms"), "Longest pause between two tries of an undo.");
  bind(s.restart_intensity, "runtime.restartIntensity", integer(0, 100000),
       "Restarts that a supervisor allows its children within runtime.restartPeriodMs. With one more, it ends itself, and its own "
       "supervisor decides.");
  bind(s.restart_period, "runtime.restartPeriodMs", integer(1, hour_ms, "ms"), "The period of runtime.restartIntensity.");
  bind(s.backoff_min, "runtime.backoffMinMs", integer(0, hour_ms, "ms"),
       "Pause before the first restart. It doubles with each restart, with some randomness.");
  bind(s.backoff_max, "runtime.backoffMaxMs", integer(0, hour_ms, "ms"), "Longest pause before a restart.");
  bind(s.idempotency_ttl, "runtime.idempotencyHours", integer(1, 8760, "hours"),
       "How long the first answer to an Idempotency-Key is kept.");
  bind(s.clock_jump_min, "runtime.clockJumpMs", integer(1000, hour_ms, "ms"),
       "A machine's clock that moves by more than this, against the time that has gone by, has jumped.");
  bind(s.clock_settle, "runtime.clockSettleMs", integer(0, hour_ms, "ms"),
       "How long a jumped clock must stay where it is before the node follows it.");
  bind(s.sort_rows_max, "runtime.sortRowsMax", integer(100, 10000000),
       "Rows that a page may sort or pass over where no index serves, and groups of a sum. Above it, the request is refused.");
  bind(s.build_step_size, "runtime.buildStepSize", integer(1, 100000),
       "Records, rows or index entries in one step of building a view or a finder. Larger steps finish sooner and delay commands more.");
  bind(s.sweep_page_size, "runtime.sweepPageSize", integer(1, 10000),
       "Aggregates that a policy which tells all of them (tell_all) tells at a time, in each shard. It goes on when half have handled it.");
  bind.require_ordered("runtime.backoffMinMs", "runtime.backoffMaxMs");
  bind.require_ordered("runtime.undoRetryMinMs", "runtime.undoRetryMaxMs");
}

void bind_books(const binder& bind, actors::runtime_settings& s) {
  bind(s.books_pending, "books.pendingSeconds", integer(1, 86400, "s"),
       "How long the sides of a book may differ for an order, as something may be under way. Then the book is broken.");
  bind(s.books_open_max, "books.openMax", integer(0, 10000000),
       "Differences of each book that are known by their number. Of those above it, only groups of 1,024 numbers are known, and nothing is "
       "missed.");
}

void bind_notifications(const binder& bind, node_settings& s) {
  const auto is_smtp_url = [](std::string_view url) { return url.empty() || url.starts_with("smtp://") || url.starts_with("smtps://"); };
  const auto is_sender = [](std::string_view address) { return address.empty() || is_email_address(address); };
  bind(s.notify_by, "notify.adapter", choice_of({"log", "webhook", "smtp"}),
       "How people are told: a line in the log, a POST of JSON to notify.webhookUrl, an e-mail by notify.smtp.url, or a call to the "
       "external service of this name. A system without that service writes to the log.");
  bind(s.webhook.url, "notify.webhookUrl", http_url(), "Where the webhook adapter posts to.");
  bind(s.webhook.ca_file, "notify.webhookCaFile", text(),
       "A PEM file of CA certificates. The certificate of an https:// notify.webhookUrl must come from one of them, or from one that the "
       "system trusts.");
  bind(s.webhook.keys, "notify.webhookSecret", secret(),
       "The key that each POST is signed with, as Standard Webhooks has it: whsec_ and Base64. Two, with a comma between, sign each POST "
       "twice, while its receiver changes from one to the other. Empty: nothing is signed.");
  bind(s.webhook.timeout, "notify.webhookTimeoutMs", integer(10, 10 * minute_ms, "ms"), "How long one POST may take.");
  bind(s.smtp.url, "notify.smtp.url", text("an smtp:// or smtps:// URL", is_smtp_url),
       "The mail server: smtps://mail.example.com, or smtp://mail.example.com:587 with STARTTLS. Only on this machine it may do without "
       "TLS.");
  bind(s.smtp.from, "notify.smtp.from", text("an address such as cafe@example.com", is_sender), "The sender's address.");
  bind(s.smtp.user, "notify.smtp.user", text(), "Who signs in at the mail server. Empty: nobody.");
  bind(s.smtp.password, "notify.smtp.password", secret(), "The password of that user.");
  bind(s.smtp.ca_file, "notify.smtp.caFile", text(),
       "A PEM file of CA certificates for the mail server, beside those that the system trusts.");
  bind(s.smtp.timeout, "notify.smtp.timeoutMs", integer(10, 10 * minute_ms, "ms"), "How long one e-mail may take.");
  bind(s.runtime.notify_retry_min, "notify.retryMinMs", integer(1, hour_ms, "ms"),
       "Pause before a receiver that failed is tried again. It doubles with each failure.");
  bind(s.runtime.notify_retry_max, "notify.retryMaxMs", integer(1, 24 * hour_ms, "ms"),
       "Longest pause before the next try, unless the receiver asks for a longer one (Retry-After).");
  bind(s.runtime.notify_tries_max, "notify.triesMax", integer(1, 1000000),
       "A notification that failed this many times becomes a dead letter. One that its receiver refuses for good does so at once.");
  bind(s.runtime.notify_age_max, "notify.ageMaxMs", integer(second_ms, 30 * (24 * hour_ms), "ms"),
       "A notification that is older becomes a dead letter when a try fails.");
  bind(s.runtime.notify_concurrent_max, "notify.maxConcurrent", integer(1, 1000),
       "POSTs on their way at the same time, for each context that notifies. At most half of them go to receivers that failed before.");
  bind.require_ordered("notify.retryMinMs", "notify.retryMaxMs");
}

void bind_traces(const binder& bind, node_settings& s) {
  bind(s.traces.spans_max, "trace.ringSpans", integer(0, 10000000), "Spans of recent requests that are kept for /actuator/traces.");
  bind(s.http.trace_sample_percent, "trace.samplePercent", integer(0, 100, "%"),
       "Share of requests whose spans are kept. A request with a traceparent brings its own decision.");
  bind(s.http.trace_samples_per_s, "trace.samplesPerSecond", integer(0, 10000000),
       "Most requests a second whose spans are kept because of trace.samplePercent. 0: no limit.");
  bind(s.otlp.url, "trace.otlp.url",
       http_url().also_by({{"OTEL_EXPORTER_OTLP_TRACES_ENDPOINT", ""}, {"OTEL_EXPORTER_OTLP_ENDPOINT", "/v1/traces"}}),
       "Where spans are posted to as OTLP/HTTP, say http://127.0.0.1:4318/v1/traces. Empty: nowhere.");
  bind(s.otlp.service_name, "trace.serviceName", text().also_by({{"OTEL_SERVICE_NAME", ""}}),
       "The service.name that exported spans carry. Empty: the one among trace.resourceAttributes, else crema.");
  bind(s.otlp.resource_attributes, "trace.resourceAttributes", list("key=value", is_assignment).also_by({{"OTEL_RESOURCE_ATTRIBUTES", ""}}),
       "More attributes of the node in exported spans. Values are percent-encoded.");
  bind(s.otlp.ca_file, "trace.otlp.caFile", text(),
       "A PEM file of CA certificates. The certificate of an https:// trace.otlp.url must come from one of them, or from one that the "
       "system trusts.");
  bind(s.otlp.batch_spans, "trace.otlp.batchSpans", integer(1, 100000), "Most spans in one POST.");
  bind(s.otlp.interval, "trace.otlp.intervalMs", integer(10, hour_ms, "ms"), "How often spans are posted.");
  bind(s.otlp.queue_spans, "trace.otlp.queueSpans", integer(1, 10000000),
       "Most spans that wait for the collector. Others are dropped and counted.");
  bind(s.otlp.timeout, "trace.otlp.timeoutMs", integer(10, 10 * minute_ms, "ms"), "How long one POST may take.");
  bind(s.otlp.retry_min, "trace.otlp.retryMinMs", integer(1, hour_ms, "ms"),
       "Pause before a failed POST is tried again. It doubles with each try.");
  bind(s.otlp.retry_max, "trace.otlp.retryMaxMs", integer(1, hour_ms, "ms"), "Longest pause before the next try.");
  bind(s.otlp.tries_max, "trace.otlp.triesMax", integer(1, 1000), "A batch that failed this many times is dropped.");
  bind.require_ordered("trace.otlp.retryMinMs", "trace.otlp.retryMaxMs");
  bind(s.traces.slow, "trace.slowMs", integer(0, hour_ms, "ms"),
       "Spans that took this long are always kept, like failed ones. 0: only failed ones.");
}

void bind_log(const binder& bind, telemetry::log_settings& s) {
  using telemetry::level;
  bind.choice(s.threshold, "log.level", {{"info", level::info}, {"debug", level::debug}, {"warn", level::warn}, {"error", level::error}},
              "The least that is logged.");
  using style = telemetry::log_settings::style;
  bind.choice(s.format, "log.format", {{"automatic", style::automatic}, {"text", style::text}, {"json", style::json}},
              "What the console gets. automatic: text on a terminal, JSON lines otherwise. Files are always JSON lines.");
  bind(s.file_bytes_max, "log.fileBytesMax", integer(64 * kib, 4 * gib, "bytes"), "Largest size of a log file. Then a new one begins.");
  bind(s.files_max, "log.filesMax", integer(1, 1000), "Old files that are kept of each log.");
  bind(s.access_log, "log.access", boolean(), "Whether each request is written to the access log.");
}

void bind_faults(const binder& bind, node_settings& s) {
  bind(s.runtime.faults_enabled, "faults.enabled", boolean(),
       with_program_name(
           "Whether faults can be injected (/actuator/faults, crema fault, /makeZombie). For drills only; needs http.managementToken."));
  bind.also(s.http.faults_enabled, "faults.enabled");
}

void bind_http(const binder& bind, http::server_settings& s) {
  bind(s.listen, "http.listen", text("HOST:PORT", is_host_and_port),
       "The address that the front door listens on. Port 0: any free one. Not used where the socket is inherited (LISTEN_FDS).");
  bind(s.certificate_file, "http.certificateFile", text(),
       "PEM file with this node's certificate, and those between it and its authority. Then the door speaks TLS, and sends who comes by "
       "http to https. SIGHUP reads it again.");
  bind(s.key_file, "http.keyFile", text(), "PEM file with the key of http.certificateFile.");
  bind(s.ocsp_file, "http.ocspFile", text(),
       "The authority's OCSP response for that certificate, in DER: clients who ask get it (stapling). SIGHUP reads it again.");
  bind(s.client_authority_file, "http.clientAuthorityFile", text(),
       "PEM file with an authority's certificate. Only clients with a certificate of it are let in. Empty: clients need none.");
  bind(s.hsts_s, "http.hstsSeconds", integer(0, 63072000, "s"),
       "How long browsers remember to come by https only (Strict-Transport-Security). 0: they are not told.");
  bind(s.threads, "http.threads", integer(0, 1024), "Threads that serve connections. 0: one for each core, within a container's limit.");
  bind(s.remote_query_threads, "http.remoteQueryThreads", integer(1, 1024),
       "So many pages, finders and event streams may wait for shards on other nodes at the same time (cluster.replicas). Further ones wait "
       "for their turn.");
  bind(s.connections_max, "http.connectionsMax", integer(1, 1000000),
       "Connections open at the same time. Above it, new ones are closed at once.");
  bind(s.body_bytes_max, "http.bodyBytesMax", integer(kib, 64 * mib, "bytes"), "A longer body is refused (413).");
  bind(s.webhook_body_bytes_max, "http.webhookBodyBytesMax", integer(kib, 64 * mib, "bytes"), "The same for paths below /webhooks.");
  bind(s.prefer_wait_max_s, "http.preferWaitMaxSeconds", integer(0, 3600, "s"),
       "Longest time that a request with 'Prefer: wait' waits for a pending resource. Keep it below the time-outs of proxies. 0: the "
       "preference is ignored.");
  bind(s.header_bytes_max, "http.headerBytesMax", integer(kib, mib, "bytes"), "Longer headers are refused (431).");
  bind(s.uri_bytes_max, "http.uriBytesMax", integer(64, mib, "bytes"), "A longer request target is refused (414).");
  bind(s.json_depth_max, "http.jsonDepthMax", integer(1, 1000), "JSON nested deeper is refused (400).");
  bind(s.request_read_timeout_ms, "http.requestReadTimeoutMs", integer(10, hour_ms, "ms"),
       "How long a request may take to arrive, from its first byte.");
  bind(s.keep_alive_idle_ms, "http.keepAliveIdleMs", integer(10, hour_ms, "ms"),
       "How long a connection may be idle between requests. Make it longer than a proxy or load balancer in front keeps one: else some "
       "requests meet a closed connection, and get 502. While more than three quarters of http.connectionsMax are open: "
       "http.requestReadTimeoutMs at the most.");
  bind(s.write_timeout_ms, "http.writeTimeoutMs", integer(10, hour_ms, "ms"), "How long a client may take to accept an answer.");
  bind(s.drain_delay_ms, "http.drainDelayMs", integer(0, hour_ms, "ms"),
       "On a graceful stop: how long readiness is DOWN while requests are still accepted, so that a load balancer notices. Make it longer "
       "than the time in which its probes fail.");
  bind(s.drain_limit_ms, "http.drainLimitMs", integer(0, hour_ms, "ms"),
       "On a graceful stop: how long requests in flight may take to finish.");
  bind(s.drain_idle_ms, "http.drainIdleMs", integer(0, hour_ms, "ms"), "On a graceful stop: how long an idle connection stays open.");
  bind(s.page_size_default, "http.pageSizeDefault", integer(1, 100000), "Rows of a page if the client names no size.");
  bind(s.page_size_max, "http.pageSizeMax", integer(1, 100000), "Most rows of a page. A larger size counts as this one.");
  bind.require_ordered("http.pageSizeDefault", "http.pageSizeMax");
  bind.require_ordered("http.drainIdleMs", "http.drainLimitMs");
  bind(s.require_idempotency_key, "http.requireIdempotencyKey", boolean(),
       "Whether changes of resources need an Idempotency-Key. Without one they are refused (400). Many clients send a request again by "
       "themselves, and without a key that is a second order.");
  bind(s.compress_bytes_min, "http.compressBytesMin", integer(0, gib, "bytes"),
       "Answers of at least this size are compressed (zstd, gzip) if Accept-Encoding allows it. Event streams never are. 0: none.");
  bind(s.cors_origins, "http.corsOrigins", list("origins (https://shop.example) or *", is_origin),
       "Origins whose web pages may call this node and read its answers (CORS). *: any, without credentials. Empty: none.");
  bind(s.cors_credentials, "http.corsCredentials", boolean(), "Whether those pages may send cookies and client certificates. Not with *.");
  bind(s.cors_max_age_s, "http.corsMaxAgeS", integer(0, 86400, "s"), "How long a browser may remember that an origin is allowed.");
  bind(s.trusted_proxies, "http.trustedProxies", list("addresses or networks (10.0.0.0/8)", is_address_or_network),
       "Peers whose X-Forwarded-* and Forwarded headers count. Empty: nobody's.");
  bind(s.rate_requests_per_s, "http.rateLimitPerSecond", integer(0, 1000000, "requests/s"),
       "Requests a second from one client address. Above it, they are refused (429). 0: no limit.");
  bind(s.rate_burst, "http.rateLimitBurst", integer(1, 1000000), "Requests that a client may send at once before its rate counts.");
  bind(s.event_streams_max, "http.eventStreamsMax", integer(0, 100000), "Event streams (SSE, NDJSON with follow) open at the same time.");
  bind(s.open_per_client_max, "http.openPerClientMax", integer(0, 1000000),
       "Requests under way and event streams that one client may have open at the same time. A client is a person, or an address where "
       "no token is asked for. Above it, they are refused (429). 0: no limit.");
  bind(s.event_heartbeat_ms, "http.sseHeartbeatMs", integer(100, 10 * minute_ms, "ms"),
       "How often a silent event stream gets a sign of life: a comment in SSE, an empty line in NDJSON.");
  bind(s.tokens.keys_file, "security.keysFile", text(),
       "JSON Web Key Set with the public keys of the issuer of tokens. Then nobody gets in without one. SIGHUP reads it again. Empty: any "
       "client that "
       "reaches the port may do everything but manage.");
  bind(s.tokens.keys_url, "security.keysUrl", http_url(),
       "Where such a set is fetched from, instead: the issuer's jwks_uri. The last one is kept while it does not answer.");
  bind(s.tokens.keys_every, "security.keysEverySeconds", integer(1, 86400, "s"), "How often it is fetched.");
  bind(s.tokens.issuer, "security.issuer", text(), "Whose tokens count: their iss.");
  bind(s.tokens.audience, "security.audience", text(), "For whom they have to be: their aud.");
  bind(s.tokens.roles_claim, "security.rolesClaim", text(), "Where in a token the roles stand, such as realm_access.roles.");
  bind(s.tokens.leeway_s, "security.leewaySeconds", integer(0, 3600, "s"), "By how much the clocks of issuer and node may differ.");
  bind(s.sign_in.client_id, "security.clientId", text(),
       "As whom security.issuer knows this node, an OpenID provider: then people can sign in there by a browser. It has to send them back "
       "to /session/callback.");
  bind(s.sign_in.client_secret, "security.clientSecret", secret(), "The secret that goes with it. Empty: the issuer asks for none.");
  bind(s.sign_in.scopes, "security.scopes", text(), "What it is asked for, with spaces between: openid profile.");
  bind(s.machines_file, "security.machinesFile", text(),
       with_program_name("Who may come with an API key or a client certificate: a list that crema key writes. SIGHUP reads it again."));
  bind(s.permissions_file, "security.permissionsFile", text(),
       "What roles may do, in place of what the system declares: the collections of /actuator/permissions, as JSON.");
  bind(s.role_limits, "security.rateLimits", list("roles with a number above 0 (customer=5)", is_rate_of_role),
       "Requests a second that each person of a role may send: customer=5, barista=100. Of several roles, the highest counts. Who has none "
       "of them has no limit. http.rateLimitBurst holds here, too.");
  bind(s.guest_requests_per_s, "security.guestRatePerSecond", integer(0, 1000000),
       "Requests a second from all guests at one address. Ten times as many may come at once. Above it: 429. 0: no limit.");
  bind(s.guest_open_max, "security.guestOpenMax", integer(0, 1000000),
       "Requests under way and event streams of all guests at one address. Above it: 429. 0: no limit.");
  bind(s.devices, "security.devices", boolean(),
       "Whether browsers sign in by one-time links. Then only guests get in without signing in. While no manager has a device, each start "
       "prints a link for one.");
  bind(s.owner_link, "security.ownerLink", boolean(),
       "Whether the start prints a link for a manager in any case. For an owner who has lost every device; remove it afterwards.");
  bind(s.insecure, "security.insecure", boolean(),
       "Whether a node may listen on a public address without tokens or TLS. Only where something in front of it takes care of both.");
  bind(s.management_token, "http.managementToken", secret(),
       "The bearer token for management: contexts, dead letters, backup and faults under /actuator. Without one, only programs on this "
       "machine may use them, and no web page of another origin.");
}

void bind_feed(const binder& bind, feed::feed_settings& s) {
  bind(s.linger_ms, "feed.lingerMs", integer(0, 1000, "ms"),
       "Waiting readers of topics get new events no more often than this, so that they get larger batches under load.");
  bind(s.busy_linger_ms, "feed.busyLingerMs", integer(0, 1000, "ms"),
       "Replaces a shorter feed.lingerMs while the node uses over half of the machine's cores, so that orders come first.");
  bind(s.wait_ms_max, "feed.waitMsMax", integer(100, minute_ms, "ms"), "How long a reader of a topic may wait for events in one request.");
  bind(s.batch_bytes_max, "feed.batchBytesMax", integer(kib, 4 * mib, "bytes"),
       "An answer to a reader of topics ends with the event that reaches this size.");
  bind(s.acknowledge_ms, "feed.acknowledgeMs", integer(100, 24 * hour_ms, "ms"),
       "A batch of GET /events?group= that is not acknowledged within this time is given out again.");
  bind(s.groups_max, "feed.groupsMax", integer(1, 100000), "Consumer groups. Above it, a new one is refused (409, POLICY_VIOLATION).");
  bind(s.aliases, "kafka.aliases", list("NAME=TOPIC", is_assignment),
       "More names for topics: orders=shop.order. With /1, /2, /4 or /16 behind it, the alias has so many partitions in each shard "
       "instead of 8.");
  bind(s.members_max, "kafka.membersMax", integer(1, 1000), "Members of one group. Above it: GROUP_MAX_SIZE_REACHED.");
  bind(s.member_bytes_max, "kafka.memberBytesMax", integer(kib, mib, "bytes"),
       "A member's names and subscriptions together, and also its assignment. Above it: POLICY_VIOLATION.");
  bind(s.groups_bytes_max, "kafka.groupsBytesMax", integer(kib, 1024 * mib, "bytes"),
       "Memory for the members, assignments and committed texts of all groups. Above it: POLICY_VIOLATION.");
  bind(s.assignors_max, "kafka.assignorsMax", integer(1, 100),
       "Assignors that a member offers; usual are up to three. Above it: POLICY_VIOLATION.");
  bind(s.commit_metadata_bytes_max, "kafka.offsetMetadataBytesMax", integer(0, 16 * kib, "bytes"),
       "The text that a client commits with an offset. Above it: OFFSET_METADATA_TOO_LARGE.");
  bind(s.join_delay_ms, "kafka.joinDelayMs", integer(0, minute_ms, "ms"),
       "How long the first member of a group waits for others before it gets partitions.");
  bind(s.session_ms_min, "kafka.sessionMsMin", integer(100, 24 * hour_ms, "ms"),
       "The shortest session.timeout.ms that a member may ask for.");
  bind(s.session_ms_max, "kafka.sessionMsMax", integer(100, 24 * hour_ms, "ms"),
       "The longest session.timeout.ms that a member may ask for, and the longest that a rebalance waits for one.");
  bind.require_ordered("kafka.sessionMsMin", "kafka.sessionMsMax");
}

void bind_kafka(const binder& bind, kafka::listener_settings& s) {
  const auto is_address = [](std::string_view given) { return given.empty() || is_host_and_port(given); };
  bind(s.listen, "kafka.listen", text("HOST:PORT", is_address),
       "Where Kafka's clients read the events: 127.0.0.1:9092. TLS, tokens and API keys are those of HTTP. Empty: nowhere.");
  bind(s.advertise, "kafka.advertise", text("HOST:PORT", is_address),
       "What clients are told instead, where they reach this node by another address. Empty: kafka.listen.");
  bind.choice(s.compressed_by, "kafka.compression",
              {{"none", kafka::compression::none}, {"gzip", kafka::compression::gzip}, {"zstd", kafka::compression::zstd}},
              "How events are compressed for Kafka's clients. All of them read gzip; some need a library for zstd.");
  bind(s.connections_max, "kafka.connectionsMax", integer(1, 100000),
       "Connections open at the same time. Above it, new ones are closed at once.");
  bind(s.request_bytes_max, "kafka.requestBytesMax", integer(kib, 16 * mib, "bytes"), "A longer request ends its connection.");
  bind(s.request_entries_max, "kafka.requestEntriesMax", integer(16, 100000),
       "A request that lists more topics, partitions, groups and members together ends its connection.");
}

void bind_cluster(const binder& bind, cluster::node_settings& s) {
  bind(s.node, "cluster.node", text("letters, digits and dashes", is_plain_name),
       "This node's name among those that serve the same system together: n1. Empty: it stands alone.");
  bind(s.name, "cluster.name", text("letters, digits and dashes", is_plain_name), "The cluster's name. A node of another one is refused.");
  bind(s.shards, "cluster.shards", integer(1, 64),
       with_program_name("In how many shards the data are, each with a leader of its own, so that several nodes carry out changes. The "
                         "same for all nodes, "
                         "from the beginning; crema restore --shards changes it."));
  bind(s.replicas, "cluster.replicas", integer(0, 64),
       "So many nodes have a copy of each shard: 3 survive the loss of any one node, 5 of any two. Further nodes then carry more orders. "
       "0: each node has all the data. The same for all nodes.");
  bind(s.join, "cluster.join", list("HOST:PORT", is_host_and_port),
       "Where the cluster's nodes listen (cluster.listen), the same for all of them; this one may be in it. A cluster begins once all of "
       "them are there.");
  bind(s.remove_after, "cluster.removeAfterMs", integer(0, 24 * hour_ms, "ms"),
       "A node that is not in cluster.join, and has not answered for so long, is taken out of the cluster. 0: only people do that. For "
       "nodes that come and go with the load.");
  bind(s.query_time_limit, "cluster.queryTimeLimitMs", integer(1000, minute_ms, "ms"),
       "How long a node waits for each answer about a shard that it has no copy of (cluster.replicas). Then the query gets 503. It should "
       "cover a fail-over and the longest sort.");
  bind(s.links.listen, "cluster.listen", text("HOST:PORT", is_host_and_port), "The address that other nodes reach this one at.");
  bind(s.links.advertise, "cluster.advertise", text(),
       "What other nodes are told instead, where they reach it by another address. Empty: cluster.listen.");
  bind(s.links.tls, "cluster.tls", boolean(),
       "Whether nodes show each other certificates and encrypt what they say. false: any program that reaches cluster.listen is accepted.");
  bind(s.links.certificate_file, "cluster.certificateFile", text(), "This node's certificate, in PEM.");
  bind(s.links.key_file, "cluster.keyFile", text(), "Its key, in PEM.");
  bind(s.links.authority_file, "cluster.authorityFile", text(),
       "The certificate of the authority that signs those of all nodes, and of nobody else.");
  bind(s.links.silence_max, "cluster.silenceMs", integer(100, minute_ms, "ms"),
       "A node that has not answered for so long is taken for gone.");
  bind(s.links.file_bytes_per_s, "cluster.copyBytesPerSecond", integer(mib, 64 * gib, "bytes"),
       "How fast a node that has fallen behind, or is new, gets a copy of the state.");
}

void bind_bulkhead(const binder& bind, const std::string& name, actors::bulkhead_settings& s) {
  const auto at = name + ".bulkhead.";
  bind(s.concurrent_max, at + "maxConcurrent", integer(1, 1000000), "Calls to " + name + " in flight at the same time.");
  bind(s.queued_max, at + "maxQueued", integer(0, 1000000),
       "Calls that may wait for one of those places. Above it, calls are refused at once.");
  bind(s.call_timeout, at + "callTimeoutMs", integer(1, minute_ms, "ms"), "A call without an answer after this time has failed.");
  bind(s.window, at + "windowMs", integer(100, hour_ms, "ms"), "The failure rate and the slow rate count the calls of this period.");
  bind(s.window_calls_min, at + "windowCallsMin", integer(1, 1000000), "With fewer calls in the window, the rates do not count.");
  bind(s.failure_rate_percent, at + "failureRatePercent", integer(1, 100, "%"), "The circuit opens if this share of the calls failed.");
  bind(s.slow_call, at + "slowCallMs", integer(1, hour_ms, "ms"), "A call that takes longer counts as slow.");
  bind(s.slow_rate_percent, at + "slowRatePercent", integer(1, 100, "%"), "The circuit opens if this share of the calls was slow.");
  bind(s.consecutive_errors, at + "consecutiveErrors", integer(0, 1000000),
       "The circuit opens after this many failures in a row, whatever the rate. 0: off.");
  bind(s.open_time, at + "openMs", integer(1, hour_ms, "ms"),
       "How long an open circuit refuses every call. Then it lets some through as a test.");
  bind(s.half_open_probes, at + "halfOpenProbes", integer(1, 10000),
       "How many calls it lets through. If they succeed, the circuit closes.");
}

void bind_slowness(const binder& bind, const std::string& context, actors::context_settings& s) {
  const auto at = context + ".slow.";
  bind(s.slow_min, at + "minMs", integer(0, 10 * minute_ms, "ms"), "For drills: each command to " + context + " takes at least so long.");
  bind(s.slow_max, at + "maxMs", integer(0, 10 * minute_ms, "ms"), "And at the most so long, at random in between. 0: not slowed.");
  bind.require_ordered(at + "minMs", at + "maxMs");
}

void bind_endpoint(const binder& bind, const service_declaration& service, outbound::endpoint_settings& s) {
  const auto at = s.section + ".";
  const auto is_base_url = [](std::string_view url) { return is_http_url(url) && url.find_first_of("@?#") == std::string_view::npos; };
  bind(s.url, at + "url", text("an http:// or https:// URL without user, query and fragment", is_base_url),
       "Where the external service " + s.section + " is. The path of each call is added to it.");
  for (const auto& secret : service.secrets)
    bind(s.secret_files[secret.name], at + secret.name + "File", text(),
         secret.meaning + " This is the path of a file that contains it. SIGHUP reads it again.");
  bind(s.allows_plain_http, at + "allowPlainHttp", boolean(),
       "Whether " + at + "url may be an http:// URL of another machine. Secrets are then sent unencrypted.");
  bind(s.ca_file, at + "caFile", text(), "A PEM file of CA certificates for " + at + "url, beside those that the system trusts.");
  bind(s.response_bytes_max, at + "responseBytesMax", integer(kib, gib, "bytes"), "A response with a longer body counts as no response.");
}

void bind_calls(const binder& bind, const std::string& name, actors::service_settings& s) {
  const auto at = name + ".";
  bind(s.rate_per_second, at + "ratePerSecond", integer(0, 10000000, "requests/s"),
       "Most requests a second that the whole cluster sends to " + name + ". 0: no limit.");
  bind(s.retry_min, at + "retryMinMs", integer(1, hour_ms, "ms"),
       "Pause before a call is tried again. It doubles with each try, with some randomness.");
  bind(s.retry_max, at + "retryMaxMs", integer(1, 24 * hour_ms, "ms"),
       "Longest pause before the next try, unless the service asks for a longer one (Retry-After).");
  bind(s.repeatable_for_max, at + "repeatableForMaxMs", integer(0, 30 * (24 * hour_ms), "ms"),
       "Shortens the time for which a request may be sent again; after it, the call is looked up. 0: as the system declares.");
  bind(s.unknown_after, at + "unknownAfterMs", integer(1, 30 * (24 * hour_ms), "ms"),
       "A call that is still not settled this long after it could last be sent ends as unknown.");
  bind(s.lookup_requests_max, at + "lookupRequestsMax", integer(1, 100000), "Most requests of one lookup, such as pages of a list.");
  bind.require_ordered(at + "retryMinMs", at + "retryMaxMs");
}

void bind_service(const binder& bind, const context_declaration& c, const std::string& scope, node_settings& n) {
  const auto section = scope + c.name;
  const actors::context_settings defaults{actors::service_bulkhead, {.rate_per_second = c.service->rate_per_second}};
  auto& own = n.runtime.contexts.try_emplace(c.name, defaults).first->second;
  bind_endpoint(bind, *c.service, n.endpoints.try_emplace(c.name, outbound::endpoint_settings{section, c.service->url}).first->second);
  bind_calls(bind, section, own.service);
  bind_bulkhead(bind, section, own.bulkhead);
}

bool takes_notifications(const context_declaration& c) { return c.service && c.service->call_of(type_of<notification>()) != nullptr; }

// What operators call a setting that the system declares: "autoShip" is "breakfast.autoShip"; "alarm.prefix" has its section already.
std::string name_of(const system_declaration& system, const setting_declaration& s, const std::string& scope) {
  return (s.name.find('.') != std::string::npos ? scope : system.name + ".") + s.name;
}

void bind_own(const binder& bind, const std::string& name, const setting_declaration& declared, setting_value& value) {
  if (auto* b = std::get_if<bool>(&value)) return bind(*b, name, boolean(), declared.meaning);
  if (auto* n = std::get_if<std::int64_t>(&value)) return bind(*n, name, integer(declared.min, declared.max), declared.meaning);
  if (!declared.choices.empty()) return bind(std::get<std::string>(value), name, choice_of(declared.choices), declared.meaning);
  auto d = text();
  d.min = declared.min;
  if (declared.max > 0) d.max = declared.max;
  bind(std::get<std::string>(value), name, std::move(d), declared.meaning);
}

// Nothing: it is no setting of a schedule.
std::optional<declaration> schedule_form(const system_declaration& system, const std::string& setting) {
  for (const auto& s : system.schedules) {
    if (setting == s.cron_setting())
      return text("a cron expression such as \"30 4 * * *\" (minute, hour, day, month, weekday), or empty",
                  [](std::string_view t) { return t.empty() || is_cron_expression(t); });
    if (setting == s.time_zone_setting())
      return text("a name of the IANA time zone database such as Asia/Seoul, or empty",
                  [](std::string_view t) { return t.empty() || is_time_zone(t); });
  }
  return std::nullopt;
}

void bind_postgresql(const binder& bind, outbound::postgresql_settings& s) {
  bind(s.url, "postgresql.url", text("a postgresql:// URL", is_postgresql_url),
       "A database that gets a copy of all views and events, for people who live in SQL: "
       "postgresql://crema@db.example:5432/shop?sslmode=verify-full. Empty: none.");
  bind(s.password, "postgresql.password", secret(), "The password for it.");
  bind(s.remembered_max, "postgresql.rememberedRowsMax", integer(1, 1'000'000'000),
       "Rows of each view that the copier keeps in memory, so that it need not read them to change them.");
}

void bind_shop(const binder& bind, node_settings& n) {
  bind(n.time_zone, "shop.timeZone",
       text("a name of the IANA time zone database, such as Asia/Seoul (Debian's package tzdata has it)", is_time_zone),
       "Where the shop is, say Asia/Seoul: a day or month begins when it does there. What was counted already stays in its month. The same "
       "for all nodes of a cluster.");
  bind.also(n.http.time_zone, "shop.timeZone");
  bind(n.http.currency, "shop.currency", text("a current currency code of ISO 4217, such as KRW", is_currency),
       "In which the pages show money, say KRW. Empty: as plain numbers. Once named, it stays with the data.");
  bind.also(n.runtime.currency, "shop.currency");
  bind(n.country, "shop.country", text("a country code of ISO 3166, such as KR", is_country),
       "The country of phone numbers that come without a country code. Set it before the first order, and the same for all nodes of a "
       "cluster. Empty: any text is taken as it is sent.");
}

// The first thing that is wrong with several settings together.
std::optional<std::string> contradiction_in(const values& v) {
  const auto has = [&](std::string_view name) { return !v.get_text(name).empty(); };
  if (v.get_text("notify.adapter") == "webhook" && !has("notify.webhookUrl"))
    return "notify.adapter is webhook, but notify.webhookUrl is not set";
  for (const std::string needed : {"notify.smtp.url", "notify.smtp.from"})
    if (v.get_text("notify.adapter") == "smtp" && !has(needed)) return "notify.adapter is smtp, but " + needed + " is not set";
  if (has("notify.smtp.url") && !has("notify.smtp.from")) return "notify.smtp.url is set, but notify.smtp.from is not";

  const auto& origins = v.get_list("http.corsOrigins");
  if (v.get_bool("http.corsCredentials") && std::find(origins.begin(), origins.end(), "*") != origins.end())
    return "http.corsCredentials is true, and http.corsOrigins has *: name the origins, so that not every page acts for its visitors";
  for (const std::string other : {"http.keyFile", "http.clientAuthorityFile", "http.ocspFile"})
    if (has(other) && !has("http.certificateFile"))
      return other + " is set, but http.certificateFile is not: TLS needs both a certificate and its key";

  const bool has_keys = has("security.keysFile") || has("security.keysUrl");
  if (has("security.keysFile") && has("security.keysUrl"))
    return "security.keysFile and security.keysUrl are both set; the keys come from one of them";
  if (has("security.clientId") && !is_http_url(v.get_text("security.issuer")))
    return "security.clientId is set, but security.issuer is no URL: people sign in there, so give the issuer's https:// URL";
  if (has("security.clientId") && !has_keys)
    return "security.clientId is set, but neither security.keysUrl nor security.keysFile: the issuer's tokens cannot be checked";
  if (v.get_bool("security.ownerLink") && !v.get_bool("security.devices"))
    return "security.ownerLink is true, but security.devices is not: set both";
  const bool authenticates = has_keys || has("security.machinesFile") || v.get_bool("security.devices");
  for (const std::string setting : {"http.listen", "kafka.listen"}) {
    const auto& listen = v.get_text(setting);
    if (listen.empty() || is_loopback(listen) || v.get_bool("security.insecure")) continue;
    if (authenticates && has("http.certificateFile")) continue;
    return setting + " is " + listen + ", which others reach, and " + (authenticates ? "http.certificateFile" : "security.keysFile") +
           " is not set: give both (docs/access.md), or say security.insecure=true where something in front takes care of that";
  }

  const std::string advertised = has("kafka.advertise") ? "kafka.advertise" : "kafka.listen";
  if (const auto& told = v.get_text(advertised); told.starts_with("0.0.0.0:") || told.starts_with("[::]:"))
    return advertised + " is " + told +
           ", to which no client can connect: set kafka.advertise to the HOST:PORT by which they reach this node";
  if (has_password(v.get_text("postgresql.url")))
    return "postgresql.url has a password, and is shown to people: write the password into a file, and name that by "
           "postgresql.passwordFile";
  if (!v.get_list("cluster.join").empty() && !has("cluster.node"))
    return "cluster.join is set, but cluster.node is not: a node of a cluster needs a name, so give it one with --node";
  if (v.get_int("cluster.replicas") != 0 && v.get_int("cluster.shards") <= 1)
    return "cluster.replicas is set, but the data are in one shard, so further nodes would have nothing to do: set cluster.shards, too";
  // A CA file means that TLS is wanted: it must not stay unseen that all goes out in the clear.
  const std::pair<std::string, std::string> ca_files[] = {{"notify.webhookCaFile", "notify.webhookUrl"},
                                                          {"trace.otlp.caFile", "trace.otlp.url"}};
  for (const auto& [ca_file, url] : ca_files)
    if (has(ca_file) && !v.get_text(url).starts_with("https://"))
      return ca_file + " is set, but " + url + " is not an https:// URL; change that, or leave the file out";
  if (v.get_bool("faults.enabled") && !has("http.managementToken"))
    return "faults.enabled is true, but http.managementToken is not set: give a token, so that not everybody can break this node";
  return std::nullopt;
}

}  // namespace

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

void bind_system(const binder& bind, const system_declaration& system, const std::string& scope, node_settings& n) {
  auto& s = n.runtime;
  std::map<std::string, const actors::bulkhead_settings*> bulkheads;
  for (const auto& c : system.contexts) {
    if (c.service) {
      bind_service(bind, c, scope, n);
      continue;
    }
    auto& own = s.contexts[c.name];
    if (c.state != nullptr) {  // else it only carries views: it gets no calls
      const auto [shared, is_first] = bulkheads.emplace(c.bulkhead, &own.bulkhead);
      if (is_first)
        bind_bulkhead(bind, scope + c.bulkhead, own.bulkhead);
      else
        own.bulkhead = *shared->second;
    }
    bind_slowness(bind, scope + c.name, own);
  }
  if (n.http.devices) s.system.emplace("security.devices", true);  // for used_when of their context
  for (const auto& declared : system.settings) {
    auto& value = s.system.emplace(declared.name, declared.default_value).first->second;
    if (auto form = schedule_form(system, declared.name))
      bind(std::get<std::string>(value), name_of(system, declared, scope), std::move(*form), declared.meaning);
    else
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
  bind_system(binder(v), system, scope, n);
  if (const auto* const named = system.find_context(n.notify_by); named != nullptr && takes_notifications(*named)) {
    n.runtime.notification_service = named->name;
    n.runtime.system["notify.adapter"] = named->name;
  }
  for (const auto& c : system.contexts) {
    if (!c.service || !c.service->check_settings || !c.is_used(n.runtime.system)) continue;
    if (const auto wrong = c.service->check_settings(n.runtime.system); !wrong.empty()) throw config_error(scope + wrong);
  }
  return n;
}

registry runtime_settings() {
  registry r;
  node_settings by_default;
  bind_settings(binder(r), by_default);
  r.require(contradiction_in);
  return r;
}

void add_system(registry& to, const system_declaration& system, const std::string& scope) {
  node_settings by_default;
  bind_system(binder(to), system, scope, by_default);
  for (const auto& c : system.contexts)
    if (takes_notifications(c)) to.add_choice("notify.adapter", c.name);
}

}  // namespace crema::config
