/* Tests how much memory is left, with made-up files of /proc and /sys. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <ftw.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "base/memory_room.h"

static char root[] = "/tmp/usher-memory-XXXXXX";

static void put(const char *name, const char *text)
{
    char path[256];
    (void)snprintf(path, sizeof path, "%s/%s", root, name);
    for (char *slash = path + strlen(root); (slash = strchr(slash + 1, '/')) != NULL;
         *slash = '/') {
        *slash = 0;
        (void)mkdir(path, S_IRWXU);
    }
    FILE *out = fopen(path, "we");
    assert_true(out != NULL && fputs(text, out) >= 0 && fclose(out) == 0);
}

static int remove_one(const char *path, const struct stat *info, int type, struct FTW *walk)
{
    (void)info, (void)type, (void)walk;
    return remove(path);
}

static void test_the_tightest_limit_counts(void **state)
{
    (void)state;
    assert_non_null(mkdtemp(root));
    put("proc/meminfo", "MemTotal: 9000 kB\nMemAvailable:    2000 kB\n");
    put("proc/self/cgroup", "0::/system.slice/usher.service\n");
    put("sys/fs/cgroup/system.slice/usher.service/memory.max", "max\n");
    assert_int_equal(memory_room_bytes(root), 2048000);
    put("sys/fs/cgroup/system.slice/memory.max", "1000\n");
    put("sys/fs/cgroup/system.slice/memory.current", "1100\n");
    assert_int_equal(memory_room_bytes(root), 0);
    put("sys/fs/cgroup/system.slice/memory.stat", "anon 600\ninactive_file 300\nactive_file 200\n");
    assert_int_equal(memory_room_bytes(root), 400);
    put("proc/self/cgroup", "5:cpu:/docker/1\n4:memory:/docker/1\n");
    put("sys/fs/cgroup/memory/memory.limit_in_bytes", "5000\n");
    put("sys/fs/cgroup/memory/memory.usage_in_bytes", "2000\n");
    assert_int_equal(memory_room_bytes(root), 3000);
    assert_int_equal(nftw(root, remove_one, 8, FTW_DEPTH | FTW_PHYS), 0);
}

static void test_a_refusal_reserves_nothing(void **state)
{
    struct error e;
    (void)state;
    assert_int_equal(memory_room_reserve((uint64_t)1 << 60, "a copy", &e), ERR_LIMIT);
    assert_int_equal(memory_room_reserve(1, "a copy", &e), 0);
    memory_room_release(1);
}

int main(void)
{
    const struct CMUnitTest tests[] = { cmocka_unit_test(test_the_tightest_limit_counts),
                                        cmocka_unit_test(test_a_refusal_reserves_nothing) };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
