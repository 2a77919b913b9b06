/* Every limit of the program, with its reason. */
#ifndef USHER_BASE_LIMITS_H
#define USHER_BASE_LIMITS_H

/* Ids travel in commands, logs and URLs; 128 bytes hold any UUID scheme. */
#define ID_BYTES_MAX            128
/* A seat label is read by people. */
#define SEAT_LABEL_BYTES_MAX    64
/* Attributes and metadata are notes, not documents. */
#define JSON_TEXT_BYTES_MAX     (64 * 1024)
#define JSON_DEPTH_MAX          64
/* One text that a script makes, in one go: some 300 ms of the loop. */
#define JSON_BYTES_MAX          (32 << 20)
#define JSON_VALUES_MAX         2000000
/* A kv value: a policy's own record. */
#define KV_VALUE_BYTES_MAX      (64 * 1024)
/* One order: the largest party we accept at once. */
#define ORDER_SEATS_MAX         1000
/* Charges of an order: a venue has two or three, and an order for several events those of each. */
#define ORDER_CHARGES_MAX       32
#define CHARGE_TEXT_BYTES_MAX   60
/* Ten times the largest stadium. */
#define CHART_SEATS_MAX         1000000
/* Category and flags of a seat share 16 bits; a house has a few dozen at most. */
#define CHART_CATEGORIES_MAX    1000
/* Seats and areas are numbered below 2^20 in a chart's index. */
#define CHART_AREAS_MAX         10000
/* An area: the largest square of a city. */
#define CHART_AREA_CAPACITY_MAX 10000000
/* One request as it arrives, chart JSON of a large stadium included. */
#define REQUEST_BYTES_MAX       (16 * 1024 * 1024)
#define REQUEST_ARGS_MAX        4096
/* One log entry: a whole batch. A request that alone exceeds it is TOOBIG. */
#define ENTRY_BYTES_MAX         (32 * 1024 * 1024)
/* A batch stops growing here, so that one entry is written in about 1 ms. */
#define BATCH_BYTES_SOFT        (256 * 1024)
#define BATCH_REQUESTS_MAX      1024
/* Entries in flight: one being written, one on its way, one spare. */
#define PIPELINE_ENTRIES_MAX    3
/* Bytes of entries that a leader has appended and its own disk has not taken yet: others commit
 * without it meanwhile. About two seconds of the heaviest traffic; then the disk hangs, and
 * memory is what it would cost. */
#define UNSTORED_BYTES_MAX      (64 * 1024 * 1024)
/* Requests that wait undecided on one node before BUSY. */
#define QUEUE_REQUESTS_MAX      65536
/* Of them, reads that wait for an index: enough for every connection of a follower that is behind,
 * too few to keep the others out. */
#define INDEX_WAITS_MAX         16384
/* A batch also stops after this long, or slow rules would hold up heartbeats. */
#define BATCH_TIME_NS           (5ull * 1000 * 1000)
/* The same for reads in one loop turn. */
#define READS_TIME_NS           (5ull * 1000 * 1000)
/* Housekeeping in one batch: holds expired, ended orders dropped. */
#define BATCH_EXPIRE_MAX        256
/* A request without a deadline of its own; the console's and most clients' patience. */
#define REQUEST_DEADLINE_MS     30000
/* An election takes at most two timeouts; after this long without a leader people are told. */
#define LEADERLESS_MS           1500
/* Pause before a forwarded request is sent again to the same leader; doubles. */
#define RESEND_MS               2000
/* Forwarded requests are packed; a frame leaves early when this full. */
#define FORWARD_BYTES_SOFT      (1024 * 1024)
/* Main, metrics, script hooks, webhooks and one for an embedding program. */
#define SERVICE_LISTENERS_MAX   5
/* Ended orders are kept this long for `order` and `explain`. */
#define ENDED_KEEP_MS           (30ull * 24 * 60 * 60 * 1000)
/* Remembered results: a request that is sent again within a day has one effect. */
#define RESULTS_MAX             1000000
#define RESULTS_KEEP_MS         (24ull * 60 * 60 * 1000)
/* Lists stop here and say how to go on. */
#define LIST_MAX                1000
/* A peer frame; larger things go in chunks. */
#define FRAME_BYTES_MAX         (40 * 1024 * 1024)
#define SNAPSHOT_CHUNK_BYTES    (256 * 1024)
/* Old policies kept for rollback. */
#define POLICIES_KEPT           16
/* One bundle: every node compiles it on its loop, so it must stay a matter of milliseconds. */
#define POLICY_BUNDLE_BYTES_MAX (1024 * 1024)
#define POLICY_FILES_MAX        256
/* A bundle may keep this much in memory once it is loaded; the rest of POLICY_MEMORY_BYTES is for
 * requests. */
