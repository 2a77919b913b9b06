/* The table of verbs and their handlers. A verb is a protocol-level command, such as PING or MULTI,
 * that the RESP server handles itself. */
#ifndef USHER_NET_VERBS_H
#define USHER_NET_VERBS_H

#include "net/resp/conn.h"

enum verb_flags {
    /* This protocol-level command is allowed inside MULTI and BATCH. It must return exactly one
     * response, immediately. */
    VERB_QUEUED = 1,
    VERB_IMMEDIATE = 2,  /* Between MULTI and EXEC, this command runs instead of being queued. */
    VERB_SUBSCRIBED = 4, /* Allowed on a RESP2 connection that has subscriptions. */
    VERB_YIELDS = 8,     /* A user-defined command with the same name takes precedence. */
    /* The RESP server handles a command with this flag only if the first argument has the form
     * `event:ID`. Otherwise the request goes to the regular Usher command of the same name. */
    VERB_EVENTS = 16,
};

struct resp_verb {
    const char *name;
    /* The minimum and maximum number of arguments, including the command name. A maximum of 0 means
     * no limit. */
    size_t argc_min, argc_max;
    int access; /* The required enum access_level. */
    unsigned flags;
    void (*run)(struct resp_conn *c, struct resp_request *req);
    const char *usage;
};

/* Returns the verb at position `i` of the table, or NULL if `i` is past the last verb. */
const struct resp_verb *verb_at(size_t i);
/* Returns the protocol-level command (such as PING) with this name, ignoring case, or NULL. */
const struct resp_verb *verb_named(struct span name);
/* Returns the protocol-level command (such as PING) that `req` names. Returns NULL if the RESP
 * server does not handle the request itself and should submit it to the service. */
const struct resp_verb *verb_find(const struct resp_conn *c, const struct resp_request *req);
/* Checks the user's access level and the number of arguments. Returns 0 or an error code. */
int verb_check(const struct resp_conn *c, const struct resp_verb *v, const struct resp_request *req,
               struct error *e);
/* Runs the protocol-level command `v`, which is the result of verb_find(). If `v` is NULL, submits
 * the request to the service instead. */
void verb_run(struct resp_conn *c, struct resp_request *req, const struct resp_verb *v);
/* Fills req->request for service_submit(), leaving out the first `skip` arguments. */
void verb_prepare(struct resp_conn *c, struct resp_request *req, size_t skip);

/* auth_verbs.c */
void auth_verb(struct resp_conn *c, struct resp_request *req);
/* Implements HELLO, which selects the protocol version and may also log the client in. */
void auth_hello(struct resp_conn *c, struct resp_request *req);
/* admin_verbs.c */
void admin_client(struct resp_conn *c, struct resp_request *req);
void admin_command(struct resp_conn *c, struct resp_request *req);
/* info_verb.c */
/* Implements INFO, which returns the requested sections that the user may see. Every user may see
 * the line `role:master` of the replication section, because client libraries need that line. */
void info_verb(struct resp_conn *c, struct resp_request *req);
/* sentinel_verbs.c */
/* Implements the SENTINEL command, through which client libraries find a node that is up. */
void sentinel_verb(struct resp_conn *c, struct resp_request *req);
/* Implements ROLE. Every node reports "master", with its commit index as the replication offset. */
void sentinel_role(struct resp_conn *c, struct resp_request *req);
/* push.c */
/* Implements SUBSCRIBE. If any channel name is invalid, none is subscribed. */
void push_subscribe(struct resp_conn *c, struct resp_request *req);
/* Implements UNSUBSCRIBE. Without arguments, it ends all of the connection's subscriptions. */
void push_unsubscribe(struct resp_conn *c, struct resp_request *req);
/* Implement PSUBSCRIBE and PUNSUBSCRIBE, whose patterns match only Sentinel's channels. */
void push_psubscribe(struct resp_conn *c, struct resp_request *req);
void push_punsubscribe(struct resp_conn *c, struct resp_request *req);
/* multi_verbs.c */
void multi_begin(struct resp_conn *c, struct resp_request *req);
/* Implements EXEC, which runs the commands that were queued since MULTI, unless one of them could
 * not be queued. After WATCH, the commands run only if no watched event has changed. */
void multi_exec(struct resp_conn *c, struct resp_request *req);
void multi_discard(struct resp_conn *c, struct resp_request *req);
/* Implements WATCH for keys of the form event:ID. Each watched event is recorded as a `struct
 * guard` in the list c->multi.guards. */
void multi_watch(struct resp_conn *c, struct resp_request *req);
void multi_unwatch(struct resp_conn *c, struct resp_request *req);
/* Adds a request to the open MULTI block and responds with QUEUED. If the request is invalid,
 * responds with an error and makes the later EXEC fail. If the RESP server implements the command
 * itself (such as PING), `v` is its definition. Otherwise `v` is NULL. */
void multi_queue(struct resp_conn *c, struct resp_request *req, const struct resp_verb *v);
/* batch_verb.c */
/* Implements BATCH, in which each argument is a whole request. The response is an array with one
 * element for each request. */
void batch_verb(struct resp_conn *c, struct resp_request *req);
/* console_verbs.c */
/* Implements USHER.SESSION, which creates the connection's Lua console session if it has none. */
void console_session(struct resp_conn *c, struct resp_request *req);
/* Queues a statement for the connection's console session. Fails if there is no session. */
void console_statement(struct resp_conn *c, struct resp_request *req);
/* Implements USHER.KILL, which interrupts the connection's running console statement. */
void console_answer(struct resp_conn *c, struct resp_request *req);
void console_kill(struct resp_conn *c, struct resp_request *req);
/* Responds with the JSON data from which the console builds its prompt. */
void console_prompt(struct resp_conn *c, struct resp_request *req);
/* Implements USHER.CALL, which runs a command, and USHER.AGAIN, with which a client resends a
 * command after a lost connection. A node command is one that runs on this node, outside the
 * replicated log. USHER.AGAIN rejects node commands, because the first attempt may have run. A node
 * command streams its output as arrays before its response. Inside EXEC or BATCH it does not
 * stream, because each command there must have exactly one response. */
void console_call(struct resp_conn *c, struct resp_request *req);
/* backup_verb.c */
/* Implements USHER.BACKUP. It only starts the backup; backup_pump() sends the chunks. */
void backup_verb(struct resp_conn *c, struct resp_request *req);

#endif
