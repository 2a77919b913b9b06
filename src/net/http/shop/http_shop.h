/* Shared by the files of the shop, the door for guests (docs/http.md, "The shop"). */
#ifndef USHER_NET_HTTP_SHOP_H
#define USHER_NET_HTTP_SHOP_H

#include "net/http/connection/http_conn.h"
#include "net/page/guest.h"
#include "net/page/shown_order.h"
#include "net/page/visitors.h"

/* What a row of the table asks for. */
enum {
    SHOP_CUSTOMER = 1, /* the guest is the command's `customer` */
    SHOP_OWN = 2,      /* its `order` has to be the guest's */
    SHOP_CONTACT = 4,  /* it takes `contact`, which becomes the command's `metadata` */
    SHOP_SELLS = 8,    /* refused where buyers pay elsewhere */
    SHOP_SEATS = 16    /* it takes seats, which count for the guest's address */
};

struct shop_row {
    const char *method, *path;
    void (*run)(struct http_exchange *x);
    const char *command;   /* of the registry */
    const char *arguments; /* all that a guest may name, between blanks */
    int access;            /* of the command: the guest has it for this request alone */
    int flags;
};

/* A request of a guest; with its exchange. */
struct shop_visit {
    const struct shop_row *row;
    struct guest guest;
    struct guest earlier[EARLIER_GUESTS_MAX]; /* of the same browser, the most recent first */
    size_t earlier_count;
    size_t unlisted; /* earlier guests whose orders shop_orders() has yet to read */

    bool known;          /* it came with its token */
    uint8_t address[16]; /* where the guest is, not a proxy */
    struct buf part;     /* the id in the address, decoded */
    struct buf body;     /* arguments of the command, or an answer that waits for a second one */
    uint64_t index;      /* of that answer */
    char key[ID_BYTES_MAX + 1];
    size_t key_len;
    char order[ID_BYTES_MAX + 1]; /* that the body names */
    struct shown_order own;       /* that order, once it was asked for */
    char hold[24];                /* under this name places are counted until the answer is there */
    uint64_t event_hash;          /* of the event that the body names, as it is written there */
    unsigned places;
    bool has_code, streams;
};

/* http_shop_visit.c */
bool shop_is_open(const struct http *h);
bool shop_begin(struct http_exchange *x); /* makes x->shop. False: it was answered */
bool shop_may_name(const struct shop_row *row, struct span argument);
void shop_put_cookies(struct http_exchange *x); /* sets or renews them */
/* Returns the current or earlier guest of this browser that has this customer ID, or NULL. */
const struct guest *shop_find_guest(const struct shop_visit *v, const char *customer);
/* Makes `g` the browser's guest, keeps the current one as an earlier guest, and sets the cookies.
 */
void shop_switch_guest(struct http_exchange *x, struct guest g);
void shop_ask(struct http_exchange *x, exchange_answer_fn answered); /* x->words, as this guest */
void shop_ask_order(struct http_exchange *x, struct span order, exchange_answer_fn answered);

/* http_shop_change.c: what changes something */
void shop_change(struct http_exchange *x);

/* http_shop_limits.c: what one address may have under way. False: it was answered. */
bool shop_within(struct http_exchange *x, int quota, unsigned count, const char *what);
bool shop_count_codes(struct http_exchange *x); /* that x->words have */
bool shop_may_book(struct http_exchange *x,
                   unsigned seats);         /* also when it asks for no such thing */
bool shop_reserve(struct http_exchange *x); /* the places that x->words ask for */
/* What the guest has after an answer: `order`, if it is one, else a place in a line or nothing. */
void shop_settle(struct http_exchange *x, const struct shown_order *order, bool granted);
void shop_tell_limits(struct http_exchange *x, int from, int to); /* as headers */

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
void shop_tell_key(struct http_exchange *x);
void shop_take_key(struct http_exchange *x);

#endif