#define POLICY_LOADED_BYTES_MAX (64u * 1024 * 1024)
/* Refusals kept by a leader for rehearsals: a file (two are kept), and what waits for it. */
#define REFUSALS_FILE_BYTES     (4u * 1024 * 1024)
#define REFUSALS_PENDING_BYTES  (1024 * 1024)
/* Servers in one configuration: far above the 3 to 7 voters that make sense. */
#define CLUSTER_MEMBERS_MAX     64
/* Entries in one AppendEntries; the library itself sends at most 32 at once. */
#define MESSAGE_ENTRIES_MAX     1024
/* "host:port" as people type it: a DNS name has at most 253 bytes. */
#define ADDRESS_BYTES_MAX       255
/* One TCP connect: a dead address must not hide a working one for long. */
#define CONNECT_TIMEOUT_MS      2000
/* A name look-up: resolvers give up by themselves after 5 to 10 s. */
#define LOOKUP_TIMEOUT_MS       5000

/* One block a script may allocate: twice the largest request (a buffer that doubles),
 * so that no single copy or comparison of a string takes over a few milliseconds. */
#define SANDBOX_BLOCK_BYTES_MAX        (64u * 1024 * 1024)
/* CPU time of one script run, the last line of defence behind its instruction budget. */
#define SANDBOX_CPU_MS_MAX             5000
/* Values that unpack, byte and the like may put on the stack at once. */
#define SANDBOX_UNPACK_MAX             10000
/* CPU time of one transaction that clients may ask for: everybody else waits for it. Half of the
 * default election timeout, for members whose version does not tell that it is busy. Operators'
 * commands (a chart of a million seats) end at SANDBOX_CPU_MS_MAX. */
#define POLICY_CPU_MS_MAX              250
/* Calls in each other. Each makes the collector's and the hook's work longer: Lua's own limit of
 * some 200,000 costs a quarter of a second. */
#define SANDBOX_CALLS_MAX              10000
/* Default budget and memory of the policy VM: a booking takes about 300 instructions. */
#define POLICY_INSTRUCTIONS            10000000ull
#define POLICY_MEMORY_BYTES            (256u * 1024 * 1024)
/* Extra instructions per byte of a request: a chart comes with its command. */
#define POLICY_INSTRUCTIONS_PER_BYTE   50
/* Instructions that each effect counts for: its memory (undo, the entry) is outside of the sandbox,
 * and a transaction that makes 100,000 of them has stopped the node for half a second already. */
#define POLICY_INSTRUCTIONS_PER_EFFECT 100
/* Candidates that tx:best puts before the rules and the score function. */
#define BEST_CANDIDATES_MAX            1000
/* Percent of a run's budget that may be used once one attempt is over (tx:attempt). */
#define POLICY_ATTEMPT_PERCENT         75
/* Hooks that make effects run hooks again; deeper is a loop. */
#define POLICY_HOOK_DEPTH_MAX          8
/* Rules that call tx:best or tx:judge are asked again by it; deeper is a loop. */
#define POLICY_JUDGE_DEPTH_MAX         8
/* Bytes waiting on one link; beyond it frames are dropped and their senders retry. */
#define LINK_QUEUE_BYTES_MAX           (64 * 1024 * 1024)
/* Accepted peer connections that have not proved the secret yet; the oldest goes. */
#define HANDSHAKES_MAX                 64
/* A handshake takes two round trips; a silent client is cut off after this. */
#define HANDSHAKE_MS                   5000
/* Both ends of a link say something this often, and give it up after that silence: TCP
 * alone would notice a peer without power only after a quarter of an hour. */
