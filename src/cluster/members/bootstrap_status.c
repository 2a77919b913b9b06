/* Describes in one line what a bootstrapping node is waiting for. The text appears in the node's
 * log and in its status. */
#define LOG_MODULE "founding"

#include "cluster/members/members.h"

#include <stdio.h>
#include <string.h>

#include "base/log.h"
#include "cluster/members/members_state.h"

/* The waiting message is not logged during the first QUIET_MS, because bootstrapping usually
 * finishes within that time. */
#define QUIET_MS  1000
#define REPEAT_MS 30000 /* An unchanged message is logged again at this interval. */

void bootstrap_note_list_mismatch(struct cluster *c, struct cluster_peer *p,
                                  const struct wire_hello *h)
{
    struct buf here = BUF_INIT, there = BUF_INIT;
    for (size_t i = 0; i < c->nodes_count; i++) {
        buf_printf(&here, "%s%s", i > 0 ? ", " : "", c->o.nodes[i]);
    }
    for (unsigned i = 0; i < h->nodes_count; i++) {
        buf_printf(&there, "%s%.*s", i > 0 ? ", " : "", (int)h->nodes[i].len, h->nodes[i].data);
    }
    snprintf(p->rejection, sizeof p->rejection,
             "the lists of nodes differ: this node has %.*s; the peer has %.*s", (int)here.len,
             here.failed ? "" : (char *)here.data, (int)there.len,
             there.failed ? "" : (char *)there.data);
    buf_free(&here);
    buf_free(&there);
}

static void describe_missing_peer(const struct cluster *c, const struct cluster_peer *p,
                                  struct buf *out)
{
    buf_printf(out, "%s%s", out->len > 0 ? ", " : "waiting for ", p->address);
    if (p->rejection[0] != '\0') {
        buf_printf(out, " (%s)", p->rejection);
    } else if (!p->up || !p->hello) {
        buf_put_str(out, " (no answer)");
    } else if (!bootstrap_peer_is_eligible(c, p)) {
        buf_put_str(out, " (it has agreed to join a different cluster)");
    } else {
        buf_put_str(out, " (it has not agreed to join yet)");
    }
}

size_t bootstrap_describe_wait(struct cluster *c, struct buf *out)
{
    const struct cluster_peer *p;
    switch (c->members_state->bootstrap) {
    case BOOTSTRAP_GATHER:
    case BOOTSTRAP_ASK:
        for (p = c->peers; p != NULL; p = p->next) {
            /* This node waits for each listed peer that cannot join yet. In BOOTSTRAP_ASK, it also
             * waits for each listed peer that has not agreed to join. */
            bool must_still_agree = c->members_state->bootstrap == BOOTSTRAP_ASK && !p->promised;
            if (p->listed && (!bootstrap_peer_is_eligible(c, p) || must_still_agree)) {
                describe_missing_peer(c, p, out);
            }
        }
        break;
    case BOOTSTRAP_WAIT:
    case BOOTSTRAP_PROMISED:
        buf_printf(out, "waiting for %s to bootstrap the cluster",
                   c->nodes_count > 0 && !bootstrap_is_founder(c) ? c->o.nodes[0] : "a node");
        for (p = c->peers; p != NULL; p = p->next) {
            if (p->rejection[0] != '\0') {
                buf_printf(out, "; %s: %s", p->address, p->rejection);
            }
        }
        break;
    case BOOTSTRAP_STRANGER:
        for (p = c->peers; p != NULL; p = p->next) {
            if (p->hello && p->hello_state == HELLO_MEMBER) {
                buf_printf(out, "%s is in a cluster that does not know this node; ", p->address);
                size_t hint_at = out->len;
                buf_printf(out, "to add it, run: usher add-node %s --at %s", c->o.address,
                           p->address);
                return hint_at;
            }
        }
        buf_put_str(out, "waiting for the cluster to respond");
        break;
    default: break;
    }
    return 0;
}

void bootstrap_log_status(struct cluster *c)
{
    struct members_state *state = c->members_state;
    struct buf b = BUF_INIT;
    (void)bootstrap_describe_wait(c, &b);
    buf_put_u8(&b, 0);
    uint64_t now = now_ms(c);
    bool has_text = !b.failed && b.len > 1; /* b.len includes the terminating NUL. */
    if (has_text && now - state->bootstrap_since_ms >= QUIET_MS) {
        bool changed =
            strncmp(state->logged_status, (char *)b.data, sizeof state->logged_status - 1) != 0;
        bool due = log_allowed(&state->status_log, now, REPEAT_MS);
        if (changed || due) {
            snprintf(state->logged_status, sizeof state->logged_status, "%s", (char *)b.data);
            log_info("%s", state->logged_status);
        }
    }
    buf_free(&b);
}
