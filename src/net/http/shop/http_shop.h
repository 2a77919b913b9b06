/* Private declarations of the shop, which is the HTTP API for guests (see docs/guides/http.md). */
#ifndef USHER_NET_HTTP_SHOP_H
#define USHER_NET_HTTP_SHOP_H

#include "net/http/connection/http_conn.h"
#include "net/page/guest.h"
#include "net/page/shown_order.h"
#include "net/page/visitors.h"

/* The state of one guest request. It is freed with its exchange. */
struct shop_request {
    /* The route's command, or NULL. It has a `guest` declaration, and the request holds a reference
     * to it. */
    struct command_def *command;
    char command_name[NAME_BYTES_MAX]; /* The name under which `command` is submitted. */
    struct guest guest;
    /* The guest identities that this browser used earlier, most recent first. */
    struct guest earlier[EARLIER_GUESTS_MAX];
    size_t earlier_count;
    size_t unlisted; /* Number of earlier identities whose orders shop_orders() has yet to read. */

    bool had_cookie;     /* True if the request had a valid guest cookie. */
    uint8_t address[16]; /* The guest's own IP address, not that of a proxy. */
    struct buf path_id;  /* The decoded ID from the URL path. */
    /* The command's JSON arguments, or a response that is built from several commands. */
    struct buf body;
    uint64_t index; /* Log index of the first response, if several commands are combined. */
    char key[ID_BYTES_MAX + 1];
    size_t key_len;
    struct shown_order current_order; /* The guest's order that the request names. */
    /* The name of this request's provisional hold, which counts the requested seats toward the
     * quotas until the command has finished. */
    char hold[24];
    uint64_t event_hash; /* Hash of the `event` argument. */
    /* The parsed form of x->args. It is set only by shop_run_command(), and not for the shop's
     * fixed routes. */
    struct call call;
    unsigned places;
    bool has_code, streams;
};

/* http_shop_visit.c */
bool shop_is_open(const struct http *h);
/* Creates x->shop. Returns false after responding with an error. */
bool shop_begin(struct http_exchange *x);
/* Builds x->args from the URL of a read request. If the command declares a customer argument, sets
 * it to the guest's customer ID. Returns false after responding with an error. */
bool shop_args_from_query(struct http_exchange *x);
/* Returns true if `allowed` lists every parameter of the URL's query. Otherwise responds with an
 * error and returns false. */
bool shop_check_query(struct http_exchange *x, const struct guest_def *allowed);
/* Returns the secret that signs guest keys. It is empty below feature level 3. */
struct span shop_key_secret(const struct http_exchange *x);
/* Sets or renews the guest cookies. */
void shop_put_cookies(struct http_exchange *x);
/* Returns this browser's guest identity, current or earlier, that has this customer ID. Returns
 * NULL if there is none. */
const struct guest *shop_find_guest(const struct shop_request *visit, const char *customer);
/* Makes `g` the browser's current guest identity, adds the previous identity to the list of earlier
 * ones, and sets the cookies. */
void shop_switch_guest(struct http_exchange *x, struct guest g);
/* Submits x->args with the access level that the command declares for guests. */
void shop_submit(struct http_exchange *x, exchange_result_fn on_result);
void shop_read_order(struct http_exchange *x, struct span order, exchange_result_fn on_result);

/* http_shop_command.c */
void shop_run_command(struct http_exchange *x);

/* http_shop_limits.c: quotas per client address. If a quota would be exceeded, these functions
 * respond with an error and return false. */
bool shop_check_quota(struct http_exchange *x, int quota, unsigned count, const char *what);
/* Counts each `code` argument of the call, such as a discount code, toward the number of codes that
 * one address may try. */
bool shop_count_codes(struct http_exchange *x, const struct call *call);
/* Checks that the address may book `seats` more seats. Always succeeds for a command that does not
 * book. */
bool shop_check_booking_quota(struct http_exchange *x, unsigned seats);
/* Counts the seats that the call requests toward the quotas of the guest's address, until
 * shop_settle_quota() is called. */
bool shop_reserve_quota(struct http_exchange *x, const struct call *call);
/* Replaces the provisional seat count from shop_reserve_quota() with the command's result. `order`
 * is the resulting order, or NULL. `granted` is true if the command succeeded. */
void shop_settle_quota(struct http_exchange *x, const struct shown_order *order, bool granted);
/* Adds RateLimit headers for the quotas `from` to `to`. */
void shop_add_limit_headers(struct http_exchange *x, int from, int to);

/* http_shop_picture.c */
void shop_picture(struct http_exchange *x);

/* http_shop_read.c */
void shop_settings(struct http_exchange *x);
void shop_read(struct http_exchange *x);
void shop_events(struct http_exchange *x);
void shop_event(struct http_exchange *x);
void shop_layout(struct http_exchange *x);
void shop_stream(struct http_exchange *x);
void shop_orders(struct http_exchange *x);
void shop_order(struct http_exchange *x);
void shop_ticket(struct http_exchange *x);
void shop_get_key(struct http_exchange *x);
void shop_set_key(struct http_exchange *x);

#endif
