/* Divides an order's price when the order is split. */
#include "policy/tx/orders/prices/party_price.h"

#include "store/ledger/bill.h"

/* Prevents a fixed charge per order from being paid twice. If the original order still pays the
 * charge, `part` keeps it with a price of 0, so that a later change of seats does not add it again.
 * Returns whether an amount has moved to the original order. */
static bool leave_charges(const struct terms *original, struct terms *part, bool only_fees)
{
    int64_t amounts[ORDER_CHARGES_MAX];
    bool moved = false;
    (void)terms_total(part, amounts);
    for (uint32_t i = 0; i < part->charges.count; i++) {
        struct charge *c = &part->charges.list[i];
        bool stays = charge_is_per_order(c) && terms_charged_tickets(original, i) > 0;
        if (stays && (!only_fees || c->price > 0)) {
            c->split_off = true;
            c->price = 0;
            moved = moved || amounts[i] != 0;
        }
    }
    return moved;
}

/* Fixes each discount per order at what each order's tickets have of it. What they were too cheap
 * for is divided by their number. */
static void divide_discounts(struct terms *original, struct terms *part)
{
    int64_t staying[ORDER_CHARGES_MAX], leaving[ORDER_CHARGES_MAX];
    terms_sum_shares(original, staying);
    terms_sum_shares(part, leaving);
    for (uint32_t i = 0; i < part->charges.count; i++) {
        struct charge *c = &original->charges.list[i];
        if (charge_is_per_order(c) && c->price < 0) {
            int64_t unused = c->price - staying[i] - leaving[i];
            int64_t count = terms_charged_tickets(part, i);
            int64_t all = count + terms_charged_tickets(original, i);
            unused = unused < 0 ? unused : 0;
            int64_t moved = count > 0 ? unused * count / all : 0;
            c->price = staying[i] + unused - moved;
            part->charges.list[i].price = leaving[i] + moved;
        }
    }
}

/* The tickets of a booking keep their shares, except those of fixed fees per order. The taxes on
 * these fees move with them, and the total of each percentage stays the same. */
static void divide_booking(struct terms *original, struct terms *part)
{
    int64_t left[ORDER_CHARGES_MAX], own[ORDER_CHARGES_MAX];
    divide_discounts(original, part);
    if (!leave_charges(original, part, /*only_fees=*/true)) {
        return;
    }
    (void)terms_total(part, left);
    for (int sign = 1; sign >= -1; sign -= 2) {
        (void)terms_total(original, own);
        for (uint32_t i = 0; i < part->charges.count; i++) {
            left[i] += sign * own[i];
        }
        terms_compute(sign > 0 ? original : part, sign > 0 ? NULL : left);
    }
}

void party_divide_price(lua_State *L, struct span id, struct span part_id, int64_t total,
                        int64_t adjustment)
{
    struct terms original, part;
    terms_push_order(L, &original, vm_order(L, id));
    terms_push_order(L, &part, vm_order(L, part_id));
    if (vm_order(L, id)->status == ORDER_BOOKED) {
        divide_booking(&original, &part);
    } else {
        (void)leave_charges(&original, &part, /*only_fees=*/false);
        terms_compute(&original, NULL);
        terms_compute(&part, NULL);
    }
    int64_t price = original.count > 0 ? terms_total(&original, NULL) + adjustment : 0;
    price = price_with_items(vm_order(L, id), price);
    price = price < total ? price : total;
    terms_save(L, id, &original);
    terms_save(L, part_id, &part);
    price_set(L, id, price);
    price_set(L, part_id, total - price);
    lua_pop(L, 2);
}
