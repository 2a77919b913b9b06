/* Serves /t/CODE/qr.svg, a QR image for the ticket with the code CODE. The image contains the URL
 * /t/CODE, which a phone at the door opens to check the ticket in.
 *
 * Only the format of CODE is checked, so the route needs no credentials and does not reveal whether
 * the ticket exists. */
#include "net/http/endpoints/http_ticket.h"

#include "base/ticket_cipher.h"
#include "sandbox/qr_code.h"

void ticket_image_serve(struct http_exchange *x, struct span code)
{
    if (!ticket_code_valid(code)) {
        respond_error(x, 0, ERR_NOTFOUND, "the command `tickets` lists the codes of an order",
                      "this is not a ticket code");
        return;
    }
    struct buf url = BUF_INIT, svg = BUF_INIT;
    proxy_put_url(x, &url);
    buf_put_str(&url, "/t/");
    for (size_t i = 0; i < code.len; i++) {
        if (code.data[i] != '-' && code.data[i] != ' ') {
            buf_put(&url, code.data + i, 1);
        }
    }
    if (!url.failed && qr_svg_put(&svg, buf_span(&url))) {
        respond(x, 200, "image/svg+xml", buf_span(&svg));
    } else {
        respond_error(x, 0, ERR_NOMEM, "try again", "out of memory");
    }
    buf_free(&url);
    buf_free(&svg);
}