#define LINK_KEEP_MS                   1000
#define LINK_SILENT_MS                 10000
/* A begun frame must be whole by then (40 MB at 1.3 MB/s), and after the first seconds have come
 * at this pace: a damaged length must not make a link wait for bytes that never come, nor take
 * the small frames that follow for a large one. */
#define LINK_FRAME_MS                  30000
#define LINK_PACE_MS                   2000
#define LINK_PACE_BYTES_PER_S          (32 * 1024)
/* Redialling: from/to, doubled each time, with jitter. */
#define LINK_RETRY_MIN_MS              20
#define LINK_RETRY_MAX_MS              1000

/* Node scripts: a slice is a third of a millisecond, a whole script about half a minute of
 * computing; one script may have this much memory, all of a node together that much. */
#define SCRIPT_SLICE_INSTRUCTIONS 50000
#define SCRIPT_SLICE_NS           (300ull * 1000)
#define SCRIPT_INSTRUCTIONS_MAX   2000000000ull
#define SCRIPT_MEMORY_BYTES_MAX   (128u * 1024 * 1024)
#define SCRIPTS_MEMORY_BYTES_MAX  ((size_t)1024 * 1024 * 1024)
/* Slices of one loop turn together: what a booking may have to wait for all scripts. */
#define SCRIPTS_TURN_NS           (2ull * 1000 * 1000)
/* Defining commands and hooks while a script is loaded: about a tenth of a second. */
#define SCRIPT_LOAD_INSTRUCTIONS  20000000ull
/* One run of a hook or timer: about three seconds of computing. */
#define SCRIPT_HOOK_INSTRUCTIONS  200000000ull
/* Changes that a hook has not taken yet. Beyond it newer ones are left out, and the hook is told
 * how many. */
#define HOOK_QUEUE_MAX            1000
#define HOOK_QUEUE_BYTES_MAX      (8 * 1024 * 1024)
/* The node looks for new snapshots and keeps the place of its hooks this often. */
#define SCRIPTS_TICK_MS           200
/* `stop` hooks have this long; the node has 5 s in all. */
#define HOOK_STOP_MS              1500
/* A doctor check or completion of a script that takes longer has failed. */
#define SCRIPT_CHECK_MS           5000
/* append(): one text, one file before it is rotated, how many old ones stay. */
#define APPEND_BYTES_MAX          (1024 * 1024)
#define APPEND_FILE_BYTES         (64ull * 1024 * 1024)
#define APPEND_FILES_KEPT         4
/* Console sessions of a node; each has a Lua state of its own. */
#define SCRIPT_SESSIONS_MAX       500
/* Scripts and statements at work at the same time on one node. */
#define SCRIPT_TASKS_MAX          1000

/* ---- Client connections (src/net) ---- */
/* Of each protocol: 10,000 people who watch a sale, and the programs beside them. */
#define CONNECTIONS_MAX           12000
/* Descriptors that clients leave to the log, to snapshots and to peers (HANDSHAKES_MAX of them
 * unproved); never more than a quarter of all. Connections that say nothing leave half of it. */
