/* Implements AUTH and HELLO. A password that the profile gives as plain text is checked
 * immediately. Hashed passwords are checked on a background thread, one at a time, so that a flood
 * of logins neither blocks the event loop nor takes threads away from disk I/O. While a
 * connection's password is being checked, the server does not parse its further requests. The
 * connection is closed after AUTH_FAILURES_MAX wrong passwords. */
#include <openssl/crypto.h>

#include "base/mem.h"
#include "base/text.h"
#include "net/resp/verbs.h"

/* A login attempt. Its HELLO options take effect only if the password is correct. */
struct login {
    struct resp_request *request;
    struct span name, password;
    bool hello, resp3;
    struct span label; /* The SETNAME value. It points into the request's arguments. */
};

struct auth_job {
    struct auth_job *next;
    uv_work_t work;
    struct resp *server;
    struct resp_conn *conn; /* NULL if the connection has closed. */
    struct login login;
    struct access_attempt attempt;
    struct buf name, password;
};

static void job_free(struct auth_job *j)
{
    if (j->password.data != NULL) {
        OPENSSL_cleanse(j->password.data, j->password.len);
    }
    buf_free(&j->name);
    buf_free(&j->password);
    mem_free(j);
}

static void put_hello(struct resp_conn *c, struct resp_request *req)
{
    struct buf *b = resp_output(req);
    put_map(b, c->resp3, 7);
    put_text(b, "server");
    put_text(b, "usher");
    put_text(b, "version");
    put_text(b, USHER_VERSION);
    put_text(b, "proto");
    put_int(b, c->resp3 ? 3 : 2);
    put_text(b, "id");
    put_int(b, (int64_t)c->id);
    put_text(b, "mode");
    put_text(b, "standalone"); /* Any node serves any request, so clients are never redirected. */
    put_text(b, "role");
    put_text(b, "master");
    put_text(b, "modules");
    put_array(b, 0);
    resp_complete(req);
}

static void apply_hello(struct resp_conn *c, const struct login *l)
{
    c->resp3 = l->resp3;
    if (l->label.data != NULL) {
        buf_clear(&c->name);
        buf_put(&c->name, l->label.data, l->label.len);
    }
    put_hello(c, l->request);
}

static void accept_login(struct resp_conn *c, const struct login *l, const struct policy_user *user)
{
    c->user = *user;
    c->authenticated = true;
    /* A write that is repeated within window_ms counts as a retry. Each user account has its own
     * setting for this time. */
    c->resends.window_ms = access_resends_ms(c->server->o.access, user->name);
    c->failures = 0;
    if (l->hello) {
        apply_hello(c, l);
    } else {
        verb_ok(l->request);
    }
}

static void reject_login(struct resp_conn *c, struct resp_request *req)
{
    verb_fail(req, ERR_NOAUTH, "see `users` in the profile in config.lua",
              "wrong user name or password");
    if (++c->failures >= AUTH_FAILURES_MAX) {
        resp_conn_end(c);
    }
}

/* ---- Hashed passwords ------------------------------------------------------------------------ */

/* Checks a password against its stored hash on a background thread. */
static void job_run(uv_work_t *w)
{
    struct auth_job *j = w->data;
    access_attempt_run(&j->attempt, buf_span(&j->password));
}

static void start_next_job(struct resp *r);

/* Dequeues and frees a password check, and accepts or rejects the login if the client is still
 * connected. `user` is NULL if the login failed. */
static void job_finish(struct auth_job *j, const struct policy_user *user)
{
    struct resp *r = j->server;
    struct resp_conn *c = j->conn;
    QUEUE_POP(&r->auth_jobs, next);
    if (c != NULL) {
        c->auth = NULL;
        if (user != NULL) {
            accept_login(c, &j->login, user);
        } else {
            reject_login(c, j->login.request);
        }
        resp_conn_schedule_flush(c); /* Parsing resumes at the next flush. */
    }
    job_free(j);
}

static void job_done(uv_work_t *w, int status)
{
    struct auth_job *j = w->data;
    struct resp *r = j->server;
    struct policy_user user = { .name = { "", 0 } };
    (void)status;
    enum access_result result =
        access_attempt_end(r->o.access, &j->attempt, buf_span(&j->password), &user);
    /* ACCESS_SLOW here means that a configuration reload changed the account during the check. The
     * job then stays at the head of the queue, and the password is checked again. */
    if (result != ACCESS_SLOW) {
        job_finish(j, result == ACCESS_GRANTED ? &user : NULL);
    }
    start_next_job(r);
    resp_free_when_closed(r); /* A closing server may have been waiting for this job. */
}

/* Starts the next queued password check. Checks that need no hashing are completed immediately, for
 * example if the same password was verified and cached while the job was waiting. */
