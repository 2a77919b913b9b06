/* Implements the allowlist in allowed_addresses.h with libcurl's URL parser. */
#include "net/outgoing/allowed_addresses.h"

#include <string.h>

#include "base/mem.h"
#include "base/text.h"
#include "script/http_checks.h"

struct allowed_address {
    struct url_parts parts;
    char *ca;
    struct allowed_address *next;
};

struct allowed_addresses {
    struct allowed_address *first;
};

struct allowed_addresses *allowed_new(void) { return mem_zalloc(sizeof(struct allowed_addresses)); }

void allowed_free(struct allowed_addresses *a)
{
    while (a != NULL && a->first != NULL) {
        struct allowed_address *entry = a->first;
        a->first = entry->next;
        url_parts_free(&entry->parts);
        mem_free(entry->ca);
        mem_free(entry);
    }
    mem_free(a);
}

int allowed_add(struct allowed_addresses *a, const char *url, const char *ca, struct error *e)
{
    CURLU *u = NULL;
    struct allowed_address *entry = mem_zalloc(sizeof *entry);
    if (entry == NULL) {
        return error_set(e, ERR_NOMEM, "out of memory");
    }
    int code = http_parse_url(url, &u, &entry->parts, e);
    if (code != 0) {
        mem_free(entry);
        return code;
    }
    curl_url_cleanup(u);
    entry->ca = ca != NULL ? mem_strndup(ca, strlen(ca)) : NULL;
    if (ca != NULL && entry->ca == NULL) {
        url_parts_free(&entry->parts);
        mem_free(entry);
        return error_set(e, ERR_NOMEM, "out of memory");
    }
    entry->next = a->first;
    a->first = entry;
    return 0;
}

bool allowed_is_empty(const struct allowed_addresses *a) { return a->first == NULL; }

void allowed_swap(struct allowed_addresses *a, struct allowed_addresses *b)
{
    struct allowed_address *first = a->first;
    a->first = b->first;
    b->first = first;
}

/* Returns true if an allowlist entry permits the URL `p`. An entry whose path is "/" permits every
 * path. */
static bool covers(const struct url_parts *rule, const struct url_parts *p)
{
    return strcmp(rule->scheme, p->scheme) == 0 && strcmp(rule->port, p->port) == 0 &&
           text_ieq(span_of(rule->host), span_of(p->host)) &&
           (strcmp(rule->path, "/") == 0 || strcmp(rule->path, p->path) == 0);
}

int allowed_find(const struct allowed_addresses *a, const char *url, CURLU **out, const char **ca,
                 struct error *e)
{
    struct url_parts p;
    int code = http_parse_url(url, out, &p, e);
    if (code != 0) {
        return code;
    }
    const struct allowed_address *entry = a->first;
    while (entry != NULL && !covers(&entry->parts, &p)) {
        entry = entry->next;
    }
    if (entry == NULL) {
        bool default_port = strcmp(p.port, strcmp(p.scheme, "https") == 0 ? "443" : "80") == 0;
        code = error_set(e, ERR_NOPERM, "the profile does not allow %s://%s%s%s", p.scheme, p.host,
                         default_port ? "" : ":", default_port ? "" : p.port);
        error_hint(e, "add it to `outgoing` in config.lua, then restart the node");
        curl_url_cleanup(*out);
    } else {
        *ca = entry->ca;
    }
    url_parts_free(&p);
    return code;
}
