/* Tests damage to the identity, vote, mark and snapshot files, and files from another node. Each is
 * either repaired from its second copy or rejected with an error that names it. */
#include "unit/raftio/damage_fixture.h"

/* A damaged identity is rejected, and a used directory without one is not mistaken for a new
 * directory. */
static void test_rejects_damaged_or_missing_identity(void **state)
{
    struct fixture *f = *state;
    build_journal(f, true);
    size_t len = 0;
    (void)file_data(f, "identity", &len);
    assert_int_equal(len, IDENTITY_BYTES);
    for (size_t at = 0; at < len; at++) {
        expect_corrupt_after_flip(f, "identity", at);
    }
    remove_file(f, "identity");
    expect_corrupt(f, "identity", 0);
}

/* A flipped bit in one vote file never changes the vote. The file is repaired from the other, or
 * rejected if the bit is in its version. Opening fails if both files are damaged. */
static void test_repairs_one_damaged_vote_file(void **state)
{
    struct fixture *f = *state;
    build_journal(f, true);
    for (int slot = 0; slot < 2; slot++) {
        const char *name = slot == 0 ? "vote-0" : "vote-1";
        const char *other_copy = slot == 0 ? "vote-1" : "vote-0";
        for (size_t at = 0; at < SLOT_BYTES; at++) {
            restore(f);
            flip(f, name, at);
            if (at >= 8 && at < 12) {
                expect_corrupt(f, name, at);
                continue;
            }
            damage_open(f);
            assert_int_equal(f->rec.term, 5);
            assert_int_equal(f->rec.vote, 77);
            damage_close(f);
            flip(f, other_copy, at); /* Now the vote must come from the repaired file. */
            damage_open(f);
            assert_int_equal(f->rec.term, 5);
            assert_int_equal(f->rec.vote, 77);
            damage_close(f);
            restore(f);
            flip(f, name, at);
            flip(f, other_copy, 40);
            expect_corrupt(f, "vote-0", at);
        }
    }
}

/* One damaged slot of the durable mark is tolerated, but not two. */
static void test_tolerates_one_damaged_mark_slot(void **state)
{
    struct fixture *f = *state;
    build_journal(f, true);
    for (size_t at = 0; at < SLOT_BYTES; at++) {
        restore(f);
        bool version = at >= 8 && at < 12;
        for (size_t slot = 0; slot < 2; slot++) {
            restore(f);
            flip(f, "mark", at + slot * MARK_SLOT_STRIDE);
            if (version) {
                expect_corrupt(f, "mark", at);
                continue;
            }
            damage_open(f);
            assert_int_equal(damage_last_index(f), 104);
            damage_close(f);
        }
        restore(f);
        flip(f, "mark", at);
        flip(f, "mark", at + MARK_SLOT_STRIDE);
        expect_corrupt(f, "mark", at);
    }
}

/* Reads the whole snapshot and asserts that the bytes returned are correct. Returns the first
 * error, or 0. */
static int read_snapshot(struct fixture *f, struct error *e)
{
    struct journal_snapshot_reader *r;
    struct buf meta = BUF_INIT, expected = BUF_INIT;
    uint64_t bytes;
    int rc = journal_snapshot_open(f->j, 10, 1, &r, &meta, &bytes, e);
    if (rc != 0) {
        buf_free(&meta);
        return rc;
    }
    assert_int_equal(meta.len, 7);
    assert_memory_equal(meta.data, "members", 7);
    for (int i = 0; i < 100; i++) {
        buf_printf(&expected, "line %d\n", i);
    }
    assert_int_equal(bytes, expected.len);
    char out[50];
    size_t have = 0, got = 1;
    while (rc == 0 && got > 0) {
        rc = journal_snapshot_read(r, out, sizeof out, &got, e);
        if (rc == 0) {
            assert_memory_equal(out, expected.data + have, got);
            have += got;
        }
    }
    assert_true(rc != 0 || have == expected.len);
    journal_snapshot_close(r);
    buf_free(&meta);
    buf_free(&expected);
    return rc;
}

/* A flipped bit in any byte of a snapshot, or a truncation to any length, is detected before any
 * wrong byte is returned. */
static void test_detects_damaged_snapshot(void **state)
{
    struct fixture *f = *state;
    build_journal(f, true);
    const char *name = "snapshot-000000000000000a-0000000000000001";
    size_t len = 0;
    const uint8_t *whole = file_data(f, name, &len);
    damage_open(f);
    struct error e = { 0 };
    assert_int_equal(read_snapshot(f, &e), 0);
    for (size_t at = 0; at < len; at++) {
        flip(f, name, at);
        assert_int_equal(read_snapshot(f, &e), ERR_CORRUPT);
        assert_non_null(strstr(e.message, name));
        flip(f, name, at);
    }
    char path[128];
    path_of(path, name);
    for (size_t keep = 0; keep < len; keep++) {
        struct env_file *file;
        assert_int_equal(f->env->ops->file_open(f->env, path, ENV_WRITE, &file, NULL), 0);
        assert_int_equal(f->env->ops->file_truncate(file, keep, NULL), 0);
        assert_int_equal(read_snapshot(f, &e), ERR_CORRUPT);
        assert_int_equal(f->env->ops->file_write(file, 0, whole, len, NULL), 0);
        f->env->ops->file_close(file);
    }
    damage_close(f);
    flip(f, name, 20); /* journal_open() itself rejects a damaged header in the newest snapshot. */
    expect_corrupt(f, name, 20);
}

