/* Lua bindings for decoding text and spreadsheet files (such as imported seating plans) and
 * computing edit distances. See lua_codecs.h.
 *
 * Malformed input is reported through return values and never raises an error. All work is charged
 * to the sandbox's budget. The callbacks of C libraries such as expat never call Lua, so a Lua
 * error cannot skip a library's cleanup. */
#include "sandbox/lua_codecs.h"

#include <expat.h>
#include <lauxlib.h>
#include <string.h>
#include <utf8proc.h>
#define ZLIB_CONST
#include <zlib.h>

#include "base/limits.h"
#include "base/program.h"
#include "base/safe_text.h"
#include "base/text.h"
#include "base/text_decode.h"
#include "base/text_time.h"
#include "sandbox/email_address.h"
#include "sandbox/lua_fields.h"
#include "sandbox/sandbox.h"

/* The longest text to which Unicode normalisation is applied. The limit exists because
 * normalisation takes quadratic time for a run of combining marks. The texts are names, which are
 * far shorter in practice. */
#define UNICODE_TEXT_BYTES_MAX 1024
/* expat gets this much input at a time. */
#define XML_CHUNK_BYTES        16384
/* Limits on an XML document's nesting depth, its number of distinct tag and attribute names, and
 * the length of one tag. They are far above what any spreadsheet program writes. */
#define XML_DEPTH_MAX          256
#define XML_NAMES_MAX          4096
#define XML_TAG_BYTES_MAX      (256 * 1024)

void lua_codecs_charge(lua_State *L, size_t instructions)
{
    if (sandbox_is_sandboxed(L)) {
        sandbox_charge(L, instructions);
    }
}

/* Pushes the contents of the struct buf that argument 1 points to. */
static int push_buffer(lua_State *L)
{
    const struct buf *b = lua_touserdata(L, 1);
    lua_pushlstring(L, (const char *)b->data, b->len);
    return 1;
}

bool lua_codecs_return(lua_State *L, struct buf *b, bool valid)
{
    /* Push the string in a protected call, so that an error cannot skip buf_free(). If `valid` is
     * false, the call is skipped, and the function and its argument stay on the stack. */
    lua_pushcfunction(L, push_buffer);
    lua_pushlightuserdata(L, b);
    int status = valid ? lua_pcall(L, 1, 1, 0) : LUA_OK;
    buf_free(b);
    if (status != LUA_OK) {
        lua_error(L);
    }
    return valid;
}

/* ---- Unicode ---- */

/* Implements text(bytes), which converts the contents of a text file to UTF-8. It returns nothing
 * if the file uses a legacy code page. */
static int codec_text(lua_State *L)
{
    size_t len;
    const char *bytes = luaL_checklstring(L, 1, &len);
    lua_codecs_charge(L, len / 16);
    struct buf text = BUF_INIT;
    struct error e;
    buf_put(&text, bytes, len);
    bool decoded = !text.failed && text_decode(&text, "the text", TEXT_REFUSE_LEGACY, &e) == 0;
    return lua_codecs_return(L, &text, decoded);
}

/* Returns argument 1 to Lua, normalized by utf8proc with `options`. Text that is invalid UTF-8 or
 * longer than UNICODE_TEXT_BYTES_MAX is returned unchanged. */
static int map_unicode(lua_State *L, utf8proc_option_t options)
{
    /* Decomposition can turn one character into several, so allow 4 code points per input byte.
     * utf8proc_reencode() needs one more element for the terminating NUL. */
    utf8proc_int32_t points[4 * UNICODE_TEXT_BYTES_MAX + 1];
    const utf8proc_ssize_t capacity = sizeof points / sizeof points[0] - 1;
    size_t len;
    const char *text = luaL_checklstring(L, 1, &len);
    lua_settop(L, 1);
    if (len > UNICODE_TEXT_BYTES_MAX) {
        return 1;
    }
    lua_codecs_charge(L, len);
    utf8proc_ssize_t n = utf8proc_decompose((const utf8proc_uint8_t *)text, (utf8proc_ssize_t)len,
                                            points, capacity, options);
    /* Convert the code points back to UTF-8 in the same buffer. `n` becomes a number of bytes. */
    n = n >= 0 && n <= capacity ? utf8proc_reencode(points, n, options) : -1;
    /* After a failure, nothing is pushed, so the result is the unchanged argument 1. */
    if (n >= 0) {
        lua_pushlstring(L, (const char *)points, (size_t)n);
    }
    return 1;
}

