/* Writes the page that newcomers get from a full node. The page is one small response: it loads no
 * file, and it reloads itself even without JavaScript. Browsers do not refresh a URL that has a
 * fragment, so a script does that.
 *
 * Its status is 429 and not 503, because proxies treat a 503 as a failure of the node, and would
 * then stop sending it the requests of buyers too. */
#include "net/http/overload/http_overload.h"

#include <string.h>

#include "base/text.h"

static const struct words {
    const char *language, *title, *text;
} translations[] = {
    { "en", "We’re very busy right now",
      "Please keep this page open. It reloads automatically and takes you to the shop as soon as "
      "there is room." },
    { "de", "Der Andrang ist gerade groß",
      "Bitte lassen Sie diese Seite geöffnet. Sie wird automatisch neu geladen und führt Sie zum "
      "Shop, sobald wieder Platz ist." },
    { "fr", "La billetterie est très sollicitée",
      "Veuillez laisser cette page ouverte. Elle s’actualise automatiquement et vous donnera accès "
      "à la billetterie dès que possible." },
    { "es", "Hay mucha demanda en este momento",
      "Mantenga esta página abierta. Se actualiza automáticamente y le llevará a la tienda en "
      "cuanto sea posible." },
};

/* Returns the translation for a language code if the shop offers that language, or NULL. `offered`
 * is NULL if the shop offers all languages. */
static const struct words *find_words(struct span code, char *const *offered)
{
    bool is_offered = offered == NULL;
    for (; !is_offered && *offered != NULL; offered++) {
        is_offered = text_ieq(code, span_of(*offered));
    }
    for (size_t i = 0; is_offered && i < sizeof translations / sizeof translations[0]; i++) {
        if (text_ieq(code, span_of(translations[i].language))) {
            return &translations[i];
        }
    }
    return NULL;
}

/* Picks the first language in Accept-Language that the shop offers, or else the shop's first
 * language. Browsers list the languages in the order of preference. */
static const struct words *pick_words(const struct http_exchange *x, char *const *offered)
{
    struct span list = http_request_field(&x->in, "accept-language", 0);
    const struct words *words = NULL;
    for (size_t at = 0; words == NULL && at < list.len; at++) {
        while (at < list.len && list.data[at] == ' ') {
            at++;
        }
        size_t start = at;
        while (at < list.len && strchr("-;, ", list.data[at]) == NULL) {
            at++;
        }
        words = find_words(span_make(list.data + start, at - start), offered);
        while (at < list.len && list.data[at] != ',') {
            at++;
        }
    }
    if (words == NULL && offered != NULL) {
        words = find_words(span_of(offered[0]), offered);
    }
    return words != NULL ? words : &translations[0];
}

/* Appends text as the content of an HTML element. */
static void put_escaped(struct buf *b, const char *text)
{
    for (; *text != 0; text++) {
        if (*text == '<' || *text == '&') {
            buf_put_str(b, *text == '<' ? "&lt;" : "&amp;");
        } else {
            buf_put_u8(b, (uint8_t)*text);
        }
    }
}

void waiting_page_serve(struct http_exchange *x, unsigned seconds)
{
    static const struct config_web defaults;
    const struct config_web *web = x->conn->server->o.web;
    const struct config_shop *shop = &(web != NULL ? web : &defaults)->shop;
    const struct words *words = pick_words(
        x, shop->languages != NULL && shop->languages[0] != NULL ? shop->languages : NULL);
    struct buf b = BUF_INIT;
    buf_printf(&b,
               "<!doctype html>\n<html lang=\"%s\"><meta charset=\"utf-8\">"
               "<meta name=\"viewport\" content=\"width=device-width, initial-scale=1\">"
               "<meta http-equiv=\"refresh\" content=\"%u\">"
               "<link rel=\"icon\" href=\"data:,\"><title>%s</title>\n<style>"
               "html{color-scheme:light dark;background:#f7f5f1;color:#1c1a22}"
               "body{font:1.1rem/1.5 system-ui,sans-serif;max-width:30rem;margin:18vh auto 0;"
               "padding:0 1.5rem;text-align:center}h1{font-size:1.625rem;line-height:1.25}"
               "p{opacity:.75}"
               "@media(prefers-color-scheme:dark){html{background:#131217;color:#f1eff5}}"
               "</style>\n<main><p>",
               words->language, seconds, words->title);
    put_escaped(&b, shop->name != NULL ? shop->name : "");
    buf_printf(&b, "</p><h1>%s</h1><p>%s</p></main>\n", words->title, words->text);
    buf_printf(&b,
               "<script>if(location.href.includes('#'))setTimeout(()=>location.reload(),%u)"
               "</script></html>\n",
               seconds * 1000);
    response_add_header(x, "Content-Security-Policy",
                        "default-src 'none'; style-src 'unsafe-inline'; "
                        "script-src 'unsafe-inline'; img-src data:");
    x->conn->out.failed = x->conn->out.failed || b.failed;
    respond(x, 429, "text/html; charset=utf-8", buf_span(&b));
    buf_free(&b);
}
