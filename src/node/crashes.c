#include "node/crashes.h"

#include <limits.h>
#include <stdio.h>

#include "base/whole_file.h"

#define NAME    "crashes"
#define HOUR_MS 3600000

static void save(const struct crashes *c, struct env *env, const char *dir, bool is_running)
{
    struct buf file = BUF_INIT;
    buf_put_u8(&file, is_running);
    for (size_t i = 0; i < CRASHES_KEPT; i++) {
        buf_put_u64(&file, c->wall_ms[i]);
    }
    (void)replace_whole_file(env, dir, NAME, buf_span(&file), NULL);
    buf_free(&file);
}

void crashes_note_start(struct crashes *c, struct env *env, const char *dir)
{
    char path[PATH_MAX];
    struct buf file = BUF_INIT;
    (void)snprintf(path, sizeof path, "%s/" NAME, dir);
    if (read_whole_file(env, path, 1 + sizeof *c, &file, NULL) == 0) {
        struct reader r;
        size_t count = 0;
        reader_init(&r, file.data, file.len);
        if (reader_u8(&r) != 0) {
            c->wall_ms[count++] = env->ops->wall_ms(env);
        }
        while (count < CRASHES_KEPT) {
            c->wall_ms[count++] = reader_u64(&r);
        }
    }
    buf_free(&file);
    save(c, env, dir, /*is_running=*/true);
}

void crashes_note_stop(const struct crashes *c, struct env *env, const char *dir)
{
    save(c, env, dir, /*is_running=*/false);
}

unsigned crashes_in_last_hour(const struct crashes *c, struct env *env)
{
    const uint64_t now = env->ops->wall_ms(env);
    unsigned count = 0;
    for (size_t i = 0; i < CRASHES_KEPT; i++) {
        count += c->wall_ms[i] <= now && now - c->wall_ms[i] < HOUR_MS;
    }
    return count;
}
