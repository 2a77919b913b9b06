/* Usher's main limits, with the reasons for their values. */
#ifndef USHER_BASE_LIMITS_H
#define USHER_BASE_LIMITS_H

/* The longest ID. IDs must be short, because they appear in commands, logs and URLs. 128 bytes are
 * enough for any form of UUID. */
#define ID_BYTES_MAX            128
/* The longest seat label. Labels are printed on tickets, so they are short. */
#define SEAT_LABEL_BYTES_MAX    64
/* The largest JSON text for event attributes or order metadata, which are meant for short notes,
 * not documents. */
#define JSON_TEXT_BYTES_MAX     (64 * 1024)
/* The nesting of the JSON that a request may have and a policy may store. */
#define JSON_DEPTH_MAX          64
/* The nesting of any other JSON. A response or a message wraps such a value in further levels. */
#define JSON_READ_DEPTH_MAX     128
/* The limits for a JSON text that a script encodes in one call: its size, and its number of values.
 * Encoding a text of this size blocks the event loop for about 300 ms. */
#define JSON_BYTES_MAX          (32 << 20)
#define JSON_VALUES_MAX         2000000
/* The largest value that a policy can store under one key. */
#define KV_VALUE_BYTES_MAX      (64 * 1024)
/* The maximum number of seats in one order, and thus the largest group that can book at once. */
#define ORDER_SEATS_MAX         1000
/* The maximum number of charges, such as fees, on one order. An event typically has two or three
 * charges. An order for 50 events can have eight charges for each, and some named lines. */
#define ORDER_CHARGES_MAX       416
/* The maximum number of charges on one ticket. */
#define TICKET_CHARGES_MAX      32
#define CHARGE_TEXT_BYTES_MAX   60
#define CHARGE_SOURCE_BYTES_MAX 48
/* The maximum number of seats in a chart: ten times the largest stadium. */
#define CHART_SEATS_MAX         1000000
/* The maximum number of categories in a chart. A seat's category must fit into 16 bits together
 * with its flags. A real venue has at most a few dozen categories. */
#define CHART_CATEGORIES_MAX    1000
/* The maximum number of standing areas in a chart. The chart's lookup index requires the total
 * number of seats and areas to stay below 2^20. */
#define CHART_AREAS_MAX         10000
/* The largest capacity of a standing area, which is enough for any city square. */
#define CHART_AREA_CAPACITY_MAX 10000000
/* The largest request. It must hold the chart of a large stadium as JSON. */
#define REQUEST_BYTES_MAX       (16 * 1024 * 1024)
#define REQUEST_ARGS_MAX        4096
/* The largest log entry, which holds a whole batch of requests. A request that would exceed this
 * size on its own fails with TOOBIG. */
#define ENTRY_BYTES_MAX         (32 * 1024 * 1024)
/* The leader groups requests into batches, each of which becomes one log entry. A batch stops
 * growing at this size, so that writing the entry takes about 1 ms. */
#define BATCH_BYTES_SOFT        (256 * 1024)
/* The most that Lua may write in one transaction. It fits into an entry that is not yet full, and
 * leaves room for the leader's own small changes. */
#define TRANSACTION_BYTES_MAX   (ENTRY_BYTES_MAX - 2 * BATCH_BYTES_SOFT)
#define BATCH_REQUESTS_MAX      1024
/* The maximum number of log entries that the leader has created but not yet committed. This allows
 * one entry to be written to disk while another is sent to the followers, and leaves one spare. */
#define PIPELINE_ENTRIES_MAX    3
/* The limit on the size of the log entries that the leader has not written to its own disk yet. The
 * leader's disk can fall behind, because an entry commits as soon as a majority has stored it, and
 * that majority need not include the leader. The limit equals about two seconds of the heaviest
 * load. A disk that is further behind has stalled, and waiting for it would only use more
 * memory. */
#define UNSTORED_BYTES_MAX      (64 * 1024 * 1024)
/* The maximum number of requests that may wait for evaluation on one node. Further ones fail with
 * BUSY. */
#define QUEUE_REQUESTS_MAX      65536
/* The maximum number of read requests that may wait for this node to reach a given log index. This
 * is enough for one read on every connection of a lagging follower. The limit is well below
 * QUEUE_REQUESTS_MAX, so that these reads cannot fill the request queue. */
#define INDEX_WAITS_MAX         16384
/* The time limit for evaluating one batch of requests, so that slow policy rules cannot delay Raft
 * heartbeats. */
#define BATCH_TIME_NS           (5ull * 1000 * 1000)
/* The time limit for evaluating reads in one event loop iteration, so that they cannot delay
 * heartbeats. */
#define READS_TIME_NS           (5ull * 1000 * 1000)
/* In one log entry, the leader releases at most this many expired holds, and deletes at most this
 * many ended orders. */
