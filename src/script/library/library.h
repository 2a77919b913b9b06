/* The C functions that scripts and node commands call. All of them MAY_RAISE. */
#ifndef USHER_SCRIPT_LIBRARY_H
#define USHER_SCRIPT_LIBRARY_H

#include <lua.h>

#include "command/command.h"
#include "script/script_impl.h"

/* [-0, +1] Pushes the `host` table for the script runtime (host_lib.c). */
int script_push_host(lua_State *L);
/* [-0, +1] Pushes the `node` table for the built-in command files (node_lib.c). */
int script_push_node(lua_State *L);
/* [-0, +1] Pushes a `node` table with only the members that need no cluster (reads_lib.c). */
void script_push_node_reads(lua_State *L);
/* [-0, +1] Pushes a command's definition as a table. */
void script_push_definition(lua_State *L, const struct command_def *def);
/* [-0, +0] script_add_node_member() and log_open_lib() add functions to the `node` table on top of
 * the stack. */
void script_add_node_member(lua_State *L); /* node_member.c */
void log_open_lib(lua_State *L);           /* Adds `entry` and `log_range` (log_view.c). */

/* Implements node.call_within(timeout_ms, word, ...), which is host.call() with a time limit. */
int node_call_within(lua_State *L);
/* Implements host.http(method, url, timeout_ms, body or nil, header, ...), which sends an HTTP
 * request and suspends the task until the response arrives. */
int host_http(lua_State *L);
/* Implements host.mail(message, user or nil, password or nil, sender, recipient, ...), which sends
 * a mail and suspends the task until the relay has replied. Without recipients, it only logs in. */
int host_mail(lua_State *L);
/* Implements host.mail_sender(), which returns the profile's mail.from, or nil if no mail relay is
 * configured. */
int host_mail_sender(lua_State *L);
/* Implements node.backup(name, local, keep), which writes a backup to backups/NAME in this node's
 * data directory. If `local` is true, the node backs up the state that it has applied, without
 * contacting the leader. Backups whose names differ only in digits form a series. If `keep` is not
 * 0, the node keeps the newest `keep` backups of this series and deletes the older ones. */
int node_backup(lua_State *L);
/* Implement node.seal(purpose, plaintext) and node.unseal(purpose, sealed, only_current_key), which
 * return the converted text, or nil, message, code, hint. See base/seal.h. A text as the third
 * argument of either is used instead of the master key. */
int node_seal(lua_State *L);
int node_unseal(lua_State *L);
/* Implements node.acme_secret(), which returns the profile's `acme.binding.secret`, or nil. */
int node_acme_secret(lua_State *L);
/* Implements node.master_key(), which returns 8 bytes that identify the key, and the profile's
 * `hides_master_key`. It returns nothing without a key. */
int node_master_key(lua_State *L);
/* Implements node.snapshot(): writes a snapshot now. */
int node_snapshot(lua_State *L);
/* Implements node.snapshot_bytes(): returns the size of the newest snapshot. */
int node_snapshot_bytes(lua_State *L);
/* Implements node.archive(): returns the state of the log archive, or nothing if this node does not
 * archive its log. */
int node_archive(lua_State *L);
/* Implements node.offsite(): returns the live profile's `offsite` with its secret, or nothing. */
int node_offsite(lua_State *L);
/* Implements node.every(ms, f, options), the timer for the top level of a built-in command file.
 * With the option `at_start`, it first fires as soon as the node has started. */
int node_every(lua_State *L);
/* Implements node.hold_writes(ms), with which a timer makes all writes but its own wait for up to
 * `ms`, while this node leads. 0 lets them run. */
int node_hold_writes(lua_State *L);
/* Implements node.last_change(after), which returns cluster_last_client_change(). */
int node_last_change(lua_State *L);
/* Implements node.origin(), a text that all restores and clones of one founded cluster share. It
 * returns nothing until the first entries are applied. */
int node_origin(lua_State *L);
/* Implements node.gate([name, mandate]), which sets the gate (script/gate.h). It returns the
 * gate's name, and whether the node is a copy. */
int node_gate(lua_State *L);
/* Implements node.machine(), which returns machine_id() and machine_boot_id(). It blocks. */
int node_machine(lua_State *L);
/* Ends a call that the gate does not let through. It returns an error to Lua, or suspends the task,
 * which then resumes in `retry` with the same arguments. MAY_RAISE */
int gate_hold_back(lua_State *L, lua_KFunction retry);
/* Implements node.gauge(name, help, integer or nil), which sets a metric of script/gauges.h. */
int node_gauge(lua_State *L);
/* Implements node.read_archive(name, offset, count), which returns up to `count` bytes of a file in
 * this node's archive, or nil, message, code. Without arguments, it returns a line "NAME BYTES" for
 * each file. */