/* Intact snapshot blocks in the wrong order are rejected. */
static void test_detects_swapped_snapshot_blocks(void **state)
{
    struct fixture *f = *state;
    damage_open(f);
    damage_append(f, 1, 20, 1);
    struct journal_snapshot_writer *w = journal_snapshot_create(f->j, 10, 1, span_of("members"));
    for (int i = 0; i < 2; i++) {
        struct buf b = BUF_INIT;
        buf_put_str(&b, i == 0 ? "one half of " : "another one.");
        journal_snapshot_write(w, &b, NULL, NULL);
    }
    f->want++;
    journal_snapshot_finish(w, damage_done, f);
    settle(f);
    take_image(f);
    const char *name = "snapshot-000000000000000a-0000000000000001";
    size_t len = 0, block = SNAPSHOT_BLOCK_HEADER + 12, at = SNAPSHOT_HEADER_BYTES + 7;
    const uint8_t *whole = file_data(f, name, &len);
    assert_int_equal(len, at + 2 * block + SNAPSHOT_TRAILER_BYTES);
    overwrite(f, name, at, whole + at + block, block);
    overwrite(f, name, at + block, whole + at, block);
    struct journal_snapshot_reader *r;
    struct buf meta = BUF_INIT;
    struct error e = { 0 };
    uint64_t bytes;
    char out[24];
    size_t got;
    assert_int_equal(journal_snapshot_open(f->j, 10, 1, &r, &meta, &bytes, &e), 0);
    assert_int_equal(bytes, 24);
    assert_int_equal(journal_snapshot_read(r, out, sizeof out, &got, &e), ERR_CORRUPT);
    journal_snapshot_close(r);
    buf_free(&meta);
    damage_close(f);
}

/* A payload may contain bytes that look like a valid record of this node. They must not make a torn
 * write look like corruption of durable data. */
static void test_ignores_record_inside_payload(void **state)
{
    struct fixture *f = *state;
    damage_open(f);
    damage_append(f, 1, 3, 1);
    struct buf forged = BUF_INIT;
    for (uint64_t i = 0; i < 4; i++) {
        record_encode(&forged, f->rec.identity.node_id, position_make(1, 8 * i),
                      &(struct log_record){ .kind = RECORD_ENTRY, .durable = UINT64_MAX });
    }
    struct journal_entry entry = { .term = 1, .type = 1, .data = forged.data, .len = forged.len };
    f->want++;
    journal_append(f->j, 3, &entry, 1, damage_done, f);
    settle(f);
    take_image(f);
    damage_close(f);
    restore(f);
    size_t end = 0;
    const char *name = last_segment(f, &end);
    flip(f, name, end - record_bytes(forged.len) + 16); /* Damage the entry's term field. */
    damage_open(f);
    assert_int_equal(damage_last_index(f), 2);
    assert_int_equal(f->rec.cut_bytes, record_bytes(forged.len));
    damage_close(f);
    buf_free(&forged);
}

/* Intact files from another node are rejected. */
static void test_rejects_files_of_another_node(void **state)
{
    struct fixture *f = *state;
    build_journal(f, true);
    struct dir_image other = { 0 }, mine = f->image;
    f->image.count = 0;
    struct env *env = f->env;
    f->env = sim_env(f->sim, "b:1");
    build_journal(f, true);
    other = f->image;
    f->image = mine;
    f->env = env;
    const char *names[] = { "vote-0", "vote-1", "mark", "log-0000000000000001",
                            "log-0000000000000002" };
    for (size_t i = 0; i < sizeof names / sizeof *names; i++) {
        int at = dir_image_find(&other, names[i]);
        assert_true(at >= 0);
        restore(f);
        overwrite(f, names[i], 0, other.files[at].data, other.files[at].len);
        expect_corrupt(f, names[i], 0);
    }
    /* This node's own segment is rejected under the wrong number. */
    size_t len = 0;
    restore(f);
    const uint8_t *first = file_data(f, "log-0000000000000001", &len);
    overwrite(f, "log-0000000000000002", 0, first, len);
    expect_corrupt(f, "log-0000000000000002", 0);
    dir_image_free(&other);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(test_rejects_damaged_or_missing_identity, damage_setup,
                                        damage_teardown),
        cmocka_unit_test_setup_teardown(test_repairs_one_damaged_vote_file, damage_setup,
                                        damage_teardown),
        cmocka_unit_test_setup_teardown(test_tolerates_one_damaged_mark_slot, damage_setup,
                                        damage_teardown),
        cmocka_unit_test_setup_teardown(test_detects_damaged_snapshot, damage_setup,
                                        damage_teardown),
        cmocka_unit_test_setup_teardown(test_detects_swapped_snapshot_blocks, damage_setup,
                                        damage_teardown),
        cmocka_unit_test_setup_teardown(test_ignores_record_inside_payload, damage_setup,
                                        damage_teardown),
        cmocka_unit_test_setup_teardown(test_rejects_files_of_another_node, damage_setup,
                                        damage_teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
