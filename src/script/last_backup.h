/* Keeps the time of the cluster's last backup across restarts (last_backup.c). */
#ifndef USHER_SCRIPT_LAST_BACKUP_H
#define USHER_SCRIPT_LAST_BACKUP_H

#include "script/script_impl.h"

/* Reads the saved time of the last backup, and passes it to the cluster. It blocks, so call it only
 * at startup. */
void last_backup_load(struct scripts *s);
/* Queues a write of the time of the last backup, if that time has changed. Does nothing if no
 * backup is known or the scripts are being halted. */
void last_backup_save(struct scripts *s);

#endif