int node_read_archive(lua_State *L);
/* Implements node.write_download(path, offset, bytes), which writes a part of a file below the
 * folder `downloads` in this node's archive. It returns true, or nil, message, code. */
int node_write_download(lua_State *L);
/* Implements node.drop_download(path), which removes that folder as far as it can. */
int node_drop_download(lua_State *L);
/* Implements node.compare_download(theirs, cluster, ours), which returns the archive_compare() of
 * two downloads, or nil, message, code. Without `ours`, it uses this node's archive. */
int node_compare_download(lua_State *L);
/* Implements node.try_restore(folder, index, base, cluster), which restores an archive up to a log
 * entry, or to its end for -1. It starts from the full backup with the name `base`, or from one of
 * `cluster`. Without either, it chooses as `usher restore` does, and also reads the archive to its
 * end. It returns { digest, passed_over, time, orders_live, orders_ended }, or nil, message, code,
 * hint. Without `cluster`, the code is LIMIT if a copy of the state does not fit into memory. */
int node_try_restore(lua_State *L);
/* Implements node.has_sales(ledger_serial, ledger_hash, last_order, last_order_ms). It returns
 * whether this node has the sales of the state for which node.try_restore() gave these fields. */
int node_has_sales(lua_State *L);
/* Copies up to `count_max` keys of a NULL-terminated list, which may be NULL, for a worker thread.
 * Free the copy with script_free_keys(), which accepts NULL. */
char **script_copy_keys(char *const *keys, size_t count_max);
void script_free_keys(char **keys);
/* Implements node.committed(), which returns { index, digest } of the committed state. */
int node_committed(lua_State *L);
/* Implements node.try_addresses(host, port, [url, body]), which returns a list of { ip, accepts }.
 * With a URL, an address that accepts also has `matches`: whether it responds with that body. */
int node_try_addresses(lua_State *L);
/* Implements node.query_txt(name), which returns the DNS response (RFC 1035, 4.1) with the name's
 * TXT records, or "" if it has none. It fails with NOTREADY if the resolver cannot tell. */
int node_query_txt(lua_State *L);
/* node.later_changes(archive, cluster, index, backup, order_prefix, folders) returns the lines of
 * later_changes_read() as a callable object, or nil, message, code, hint. The last three
 * arguments may be nil. */
int node_later_changes(lua_State *L);
/* node.compare_folders(archive, cluster, index) returns the list of archive_compare_folders(), or
 * nil, message, code, hint. */
int node_compare_folders(lua_State *L);
/* Implements node.rehearse(options), which replays past requests against another policy. The
 * calling task waits, and then receives the report. The options are:
 * - `bundle`: the source files of the policy.
 * - `users`: the configured users.
 * - `last`: replay only this many of the newest requests.
 * - `since`: replay only the requests from this time on, in milliseconds.
 * - `limit_ms`: fail with CANCELED after about this time.
 * - `profile`: a positive number adds a profile of the policy's source lines to the report. */
int node_rehearse(lua_State *L);
/* Implements node.trial(f), which calls f(run) and returns its first result. Each call of
 * run(user, word, ...) evaluates a transaction command on this node's store, and all changes are
 * undone when `f` ends. `f` cannot wait. `user` has `name` and `access`, and may have `guest` and
 * `role`, but its access is not checked. `run` returns the response, or nil, message, code, hint
 * and a table with the rejection's other members, such as `rule` and `reason`. */
int node_trial(lua_State *L);
/* Implements node.explore(files), which searches a policy for loopholes. `files` is a JSON object.
 * The calling task waits, and then receives the report, or nil, message and code. */
int node_explore(lua_State *L);
/* Implements node.on_worker(module, text), which passes `text` to the function that a built-in
 * module returns, on a worker thread and outside the sandbox. The calling task waits, and then
 * receives the function's JSON result decoded, or nil, message and code. */
int node_on_worker(lua_State *L);
void node_push_replay(lua_State *L); /* Pushes the table node.replay. [-0, +1] */
/* Implements node.sign_webhook(name, id, seconds, body), which returns the signatures of a webhook
 * message, or nil if there is no such webhook. */
int node_sign_webhook(lua_State *L);
/* Implements node.webhooks(), which returns the list of webhooks for the `webhooks` command. */
int node_webhooks(lua_State *L);

/* [-0, +0] Adds `feed` to the `node` table on top of the stack. MAY_RAISE */
void feed_open_lib(lua_State *L);

#endif