#define BATCH_EXPIRE_MAX        256
/* The default deadline of a request. It matches the timeout of the console and of most clients. */
#define REQUEST_DEADLINE_MS     30000
/* Waiting requests that cannot be in any node's log fail once the cluster has had no leader for
 * this long. The wait is long enough for an election, which takes at most two election timeouts. */
#define LEADERLESS_MS           1500
/* How long a follower waits for the response to a forwarded request before it resends the request
 * to the same leader. The wait doubles with each of the first four resends. */
#define RESEND_MS               2000
/* A follower collects the requests that it forwards to the leader, and sends them together in one
 * frame. Once the frame reaches this size, it is sent without waiting for more requests. */
#define FORWARD_BYTES_SOFT      (1024 * 1024)
/* The maximum number of callback sets that can be registered with service_listen(). There is one
 * each for the node itself, metrics, script hooks, webhooks and notifications to systemd. */
#define SERVICE_LISTENERS_MAX   5
/* Ended orders are kept for this long, so that the commands `order` and `explain` can still show
 * them. */
#define ENDED_KEEP_MS           (30ull * 24 * 60 * 60 * 1000)
/* How many request results are stored, and for how long. A request that is repeated within a day
 * gets the stored result and is not executed again. */
#define RESULTS_MAX             1000000
#define RESULTS_KEEP_MS         (24ull * 60 * 60 * 1000)
/* The maximum number of items in one list response. A longer list ends with a marker for the next
 * page. */
#define LIST_MAX                1000
/* The largest frame between nodes. Larger data, such as a snapshot, is sent in chunks. */
#define FRAME_BYTES_MAX         (40 * 1024 * 1024)
#define SNAPSHOT_CHUNK_BYTES    (256 * 1024)
/* The number of policy versions that are kept for rollback. */
#define POLICIES_KEPT           16
/* The size limit of a policy with all its files. Every node compiles the policy on its event loop,
 * so compiling must take only milliseconds. */
#define POLICY_BUNDLE_BYTES_MAX (1024 * 1024)
#define POLICY_FILES_MAX        256
/* The maximum amount of memory that a loaded policy may keep. The rest of POLICY_MEMORY_BYTES is
 * for requests. */
#define POLICY_LOADED_BYTES_MAX (64u * 1024 * 1024)
/* The limits for plugins. All plugins share the policy's Lua VM and its table of commands. Plugin
 * names are short, because they must fit into a node's status report.
 * lua/features/plugins/loader.lua and lua/features/plugins/commands/plugins.lua contain copies of
 * these limits. */
#define PLUGINS_MAX             32
#define PLUGIN_COMMANDS_MAX     32
#define PLUGIN_NAME_BYTES_MAX   32
#define PLUGIN_LOADED_BYTES_MAX (16u * 1024 * 1024)
/* The maximum total size of a plugin's stored keys and values, so that a runaway plugin cannot
 * exhaust the nodes' memory. Each entry counts as its size plus PLUGIN_ENTRY_BYTES. This allows a
 * million entries of 200 bytes. */
#define PLUGIN_DATA_BYTES_MAX   (256 * 1024 * 1024)
#define PLUGIN_ENTRY_BYTES      64
/* The leader records rejected requests in two files, so that an operator can replay them against a
 * new policy before deploying it. These constants limit the size of each file and of the data that
 * is waiting to be written. */
#define REFUSALS_FILE_BYTES     (4u * 1024 * 1024)
#define REFUSALS_PENDING_BYTES  (1024 * 1024)
/* The maximum number of members of a cluster. In practice, a cluster has only 3 to 7 voting
 * members. */
#define CLUSTER_MEMBERS_MAX     64
/* The maximum number of entries accepted in one AppendEntries message. libraft itself sends at
 * most 32. */
#define MESSAGE_ENTRIES_MAX     1024
/* The longest "host:port" address. A DNS name has at most 253 bytes. */
#define ADDRESS_BYTES_MAX       255
/* The timeout of one TCP connection attempt. It is short so that a dead address does not delay
 * trying the next one. */
#define CONNECT_TIMEOUT_MS      2000
/* The timeout of a name lookup. Resolvers give up on their own after 5 to 10 s. */
#define LOOKUP_TIMEOUT_MS       5000

/* The largest memory block that a script may allocate. The limit is high enough for a buffer that
 * holds the largest request. It is low enough that copying or comparing any string takes only a few
 * milliseconds. */
#define SANDBOX_BLOCK_BYTES_MAX        (64u * 1024 * 1024)
/* The CPU time limit of one script run, in case the instruction budget does not stop it. */
#define SANDBOX_CPU_MS_MAX             5000
/* The maximum number of values that functions such as table.unpack and string.byte may return at
 * once. */
