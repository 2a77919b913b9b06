/* Labels: slow */
/* Tests the journal against damaged logs: a flipped bit in every byte, a torn write at every byte,
 * and missing or truncated files. The simulated disk makes these exhaustive checks fast enough. */
#include "unit/raftio/damage_fixture.h"

#include "raftio/journal/journal_impl.h"

/* ---- Torn writes ---- */

/* If only the first k bytes of the last record reached the disk, for any k, the record is dropped
 * and the log continues there. */
static void test_drops_record_torn_at_any_byte(void **state)
{
    struct fixture *f = *state;
    build_journal(f, false);
    size_t end = 0, size = last_record_bytes();
    const char *name = last_segment(f, &end);
    static const uint8_t zeros[256];
    for (size_t k = 0; k < size - 8; k++) {
        restore(f);
        overwrite(f, name, end - size + k, zeros, size - k);
        damage_open(f);
        assert_int_equal(damage_last_index(f), 103);
        check_log_entries(f, 1, 81, 1);
        check_log_entries(f, 81, 104, 2);
        assert_true(f->rec.cut_bytes <= k);
        journal_release_recovery(f->j, &f->rec);
        damage_append(f, 104, 106, 6);
        damage_close(f);
        damage_open(f);
        assert_int_equal(damage_last_index(f), 105);
        check_log_entries(f, 104, 106, 6);
        assert_int_equal(f->rec.cut_bytes, 0);
        damage_close(f);
    }
}

/* The pages of the last write can reach the disk in any order. If one of its records is damaged,
 * that record and all later ones are dropped permanently, even if they are intact. */
static void test_drops_records_after_torn_one(void **state)
{
    struct fixture *f = *state;
    damage_open(f);
    damage_append(f, 1, 6, 1);
    damage_append(f, 6, 16, 1); /* One write of ten records. */
    take_image(f);
    damage_close(f);
    size_t at = SEGMENT_HEADER_BYTES;
    for (uint64_t i = 1; i < 16; i++) {
        char text[64];
        size_t size = record_bytes(entry_text(text, i, 1));
        if (i >= 6) {
            restore(f);
            flip(f, "log-0000000000000001", at + size / 2);
            damage_open(f);
            assert_int_equal(damage_last_index(f), i - 1);
            assert_true(f->rec.cut_bytes > 0);
            journal_release_recovery(f->j, &f->rec);
            /* A new entry of the same size must not bring back the records that followed the old
             * one. */
            damage_append(f, i, i + 1, 3);
            damage_close(f);
            damage_open(f);
            assert_int_equal(damage_last_index(f), i);
            damage_close(f);
        }
        at += size;
    }
}

/* Asserts that the directory opens with an empty log that accepts new entries. */
static void assert_opens_empty(struct fixture *f)
{
    damage_open(f);
    assert_int_equal(f->rec.entries_count, 0);
    assert_int_equal(f->rec.first_index, 1);
    journal_release_recovery(f->j, &f->rec);
    damage_append(f, 1, 2, 4);
    damage_close(f);
    damage_open(f);
    check_log_entries(f, 1, 2, 4);
    damage_close(f);
}

/* If the header of the first segment is torn, the journal opens with an empty log. */
static void test_torn_first_header_gives_empty_log(void **state)
{
    struct fixture *f = *state;
    damage_open(f);
    damage_append(f, 1, 3, 1);
    take_image(f);
    damage_close(f);
    for (uint64_t at = 0; at < SEGMENT_HEADER_BYTES; at++) {
        if (at >= 8 && at < 12) {
            continue; /* An unknown version is rejected instead, which another test covers. */
        }
        restore(f);
        flip(f, "log-0000000000000001", at);
        assert_opens_empty(f);
    }
}

/* The log is also empty if only a prefix of the first header was written. In particular, a version
 * of 0 must not be mistaken for a newer format. */
static void test_partial_first_header_gives_empty_log(void **state)
{
    struct fixture *f = *state;
    damage_open(f);
    damage_append(f, 1, 3, 1);
    take_image(f);
    damage_close(f);
    for (uint64_t at = 0; at < SEGMENT_HEADER_BYTES; at += 8) {
        restore(f);
        clear_from(f, "log-0000000000000001", at);
        assert_opens_empty(f);
    }
}

