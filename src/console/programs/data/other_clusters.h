/* Keeps an empty cluster from silently taking the place of the real one. */
#ifndef USHER_CONSOLE_OTHER_CLUSTERS_H
#define USHER_CONSOLE_OTHER_CLUSTERS_H

#include "cluster/recovery/archive_restore.h"

/* Returns ERR_CONFLICT if the data directory `dir` belongs to no cluster, although a directory in
 * `folder` or the archive does. `folder` and `archive` may be NULL. The call blocks. */
int other_clusters_check(const char *dir, const char *folder, const char *archive, struct error *e);

/* Appends the member `clusters`, which lists the archive's clusters. */
void other_clusters_put_json(struct buf *json, const struct archive *a);
/* Prints the archive's clusters on stderr. It loads each of them to count its events and orders. */
void other_clusters_print(struct archive *a);

#endif
