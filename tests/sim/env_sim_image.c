/* Copies a simulated disk, and puts the copy back later, like an image of a virtual machine. */
#include <string.h>

#include "base/assert.h"
#include "env_sim_disk.h"

static struct disk *disk_copy(const struct disk *from)
{
    struct disk *to = disk_new();
    for (size_t i = 0; i < from->names_count; i++) {
        const struct inode *original = from->names[i]->cache;
        if (original == NULL) {
            continue;
        }
        struct inode *copy = inode_new(to, original->dir);
        bytes_copy(&copy->cache, &original->cache);
        bytes_copy(&copy->durable, &original->cache);
        copy->proof_at = original->proof_at;
        copy->write_at = original->write_at;
        to->used += copy->cache.size;
        struct name *name = name_get(to, path_clean(from->names[i]->path));
        name->cache = name->durable = copy;
    }
    return to;
}

void sim_take_image(struct sim *sim, const char *address)
{
    struct host *h = sim_host(sim, address);
    sim_drop_image(sim, address);
    h->image = disk_copy(h->disk);
}

void sim_drop_image(struct sim *sim, const char *address)
{
    struct host *h = sim_host(sim, address);
    if (h->image != NULL) {
        disk_free(h->image);
        h->image = NULL;
    }
}

bool sim_has_image(struct sim *sim, const char *address)
{
    return sim_host(sim, address)->image != NULL;
}

void sim_put_back(struct sim *sim, const char *address)
{
    struct host *h = sim_host(sim, address);
    ASSERT(h->node == NULL && h->image != NULL);
    disk_free(h->disk);
    h->disk = disk_copy(h->image);
    sim_count(sim, SIM_N_PUT_BACK);
}
