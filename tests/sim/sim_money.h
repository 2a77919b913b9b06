/* Simulates cashiers who sell, charge and refund the seats of a separate event, and audits the
 * money and the tickets. The event's ruleset has prices and fees, and the policy has a voucher that
 * can be used once. Each payment and refund has its request ID as its method, which identifies its
 * ledger entries.
 *
 * Invariants:
 * SM1: Payments minus refunds in the ledger equal what the orders have paid or are owed.
 * SM2: An acknowledged payment or refund is in the ledger exactly once, and a rejected one never.
 * SM3: No order refunds or transfers more of a payment than it has received of it.
 * SM4: The live orders together get no more than the voucher's amount from it.
 * SM5: Each sold seat has exactly one valid ticket code, and `give` and `reissue` void the old
 *      codes. */
#ifndef USHER_TESTS_SIM_SIM_MONEY_H
#define USHER_TESTS_SIM_SIM_MONEY_H

#include "sim_world.h"

#define MONEY_EVENT   "3"
#define MONEY_VOUCHER 700
/* The cashiers' request IDs and customers start with this letter. */
#define MONEY_PREFIX  'm'

struct sim_money;

struct sim_money_numbers {
    uint64_t granted, rejected, payments, refunds, audits, void_codes;
};

struct sim_money *sim_money_new(struct sim_world *w);
void sim_money_free(struct sim_money *m); /* Free the nodes first. */
/* Retries the cashiers' open requests, and starts new ones if `start` is true. Returns true if
 * every request has an outcome. */
bool sim_money_step(struct sim_money *m, bool start);
/* Records the commit of a cashier's request. */
void sim_money_committed(struct sim_money *m, struct span request, int code);
/* Audits the final state of a member. */
void sim_money_check(struct sim_money *m, struct sim_node *n);
struct sim_money_numbers sim_money_numbers(const struct sim_money *m);

#endif
