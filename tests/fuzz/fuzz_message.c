/* Fuzzes the decoder of Raft messages. It must not crash or leak, and an accepted message must
 * encode to the same bytes. */
#include <string.h>

#include "base/assert.h"
#include "cluster/wire/raft_message.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct raft_message m;
    struct error e;
    if (message_decode(data, size, &m, &e) != 0) {
        return 0;
    }
    struct buf b = BUF_INIT;
    int rv = message_encode(&m, &b);
    ASSERT(rv == 0 && b.len == size && memcmp(b.data, data, size) == 0);
    buf_free(&b);
    message_release(&m);
    return 0;
}