static int codec_nfc(lua_State *L) { return map_unicode(L, UTF8PROC_STABLE | UTF8PROC_COMPOSE); }

/* Implements fold(text), which normalizes Unicode text for comparison by folding case and removing
 * accents. It also replaces compatibility characters such as ligatures, and drops invisible
 * characters such as soft hyphens. */
static int codec_fold(lua_State *L)
{
    return map_unicode(L, UTF8PROC_COMPOSE | UTF8PROC_COMPAT | UTF8PROC_CASEFOLD |
                              UTF8PROC_STRIPMARK | UTF8PROC_IGNORE);
}

/* Returns argument 1 to Lua as `convert` changes it, or nothing if `convert` rejects it. */
static int map_email(lua_State *L, struct span (*convert)(struct span, char *))
{
    char out[EMAIL_TEXT_BYTES_MAX];
    struct span text = fields_check_span(L, 1);
    lua_codecs_charge(L, text.len < sizeof out ? text.len : sizeof out);
    struct span result = convert(text, out);
    if (result.len == 0 && text.len > 0) {
        return 0;
    }
    lua_pushlstring(L, result.data, result.len);
    return 1;
}

static int codec_ascii_domain(lua_State *L) { return map_email(L, email_ascii_domain); }

static int codec_normal_email(lua_State *L) { return map_email(L, email_normal); }

/* ---- Bytes ---- */

#define GZIP_WINDOW_BITS (MAX_WBITS + 16)

static int unpack(lua_State *L, bool is_gzip)
{
    luaL_Buffer result;
    size_t len;
    const char *packed = luaL_checklstring(L, 1, &len);
    lua_Integer most = luaL_checkinteger(L, 2);
    luaL_argcheck(L, len <= SANDBOX_BLOCK_BYTES_MAX, 1, "too long");
    luaL_argcheck(L, most >= 0 && most <= SANDBOX_BLOCK_BYTES_MAX, 2, "out of range");
    lua_codecs_charge(L, (len + (size_t)most) / 64);
    z_stream z = { .next_in = (const Bytef *)packed,
                   .avail_in = (uInt)len,
                   .next_out = (Bytef *)luaL_buffinitsize(L, &result, (size_t)most),
                   .avail_out = (uInt)most };
    /* A negative window size selects raw DEFLATE. */
    if (inflateInit2(&z, is_gzip ? GZIP_WINDOW_BITS : -MAX_WBITS) != Z_OK) {
        return luaL_error(L, "not enough memory");
    }
    int rc = inflate(&z, Z_FINISH);
    while (is_gzip && rc == Z_STREAM_END && z.avail_in > 0 && *z.next_in != 0) {
        (void)inflateReset(&z);
        rc = inflate(&z, Z_FINISH);
    }
    (void)inflateEnd(&z);
    bool has_ended = rc == Z_STREAM_END, is_full = z.avail_out == 0;
    if (is_gzip ? !has_ended && !is_full : !has_ended || !is_full) {
        return 0;
    }
    luaL_pushresultsize(&result, (size_t)most - z.avail_out);
    return 1;
}

/* Implements inflate(bytes, size). Returns nothing unless the raw DEFLATE data expands to exactly
 * `size` bytes. */
static int codec_inflate(lua_State *L) { return unpack(L, /*is_gzip=*/false); }

/* Implements gunzip(bytes, most). A gzip file is a series of members, and tar may add zeros. */
static int codec_gunzip(lua_State *L) { return unpack(L, /*is_gzip=*/true); }