/* Garbage after the last record, as an unacknowledged write leaves it, is dropped without losing an
 * entry. */
static void test_drops_garbage_after_last_record(void **state)
{
    struct fixture *f = *state;
    build_journal(f, true);
    size_t end = 0;
    const char *name = last_segment(f, &end);
    for (size_t at = end; at < SEGMENT; at += 61) {
        restore(f);
        flip(f, name, at);
        damage_open(f);
        assert_int_equal(damage_last_index(f), 104);
        assert_true(f->rec.cut_bytes > 0);
        damage_close(f);
        damage_open(f);
        assert_int_equal(f->rec.cut_bytes, 0);
        damage_close(f);
    }
}

/* ---- Corruption ---- */

/* In a cleanly closed log, a flipped bit in any byte up to the end of the last record makes opening
 * fail with an error that names the file. */
static void test_detects_flip_in_any_log_byte(void **state)
{
    struct fixture *f = *state;
    build_journal(f, true);
    size_t end = 0, segments = 0, flips = 0;
    const char *last = last_segment(f, &end);
    for (size_t i = 0; i < f->image.count; i++) {
        const char *name = f->image.files[i].name;
        if (strncmp(name, "log-", 4) != 0 || strcmp(name, last) > 0) {
            continue;
        }
        segments++;
        size_t len = strcmp(name, last) == 0 ? end : f->image.files[i].len;
        for (size_t at = 0; at < len; at++, flips++) {
            expect_corrupt_after_flip(f, name, at);
        }
    }
    assert_true(segments >= 3);
    assert_true(flips > 2 * SEGMENT);
    damage_open(f); /* The failed opens did not modify anything. */
    assert_int_equal(damage_last_index(f), 104);
    damage_close(f);
}

/* With an outdated durable mark, later records still reveal corruption in all but the last write.
 * Only that write may be dropped. */
static void test_detects_flip_with_outdated_mark(void **state)
{
    struct fixture *f = *state;
    build_journal(f, false);
    size_t end = 0;
    const char *last = last_segment(f, &end);
    size_t safe = end - last_record_bytes();
    for (size_t at = 0; at < safe; at++) {
        expect_corrupt_after_flip(f, last, at);
    }
    for (size_t at = safe; at < end; at++) {
        restore(f);
        flip(f, last, at);
        damage_open(f);
        assert_int_equal(damage_last_index(f), 103);
        damage_close(f);
    }
}

static const struct env_ops *real_ops;
/* Content of the file whose next read is corrupted. NULL after that read. */
static const uint8_t *wrong_once;
static size_t wrong_at;
static unsigned right_reads; /* The reads of that file that come before the corrupted one. */

static int read_wrong(struct env_file *f, uint64_t at, void *out, size_t len, size_t *got,
                      struct error *e)
{
    int rc = real_ops->file_read(f, at, out, len, got, e);
    if (rc == 0 && at == 0 && *got > wrong_at && wrong_once != NULL &&
        memcmp(out, wrong_once, *got) == 0 && right_reads-- == 0) {
        ((uint8_t *)out)[wrong_at] ^= 4;
        wrong_once = NULL;
    }
    return rc;
}

/* If a single read of the last write returns a wrong bit, opening either fails or recovers the
 * whole log. The data on disk is never lost. */
static void test_single_bad_read_loses_nothing(void **state)
{
    struct fixture *f = *state;
    build_journal(f, false);
    size_t end = 0, rejected = 0;
    const char *last = last_segment(f, &end);
    const struct env_ops *ops = f->env->ops;
    struct env_ops wrong = *ops;
    struct error e;
    real_ops = ops;
    wrong.file_read = read_wrong;
    for (wrong_at = end - last_record_bytes(); wrong_at < end; wrong_at++) {
        restore(f);
        for (size_t i = 0; i < f->image.count; i++) {
            if (strcmp(f->image.files[i].name, last) == 0) {
                wrong_once = f->image.files[i].data;
            }
        }
        right_reads = 1; /* The first read only checks whether the segment is empty. */
        f->env->ops = &wrong;
        if (try_open(f, &e) != 0) {
            assert_int_equal(e.code, ERR_IO);
            assert_non_null(strstr(e.message, "returned different data when it was read twice"));
            rejected++;
            f->env->ops = ops;
            damage_open(f);
        }
        f->env->ops = ops;
        assert_null(wrong_once);
        assert_int_equal(damage_last_index(f), 104);
        damage_close(f);
    }
    assert_true(rejected > 0);
}

