/* The properties of payment methods. lua/base/payment_methods.lua declares and describes them. */
#ifndef USHER_BASE_PAYMENT_METHODS_H
#define USHER_BASE_PAYMENT_METHODS_H

#include <stdbool.h>

#include "base/buf.h"
#include "base/text.h"

struct payment_method {
    struct span name;
    bool moves_money, is_counted, refunds_at_once, is_complimentary, is_prepaid, is_external;
};

/* The special methods. The last row has an empty name, and stands for all ordinary ones. */
extern const struct payment_method payment_methods[];

/* Never returns NULL. The name is case-sensitive. */
static inline const struct payment_method *payment_method_of(struct span name)
{
    const struct payment_method *method = payment_methods;
    while (method->name.len > 0 && !span_eq(method->name, name)) {
        method++;
    }
    return method;
}

/* Returns the name with which the leader records a method that a request names. A till counts only
 * "cash", so that stands for each of its spellings. Any other name is returned as it is. */
static inline struct span payment_method_recorded(struct span name)
{
    return text_ieq(name, span_of("cash")) ? span_of("cash") : name;
}

#endif