#define SANDBOX_UNPACK_MAX             10000
/* The CPU time limit of a client's transaction. All other requests wait while a transaction runs.
 * The limit is half the default election timeout, so that a long transaction does not cause an
 * election. Operators' commands, such as adding a chart of a million seats, have the higher limit
 * SANDBOX_CPU_MS_MAX. */
#define POLICY_CPU_MS_MAX              250
/* The deepest nesting of Lua calls. Each level slows the garbage collector and the hook that
 * enforces the instruction budget. Reaching Lua's own limit of about 200,000 levels would take a
 * quarter of a second. */
#define SANDBOX_CALLS_MAX              10000
/* The default instruction budget and memory limit of the policy VM. A booking takes about 300
 * instructions. */
#define POLICY_INSTRUCTIONS            10000000ull
#define POLICY_MEMORY_BYTES            (256u * 1024 * 1024)
/* The policy's instruction budget grows by this much per byte of the request, because a request may
 * contain a whole chart. */
#define POLICY_INSTRUCTIONS_PER_BYTE   50
/* The CPU time limit of a computation on a worker thread, which has to end well within
 * REQUEST_DEADLINE_MS. */
#define COMPUTATION_CPU_MS_MAX         20000
/* Each change to the state (an effect) is charged as this many instructions against the policy's
 * budget, which limits the number of changes in a transaction. The limit is needed because the undo
 * record and log data of a change do not count toward the sandbox's memory limit. A transaction
 * with 100,000 changes already blocks the node for half a second. */
#define POLICY_INSTRUCTIONS_PER_EFFECT 100
/* The maximum number of candidate seat groups that the search for the best seats (tx:best) passes
 * to the policy's rules and score function. */
#define BEST_CANDIDATES_MAX            1000
/* tx:attempt(f) stops the function f once this percentage of the instruction budget has been used.
 * The rest of the budget is left for the caller. */
#define POLICY_ATTEMPT_PERCENT         75
/* The changes that a policy hook makes can trigger further hooks. Nesting deeper than this is
 * treated as an infinite loop. */
#define POLICY_HOOK_DEPTH_MAX          8
/* A rule that calls tx:best or tx:judge causes the rules to be evaluated again. Nesting deeper than
 * this is treated as an infinite loop. */
#define POLICY_JUDGE_DEPTH_MAX         8
/* The maximum number of bytes queued on one peer link. Further frames are dropped, and their
 * senders retry. */
#define LINK_QUEUE_BYTES_MAX           (64 * 1024 * 1024)
/* The maximum number of peer connections that may be in the handshake at once. A new one evicts the
 * oldest. */
#define HANDSHAKES_MAX                 64
/* The timeout of the handshake between two nodes, which takes two round trips. */
#define HANDSHAKE_MS                   5000
/* Both ends of a peer link send a keepalive every LINK_KEEP_MS, and close the link after
 * LINK_SILENT_MS of silence. TCP alone would need about 15 minutes to notice a peer that has lost
 * power. */
#define LINK_KEEP_MS                   1000
#define LINK_SILENT_MS                 10000
/* The time limits for receiving one frame from another node. The frame must be complete within
 * LINK_FRAME_MS (enough for 40 MB at 1.3 MB/s). After the first LINK_PACE_MS, its bytes must also
 * arrive at LINK_PACE_BYTES_PER_S or faster. Otherwise a corrupted length field could make the link
 * wait forever, or read the following frames as part of this one. */
#define LINK_FRAME_MS                  30000
#define LINK_PACE_MS                   2000
#define LINK_PACE_BYTES_PER_S          (32 * 1024)
/* The delay before reconnecting to a peer doubles from the minimum to the maximum, with jitter. */
#define LINK_RETRY_MIN_MS              20
#define LINK_RETRY_MAX_MS              1000

/* A node script runs in time slices of about a third of a millisecond. SCRIPTS_MEMORY_BYTES_MAX
 * limits the memory of all scripts of a node together. The limits for a single script are set in
 * the configuration. */
#define SCRIPT_SLICE_INSTRUCTIONS 50000
#define SCRIPT_SLICE_NS           (300ull * 1000)
/* The CPU time of work that cannot pause, such as one pattern match or one __tostring. It is less
 * than a tenth of the default election timeout. */
#define SCRIPT_INDIVISIBLE_MS_MAX 40
/* The maximum size of a node command's response that is built in parts, outside Lua's memory. */
#define SCRIPT_RESPONSE_BYTES_MAX (64 * 1024 * 1024)
#define SCRIPTS_MEMORY_BYTES_MAX  ((size_t)1024 * 1024 * 1024)
/* The time that all scripts together may use in one event loop iteration, which bounds how long
 * they delay a booking. */
#define SCRIPTS_TURN_NS           (2ull * 1000 * 1000)
/* The instruction budget for loading a script: about a tenth of a second. Loading needs little
 * time, because it only defines commands and hooks. */