#define DESCRIPTORS_KEPT          128
/* Accepted, but not one byte sent yet; the oldest goes. */
#define SILENT_MAX                1024
/* Pools connect ahead of need, but not much. */
#define SILENT_MS                 30000
/* Nothing asked for so long without authentication, where the profile has users. */
#define UNAUTHENTICATED_MS        60000
/* A request that has begun must end: 16 MiB at 300 KiB/s. */
#define PARTIAL_MS                60000
/* What a client still sends after the last answer of its connection is read away until it has been
 * silent for so long; closing earlier would take that answer from it. */
#define CLIENT_LINGER_MS          5000
/* Bytes waiting and none taken by the client for this long: it is gone. */
#define STALLED_MS                30000
/* Requests of one connection that wait for answers; then it is not read from. */
#define PIPELINE_REQUESTS_MAX     4096
#define PIPELINE_BYTES_MAX        (4 * 1024 * 1024)
/* `resends` of a user: libraries connect again within seconds, and longer ones would make one of
 * the wishes of two customers. */
#define RESENDS_MS_MAX            60000
/* Requests between MULTI and EXEC: a library's default pipeline of an import. */
#define MULTI_REQUESTS_MAX        16384
/* Answers a client has not taken: first its requests wait, then it is cut off. */
#define OUT_BYTES_SOFT            (1024 * 1024)
#define OUT_BYTES_MAX             (64 * 1024 * 1024)
/* The same of all clients together; beyond it the one that has left most is cut off. */
#define OUT_BYTES_ALL_MAX         (256 * 1024 * 1024)
/* Live changes that a subscriber has not taken. */
#define PUSH_BYTES_MAX            (8 * 1024 * 1024)
/* Committed changes kept for those who come back: at a hundred bookings a second some ten minutes,
 * in the rush of a sale with thousands a second the seconds of a reconnect. */
#define CHANGES_KEPT_BYTES        (32 * 1024 * 1024)
/* Seats that one entry changes in an event: beyond it a new map is drawn sooner, and a chart that
 * is blocked as a whole costs nothing while nobody watches. */
#define EVENT_CHANGES_MAX         10000
/* Changes that a reader of an event lacks: beyond it the state of most houses is shorter. */
#define EVENT_BACKLOG_BYTES_MAX   (256 * 1024)
/* States of events kept for those who come next: the crowd behind a restart asks for the same few.
 */
#define STATES_KEPT               16
#define STATES_KEPT_BYTES         (32 * 1024 * 1024)
/* Changes that a feed of a node command keeps for a busy reader. Beyond it the feed begins anew. */
#define FEED_BYTES_MAX            (4 * 1024 * 1024)
/* Output of a script that its console has not taken; then the script waits. */
#define STREAM_BYTES_SOFT         (256 * 1024)
/* A request before authentication: AUTH and its friends are short. */
#define UNAUTHENTICATED_BYTES_MAX (16 * 1024)
/* A line typed by hand, as Redis has it. */
#define INLINE_BYTES_MAX          (64 * 1024)
#define SUBSCRIPTIONS_MAX         1024
/* A passphrase is typed; hashing must not take megabytes. */
#define PASSWORD_BYTES_MAX        1024
/* Logins whose slow hash waits for its turn (a quarter of a second each). */
#define AUTH_WAITING_MAX          64
/* Wrong passwords on one connection. */
#define AUTH_FAILURES_MAX         5
/* Failed HTTP logins from one address in this time. It is enough for typing errors. */
#define AUTH_GUESSES_MAX          10
#define AUTH_GUESSES_MS           60000
/* For this long after a login, guesses at other names cannot lock the user out of that address. */
#define AUTH_KNOWN_MS             ((uint64_t)7 * 24 * 3600 * 1000)
/* Addresses and known users whose failures are counted, at 40 bytes each. */
#define AUTH_COUNTERS_MAX         16384

