/* Encodes, decodes and validates libraft's messages.
 *
 * libraft trusts its input, so the decoder validates each message. It checks the message's type and
 * exact length, and that terms and indices are in range. It also checks each entry's type, that the
 * entries' terms are in order, and that configurations are valid. A message does not contain the
 * sender's identity, which the transport has authenticated. After decoding, the caller must fill in
 * server_id and server_address, and compare candidate_id with the sender.
 *
 * A decoded AppendEntries owns two raft_malloc() blocks: the `entries` array, and one block with
 * all payloads, to which each entry's `batch` points. raft_step() takes ownership of the payload
 * block, and either frees it or returns it in update.entries. The array stays with the caller.
 * raft_step() also takes ownership of the configuration of an InstallSnapshot. A message is
 * therefore freed in one of two ways:
 *
 * - After raft_step(), once update.entries has been used, message_consumed() frees only the array.
 * - If the message is not passed to raft_step(), message_release() frees everything.
 *
 * An InstallSnapshot carries only metadata, and its `data` is empty. The snapshot itself is sent in
 * chunks on CHANNEL_CLUSTER. */
#ifndef USHER_CLUSTER_RAFT_MESSAGE_H
#define USHER_CLUSTER_RAFT_MESSAGE_H

#include <raft.h>
#include <stdbool.h>

#include "base/buf.h"
#include "base/error.h"

/* The highest Raft term that a message may carry. No real cluster holds this many elections, so a
 * higher term means corruption or an attack (workaround 8 in docs/internals/raft.md). */
#define MESSAGE_TERM_MAX (UINT64_C(1) << 62)

/* Appends the encoded message to `out`. If an AppendEntries does not fit into one frame, only its
 * leading entries are encoded, and the leader sends the rest after the follower has responded.
 * Returns 0, ERR_NOMEM, ERR_TOOBIG if an entry exceeds ENTRY_BYTES_MAX, or ERR_BADARG for an
 * unknown message type. */
int message_encode(const struct raft_message *m, struct buf *out);

/* Decodes a message of exactly `len` bytes, copying what it needs from `data`. On success, the
 * caller owns the contents of `out` and must fill in server_id and server_address. On ERR_CORRUPT
 * or ERR_NOMEM, there is nothing to free. */
int message_decode(const uint8_t *data, size_t len, struct raft_message *out, struct error *e);

/* Frees the parts of a message that libraft does not take over. Call it after raft_step() has
 * processed the message. */
void message_consumed(struct raft_message *m);
/* Frees everything that a decoded message owns, for a message that is not passed to raft_step(). */
void message_release(struct raft_message *m);

/* Validates an encoded configuration, because raft_configuration_decode() does not check lengths.
 * It must have 1 to CLUSTER_MEMBERS_MAX servers with known roles, unique nonzero IDs and unique
 * printable addresses, and at least one voter. Returns 0 or ERR_CORRUPT. */
int message_check_configuration(const void *data, size_t len, struct error *e);

#endif
