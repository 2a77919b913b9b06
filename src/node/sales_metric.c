/* The check sends requests to the leader, so a scrape must not wait for it. A scrape starts the
 * check, which then repeats until nobody has scraped for a while. */
#define LOG_MODULE "node"
#include "node/sales_metric.h"

#include <string.h>

#include "base/json_find.h"
#include "base/log.h"
#include "base/mem.h"

#define PAUSE_MS     10000
#define UNSCRAPED_MS 600000
#define LOG_MS       60000

struct sales_metric {
    struct env *env;
    struct service *service;
    struct env_timer *timer;
    struct span argv[2];
    struct request request;
    struct buf samples;
    struct log_limit log_limit;
    uint64_t scraped_ms;
    enum { CHECK_IDLE, CHECK_PAUSED, CHECK_RUNNING, CHECK_STOPPED } state;
};

static void put_samples(struct buf *out, struct span rows)
{
    struct json_scan scan;
    struct span row;
    char cause[32], status[16];
    json_scan_init(&scan, rows);
    bool is_list = json_next(&scan) == JSON_LIST;
    while (is_list && json_next_element(&scan, &row)) {
        if (json_find_string(row, "check", cause, sizeof cause) &&
            json_find_string(row, "status", status, sizeof status)) {
            buf_printf(out, "usher_sales_blocked{cause=\"%s\"} %d\n", cause,
                       strcmp(status, "error") == 0);
        }
    }
    json_scan_free(&scan);
}

/* If the check itself has failed, the previous result stays, so that an alert does not end. */
static void on_checked(struct request *r, const struct answer *a)
{
    struct sales_metric *m = r->arg;
    if (a->code == 0) {
        buf_free(&m->samples);
        put_samples(&m->samples, a->json);
    } else if (log_allowed(&m->log_limit, m->env->ops->mono_ms(m->env), LOG_MS)) {
        log_warn("usher_sales_blocked is out of date: `doctor --sales` failed: %s",
                 a->error->message);
    }
    m->state = CHECK_PAUSED;
    m->env->ops->timer_start(m->timer, PAUSE_MS);
}

static void check(void *arg)
{
    struct sales_metric *m = arg;
    if (m->env->ops->mono_ms(m->env) - m->scraped_ms > UNSCRAPED_MS) {
        m->state = CHECK_IDLE;
        buf_free(&m->samples);
        return;
    }
    m->state = CHECK_RUNNING;
    m->argv[0] = span_of("usher:doctor");
    m->argv[1] = span_of("--sales");
    m->request =
        (struct request){ .argv = m->argv,
                          .argc = 2,
                          .user = { .name = span_of("metrics"), .access = ACCESS_OPERATOR },
                          .unlisted = true,
                          .cb = on_checked,
                          .arg = m };
    service_submit(m->service, &m->request);
}

struct sales_metric *sales_metric_new(struct env *env, struct service *service)
{
    struct sales_metric *m = mem_zalloc(sizeof *m);
    if (m == NULL || (m->timer = env->ops->timer_new(env, check, m)) == NULL) {
        mem_free(m);
        return NULL;
    }
    m->env = env;
    m->service = service;
    return m;
}

void sales_metric_write(struct sales_metric *m, struct buf *out)
{
    if (m == NULL) {
        return;
    }
    buf_put_str(out, "# HELP usher_sales_blocked 1 if nothing can be sold for this cause, else 0. "
                     "Absent in the first scrape.\n# TYPE usher_sales_blocked gauge\n");
    if (!m->samples.failed) {
        buf_put(out, m->samples.data, m->samples.len);
    }
    m->scraped_ms = m->env->ops->mono_ms(m->env);
    if (m->state == CHECK_IDLE) {
        m->state = CHECK_PAUSED;
        m->env->ops->timer_start(m->timer, 0);
    }
}

void sales_metric_stop(struct sales_metric *m)
{
    if (m != NULL) {
        if (m->state == CHECK_RUNNING) {
            service_cancel(m->service, &m->request);
        }
        m->state = CHECK_STOPPED;
        m->env->ops->timer_stop(m->timer);
    }
}

void sales_metric_free(struct sales_metric *m)
{
    if (m != NULL) {
        m->env->ops->timer_free(m->timer);
        buf_free(&m->samples);
        mem_free(m);
    }
}