/* ---- TLS (src/net/tls) ---- */
/* Accepted, in the handshake or silent after it; the oldest goes. Each has some 20 KiB. */
#define TLS_WAITING_MAX        1024
/* Two round trips over a slow phone line. */
#define TLS_HANDSHAKE_MS       10000
/* Handshakes in a row; then the loop has as long for other work. */
#define TLS_SHAKE_NS           (1ull * 1000 * 1000)
/* Encrypted and not taken by the client; the rest of an answer waits as it is. */
#define TLS_SEALED_BYTES       (256 * 1024)
/* Certificates that the cluster makes for its nodes, and how long before their end it makes new
 * ones: a node that was off for a month has a good one still. */
#define CERTIFICATE_DAYS       90
#define CERTIFICATE_RENEW_DAYS 30
/* Those from files are renewed by somebody else, who hears of it each day from then on. */
#define CERTIFICATE_WARN_DAYS  14

/* ---- HTTP (src/net/http) ---- */
/* A method and an address: RFC 9112 asks for 8,000 at least. */
#define HTTP_LINE_BYTES_MAX  8192
/* The same with all headers: cookies of a whole site come along. */
#define HTTP_HEAD_BYTES_MAX  (32 * 1024)
#define HTTP_FIELDS_MAX      100
/* Extensions of chunks and trailers: nobody sends them, and they are thrown away. */
#define HTTP_EXTRA_BYTES_MAX 4096
/* Requests of one connection that wait for answers; then it is not read from. */
#define HTTP_PIPELINE_MAX    256
/* Requests in one batch: as many as go into one log entry. */
#define HTTP_BATCH_MAX       BATCH_REQUESTS_MAX
/* Requests of all connections that are being read or answered; then larger ones are refused. */
#define HTTP_HELD_BYTES_MAX  (256 * 1024 * 1024)
/* A head is small: who takes longer wants to keep connections busy. */
#define HTTP_HEAD_MS         10000
/* Proxies keep connections for a minute, browsers for longer, to ask again. */
#define HTTP_IDLE_MS         75000
/* Proxies drop a connection that is silent; the specification advises a comment every 15 s. */
#define HTTP_COMMENT_MS      15000
/* Pages of a list that are read together, a millisecond or two each; how long they wait for their
 * reader; and what those of all lists may take. */
#define HTTP_PAGES_MAX       10
#define HTTP_PAGES_MS        60000
#define HTTP_PAGES_BYTES     ((size_t)64 * 1024 * 1024)
/* What a stream has not taken; then it is told the newest state later. */
#define HTTP_STREAM_BYTES    (64 * 1024)
/* Streams written to in a row, a system call each, their bytes, and how often: a booking waits for
 * a millisecond or two at each of its steps, and 2,000 streams are served in 50 ms. */
#define HTTP_STREAMS_TURN    64
#define HTTP_STREAMS_BYTES   ((size_t)2 * 1024 * 1024)
#define HTTP_STREAMS_MS      1
/* A file of the page in `web.files`: photographs of a hall are the largest. */
#define PAGE_FILE_BYTES_MAX  (4 * 1024 * 1024)
/* Series for Prometheus: commands and events beyond it are left out. */
#define METRICS_COMMANDS_MAX 128
#define METRICS_NAME_BYTES   64
#define METRICS_EVENTS_MAX   500
/* A client that was told the end closes at once; its last bytes may be on their way. */
#define HTTP_END_MS          5000

/* ---- Guests of the page (src/net/page) ---- */
/* What those of one address may have on one node: an IPv4 address can be a company or a part of a
 * mobile network, some ten of whom buy at the same time. */
#define GUEST_HOLDS_MAX         40
#define GUEST_SEATS_MAX         200
#define GUEST_STREAMS_MAX       200
/* Seats booked without payment: else one person empties a house with new cookies. */
#define GUEST_BOOKED_MAX        200
#define GUEST_BOOKED_S          3600
/* Requests that change something: a person makes one in some seconds. */
#define GUEST_CHANGES_MAX       600
#define GUEST_CHANGES_S         60
/* Different codes of presales and discounts: a company brings some, programs try thousands. */
#define GUEST_CODES_MAX         40
#define GUEST_CODES_S           600
/* Addresses that are remembered, some 1.3 KiB each; the longest unseen is forgotten. */
#define VISITORS_MAX            16384
/* A name as it stands on a ticket; an address as mail servers take it (RFC 5321). */
#define CONTACT_NAME_BYTES_MAX  200
#define CONTACT_EMAIL_BYTES_MAX 254
/* Layouts of houses, packed: some 100 KiB for 20,000 seats. A company has a few. */
#define LAYOUTS_KEPT            16