#define SCRIPT_LOAD_INSTRUCTIONS  20000000ull
/* The budget for one run of a hook or timer: a few seconds of computing. */
#define SCRIPT_HOOK_INSTRUCTIONS  200000000ull
/* The maximum number of events that a handler's queue holds in memory. Further commits wait on the
 * disk. Other events are dropped, and the handler is told how many it missed. */
#define HOOK_QUEUE_MAX            1000
#define HOOK_QUEUE_BYTES_MAX      (8 * 1024 * 1024)
/* The interval of the script engine's timer. The timer checks for new snapshots. Once a second, it
 * also saves the index of the last log entry that the hooks have processed. */
#define SCRIPTS_TICK_MS           200
/* `doctor` warns if a commit has waited this long for its handler, which has time for a few slow
 * calls. */
#define HOOK_LATE_MS              60000
/* The time allowed for `stop` hooks, out of the 5 s that a node has for shutting down. */
#define HOOK_STOP_MS              1500
/* The timeout for a script function that runs a check for `usher doctor`, or that suggests values
 * for tab completion. */
#define SCRIPT_CHECK_MS           5000
/* The limits of the script function append(), which writes to a file: the size of one text, and the
 * number of rotated files that are kept. */
#define APPEND_BYTES_MAX          (1024 * 1024)
#define APPEND_FILES_KEPT         4
/* The maximum number of console sessions on one node. Each has its own Lua state. */
#define SCRIPT_SESSIONS_MAX       500
/* The maximum number of scripts and console statements that may run at once on one node. */
#define SCRIPT_TASKS_MAX          1000

/* A plugin has its own Lua state and its own limits, so that it cannot starve other Lua code. */
#define PLUGIN_MEMORY_BYTES_MAX   (64u * 1024 * 1024)
#define PLUGIN_TASKS_MAX          1024
/* The maximum number of concurrent HTTP requests to a plugin's routes. It is below
 * PLUGIN_TASKS_MAX, so that the plugin's jobs and timers can still start. */
#define PLUGIN_REQUESTS_MAX       512
/* How many more requests a plugin accepts once it has reached PLUGIN_REQUESTS_MAX. This reserve is
 * only for logged-in users, guests who are in the middle of a purchase, and routes that have
 * `priority` set. */
#define PLUGIN_REQUESTS_RESERVE   256
#define PLUGIN_OUTGOING_CALLS_MAX 64
/* The largest response that a plugin's HTTP route can return at once. A larger one must be
 * streamed. */
#define PLUGIN_RESPONSE_BYTES_MAX (8 * 1024 * 1024)
/* The Lua instruction budget of one run of a plugin's code, such as a request, a job or a timer:
 * a few seconds of computing. */
#define PLUGIN_INSTRUCTIONS_MAX   200000000ull
/* A plugin that computes continuously gets 1/PLUGIN_CPU_DIVISOR of the event loop's time. */
#define PLUGIN_CPU_DIVISOR        4
/* After a plugin has been idle, it may use this much CPU time without being paused. */
#define PLUGIN_CPU_BURST_NS       (10ull * 1000 * 1000)
/* How long code that cannot be interrupted, such as a sort callback, may block the event loop. */
#define PLUGIN_BLOCKING_MS_MAX    100

/* ---- Client connections (src/net) ---- */
/* The maximum number of connections per protocol: enough for 10,000 people watching a sale, plus
 * other clients. */
#define CONNECTIONS_MAX           12000
/* The number of file descriptors that clients may not use, so that enough are left for the Raft
 * log, snapshots and connections to other nodes (including HANDSHAKES_MAX handshakes). The reserve
 * is at most a quarter of all descriptors. New connections whose protocol is still unknown may use
 * half of the reserve. */
#define DESCRIPTORS_KEPT          128
/* The maximum number of connections that have not sent a byte yet. A new one evicts the oldest. */
#define SILENT_MAX                1024
/* How long a new connection may wait before sending its first byte. This is enough for connection
 * pools, which open connections shortly before they use them. */
#define SILENT_MS                 30000
/* How long an unauthenticated connection may stay idle if the cluster's configuration defines
 * users. */
#define UNAUTHENTICATED_MS        60000
/* The time allowed for receiving one request, which is enough for 16 MiB at 300 KiB/s. */
#define PARTIAL_MS                60000
/* After its last response, a connection discards input until the client has been silent for this
 * long. Closing earlier would reset the connection, and the client could lose that response. */
#define CLIENT_LINGER_MS          5000
/* A client that reads none of its pending output for this long is disconnected. */
#define STALLED_MS                30000
/* When this many requests or bytes of one connection await responses, the node stops reading from
 * it. */