/* The durable mark covers the last write about a second after the log becomes idle. */
static void test_mark_is_updated_when_idle(void **state)
{
    struct fixture *f = *state;
    damage_open(f);
    damage_append(f, 1, 5, 1);
    sim_run(f->sim, 2500);
    take_image(f);
    damage_close(f);
    restore(f);
    size_t end = 0;
    const char *name = last_segment(f, &end);
    for (size_t at = 0; at < end; at++) {
        expect_corrupt_after_flip(f, name, at);
    }
}

/* A power loss while old segments are deleted can leave a gap in their numbers. That is harmless if
 * the snapshot covers the entries before the gap, and an error otherwise. */
static void test_allows_gap_covered_by_snapshot(void **state)
{
    struct fixture *f = *state;
    damage_open(f);
    for (uint64_t i = 1; i < 221; i += 5) {
        damage_append(f, i, i + 5, 1);
    }
    struct journal_snapshot_writer *w = journal_snapshot_create(f->j, 150, 1, span_of("members"));
    f->want++;
    journal_snapshot_finish(w, damage_done, f);
    settle(f);
    damage_close(f);
    take_image(f);
    remove_file(f, "log-0000000000000002");
    damage_open(f);
    assert_int_equal(f->rec.snapshot_index, 150);
    assert_in_range(f->rec.first_index, 51, 151);
    assert_int_equal(damage_last_index(f), 220);
    check_log_entries(f, f->rec.first_index, 221, 1);
    damage_close(f);
    take_image(f);
    assert_int_equal(dir_image_find(&f->image, "log-0000000000000001"), -1);
    remove_file(f, "log-0000000000000003");
    expect_corrupt(f, "log", 0);
}

/* The durable mark reveals a truncated last segment. */
static void test_detects_truncated_log(void **state)
{
    struct fixture *f = *state;
    build_journal(f, true);
    size_t end = 0;
    const char *last = last_segment(f, &end);
    char path[128];
    path_of(path, last);
    for (size_t keep = 0; keep < end; keep += 97) {
        struct env_file *file;
        restore(f);
        assert_int_equal(f->env->ops->file_open(f->env, path, ENV_WRITE, &file, NULL), 0);
        assert_int_equal(f->env->ops->file_truncate(file, keep, NULL), 0);
        f->env->ops->file_close(file);
        struct error e;
        assert_int_equal(try_open(f, &e), ERR_CORRUPT);
        assert_non_null(strstr(e.message, DIR_NAME));
    }
}

/* While the log is busy, only the mark's commit index advances. */
static void test_detects_log_that_ends_before_noted_commit(void **state)
{
    struct fixture *f = *state;
    struct error e;
    damage_open(f);
    damage_append(f, 1, 6, 1);
    size_t kept = SEGMENT_HEADER_BYTES;
    for (uint64_t i = 1; i < 5; i++) {
        char text[64];
        kept += record_bytes(entry_text(text, i, 1));
    }
    journal_note_commit(f->j, 5);
    journal_set_vote(f->j, 1, 0, NULL, NULL);
    journal_start_tick(f->j);
    sim_run(f->sim, 100);
    take_image(f);
    damage_close(f);
    restore(f);
    damage_open(f);
    damage_close(f);
    restore(f);
    clear_from(f, "log-0000000000000001", kept);
    assert_int_equal(try_open(f, &e), ERR_CORRUPT);
    assert_non_null(strstr(e.message, "the log ends at entry 4"));
    struct journal_inspection inspection;
    assert_int_equal(journal_inspect(f->env, DIR_NAME, &inspection, &e), 0);
    assert_int_equal(inspection.damage_count, 1);
    journal_inspection_free(&inspection);
}