static void start_next_job(struct resp *r)
{
    while (r->auth_jobs.first != NULL) {
        struct auth_job *j = r->auth_jobs.first;
        struct policy_user user = { .name = { "", 0 } };
        /* If the client has disconnected, its password is not checked. */
        enum access_result result = j->conn == NULL ? ACCESS_DENIED
                                                    : access_check(r->o.access, buf_span(&j->name),
                                                                   buf_span(&j->password), &user);
        access_attempt_begin(r->o.access, buf_span(&j->name), &j->attempt);
        /* ACCESS_SLOW means that the password must be hashed on a background thread. If that work
         * cannot be queued, the login fails. */
        if (result == ACCESS_SLOW && uv_queue_work(r->o.loop, &j->work, job_run, job_done) == 0) {
            return;
        }
        job_finish(j, result == ACCESS_GRANTED ? &user : NULL);
    }
}

/* Queues a background password check, or responds with an error if the queue is full. */
static void job_start(struct resp_conn *c, const struct login *l)
{
    struct resp *r = c->server;
    size_t waiting = 0;
    for (const struct auth_job *other = r->auth_jobs.first; other != NULL; other = other->next) {
        waiting++;
    }
    if (waiting >= AUTH_WAITING_MAX) {
        verb_fail(l->request, ERR_BUSY, "try again in a few seconds",
                  "%zu logins are already waiting on this node", waiting);
        return;
    }
    struct auth_job *j = mem_zalloc(sizeof *j);
    if (j == NULL) {
        verb_fail(l->request, ERR_NOMEM, "try again", "out of memory");
        return;
    }
    j->work.data = j;
    j->server = r;
    j->conn = c;
    j->login = *l;
    buf_put(&j->name, l->name.data, l->name.len);
    buf_put(&j->password, l->password.data, l->password.len);
    l->request->state = REQUEST_AUTH;
    c->auth = j;
    bool idle = r->auth_jobs.first == NULL;
    QUEUE_PUSH(&r->auth_jobs, j, next);
    if (idle) {
        start_next_job(r);
    }
}

void auth_detach(struct resp_conn *c)
{
    if (c->auth != NULL) {
        c->auth->conn = NULL;
        c->auth = NULL;
    }
}

/* ---- Verbs --------------------------------------------------------------------- */

static void check_password(struct resp_conn *c, const struct login *l)
{
    struct policy_user user;
    switch (access_check(c->server->o.access, l->name, l->password, &user)) {
    case ACCESS_GRANTED: accept_login(c, l, &user); break;
    case ACCESS_DENIED: reject_login(c, l->request); break;
    case ACCESS_SLOW: job_start(c, l); break;
    }
}

void auth_verb(struct resp_conn *c, struct resp_request *req)
{
    struct login l = { .request = req,
                       .name = span_of("default"),
                       .password = req->argv[req->argc - 1] };
    if (req->argc == 3) {
        l.name = req->argv[1];
    }
    if (access_count(c->server->o.access) > 0) {
        check_password(c, &l);
    } else if (req->argc == 3 && span_is(l.name, "default")) {
        verb_ok(req); /* Redis also accepts any password for `default` when none is configured. */
    } else {
        /* Client libraries recognize this Redis error message, and then continue without logging
         * in. */
        verb_fail(req, ERR_BADARG, "this node has no users, so every local client is admin",
                  "AUTH <password> called without any password configured for the default user");
    }
}

/* Parses the options of HELLO into `l`. If they are invalid, responds with an error and returns
 * false. */
static bool read_hello(struct resp_request *req, struct login *l)
{
    size_t i = 1;
    if (req->argc > 1) {
        if (!span_is(req->argv[1], "2") && !span_is(req->argv[1], "3")) {
            /* Clients match the code NOPROTO and fall back to RESP2. */
            buf_put_str(resp_output(req),
                        "-NOPROTO BADARG only protocol versions 2 and 3 are supported\r\n");
            resp_complete(req);
            return false;
        }
        l->resp3 = span_is(req->argv[1], "3");
        i = 2;
    }
    while (i < req->argc) {
        if (text_ieq(req->argv[i], span_of("AUTH")) && i + 2 < req->argc) {
            l->name = req->argv[i + 1];
            l->password = req->argv[i + 2];
            i += 3;
        } else if (text_ieq(req->argv[i], span_of("SETNAME")) && i + 1 < req->argc &&
                   req->argv[i + 1].len <= ID_BYTES_MAX) {
            l->label = req->argv[i + 1];
            i += 2;
        } else {
            verb_fail(req, ERR_BADARG, "usage: HELLO [2|3] [AUTH USER PASSWORD] [SETNAME NAME]",
                      "unknown or incomplete HELLO option");
            return false;
        }
    }
    return true;
}

void auth_hello(struct resp_conn *c, struct resp_request *req)
{
    struct login l = { .request = req, .hello = true, .resp3 = c->resp3 };
    if (!read_hello(req, &l)) {
        return;
    }
    if (l.name.data != NULL && access_count(c->server->o.access) > 0) {
        check_password(c, &l);
    } else {
        apply_hello(c, &l);
    }
}

/* The count of wrong passwords is kept, because otherwise RESET would allow unlimited guesses. */
void auth_reset(struct resp_conn *c)
{
    c->user = access_anonymous(c->server->o.access);
    c->authenticated = false;
    c->resends.window_ms = 0; /* Turns off the detection of retried writes. */
}
