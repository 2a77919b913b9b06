/* Fuzzes the parsers of short texts and small files that are written in C. The first byte selects
 * the parser. What it accepts must survive being written and read again, or agree with a second
 * reader. */
#include <stdint.h>
#include <string.h>

#include "base/address.h"
#include "base/assert.h"
#include "base/backlog/backlog_files.h"
#include "base/event_time.h"
#include "base/json_find.h"
#include "base/text.h"
#include "base/text_decode.h"
#include "base/text_time.h"
#include "base/time_zone.h"
#include "cluster/recovery/archive_files.h"
#include "cluster/wire/peer_frame.h"
#include "command/answer_facts.h"
#include "command/command.h"
#include "net/http/guard/ip_address.h"
#include "net/outgoing/smtp_replies.h"
#include "net/sniff.h"
#include "raftio/journal/journal_format.h"
#include "raftio/journal/snapshots/backup_format.h"
#include "script/queries/search_match.h"
#include "service/requests/resend.h"
#include "store/order_fields.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static struct error e;

static void check_zone(struct span bytes, struct buf *b)
{
    struct tzif zone;
    bool skipped;
    (void)b;
    for (int64_t s = -4000000000; s < 8000000000 && tzif_read(bytes, &zone); s += 987654321) {
        (void)tzif_utc(&zone, s + tzif_offset(&zone, s), &skipped);
    }
}

static void check_time(struct span text, struct buf *b)
{
    int64_t ms;
    uint64_t duration_ms;
    struct parsed_time time;
    (void)b;
    int rc = time_zone_parse(text, SPAN_EMPTY, &time, &e);
    ASSERT(!text_date_ms(text, &ms) || (rc == 0 && time.utc_ms == ms));
    (void)time_zone_parse(text, span_of("Europe/Berlin"), &time, &e);
    ASSERT(!text_epoch_ms(text, &ms) || ms >= 0);
    ASSERT(!text_long_duration_ms(text, &duration_ms) || duration_ms <= 1ull << 52);
}

static void check_address(struct span text, struct buf *b)
{
    struct ip_range range;
    uint8_t address[16], again[16];
    char written[INET6_ADDRSTRLEN], port[ADDRESS_PORT_BYTES];
    ASSERT(!ip_range_parse(text, &range) || range.bits <= 128);
    if (ip_parse(text, address)) {
        ip_format(address, written);
        ASSERT(ip_parse(span_of(written), again) && memcmp(address, again, 16) == 0);
    }
    for (struct span rest = text, found; (found = text_next_address(&rest)).len > 0;) {
        ASSERT(memchr(found.data, '@', found.len) != NULL);
    }
    buf_put(b, text.data, text.len);
    buf_put_u8(b, 0);
    ASSERT(address_split((char *)b->data, written, sizeof written, port) <= UINT16_MAX);
}

static bool is_any(struct span key, const void *context)
{
    (void)key, (void)context;
    return true;
}

static void check_json(struct span text, struct buf *b)
{
    struct span raw;
    char name[8];
    ASSERT(!json_find(text, "a", &raw) || json_check(raw, &e) == 0);
    ASSERT(!json_find_string(text, "a", name, sizeof name) || text_is_utf8(span_of(name)));
    (void)json_find_int(text, "a", 0);
    const bool is_valid = json_check(text, &e) == 0;
    struct json_scan scan;
    json_scan_init(&scan, text);
    const bool is_list = json_next(&scan) == JSON_LIST;
    while (is_list && json_next_element(&scan, &raw)) {
        ASSERT(!is_valid || json_check(raw, &e) == 0);
    }
    json_scan_free(&scan);
    if (is_valid) {
        buf_put_u8(b, '{');
        json_put_members(b, text, is_any, NULL);
        buf_put_u8(b, '}');
        ASSERT(json_check(buf_span(b), &e) == 0);
        event_time_read(text, "Europe/Berlin", &(struct event_time){ 0 });
    }
    buf_clear(b);
    (void)order_note_parse(text, b);
    ASSERT(order_fields_valid(buf_span(b), false));
}

static void check_encoding(struct span bytes, struct buf *b)
{
    buf_put(b, bytes.data, bytes.len);
    if (text_decode(b, "input", TEXT_REFUSE_LEGACY, &e) == 0) {
        ASSERT(text_is_utf8(buf_span(b)) || span_eq(buf_span(b), bytes) ||
               span_eq(buf_span(b), text_without_mark(bytes)));
    }
}

static void check_argument(struct span text, struct buf *b)
{
    struct search_query query = { 0 };
    (void)search_query_parse(&query, text, 0, &e);
    search_query_free(&query);
    (void)seat_word_parse(text, b, &(struct seat_word){ 0 }, &e);
    for (int type = 0; type <= ARG_ONE_OF; type++) {
        const struct arg_def def = { .type = type, .choices = (char *[]){ "one", "two", NULL } };
        int rc = arg_check(&def, &(struct call_value){ .text = text }, &e);
        ASSERT(rc == 0 || rc == ERR_BADARG || rc == ERR_TOOBIG);
    }
}

