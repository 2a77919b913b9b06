/* Notifies the listeners registered with service_listen(): script hooks, metrics and the node. */
#ifndef USHER_SERVICE_LISTENERS_H
#define USHER_SERVICE_LISTENERS_H

#include "service/service_impl.h"

/* Returns an empty set of listeners, or NULL if memory runs out. Free it with mem_free(). */
struct listeners *listeners_new(void);

/* Each function calls the matching callback in every listener's struct service_events. */
void tell_role(struct service *s, int role, const char *leader, uint64_t term);
void tell_committed(struct service *s, uint64_t index, uint64_t term, struct span entry, bool mine);
void tell_restored(struct service *s, struct store *store);
void tell_member(struct service *s, const struct cluster_member_change *m);
void tell_policy(struct service *s, uint32_t version);
void tell_fatal(struct service *s, const struct error *e, bool stop_process);
void tell_answered(struct service *s, const char *command, int code, uint64_t took_ns);
void tell_entry_committed(struct service *s, uint64_t took_ns);

#endif
