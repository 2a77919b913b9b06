/* Validates the contact details that a buyer enters before booking. They are printed on tickets and
 * lists and used to send email, so characters with a special meaning there are rejected. */
#include <string.h>

#include "base/json.h"
#include "base/json_read.h"
#include "base/limits.h"
#include "net/page/guest.h"

struct contact {
    struct buf name, email, language;
    bool consent;
};

/* Returns true if the name is not blank, is not too long and has no control characters, which could
 * start a new line in a list or an email. */
static bool is_name(struct span s)
{
    bool blank = true;
    for (size_t i = 0; i < s.len; i++) {
        if ((unsigned char)s.data[i] < 0x20 || s.data[i] == 0x7f) {
            return false;
        }
        blank = blank && s.data[i] == ' ';
    }
    return !blank && s.len <= CONTACT_NAME_BYTES_MAX;
}

/* Returns true if `s` has at least two dot-separated labels. A label consists of letters, digits,
 * non-ASCII characters and inner hyphens. */
static bool is_domain(struct span s)
{
    size_t dots = 0;
    char previous = '.';
    for (size_t i = 0; i < s.len; i++) {
        char c = s.data[i], low = (char)(c | 0x20);
        bool letter = (low >= 'a' && low <= 'z') || (c >= '0' && c <= '9') || (c & 0x80) != 0;
        bool inside = c == '-' && previous != '.';
        bool dot = c == '.' && previous != '.' && previous != '-';
        if (!letter && !inside && !dot) {
            return false;
        }
        dots += c == '.';
        previous = c;
    }
    return dots > 0 && previous != '.' && previous != '-';
}

/* Returns true for an email address like those that <input type="email"> accepts. The domain must
 * contain a dot. */
static bool is_email(struct span s)
{
    const char *at = s.len > 0 ? memrchr(s.data, '@', s.len) : NULL;
    size_t local = at != NULL ? (size_t)(at - s.data) : 0;
    if (local == 0 || local > 64 || s.len > CONTACT_EMAIL_BYTES_MAX) {
        return false;
    }
    for (size_t i = 0; i < local; i++) {
        if ((unsigned char)s.data[i] <= ' ' || s.data[i] == 0x7f ||
            strchr("\"(),:;<>@[\\]", s.data[i]) != NULL) {
            return false;
        }
    }
    return is_domain(span_make(at + 1, s.len - local - 1));
}

static bool is_language(struct span s)
{
    /* RFC 5646 recommends supporting language tags of 35 characters. */
    bool ok = s.len >= 2 && s.len <= 35;
    for (size_t i = 0; i < s.len; i++) {
        char low = (char)(s.data[i] | 0x20);
        ok = ok && ((low >= 'a' && low <= 'z') ||
                    (i >= 2 && ((s.data[i] >= '0' && s.data[i] <= '9') || s.data[i] == '-')));
    }
    return ok;
}

static int read_member(struct json_scan *s, struct contact *c, struct error *e)
{
    struct buf *text = NULL;
    if (span_is(s->text, "name")) {
        text = &c->name;
    } else if (span_is(s->text, "email")) {
        text = &c->email;
    } else if (span_is(s->text, "language")) {
        text = &c->language;
    }
    bool consent = span_is(s->text, "consent");
    if (text == NULL && !consent) {
        return error_set(e, ERR_BADARG, "contact: unknown field '%.*s'",
                         (int)(s->text.len < 60 ? s->text.len : 60), s->text.data);
    }
    enum json_token token = json_next(s);
    if (consent && (token == JSON_TRUE || token == JSON_FALSE)) {
        c->consent = token == JSON_TRUE;
    } else if (text != NULL && token == JSON_STRING) {
        buf_clear(text);
        buf_put(text, s->text.data, s->text.len);
    } else {
        return error_set(
            e, ERR_BADARG,
            "contact: name, email and language must be strings, and consent must be true");
    }
    return 0;
}

static int read_contact(struct span json, struct contact *c, struct error *e)
{
    struct json_scan s;
    json_scan_init(&s, json);
    int rc = 0;
    enum json_token token = json_next(&s);
    if (token != JSON_OBJECT) {
        rc = error_set(e, ERR_BADARG, "contact: expected an object");
    }
    while (rc == 0 && (token = json_next(&s)) == JSON_KEY) {
        rc = read_member(&s, c, e);
    }
    if (rc == 0 && token == JSON_FAILED) {
        *e = s.error;
        rc = e->code;
    }
    json_scan_free(&s);
    return rc;
}

static int check(const struct contact *c, struct error *e)
{
    struct span language = buf_span(&c->language);
    if (!is_name(buf_span(&c->name))) {
        return error_set(e, ERR_BADARG, "contact: a name of up to %d bytes is required",
                         CONTACT_NAME_BYTES_MAX);
    }
    if (!is_email(buf_span(&c->email))) {
        return error_set(e, ERR_BADARG,
                         "contact: an email address such as ann@example.org is required");
    }
    if (!c->consent) {
        return error_set(e, ERR_BADARG, "contact: consent is required to store these details");
    }
    if (language.len > 0 && !is_language(language)) {
        return error_set(e, ERR_BADARG, "contact: language must be a tag such as en or pt-BR");
    }
    return c->name.failed || c->email.failed || c->language.failed
               ? error_set(e, ERR_NOMEM, "out of memory")
               : 0;
}

int guest_contact(struct span json, struct buf *metadata, struct error *e)
{
    struct contact c = { .name = BUF_INIT };
    int rc = read_contact(json, &c, e);
    rc = rc != 0 ? rc : check(&c, e);
    if (rc == 0) {
        buf_put_u8(metadata, '{');
        json_field_string(metadata, "name", buf_span(&c.name));
        json_field_string(metadata, "email", buf_span(&c.email));
        if (c.language.len > 0) {
            json_field_string(metadata, "language", buf_span(&c.language));
        }
        json_field_bool(metadata, "consent", true);
        buf_put_u8(metadata, '}');
    }
    buf_free(&c.name);
    buf_free(&c.email);
    buf_free(&c.language);
    return rc;
}