static void check_name(struct span text, struct buf *b)
{
    struct archive_file file = { 0 };
    struct resend resend, again;
    char name[ARCHIVE_NAME_BYTES];
    (void)b;
    if (archive_name_parse(text, &file)) {
        archive_name(&file, name);
        ASSERT(span_eq(span_of(name), text));
    }
    if (resend_read(text, &resend)) {
        resend_id(&resend, name);
        ASSERT(resend_read(span_of(name), &again) && again.unique == resend.unique);
    }
}

static void check_reply(struct span text, struct buf *b)
{
    struct smtp_replies replies = { 0 };
    size_t need;
    (void)b;
    smtp_replies_read(&replies, text);
    smtp_replies_begin_message(&replies);
    smtp_replies_read(&replies, text);
    (void)smtp_replies_judge(&replies, 1, text.len);
    ASSERT(strlen(replies.rejection) < sizeof replies.rejection);
    ASSERT(sniff(text.data, text.len, &need) != SNIFF_MORE ||
           (need > text.len && need <= SNIFF_BYTES_MAX));
}

static void check_peer_frame(struct span bytes, struct buf *b)
{
    struct reader start, r;
    (void)b;
    reader_init(&start, bytes.data, bytes.len);
    r = start;
    (void)wire_get_hello(&r, &(struct wire_hello){ 0 });
    r = start;
    (void)wire_get_snapshot(&r, &(struct wire_snapshot){ 0 });
    r = start;
    (void)wire_get_change(&r, &(struct wire_change){ 0 });
    r = start;
    (void)wire_get_change_state(&r, &(struct wire_change_state){ 0 });
    (void)facts_read(bytes);
    for (struct answer_facts order; facts_next_new_order(&bytes, &order);) {
    }
}

static void check_backlog(struct span bytes, struct buf *b)
{
    struct backlog_entry entry;
    buf_put(b, bytes.data, bytes.len);
    if (b->len > RECORD_HEAD_BYTES && b->data[0] % 2 == 0) {
        record_rehash((char *)b->data, b->len);
    }
    ASSERT(record_read(buf_span(b), &entry) <= b->len);
}

/* Lets the last three bytes of the input choose one byte of the file, and flip its bits. Returns
 * whether the file has changed. */
static bool damage(struct buf *file, struct span bytes)
{
    const uint8_t *end = (const uint8_t *)bytes.data + bytes.len;
    if (bytes.len < 3) {
        return false;
    }
    file->data[(size_t)(end[-3] << 8 | end[-2]) % file->len] ^= end[-1];
    return end[-1] != 0;
}

static int copy_entry(void *arg, const struct archive_entry *entry, struct error *error)
{
    (void)error;
    buf_put(arg, entry->data.data, entry->data.len);
    return 0;
}

/* The input is the payload of two frames of an archive's log file, which is then damaged. */
static void check_archive(struct span bytes, struct buf *b)
{
    const char *const *keys = bytes.len % 4 == 0 ? (const char *const[]){ "key", NULL } : NULL;
    struct frame_file file = { 0 };
    struct buf entries = BUF_INIT;
    uint64_t garbled;
    ASSERT(frame_file_create(&file, FRAME_FILE_LOG, keys, (uint8_t[FRAME_FILE_SALT_BYTES]){ 0 }, b,
                             &e) == 0);
    ASSERT(frame_file_put(&file, bytes, b, &e) == 0 && frame_file_put(&file, bytes, b, &e) == 0);
    frame_file_close(&file);
    (void)damage(b, bytes);
    int rc = archive_parse_log(&(struct archive_file){ .cluster_id = 1, .index = 1 }, b, keys,
                               copy_entry, &entries, &garbled, &e);
    ASSERT(rc == 0 || rc == ERR_CORRUPT);
    buf_free(&entries);
}

/* The input is the payload of a backup. It must be read back, unless the file has been damaged. */
static void check_backup(struct span bytes, struct buf *b)
{
    struct backup_head head = { .index = 1, .term = 1 };
    struct snapshot_trailer trailer = { 0 };
    struct backup_reader *reader = NULL;
    uint8_t block[BACKUP_HEADER_BYTES];
    backup_head_encode(block, &head);
    buf_put(b, block, sizeof block);
    backup_put_blocks(b, &head, &trailer, bytes.data, bytes.len);
    backup_put_trailer(b, &head, &trailer);
    bool is_damaged = damage(b, bytes);
    const struct span file = buf_span(b);
    int rc = backup_open(NULL, "backup", &file, &reader, &head, &e);
    size_t at = 0, got = 1;
    while (rc == 0 && got > 0 && (rc = backup_read(reader, block, sizeof block, &got, &e)) == 0) {
        ASSERT(got <= bytes.len - at && memcmp(block, bytes.data + at, got) == 0);
        at += got;
    }
    backup_close(reader);
    ASSERT(is_damaged ? rc != 0 : rc == 0 && at == bytes.len);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static void (*const checks[])(struct span input, struct buf * scratch) = {
        check_zone, check_time,  check_address,    check_json,    check_encoding, check_argument,
        check_name, check_reply, check_peer_frame, check_backlog, check_archive,  check_backup,
    };
    struct buf scratch = BUF_INIT;
    if (size > 0) {
        error_clear(&e);
        checks[data[0] % (sizeof checks / sizeof checks[0])](
            span_make((const char *)data + 1, size - 1), &scratch);
    }
    buf_free(&scratch);
    return 0;
}