static int codec_gzip(lua_State *L)
{
    luaL_Buffer result;
    size_t len;
    const char *text = luaL_checklstring(L, 1, &len);
    luaL_argcheck(L, len <= SANDBOX_BLOCK_BYTES_MAX, 1, "too long");
    lua_codecs_charge(L, len);
    uLong most = compressBound(len) + 18; /* The size of gzip's header and trailer. */
    z_stream z = { .next_in = (const Bytef *)text,
                   .avail_in = (uInt)len,
                   .next_out = (Bytef *)luaL_buffinitsize(L, &result, most),
                   .avail_out = (uInt)most };
    if (deflateInit2(&z, Z_DEFAULT_COMPRESSION, Z_DEFLATED, GZIP_WINDOW_BITS, 8,
                     Z_DEFAULT_STRATEGY) != Z_OK) {
        return luaL_error(L, "not enough memory");
    }
    int rc = deflate(&z, Z_FINISH);
    (void)deflateEnd(&z);
    if (rc != Z_STREAM_END) {
        return luaL_error(L, "the text cannot be compressed");
    }
    luaL_pushresultsize(&result, z.total_out);
    return 1;
}

static int codec_crc32(lua_State *L)
{
    size_t len;
    const char *bytes = luaL_checklstring(L, 1, &len);
    lua_codecs_charge(L, len / 64);
    lua_pushinteger(L, (lua_Integer)crc32_z(0, (const Bytef *)bytes, len));
    return 1;
}

/* ---- XML ----
 *
 * expat's handlers append events to a buffer, and the iterator hands them to Lua one by one.
 * expat's own memory is outside the sandbox's cap, so the scanner limits everything that makes it
 * grow: nesting, the number of distinct names, the length of a tag, and DTDs. */

enum xml_event { XML_EVENT_OPEN, XML_EVENT_CLOSE, XML_EVENT_TEXT };
enum { UP_SCANNER = 1, UP_DOCUMENT, UP_NAMES }; /* the iterator's upvalues */

struct xml_scanner {
    XML_Parser parser; /* NULL once the whole document has been parsed. */
    struct buf events;
    struct reader unread; /* The queued XML events that the Lua iterator has not returned yet. */
    size_t offset;        /* The number of bytes of the document that expat has received. */
    /* The number of bytes that expat has parsed since it last reported a tag or text. */
    size_t quiet_bytes;
    unsigned depth, names;
    const char *failure; /* the reason why parsing failed (a static string), or NULL */
};

/* Aborts parsing from inside an expat callback, and records the reason. */
static void xml_fail(struct xml_scanner *s, const char *why)
{
    s->failure = why;
    (void)XML_StopParser(s->parser, XML_FALSE);
}

static void on_open(void *arg, const XML_Char *name, const XML_Char **attributes)
{
    struct xml_scanner *s = arg;
    if (++s->depth > XML_DEPTH_MAX) {
        xml_fail(s, "elements are nested too deeply");
    }
    buf_put_u8(&s->events, XML_EVENT_OPEN);
    buf_put_span(&s->events, span_of(name));
    /* Write the number of attributes. Expat's count is twice that, because it includes both names
     * and values. */
    buf_put_varint(&s->events, (uint64_t)XML_GetSpecifiedAttributeCount(s->parser) / 2);
    for (; *attributes != NULL; attributes++) {
        buf_put_span(&s->events, span_of(*attributes));
    }
}

static void on_close(void *arg, const XML_Char *name)
{
    struct xml_scanner *s = arg;
    s->depth--;
    buf_put_u8(&s->events, XML_EVENT_CLOSE);
    buf_put_span(&s->events, span_of(name));
}

static void on_text(void *arg, const XML_Char *text, int len)
{
    struct xml_scanner *s = arg;
    buf_put_u8(&s->events, XML_EVENT_TEXT);
    buf_put_bytes(&s->events, text, (size_t)len);
}

/* Rejects an XML document that has a document type declaration, because the declaration could
 * define entities. */
static void on_doctype(void *arg, const XML_Char *name, const XML_Char *system_id,
                       const XML_Char *public_id, int has_subset)
{
    (void)name, (void)system_id, (void)public_id, (void)has_subset;
    xml_fail(arg, "document type declarations are not supported");
}