/* ---- Going out (src/net/outgoing, src/net/webhooks) ---- */
/* Requests of scripts to other hosts at once; a hook that asks for each booking finds its pace. */
#define OUTGOING_CALLS_MAX        32
#define OUTGOING_HEADERS_MAX      32
/* A report of a large house goes in one piece. */
#define OUTGOING_BODY_BYTES_MAX   (16 * 1024 * 1024)
#define OUTGOING_HEAD_BYTES_MAX   (64 * 1024)
/* All answers under way stay within the memory of one script. */
#define OUTGOING_ANSWER_BYTES_MAX (4 * 1024 * 1024)
/* Standard Webhooks advises 15 to 30 s for an answer. */
#define OUTGOING_TIMEOUT_MS       20000
#define OUTGOING_TIMEOUT_MS_MAX   300000
#define OUTGOING_CONNECT_MS       10000
/* Requests to one webhook at once, each of another event; what stands ready for them. */
#define WEBHOOK_CALLS_MAX         8
#define WEBHOOK_WINDOW            256
#define WEBHOOK_WINDOW_BYTES      (1024 * 1024)
/* Pauses between attempts double from one to the other: a receiver that was down for a day has its
 * messages ten minutes after it is back. */
#define WEBHOOK_PAUSE_MIN_MS      1000
#define WEBHOOK_PAUSE_MAX_MS      600000
/* The place of a webhook goes into the log at most so often: what was sent since the last time is
 * sent again by a new leader. */
#define WEBHOOK_SAVE_MS           2000
/* The same for what the others tell of one that fails, and for a place behind which nothing waits.
 */
#define WEBHOOK_TELL_MS           30000
#define WEBHOOK_IDLE_SAVE_MS      3600000
/* Events named to a receiver that has missed something; beyond it all are to be read. */
#define MISSED_EVENTS_MAX         1000
/* Messages for webhooks that wait on each node: at 700 bytes each, a million and a half. The oldest
 * go first, and their receiver is told. */
#define BACKLOG_BYTES_MAX         (1024ull * 1024 * 1024)
#define BACKLOG_FILE_BYTES        (4 * 1024 * 1024)
/* What waits for the disk; it takes more than that within a second. */
#define BACKLOG_TAIL_BYTES_MAX    (64 * 1024 * 1024)
/* One message: an order of a thousand seats with metadata, far below. */
#define BACKLOG_RECORD_BYTES_MAX  (32 * 1024 * 1024)
#define BACKLOG_READ_BYTES        (size_t)(64 * 1024)
/* Connections kept for the next request. */
#define OUTGOING_IDLE_MAX         32

/* Store: money per place or order in minor units; sums of 1,000 stay far from 2^63. */
#define PRICE_MAX        1000000000000000ll
/* A kv key: a path of ids. */
#define KV_KEY_BYTES_MAX 512
/* Ticket types and reasons of blocks are kept for ever, so both size and number end. */
#define NAME_BYTES_MAX   256
#define NAMES_MAX        1000000
/* Cluster records: the cluster module's own, a handful. */
#define RECORDS_MAX      64
#define RECORD_BYTES_MAX (64 * 1024)
/* One RESULT_DROP stays within about a millisecond; repeat it for more. */
#define RESULTS_DROP_MAX 4096
/* Events are found by number in an array of pointers: 128 MB at the very end. */
#define EVENT_NUMBER_MAX (1u << 24)

#endif
