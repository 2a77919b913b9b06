/* Runs a fuzzer in a build without libFuzzer: first its seeds, and then random mutations of them,
 * which no coverage guides. The inputs are the same in every run, so a finding repeats.
 *
 * It takes libFuzzer's command line, of which it reads -max_total_time and the folders. */
#include <glob.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "lib/rng.h"

#define INPUT_BYTES_MAX (256 * 1024)
#define SEEDS_MAX       8192
#define HANG_SECONDS    120

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

struct input {
    uint8_t *data;
    size_t len;
};

static struct input seeds[SEEDS_MAX];
static size_t seed_count;
static uint8_t scratch[INPUT_BYTES_MAX];

static size_t below(struct rng *rng, size_t n) { return rng_below(rng, (uint32_t)n); }

/* The copy has the exact size, so that ASan sees a read past its end. */
static struct input copy_of_scratch(size_t len)
{
    struct input copy = { malloc(len), len };
    if (copy.data == NULL) {
        abort();
    }
    memcpy(copy.data, scratch, len);
    return copy;
}

static void read_seeds(const char *folder)
{
    char pattern[4096];
    glob_t found;
    (void)snprintf(pattern, sizeof pattern, "%s/*", folder);
    if (glob(pattern, 0, NULL, &found) != 0) {
        return;
    }
    for (size_t i = 0; i < found.gl_pathc && seed_count < SEEDS_MAX; i++) {
        FILE *file = fopen(found.gl_pathv[i], "rb");
        if (file == NULL) {
            abort();
        }
        seeds[seed_count++] = copy_of_scratch(fread(scratch, 1, sizeof scratch, file));
        (void)fclose(file);
    }
    globfree(&found);
}

/* Changes the `len` bytes in `scratch` once, and returns their new number. */
static size_t mutate(struct rng *rng, size_t len)
{
    static const uint8_t EDGES[] = { 0, 1, 0x7f, 0x80, 0xff, '0', '9', '-', '"', '\\', '\n' };
    const struct input *other = &seeds[below(rng, seed_count)];
    const size_t at = below(rng, len + 1), kind = below(rng, 8);
    if (kind < 2 || at == len) { /* Insert a piece of another seed. */
        const size_t from = below(rng, other->len + 1);
        const size_t n = below(rng, other->len - from + 1) >> below(rng, 8);
        if (len + n > sizeof scratch) {
            return len;
        }
        memmove(scratch + at + n, scratch + at, len - at);
        memcpy(scratch + at, other->data + from, n);
        return len + n;
    }
    if (kind < 4) { /* Cut a piece out. */
        const size_t n = 1 + (below(rng, len - at) >> below(rng, 8));
        memmove(scratch + at, scratch + at + n, len - at - n);
        return len - n;
    }
    if (kind < 6) {
        scratch[at] = EDGES[below(rng, sizeof EDGES)];
    } else {
        scratch[at] ^= (uint8_t)(1u << below(rng, 8));
    }
    return len;
}

static void run(struct input input)
{
    alarm(HANG_SECONDS);
    LLVMFuzzerTestOneInput(input.data, input.len);
}

int main(int argc, char **argv)
{
    static const char TIME_OPTION[] = "-max_total_time=";
    long seconds = 0;
    for (int i = 1; i < argc; i++) {
        if (strncmp(argv[i], TIME_OPTION, strlen(TIME_OPTION)) == 0) {
            seconds = strtol(argv[i] + strlen(TIME_OPTION), NULL, 10);
        } else if (argv[i][0] != '-') {
            read_seeds(argv[i]);
        }
    }
    if (seed_count == 0) {
        (void)fprintf(stderr, "%s: the folders have no seeds\n", argv[0]);
        return 1;
    }
    size_t runs = 0;
    while (runs < seed_count) {
        run(seeds[runs++]);
    }
    struct rng rng = { 1 };
    for (const clock_t end = clock() + seconds * CLOCKS_PER_SEC; clock() < end; runs++) {
        const struct input *seed = &seeds[below(&rng, seed_count)];
        size_t len = seed->len;
        memcpy(scratch, seed->data, len);
        for (size_t changes = 1 + below(&rng, 4); changes > 0; changes--) {
            len = mutate(&rng, len);
        }
        const struct input input = copy_of_scratch(len);
        run(input);
        free(input.data);
    }
    printf("stat::number_of_executed_units: %zu\n", runs);
    return 0;
}