/* Truncating the last segment anywhere after its last record loses nothing. The log continues, even
 * if no space is left for the seal record. */
static void test_allows_truncation_after_last_record(void **state)
{
    struct fixture *f = *state;
    f->options.segment_bytes = 16 * SEGMENT;
    build_journal(f, true);
    /* Otherwise opening would extend the file to its previous size. */
    f->options.segment_bytes = SEGMENT;
    size_t end = 0;
    const char *last = last_segment(f, &end);
    assert_true(end > SEGMENT);
    char path[128];
    path_of(path, last);
    for (size_t keep = end; keep < end + 100; keep += 4) {
        struct env_file *file;
        restore(f);
        assert_int_equal(f->env->ops->file_open(f->env, path, ENV_WRITE, &file, NULL), 0);
        assert_int_equal(f->env->ops->file_truncate(file, keep, NULL), 0);
        f->env->ops->file_close(file);
        damage_open(f);
        uint64_t next = damage_last_index(f) + 1;
        damage_append(f, next, next + 3, 9);
        damage_close(f);
        damage_open(f);
        assert_int_equal(damage_last_index(f), next + 2);
        check_log_entries(f, next, next + 3, 9);
        damage_close(f);
    }
}

/* Opening fails if any required file is missing. */
static void test_detects_missing_files(void **state)
{
    struct fixture *f = *state;
    build_journal(f, true);
    size_t end = 0;
    const char *last = last_segment(f, &end);
    for (size_t i = 0; i < f->image.count; i++) {
        const char *name = f->image.files[i].name;
        struct error e;
        restore(f);
        remove_file(f, name);
        bool spare = strncmp(name, "log-", 4) == 0 && strcmp(name, last) > 0;
        /* The snapshot is not required here, because the log still has all entries. */
        bool optional = spare || strcmp(name, "lock") == 0 || strncmp(name, "snapshot-", 9) == 0;
        int rc = try_open(f, &e);
        if (optional) {
            assert_int_equal(rc, 0);
            assert_int_equal(damage_last_index(f), 104);
            damage_close(f);
        } else if (rc != ERR_CORRUPT) {
            fail_msg("without %s: %d %s", name, rc, e.message);
        }
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(test_drops_record_torn_at_any_byte, damage_setup,
                                        damage_teardown),
        cmocka_unit_test_setup_teardown(test_drops_records_after_torn_one, damage_setup,
                                        damage_teardown),
        cmocka_unit_test_setup_teardown(test_torn_first_header_gives_empty_log, damage_setup,
                                        damage_teardown),
        cmocka_unit_test_setup_teardown(test_partial_first_header_gives_empty_log, damage_setup,
                                        damage_teardown),
        cmocka_unit_test_setup_teardown(test_drops_garbage_after_last_record, damage_setup,
                                        damage_teardown),
        cmocka_unit_test_setup_teardown(test_detects_flip_in_any_log_byte, damage_setup,
                                        damage_teardown),
        cmocka_unit_test_setup_teardown(test_detects_flip_with_outdated_mark, damage_setup,
                                        damage_teardown),
        cmocka_unit_test_setup_teardown(test_single_bad_read_loses_nothing, damage_setup,
                                        damage_teardown),
        cmocka_unit_test_setup_teardown(test_mark_is_updated_when_idle, damage_setup,
                                        damage_teardown),
        cmocka_unit_test_setup_teardown(test_allows_gap_covered_by_snapshot, damage_setup,
                                        damage_teardown),
        cmocka_unit_test_setup_teardown(test_detects_truncated_log, damage_setup, damage_teardown),
        cmocka_unit_test_setup_teardown(test_detects_log_that_ends_before_noted_commit,
                                        damage_setup, damage_teardown),
        cmocka_unit_test_setup_teardown(test_allows_truncation_after_last_record, damage_setup,
                                        damage_teardown),
        cmocka_unit_test_setup_teardown(test_detects_missing_files, damage_setup, damage_teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
