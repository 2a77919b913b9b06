/* A seat map is a versioned copy of the status of an event's seats and standing areas. It encodes
 * that copy in the compact format of docs/reference/http.md, either whole or as the changes since
 * an earlier version. Recently used texts are cached, so that all clients share them. */
#ifndef USHER_SERVICE_SEAT_MAP_H
#define USHER_SERVICE_SEAT_MAP_H

#include "store/store.h"

struct seat_map;

/* The version that a client has before it has received anything. */
#define SEAT_MAP_NO_VERSION 0

struct seat_map *seat_map_new(void); /* Returns NULL if memory runs out. */
void seat_map_free(struct seat_map *m);

/* Copies the current state of `ev` into the map. The version increases if anything differs from the
 * previous copy. Returns false if memory runs out, and the map is then unchanged. */
bool seat_map_update(struct seat_map *m, const struct store *s, const struct event *ev);
uint64_t seat_map_version(const struct seat_map *m);
uint32_t seat_map_seats(const struct seat_map *m);

/* Returns the JSON object that brings a client from version `since` to the current version. Call
 * seat_map_update() first.
 *
 * The object normally holds only the changes. It holds the whole state if that is smaller, or if
 * the chart has changed. The text lacks the closing brace, so that the caller can add the log
 * index. The text is valid until the next call on the map, and is empty if memory runs out. */
struct span seat_map_text(struct seat_map *m, uint64_t since);

#endif
