/* Tests the durable writes of the libuv env, which use asynchronous I/O where possible and a worker
 * otherwise. */
#include "env_fixture.h"

#include <linux/magic.h>
#include <signal.h>
#include <sys/resource.h>
#include <sys/vfs.h>
#include <unistd.h>

#define BLOCK ENV_BLOCK_BYTES

struct write {
    struct env_job job;
    struct env_write write;
    struct env *env;
    bool by_worker, done;
};

static void run(struct env_job *job)
{
    struct write *w = job->arg;
    w->by_worker = true;
    w->write.status =
        ops->file_write(w->write.file, w->write.at, w->write.data, w->write.len, &w->write.error);
    if (w->write.status == 0) {
        w->write.status = ops->file_sync(w->write.file, &w->write.error);
    }
}

static void done(struct env_job *job)
{
    struct write *w = job->arg;
    assert_false(w->done);
    w->done = true;
}

static void start(struct fixture *f, struct write *w, struct env_file *file, uint64_t at,
                  const void *data, size_t len)
{
    *w = (struct write){ .write = { .file = file, .at = at, .data = data, .len = len } };
    w->job =
        (struct env_job){ .run = run, .done = done, .arg = w, .urgent = true, .write = &w->write };
    ops->job(f->env, &w->job);
}

static void *blocks(size_t n, int fill)
{
    void *p = mem_alloc_aligned(BLOCK, n * BLOCK);
    assert_non_null(p);
    memset(p, fill, n * BLOCK);
    return p;
}

/* Creates a file of `count` zeroed blocks, like a log segment. */
static struct env_file *segment(struct fixture *f, size_t count)
{
    char path[320];
    struct error e = { 0 };
    struct env_file *file;
    (void)snprintf(path, sizeof path, "%s/segment", f->dir);
    int flags = ENV_READ | ENV_WRITE | ENV_CREATE | ENV_DIRECT;
    assert_int_equal(ops->file_open(f->env, path, flags, &file, &e), 0);
    assert_int_equal(ops->file_allocate(file, count * BLOCK, &e), 0);
    assert_int_equal(ops->file_sync(file, &e), 0);
    return file;
}

static void assert_block_filled(struct env_file *file, uint64_t at, int fill)
{
    uint8_t out[BLOCK];
    size_t got;
    struct error e = { 0 };
    assert_int_equal(ops->file_read(file, at, out, sizeof out, &got, &e), 0);
    assert_int_equal(got, sizeof out);
    for (size_t i = 0; i < sizeof out; i++) {
        assert_int_equal(out[i], fill);
    }
}

/* Returns true on ext4, where direct writes to allocated blocks are known to need no worker. Other
 * file systems give the same results, but may use a worker. */
static bool is_ext4(struct fixture *f)
{
    struct statfs fs;
    assert_int_equal(statfs(f->dir, &fs), 0);
    return fs.f_type == EXT4_SUPER_MAGIC;
}

/* Performs one write and asserts its status. Returns true if it did not use a worker. */
static bool write_now(struct fixture *f, struct env_file *file, uint64_t at, const void *data,
                      size_t len, int status)
{
    struct write w;
    start(f, &w, file, at, data, len);
    loop_run_until(f, &w.done);
    assert_int_equal(w.write.status, status);
    return !w.by_worker;
}

/* Repeats a write until it completes without a worker. On a busy machine, a full queue or a slow
 * submission temporarily moves writes to a worker. */
static void write_without_worker(struct fixture *f, struct env_file *file, uint64_t at,
                                 const void *data, size_t len, int status)
{
    uint64_t end = ops->mono_ms(f->env) + DEADLINE_MS;
    while (!write_now(f, file, at, data, len, status) && is_ext4(f)) {
        assert_true(ops->mono_ms(f->env) < end);
    }
}

/* Writing whole blocks to allocated space needs no worker, and the data can be read back. */
static void test_aligned_write_needs_no_worker(void **state)
{
    struct fixture *f = *state;
    struct env_file *file = segment(f, 64);
    void *data = blocks(2, 'x');
    for (uint64_t i = 0; i < 32; i++) {
        write_without_worker(f, file, i * 2 * BLOCK, data, 2 * BLOCK, 0);
    }
    assert_block_filled(file, 0, 'x');
    assert_block_filled(file, 63 * BLOCK, 'x');
    ops->file_close(file);
    mem_free(data);
}

/* A page that a read has cached does not force writes onto a worker permanently, and later reads do
 * not return the stale page. */
static void test_direct_write_with_cached_page(void **state)
{
    struct fixture *f = *state;
    struct env_file *file = segment(f, 4);
    void *data = blocks(1, 'a');
    for (int i = 0; i < 8; i++) {
        memset(data, 'a' + i, BLOCK);
        write_without_worker(f, file, BLOCK, data, BLOCK, 0);
        assert_block_filled(file, BLOCK, 'a' + i);
    }
    assert_block_filled(file, 0, 0);
    assert_block_filled(file, 2 * BLOCK, 0);
    ops->file_close(file);
    mem_free(data);
}