#define PIPELINE_REQUESTS_MAX     4096
#define PIPELINE_BYTES_MAX        (4 * 1024 * 1024)
/* The upper limit for the `resends` setting. That setting is the time during which an identical
 * request counts as a retry. The limit is short, because two customers can send identical
 * requests by chance. Client libraries need only seconds to reconnect and retry. */
#define RESENDS_MS_MAX            60000
/* The maximum number of requests between MULTI and EXEC. By default, some client libraries wrap a
 * whole import in one such block. */
#define MULTI_REQUESTS_MAX        16384
/* The limits on a client's unread responses. At OUT_BYTES_SOFT, the node pauses the client's
 * requests. At OUT_BYTES_MAX, it disconnects the client. */
#define OUT_BYTES_SOFT            (1024 * 1024)
#define OUT_BYTES_MAX             (64 * 1024 * 1024)
/* The limit on the unread responses of all clients together. When it is exceeded, the client with
 * the most unread bytes is disconnected. */
#define OUT_BYTES_ALL_MAX         (256 * 1024 * 1024)
/* The maximum number of bytes of pushed change messages that a subscriber may leave unread. */
#define PUSH_BYTES_MAX            (8 * 1024 * 1024)
/* The node pushes changes in rounds that are PUSH_ROUND_MS apart. A round ends once it has served
 * this many connections or bytes, so that a crowd of subscribers delays a booking by 1 to 2 ms. */
#define PUSH_ROUND_CONNECTIONS    64
#define PUSH_ROUND_BYTES          ((size_t)2 * 1024 * 1024)
#define PUSH_ROUND_MS             1
/* A node keeps recently committed changes, so that a client that reconnects can catch up. This is
 * the size of that history, which covers about ten minutes at 100 bookings a second, and a few
 * seconds at the peak of a ticket sale. */
#define CHANGES_KEPT_BYTES        (32 * 1024 * 1024)
/* A node keeps a history of seat changes for clients that reconnect. If one log entry changes more
 * than this many seats of an event, and no client is watching the event, those changes are left
 * out. Withdrawing all seats from sale therefore does not fill the history. A client that resumes
 * watching later gets the status of all seats instead. */
#define EVENT_CHANGES_MAX         10000
/* If a client that watches an event has missed more than this many bytes of changes, it gets the
 * event's whole state instead. For most venues, the state is smaller than those changes. */
#define EVENT_BACKLOG_BYTES_MAX   (256 * 1024)
/* The limits of the cache that holds the seat statuses of whole events, ready to be sent. After a
 * restart, many clients request the same few events. */
#define STATES_KEPT               16
#define STATES_KEPT_BYTES         (32 * 1024 * 1024)
/* The maximum number of bytes of unread changes that are buffered for a script's change feed
 * (node.feed). Beyond this size, the script gets an error and must open a new feed. */
#define FEED_BYTES_MAX            (4 * 1024 * 1024)
/* A script pauses when this many bytes of its output are waiting to be read by the console. */
#define STREAM_BYTES_SOFT         (256 * 1024)
/* The largest request before authentication. AUTH and HELLO are short. */
#define UNAUTHENTICATED_BYTES_MAX (16 * 1024)
/* The longest inline command. Redis has the same limit. */
#define INLINE_BYTES_MAX          (64 * 1024)
#define SUBSCRIPTIONS_MAX         1024
/* The maximum number of cluster secrets, and of passwords per user. With two, the old and the new
 * value both work during a rotation. */
#define SECRETS_MAX               2
/* The longest password. It is enough for any passphrase, and bounds the cost of hashing. */
#define PASSWORD_BYTES_MAX        1024
/* The maximum number of logins that may wait for password hashing, which takes a quarter of a
 * second each. */
#define AUTH_WAITING_MAX          64
/* A connection is closed after this many wrong passwords. */
#define AUTH_FAILURES_MAX         5
/* The maximum number of failed HTTP logins from one address within AUTH_GUESSES_MS. It is high
 * enough to allow for typing errors. */
#define AUTH_GUESSES_MAX          10
#define AUTH_GUESSES_MS           60000
/* For this long after a successful login, the user has a separate counter of failed logins at that
 * IP address. Other people's failures from the same address then cannot lock the user out. */
#define AUTH_KNOWN_MS             ((uint64_t)7 * 24 * 3600 * 1000)

/* ---- TLS (src/net/tls) ---- */
/* The maximum number of TLS connections that are in the handshake or have sent nothing since
 * completing it. Each uses about 20 KiB. A new one evicts the oldest. */
#define TLS_WAITING_MAX        1024
/* The timeout of a TLS handshake. It is long enough for two round trips over a slow mobile
 * connection. */
#define TLS_HANDSHAKE_MS       10000
/* The longest time that the event loop spends on queued TLS handshakes in one go. The remaining
 * handshakes wait briefly, so that the loop can do other work. */
#define TLS_SHAKE_NS           (1ull * 1000 * 1000)
/* The maximum number of encrypted bytes that may be queued for one client. The rest of a response
 * is encrypted once the client has read some. */
