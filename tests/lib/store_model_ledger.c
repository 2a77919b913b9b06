/* Implements payments, refunds and transfers in the naive model of the store. */
#include <string.h>

#include "lib/store_model.h"
#include "store/ledger/ledger.h"

struct m_money model_money(const struct model *m, unsigned order)
{
    struct m_money money = m->money[order];
    if (!m->orders[order].used || money.order_serial != m->orders[order].serial) {
        memset(&money, 0, sizeof money);
    }
    return money;
}

/* Returns the order's share of a payment, which is added if the order has none. */
static struct m_share *share_of(struct m_money *money, uint64_t payment)
{
    int i = 0;
    while (i < M_PAYMENTS - 1 && money->shares[i].payment != 0 &&
           money->shares[i].payment != payment) {
        i++;
    }
    money->shares[i].payment = payment;
    return &money->shares[i];
}

/* Reads the order's money for a new entry. Returns false if the order's currency has changed. */
static bool open_money(const struct model *m, unsigned order, struct m_money *money)
{
    const struct m_order *o = &m->orders[order];
    *money = model_money(m, order);
    uint64_t before = money->currency;
    for (int i = o->places_count; i-- > 0 && (money->order_serial == 0 || model_live(o));) {
        const struct m_event *ev = model_event(m, o->places[i].event);
        uint8_t currency = ev != NULL ? ev->currency : o->removed[i].currency;
        money->currency = currency != 0 ? currency : money->currency;
    }
    money->order_serial = o->serial;
    return before == 0 || before == money->currency;
}

uint64_t model_ledger(struct model *m, const struct m_op *op)
{
    struct m_money money, other;
    uint64_t faults = op->price <= 0 ? ERROR_BIT(ERR_BADARG) : 0;
    faults |= open_money(m, op->order, &money) ? 0 : ERROR_BIT(ERR_CONFLICT);
    struct m_share *share = share_of(&money, op->number);
    int64_t settled = 0;
    switch (op->code) {
    case LEDGER_PAYMENT: share->paid += op->price; break;
    case LEDGER_REFUND_OWED:
        share->paid -= op->price;
        share->owed += op->price;
        break;
    case LEDGER_REFUND:
        settled = share->owed < op->price ? share->owed : op->price;
        share->owed -= settled;
        share->paid -= op->price - settled;
        money.refunded += op->price;
        break;
    default:
        share->paid -= op->price;
        if (!open_money(m, op->order2, &other) || other.currency != money.currency ||
            op->order == op->order2) {
            faults |= ERROR_BIT(ERR_CONFLICT);
        }
        share_of(&other, op->number)->paid += op->price;
    }
    faults |= share->paid < 0 ? ERROR_BIT(ERR_CONFLICT) : 0;
    if (faults == 0) {
        m->money[op->order] = money;
        if (op->code == LEDGER_TRANSFER_OUT) {
            m->money[op->order2] = other;
        }
    }
    return faults;
}
