/* Lists the clusters in an archive, for `restore`. */
#ifndef USHER_CONSOLE_OTHER_CLUSTERS_H
#define USHER_CONSOLE_OTHER_CLUSTERS_H

#include "cluster/recovery/archive_restore.h"

/* Appends the member `clusters`, which lists the archive's clusters. */
void other_clusters_put_json(struct buf *json, const struct archive *a);
/* Prints the archive's clusters on stderr. It loads each of them to count its events and orders. */
void other_clusters_print(struct archive *a);

#endif