#define TLS_SEALED_BYTES       (256 * 1024)
/* The TLS certificates that the cluster generates are valid for CERTIFICATE_DAYS. A node renews its
 * certificate CERTIFICATE_RENEW_DAYS before it expires. A node that was off for a month therefore
 * still has a valid certificate. */
#define CERTIFICATE_DAYS       90
#define CERTIFICATE_RENEW_DAYS 30
/* If the TLS certificate comes from files, the operator must renew it. The node logs a daily
 * warning, starting this many days before the certificate expires. */
#define CERTIFICATE_WARN_DAYS  14

/* ---- HTTP (src/net/http) ---- */
/* The longest request line. RFC 9112 recommends supporting at least 8,000 bytes. */
#define HTTP_LINE_BYTES_MAX    8192
/* The size limit of the request line and headers. It is generous because browsers send all the
 * cookies of a site with each request. */
#define HTTP_HEAD_BYTES_MAX    (32 * 1024)
#define HTTP_FIELDS_MAX        100
/* The size limit for the chunk extensions and trailers of an HTTP request, which are rare and are
 * discarded. */
#define HTTP_EXTRA_BYTES_MAX   4096
/* When this many requests of one connection await responses, the node stops reading from it. */
#define HTTP_PIPELINE_MAX      256
/* The maximum number of commands that a client can send in one HTTP batch request. It equals the
 * number of requests that fit in one log entry. */
#define HTTP_BATCH_MAX         BATCH_REQUESTS_MAX
/* The total memory for requests in progress, across all HTTP connections. Beyond this limit, large
 * requests are rejected. */
#define HTTP_HELD_BYTES_MAX    (256 * 1024 * 1024)
/* The time that a client has to send the request line and headers. A slower client is only tying up
 * the connection. */
#define HTTP_HEAD_MS           10000
/* The idle timeout of an HTTP connection. It is longer than the minute for which proxies keep
 * connections open for reuse. */
#define HTTP_IDLE_MS           75000
/* The heartbeat interval of event streams. Proxies drop silent connections, and the specification
 * of server-sent events recommends 15 s. */
#define HTTP_COMMENT_MS        15000
/* When the node serves the first page of a list, it reads the later pages in advance, so that all
 * pages show the same state. These constants limit the number of such pages (each takes 1 to 2 ms
 * to read), how long they are kept, and their total memory. */
#define HTTP_PAGES_MAX         10
#define HTTP_PAGES_MS          60000
#define HTTP_PAGES_BYTES       ((size_t)64 * 1024 * 1024)
/* If a client of a stream of server-sent events has this many unread bytes, the node stops sending
 * changes to it. Once the client has caught up, it gets the newest state instead. */
#define HTTP_STREAM_BYTES      (64 * 1024)
/* The node writes to streams of server-sent events in rounds, with one system call per stream. A
 * round normally serves up to HTTP_STREAMS_TURN streams, and stops once it has written
 * HTTP_STREAMS_BYTES. Rounds are HTTP_STREAMS_MS apart. With these values, a round delays a booking
 * by 1 to 2 ms, and serving 2,000 streams takes 50 ms. */
#define HTTP_STREAMS_TURN      64
#define HTTP_STREAMS_BYTES     ((size_t)2 * 1024 * 1024)
#define HTTP_STREAMS_MS        1
/* The defaults of `web.capacity.requests` and `web.capacity.lag_ms`. A node rejects new visitors
 * when this many requests are pending, or when its event loop lags by this much. The node still
 * serves guests who are already buying, so the number of requests can grow further. Keep
 * 2 * HTTP_PENDING_MAX well below INDEX_WAITS_MAX and CONNECTIONS_MAX. */
#define HTTP_PENDING_MAX       4000
#define HTTP_LAG_MS            250
/* The page that an overloaded node shows to waiting visitors reloads itself after a random number
 * of seconds in this range. */
#define WAITING_PAGE_S_MIN     5
#define WAITING_PAGE_S_MAX     15
/* An overloaded node still serves a guest for this long after the guest has booked, so that the
 * guest can fetch the tickets. */
#define BUYER_AFTER_BOOKING_MS ((uint64_t)15 * 60000)
/* The shipped languages and the 20 that a venue may add, with room for later releases. */
#define LANGUAGES_MAX          32
/* One text of a translation, as in lua/base/languages/translation.lua. */
#define TRANSLATION_BYTES_MAX  2000
/* The largest file in `web.files`. Photographs of the venue are the largest in practice. */
#define PAGE_FILE_BYTES_MAX    (4 * 1024 * 1024)
/* The maximum number of commands, and of ticketed events, that get their own time series in the
 * Prometheus metrics. Further commands are counted together as "other", and further events are
 * omitted. */
