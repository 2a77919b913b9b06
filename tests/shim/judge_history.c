/* Runs the simulator's checker (tests/sim/sim_linear.h) on the histories of real clients.
 *
 *     judge_history FILE...
 *
 * Each file has the operations of one seat, one on a line, in any order:
 *
 *     CALLED RETURNED book ORDER     The order, a number from 1, got the seat.
 *     CALLED RETURNED end ORDER      The order gave it up.
 *     CALLED RETURNED refused 0      A request was rejected because the seat was taken.
 *     CALLED RETURNED free 0         A linearizable read showed the seat as free,
 *     CALLED RETURNED booked 0       or as booked.
 *
 * It prints one line for each file: `yes`, `undecided`, or `no` and the number of the line that it
 * could not place. The exit status is 2 if it cannot read a file, and otherwise 0. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "sim/sim_linear.h"
#include "store/store.h"

static const struct {
    const char *word;
    enum linear_kind kind;
    int status;
} WORDS[] = {
    { "book", LINEAR_BOOK, 0 },
    { "end", LINEAR_END, 0 },
    { "refused", LINEAR_REFUSED, 0 },
    { "free", LINEAR_READ, SEAT_FREE },
    { "booked", LINEAR_READ, SEAT_BOOKED },
};

static bool parse(const char *line, struct linear_op *op)
{
    char *at;
    op->called = strtoull(line, &at, 10);
    op->returned = strtoull(at, &at, 10);
    at += strspn(at, " ");
    size_t len = strcspn(at, " ");
    for (size_t i = 0; i < sizeof WORDS / sizeof *WORDS; i++) {
        if (strlen(WORDS[i].word) == len && memcmp(WORDS[i].word, at, len) == 0) {
            op->kind = WORDS[i].kind;
            op->status = WORDS[i].status;
            op->order = (unsigned)strtoul(at + len, &at, 10);
            return *at == '\n' && op->called <= op->returned;
        }
    }
    return false;
}

static void print_verdict(const struct linear_op *ops, size_t n)
{
    size_t stuck;
    switch (linear_check(ops, n, &stuck)) {
    case LINEAR_YES: (void)puts("yes"); break;
    case LINEAR_NO: (void)printf("no %zu\n", stuck + 1); break;
    case LINEAR_GAVE_UP: (void)puts("undecided"); break;
    }
}

/* Returns false if the file cannot be read or has a malformed line. */
static bool judge(const char *path)
{
    FILE *file = fopen(path, "r");
    if (file == NULL) {
        perror(path);
        return false;
    }
    struct linear_op *ops = NULL;
    size_t n = 0, cap = 0;
    char line[128];
    bool ok = true;
    while (ok && fgets(line, sizeof line, file) != NULL) {
        if (n == cap) {
            cap = cap * 2 + 64;
            struct linear_op *larger = realloc(ops, cap * sizeof *ops);
            ASSERT(larger != NULL);
            ops = larger;
        }
        ok = parse(line, &ops[n++]);
    }
    if (ok) {
        print_verdict(ops, n);
    } else {
        (void)fprintf(stderr, "%s:%zu: expected CALLED RETURNED WORD ORDER\n", path, n);
    }
    free(ops);
    (void)fclose(file);
    return ok;
}

int main(int argc, char **argv)
{
    if (argc < 2) {
        (void)fputs("usage: judge_history FILE...\n", stderr);
        return 2;
    }
    for (int i = 1; i < argc; i++) {
        if (!judge(argv[i])) {
            return 2;
        }
    }
    return 0;
}