/* Frees the expat parser, if there still is one. The queued events remain readable. */
static void xml_stop(struct xml_scanner *s)
{
    XML_ParserFree(s->parser);
    s->parser = NULL;
}

static int xml_gc(lua_State *L)
{
    struct xml_scanner *s = lua_touserdata(L, 1);
    xml_stop(s);
    buf_free(&s->events);
    return 0;
}

/* Parses the next chunk of the XML document. Clears s->events first, and then fills it with the
 * tags and text found in the chunk. */
static void xml_feed(struct xml_scanner *s, struct span document)
{
    size_t left = document.len - s->offset;
    size_t n = left < XML_CHUNK_BYTES ? left : XML_CHUNK_BYTES;
    bool is_last = n == left;
    buf_clear(&s->events);
    if (XML_Parse(s->parser, document.data + s->offset, (int)n, is_last) != XML_STATUS_OK &&
        s->failure == NULL) {
        s->failure = XML_ErrorString(XML_GetErrorCode(s->parser));
    }
    s->offset += n;
    /* Count the bytes parsed since expat last reported a tag or text. A high count means that one
     * tag is very long. */
    s->quiet_bytes = s->events.len > 0 ? 0 : s->quiet_bytes + n;
    if (s->events.failed) {
        s->failure = "out of memory";
    } else if (s->quiet_bytes > XML_TAG_BYTES_MAX) {
        s->failure = "a tag is too long";
    }
    if (is_last || s->failure != NULL) {
        xml_stop(s);
    }
    reader_init(&s->unread, buf_span(&s->events).data, s->events.len);
}

/* Reads the name of an XML tag or attribute from the scanner's queue of parsed events, and pushes
 * it without its namespace prefix. The prefix "xmlns:" is kept, so that xmlns:r does not overwrite
 * an attribute named r. Sets s->failure if the document has too many distinct names. [-0, +1] */
static void push_name(lua_State *L, struct xml_scanner *s)
{
    struct span name = reader_bytes(&s->unread);
    /* The table UP_NAMES caches the result for each full name. */
    lua_pushlstring(L, name.data, name.len);
    if (lua_rawget(L, lua_upvalueindex(UP_NAMES)) != LUA_TNIL) {
        return;
    }
    lua_pop(L, 1);
    if (++s->names > XML_NAMES_MAX) {
        s->failure = "there are too many different names";
    }
    const char *colon = memchr(name.data, ':', name.len);
    size_t prefix = colon != NULL ? (size_t)(colon - name.data) + 1 : 0;
    prefix = span_is(span_make(name.data, prefix), "xmlns:") ? 0 : prefix;
    lua_pushlstring(L, name.data + prefix, name.len - prefix);
    /* Set cache[full name] = result, and leave the result on the stack. */
    lua_pushlstring(L, name.data, name.len);
    lua_pushvalue(L, -2);
    lua_rawset(L, lua_upvalueindex(UP_NAMES));
}

static void push_text(lua_State *L, struct xml_scanner *s)
{
    struct span text = reader_bytes(&s->unread);
    lua_pushlstring(L, text.data, text.len);
}

/* Returns the next XML event to Lua as one of these tuples: ("open", name, attributes), ("close",
 * name), ("text", text) or ("error", message). Returns nothing at the end. */
static int xml_next(lua_State *L)
{
    struct xml_scanner *s = lua_touserdata(L, lua_upvalueindex(UP_SCANNER));
    /* Parse more of the document until an event is queued, the document ends or parsing fails. */
    while (reader_left(&s->unread) == 0 && s->parser != NULL && s->failure == NULL) {
        struct span document;
        document.data = lua_tolstring(L, lua_upvalueindex(UP_DOCUMENT), &document.len);
        lua_codecs_charge(L, XML_CHUNK_BYTES / 16);
        xml_feed(s, document);
    }
    if (s->failure != NULL) {
        lua_pushliteral(L, "error");
        lua_pushstring(L, s->failure);
        return 2;
    }
    if (reader_left(&s->unread) == 0) {
        return 0;
    }
    uint8_t kind = reader_u8(&s->unread);
    if (kind == XML_EVENT_TEXT) {
        lua_pushliteral(L, "text");
        push_text(L, s);
        return 2;
    }
    lua_pushstring(L, kind == XML_EVENT_OPEN ? "open" : "close");
    push_name(L, s);
    if (kind == XML_EVENT_CLOSE) {
        return 2;
    }
    int count = (int)reader_varint(&s->unread);
    lua_createtable(L, 0, count);
    for (int i = 0; i < count; i++) {
        push_name(L, s);
        push_text(L, s);
        lua_rawset(L, -3);
    }
    return 3;
}

