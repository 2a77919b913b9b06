/* The leader records rejected requests that are not in the log, so that policy rehearsals can
 * replay them (policy/trial/recorded_refusals.h). */
#ifndef USHER_SERVICE_REFUSAL_RECORDER_H
#define USHER_SERVICE_REFUSAL_RECORDER_H

#include "policy/trial/recorded_refusals.h"
#include "service/service.h"

struct recorder;
struct transport_peer;

/* Creates a recorder that writes to `dir`. Returns NULL if `dir` is NULL or memory runs out. The
 * functions below accept a NULL recorder. */
struct recorder *recorder_new(struct service *s, struct env *env, const char *dir);
/* Stops the timers and writes the buffered records with one last background job. */
void recorder_end(struct recorder *r);
void recorder_free(struct recorder *r); /* Call only after that job has finished. */
/* Copies a rejection into the buffer. It never blocks or fails; if the buffer is full, the record
 * is dropped. */
void recorder_note(struct recorder *r, const struct refusal *one);
/* Passes `cb` the concatenated records of all nodes that respond within two seconds. */
void refusals_gather(struct service *s, request_refusals_cb cb, void *arg);
/* The frame kinds that request and carry records. recorder_frame() handles both. */
enum { FRAME_REFUSALS_ASK = 3, FRAME_REFUSALS = 4 };
void recorder_frame(struct recorder *r, const struct transport_peer *peer, const uint8_t *data,
                    size_t len);

#endif