#define METRICS_COMMANDS_MAX   128
#define METRICS_NAME_BYTES     64
#define METRICS_EVENTS_MAX     500
/* How long the node waits for an HTTP client to close the connection after the last response. The
 * node waits because the end of that response may still be in transit. */
#define HTTP_END_MS            5000

/* ---- Guests ---- */
/* The maximum number of visitor IP addresses that are tracked, which is enough for a ticket sale
 * with 100,000 visitors. An address needs 72 bytes, plus 24 for each quota, hold, tried code,
 * plugin route and user that is counted. The least recently seen address is evicted. */
#define VISITORS_MAX            131072
/* The longest e-mail address that mail servers accept (RFC 5321). */
#define CONTACT_EMAIL_BYTES_MAX 254
/* The number of compressed seat layouts in the cache. A layout of 20,000 seats takes about 100 KiB,
 * and an organizer has only a few layouts. */
#define LAYOUTS_KEPT            16

/* The body of a request without a login. An order's answers can have 128 KiB, and three times as
 * much if the client escapes every non-ASCII character. */
#define GUEST_BODY_BYTES_MAX     (512 * 1024)
/* A text or JSON argument of a guest, with all its values. It fits 2,000 characters, like the
 * longest answer to a question. */
#define GUEST_ARGUMENT_BYTES_MAX 8192
/* One seat of a guest, with its ticket type and its `data`. */
#define GUEST_SEAT_BYTES_MAX     512
/* All codes in a guest's request. A stored code has up to 40 bytes, but a policy may accept longer
 * ones, such as signed invitations. */
#define GUEST_CODES_BYTES_MAX    512
/* A guest's request counts as one more change for each multiple of this size, so that the quota of
 * changes also limits how much an address can store. */
#define GUEST_BYTES_PER_CHANGE   1024

/* ---- Durable jobs (src/store/jobs.h, src/script/jobs) ---------------------------------------- */
/* The size limits of a job's name, key, data and error text, and the number of job names that one
 * plugin or the policy can use at a time. The sizes are limited by the storage format, in which a
 * whole job must fit in one key-value entry. */
#define JOB_NAME_BYTES_MAX         64
#define JOB_KEY_BYTES_MAX          256
#define JOB_DATA_BYTES_MAX         (32 * 1024)
#define JOB_ERROR_BYTES_MAX        400
#define JOB_QUEUES_MAX             64
/* These limits stop a plugin that adds jobs endlessly from exhausting the nodes' memory. A job
 * takes about 130 bytes plus its data. */
#define JOBS_PER_OWNER_MAX         2000000
#define JOBS_BYTES_PER_OWNER_MAX   (256 * 1024 * 1024)
#define JOBS_PER_TRANSACTION_MAX   1000
/* The default and the maximum number of attempts for a job. Because of the delays between retries,
 * JOB_ATTEMPTS failed attempts take about a day. */
#define JOB_ATTEMPTS               150
#define JOB_ATTEMPTS_MAX           1000000
/* A job queue is reported as late if one of its jobs is overdue by this much. */
#define JOB_LATE_MS                (5 * 60000)
/* The maximum numbers of jobs that run at once: in total, per owner (a plugin or the policy) and
 * per queue. The total is below OUTGOING_CALLS_MAX, so that other scripts can still send HTTP
 * requests. An owner that has no running job may start one even if the total has been reached. */
#define JOBS_RUNNING_MAX           24
#define JOBS_RUNNING_PER_OWNER_MAX 12
#define JOBS_RUNNING_PER_QUEUE_MAX 8
/* The time limit of one attempt to run a job. It is long enough for three outgoing HTTP requests to
 * time out in a row. */
#define JOB_TIMEOUT_MS             60000
/* The maximum number of job attempts whose outcome is not committed yet. After a leader change, at
 * most this many attempts are repeated. */
#define JOBS_UNRECORDED_MAX        256

/* ---- Outgoing requests (src/net/outgoing, src/net/webhooks) ---------------------------------- */
/* The maximum number of concurrent HTTP requests from scripts. Further requests fail with BUSY, so
 * a hook that sends a request for every booking cannot pile them up. */
#define OUTGOING_CALLS_MAX        32
#define OUTGOING_HEADERS_MAX      32
/* The largest outgoing request body, which is enough for the report of a large venue. */
#define OUTGOING_BODY_BYTES_MAX   (16 * 1024 * 1024)
#define OUTGOING_HEAD_BYTES_MAX   (64 * 1024)
/* The largest response body of an outgoing request. It is small enough that all concurrent
 * responses together fit in the memory of one script. */