/* Implements xml(document), which returns an iterator over the document's tags and text. */
static int codec_xml(lua_State *L)
{
    luaL_checktype(L, 1, LUA_TSTRING);
    struct xml_scanner *s = lua_newuserdatauv(L, sizeof *s, 0);
    memset(s, 0, sizeof *s);
    reader_init(&s->unread, "", 0);
    lua_createtable(L, 0, 1);
    lua_pushcfunction(L, xml_gc);
    lua_setfield(L, -2, "__gc");
    lua_setmetatable(L, -2);
    s->parser = XML_ParserCreate(NULL);
    if (s->parser == NULL) {
        return luaL_error(L, "not enough memory");
    }
    XML_SetUserData(s->parser, s);
    XML_SetElementHandler(s->parser, on_open, on_close);
    XML_SetCharacterDataHandler(s->parser, on_text);
    XML_SetStartDoctypeDeclHandler(s->parser, on_doctype);
    /* The iterator's upvalues are the scanner, the document and a cache of tag and attribute
     * names. */
    lua_pushvalue(L, 1);
    lua_newtable(L);
    lua_pushcclosure(L, xml_next, 3);
    return 1;
}

/* ---- Edit distance ---- */

/* Implements distance(a, b), which returns the edit distance between two strings. If a string is
 * longer than TEXT_DISTANCE_MAX bytes, the result is TEXT_DISTANCE_MAX + 1. */
static int codec_distance(lua_State *L)
{
    struct span a, b;
    a.data = luaL_checklstring(L, 1, &a.len);
    b.data = luaL_checklstring(L, 2, &b.len);
    if (a.len <= TEXT_DISTANCE_MAX && b.len <= TEXT_DISTANCE_MAX) {
        lua_codecs_charge(L, a.len * b.len / 16 + 1);
    }
    lua_pushinteger(L, text_distance(a, b, TEXT_DISTANCE_MAX));
    return 1;
}

/* utf8proc gives no width to a spacing mark, such as most vowel signs of Hindi, but wcwidth() and
 * therefore terminals give it a column. */
static int codec_columns(lua_State *L)
{
    utf8proc_int32_t code = (utf8proc_int32_t)luaL_checkinteger(L, 1);
    bool is_spacing_mark = utf8proc_category(code) == UTF8PROC_CATEGORY_MC;
    lua_pushinteger(L, is_spacing_mark ? 1 : utf8proc_charwidth(code));
    return 1;
}

static int codec_safe_text(lua_State *L)
{
    luaL_Buffer result;
    size_t len;
    const char *text = luaL_checklstring(L, 1, &len);
    const char *replacement = luaL_checkstring(L, 2), *kept = luaL_checkstring(L, 3);
    lua_codecs_charge(L, len / 16);
    char *copy = memcpy(luaL_buffinitsize(L, &result, len), text, len);
    luaL_pushresultsize(&result, safe_text(copy, len, replacement[0], kept));
    return 1;
}

static int codec_duration(lua_State *L)
{
    uint64_t ms;
    struct span text = fields_check_span(L, 1);
    lua_codecs_charge(L, text.len / 16);
    if (!text_long_duration_ms(text, &ms)) {
        return 0;
    }
    lua_pushinteger(L, (lua_Integer)ms);
    return 1;
}

