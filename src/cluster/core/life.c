/* Implements the node's membership and lifecycle state machines, and derives its role from them and
 * from libraft's state. */
#include "cluster/core/life.h"

#include "base/assert.h"

#define TO(state) (1u << (state))

void standing_move(struct cluster *c, enum standing to)
{
    static const unsigned allowed[] = {
        [STANDING_NONE] = TO(STANDING_MEMBER),
        [STANDING_MEMBER] = TO(STANDING_REMOVED) | TO(STANDING_QUARANTINED),
        [STANDING_REMOVED] = TO(STANDING_MEMBER) | TO(STANDING_EXPELLED),
        [STANDING_QUARANTINED] = TO(STANDING_EXPELLED),
        [STANDING_EXPELLED] = 0,
    };
    ASSERT(allowed[c->standing] & TO(to));
    c->standing = to;
}

void life_move(struct cluster *c, enum life to)
{
    static const unsigned allowed[] = {
        [LIFE_RUNNING] = TO(LIFE_HANDING_OVER) | TO(LIFE_FAILED) | TO(LIFE_STOPPING),
        [LIFE_HANDING_OVER] = TO(LIFE_FAILED) | TO(LIFE_STOPPING),
        [LIFE_FAILED] = TO(LIFE_STOPPING),
        [LIFE_STOPPING] = 0,
    };
    ASSERT(allowed[c->life] & TO(to));
    c->life = to;
}