#define OUTGOING_ANSWER_BYTES_MAX (4 * 1024 * 1024)
/* The default timeout of an outgoing request. Standard Webhooks recommends 15 to 30 s. */
#define OUTGOING_TIMEOUT_MS       20000
#define OUTGOING_TIMEOUT_MS_MAX   300000
#define OUTGOING_CONNECT_MS       10000
/* The maximum number of e-mails that a node sends at once. It is low because each e-mail needs a
 * thread, and because mail relays limit the number of connections. */
#define MAIL_OPEN_MAX             16
/* The maximum number of recipients of one email. It is below the 100 that every mail relay must
 * accept (RFC 5321, 4.5.3.1.8). */
#define MAIL_RECIPIENTS_MAX       50
/* The time for handing a message to the relay, and that for its reply. The relay may deliver the
 * message meanwhile, so giving up sooner would send it twice (RFC 5321, 4.5.3.2.6). */
#define MAIL_TIMEOUT_MS           60000
#define MAIL_REPLY_MS             (10 * 60000)
/* How many accepted recipients a node remembers, and for how long (net/outgoing/mail_witnesses.h).
 * One may be at the venue's own domain. The time is short, because an erasure misses them. */
#define MAIL_WITNESSES_MAX        3
#define MAIL_WITNESS_MS           3600000
/* WEBHOOK_CALLS_MAX is the maximum number of concurrent deliveries to one webhook, each about a
 * different ticketed event. WEBHOOK_WINDOW and WEBHOOK_WINDOW_BYTES limit the number and total size
 * of the pending messages that are loaded into memory for delivery. */
#define WEBHOOK_CALLS_MAX         8
#define WEBHOOK_WINDOW            256
#define WEBHOOK_WINDOW_BYTES      (1024 * 1024)
/* The retry delay of webhooks and jobs doubles from the minimum to the maximum. A receiver that was
 * down for a day gets its messages about ten minutes after coming back at the latest. */
#define BACKOFF_MIN_MS            1000
#define BACKOFF_MAX_MS            600000
/* A webhook's delivery progress is saved in the replicated log at most once in this interval. A new
 * leader resends the messages that were delivered after the last save. */
#define WEBHOOK_SAVE_MS           2000
/* The status of a failing webhook is saved in the replicated log every WEBHOOK_TELL_MS, so that
 * other nodes can report it. The progress of a webhook that has nothing to deliver is saved every
 * WEBHOOK_IDLE_SAVE_MS. */
#define WEBHOOK_TELL_MS           30000
#define WEBHOOK_IDLE_SAVE_MS      3600000
/* The disk space for undelivered webhook messages on each node, and again for commits that wait for
 * handlers. It is enough for 1.5 million messages of 700 bytes. When it is full, the oldest
 * messages are dropped and their receiver is notified. */
#define BACKLOG_BYTES_MAX         (1024ull * 1024 * 1024)
#define BACKLOG_FILE_BYTES        (4 * 1024 * 1024)
/* The maximum amount of webhook data that may wait in memory to be written. A healthy disk writes
 * this much in less than a second. */
#define BACKLOG_TAIL_BYTES_MAX    (64 * 1024 * 1024)
/* The largest webhook message. An order of 1,000 seats with metadata is far smaller. */
#define BACKLOG_RECORD_BYTES_MAX  (32 * 1024 * 1024)
/* The most events that the backlog records for one message. A message about more waits for all
 * earlier ones. A season ticket has far fewer. */
#define BACKLOG_TOPICS_MAX        256
#define BACKLOG_READ_BYTES        (size_t)(64 * 1024)
/* The maximum number of idle outgoing connections that are kept for reuse. */
#define OUTGOING_IDLE_MAX         32

/* The largest price of a ticket or order, in minor units. A sum of 1,000 of them stays far below
 * 2^63. */
#define PRICE_MAX        1000000000000000ll
/* The longest key in the policy's key-value store. A key is typically a path of a few IDs. */
#define KV_KEY_BYTES_MAX 512
/* The limits on the size and the number of two kinds of stored names: ticket types, and reasons for
 * blocking seats. The limits are needed because a stored name is never deleted. */
#define NAME_BYTES_MAX   256
#define NAMES_MAX        1000000
/* The limits on the number and size of the cluster's internal records in the replicated state, such
 * as the key for ticket codes. The cluster needs only a few of them. */
#define RECORDS_MAX      64

/* A running node follows a forward jump of its machine's clock up to this size without consent. It
 * is less than an hour, which is the usual error of a wrong time zone. */
#define CLOCK_JUMP_MS_MAX 3000000
#define RECORD_BYTES_MAX  (64 * 1024)
/* The maximum number of stored request results that one RESULT_DROP operation in the log deletes,
 * so that applying the operation takes about a millisecond. To delete more results, the leader logs
 * further operations. */
#define RESULTS_DROP_MAX  4096
/* The limit on event numbers. Events are looked up by number in an array of pointers, which takes
 * 128 MB at this limit. */
#define EVENT_NUMBER_MAX  (1u << 24)

#endif