/* After repeated EAGAIN results, all writes to the file use a worker. */
static void test_repeated_eagain_disables_direct_writes(void **state)
{
    struct fixture *f = *state;
    struct env_file *file = segment(f, 4);
    void *data = blocks(1, 'x');
    for (unsigned i = 0; i < 8; i++) { /* These blocks are not allocated, which causes EAGAIN. */
        assert_false(write_now(f, file, (16 + i * 16) * BLOCK, data, BLOCK, 0));
    }
    assert_false(write_now(f, file, 0, data, BLOCK, 0));
    assert_block_filled(file, 0, 'x');
    ops->file_close(file);
    mem_free(data);
}

/* A worker handles writes to unallocated space, writes of partial blocks, and files opened without
 * ENV_DIRECT. */
static void test_falls_back_to_worker(void **state)
{
    struct fixture *f = *state;
    struct error e = { 0 };
    struct env_file *file = segment(f, 1), *plain;
    char path[320];
    void *data = blocks(1, 'x');
    struct write w;
    start(f, &w, file, 9 * BLOCK, data, BLOCK); /* This is past the end of the file. */
    loop_run_until(f, &w.done);
    assert_int_equal(w.write.status, 0);
    assert_true(w.by_worker);
    assert_block_filled(file, 9 * BLOCK, 'x');
    start(f, &w, file, 100, data, 50);
    loop_run_until(f, &w.done);
    assert_int_equal(w.write.status, 0);
    assert_true(w.by_worker);
    (void)snprintf(path, sizeof path, "%s/plain", f->dir);
    assert_int_equal(ops->file_open(f->env, path, ENV_READ | ENV_WRITE | ENV_CREATE, &plain, &e),
                     0);
    start(f, &w, plain, 0, data, BLOCK);
    loop_run_until(f, &w.done);
    assert_int_equal(w.write.status, 0);
    assert_true(w.by_worker);
    assert_block_filled(plain, 0, 'x');
    ops->file_close(plain);
    ops->file_close(file);
    mem_free(data);
}

static void test_many_concurrent_writes(void **state)
{
    struct fixture *f = *state;
    struct env_file *file = segment(f, 40);
    void *data = blocks(1, 'x');
    struct write w[40];
    for (uint64_t i = 0; i < 40; i++) {
        start(f, &w[i], file, i * BLOCK, data, BLOCK);
    }
    for (uint64_t i = 0; i < 40; i++) {
        loop_run_until(f, &w[i].done);
        assert_int_equal(w[i].write.status, 0);
        assert_block_filled(file, i * BLOCK, 'x');
    }
    ops->file_close(file);
    mem_free(data);
}

/* A write error includes the path and the system's reason, and a worker does not retry the
 * write. */
static void test_write_error_is_reported(void **state)
{
    struct fixture *f = *state;
    struct env_file *file = segment(f, 4);
    void *data = blocks(1, 'x');
    struct rlimit old, small;
    struct write w;
    assert_int_equal(getrlimit(RLIMIT_FSIZE, &old), 0);
    small = old;
    small.rlim_cur = BLOCK;
    (void)signal(SIGXFSZ, SIG_IGN);
    assert_int_equal(setrlimit(RLIMIT_FSIZE, &small), 0);
    write_without_worker(f, file, 2 * BLOCK, data, BLOCK, ERR_IO);
    start(f, &w, file, 2 * BLOCK, data, BLOCK);
    loop_run_until(f, &w.done);
    assert_int_equal(setrlimit(RLIMIT_FSIZE, &old), 0);
    assert_int_equal(w.write.status, ERR_IO);
    assert_non_null(strstr(w.write.error.message, "/segment"));
    assert_non_null(strstr(w.write.error.message, "File too large"));
    assert_block_filled(file, 2 * BLOCK, 0);
    ops->file_close(file);
    mem_free(data);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(test_aligned_write_needs_no_worker, loop_setup,
                                        loop_teardown),
        cmocka_unit_test_setup_teardown(test_direct_write_with_cached_page, loop_setup,
                                        loop_teardown),
        cmocka_unit_test_setup_teardown(test_repeated_eagain_disables_direct_writes, loop_setup,
                                        loop_teardown),
        cmocka_unit_test_setup_teardown(test_falls_back_to_worker, loop_setup, loop_teardown),
        cmocka_unit_test_setup_teardown(test_many_concurrent_writes, loop_setup, loop_teardown),
        cmocka_unit_test_setup_teardown(test_write_error_is_reported, loop_setup, loop_teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
