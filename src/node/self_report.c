/* Collects what the components of a node report about themselves, for the metrics and for the other
 * nodes. */
#include "net/outgoing.h"
#include "net/tls/tls.h"
#include "node/node_impl.h"
#include "node/polled_metrics.h"
#include "node/purge.h"
#include "script/fingerprints.h"
#include "script/gate.h"
#include "script/gauges.h"

void node_write_metrics(void *arg, struct buf *out)
{
    const struct node *n = arg;
    outgoing_metrics(n->outgoing, out);
    scripts_metrics(n->scripts, out);
    scripts_gauges(n->scripts, out);
    policy_metrics(n->policy, out);
    polled_metrics_write(n->polled_metrics, out);
    if (n->tls != NULL) {
        buf_printf(out,
                   "# HELP usher_certificate_expiry_timestamp_seconds Time at which the TLS "
                   "certificate expires. Absent without TLS.\n"
                   "# TYPE usher_certificate_expiry_timestamp_seconds gauge\n"
                   "usher_certificate_expiry_timestamp_seconds %lld\n",
                   (long long)tls_expires_s(n->tls));
    }
}

void node_fill_vitals(void *arg, struct cluster_vitals *v)
{
    const struct node *n = arg;
    machine_vitals(&n->machine, v);
    service_vitals(n->service, v);
    purge_vitals(n->purge, v);
    /* Add one flag for each kind of problem that the plugins have on this node. */
    v->policy_state |= scripts_plugin_flags(n->scripts) | scripts_commit_flags(n->scripts);
    v->policy_state |= scripts_mandate_flags(n->scripts);
    v->start_fails = n->next_start.fails;
    v->crashes = crashes_in_last_hour(&n->crashes, n->env);
    v->scripts_hash = scripts_hash(n->scripts);
    const struct config *profile = scripts_profile(n->scripts);
    /* `alike_hash` covers the settings that must be the same on all nodes. */
    v->profile_hash = profile->alike_hash;
    v->users_hash = profile->users_hash;
    v->limits_hash = profile->limits_hash;
    fingerprints_report(profile, v);
}