static int codec_date(lua_State *L)
{
    struct written_date date;
    struct span text = fields_check_span(L, 1);
    lua_codecs_charge(L, text.len / 16);
    if (!text_date_parse(text, &date) || date.zone.len > 0) {
        return 0;
    }
    lua_pushinteger(L, date.seconds);
    lua_pushboolean(L, date.has_offset);
    lua_pushinteger(L, date.fraction_ms);
    return 3;
}

static int codec_any_next(lua_State *L)
{
    luaL_checktype(L, 1, LUA_TTABLE);
    lua_settop(L, 2);
    return lua_next(L, 1) ? 2 : 0;
}

/* Implements count(t), which returns the number of entries in a table. */
static int codec_count(lua_State *L)
{
    lua_Integer count = 0;
    luaL_checktype(L, 1, LUA_TTABLE);
    for (lua_pushnil(L); lua_next(L, 1); lua_pop(L, 1)) {
        count++;
    }
    if (sandbox_is_sandboxed(L)) {
        sandbox_charge(L, (uint64_t)count);
    }
    lua_pushinteger(L, count);
    return 1;
}

enum { HAS_FIELD_VALUE = 1, HAS_FIELD_NAMES };

/* Returns whether the value on top of the stack is a table with one of the names up to the index
 * `last_name`. A list stands for its first item. */
static bool has_named_field(lua_State *L, int last_name)
{
    int top = lua_gettop(L);
    if (lua_istable(L, top) && lua_rawgeti(L, top, 1) == LUA_TNIL) {
        lua_pop(L, 1);
    }
    int record = lua_gettop(L);
    bool found = false, is_table = lua_istable(L, record);
    for (int name = HAS_FIELD_NAMES; is_table && !found && name <= last_name; name++) {
        lua_pushvalue(L, name);
        found = lua_rawget(L, record) != LUA_TNIL;
        lua_pop(L, 1);
    }
    lua_settop(L, top);
    return found;
}

/* Implements has_field(value, name, ...). See lua/base/codecs.lua. */
static int codec_has_field(lua_State *L)
{
    luaL_checkany(L, HAS_FIELD_VALUE);
    int last_name = lua_gettop(L);
    uint64_t visited = 1;
    lua_pushvalue(L, HAS_FIELD_VALUE);
    bool found = has_named_field(L, last_name);
    if (lua_istable(L, HAS_FIELD_VALUE) && lua_rawlen(L, HAS_FIELD_VALUE) == 0) {
        for (lua_pushnil(L); !found && lua_next(L, HAS_FIELD_VALUE); lua_pop(L, 1), visited++) {
            found = lua_istable(L, -1) && has_named_field(L, last_name);
        }
    }
    if (sandbox_is_sandboxed(L)) {
        sandbox_charge(L, visited * (uint64_t)last_name);
    }
    lua_pushboolean(L, found);
    return 1;
}

static int codec_error_codes(lua_State *L)
{
    lua_newtable(L);
    for (int code = ERR_OK + 1; code < ERR_COUNT_; code++) {
        lua_pushstring(L, error_wire(code));
        lua_rawseti(L, -2, code);
    }
    return 1;
}

/* ---- The module ---- */

void lua_codecs_open(lua_State *L)
{
    static const luaL_Reg functions[] = {
        { "nfc", codec_nfc },
        { "fold", codec_fold },
        { "text", codec_text },
        { "inflate", codec_inflate },
        { "gzip", codec_gzip },
        { "gunzip", codec_gunzip },
        { "crc32", codec_crc32 },
        { "xml", codec_xml },
        { "distance", codec_distance },
        { "columns", codec_columns },
        { "safe_text", codec_safe_text },
        { "duration", codec_duration },
        { "date", codec_date },
        { "ascii_domain", codec_ascii_domain },
        { "any_next", codec_any_next },
        { "error_codes", codec_error_codes },
        { "count", codec_count },
        { "has_field", codec_has_field },
        { "normal_email", codec_normal_email },
        { NULL, NULL },
    };
    luaL_newlib(L, functions);
    lua_crypto_open(L);
    lua_setfield(L, -2, "crypto");
    if (this_program.add_codecs != NULL) {
        this_program.add_codecs(L);
    }
}
