/* Renders a QR code as SVG. Each horizontal run of dark modules is one rectangle in a single
 * path. */
#include "net/page/ticket_code.h"

#include <qrencode.h>

#define QUIET_ZONE 4 /* Width of the white border that scanners need, in modules. */

static void put_row(struct buf *out, const unsigned char *row, int width, int y)
{
    for (int x = 0; x < width;) {
        int from = x;
        while (x < width && (row[x] & 1) != 0) {
            x++;
        }
        if (x > from) {
            buf_printf(out, "M%d %dh%dv1h-%dz", from + QUIET_ZONE, y + QUIET_ZONE, x - from,
                       x - from);
        } else {
            x++;
        }
    }
}

bool ticket_code_put(struct buf *out, const char *text)
{
    /* Error correction level M keeps the code readable when about 15% of it is creased or dirty. */
    QRcode *code = QRcode_encodeString8bit(text, 0, QR_ECLEVEL_M);
    if (code == NULL) {
        return false;
    }
    int side = code->width + 2 * QUIET_ZONE;
    buf_printf(out,
               "<svg xmlns=\"http://www.w3.org/2000/svg\" viewBox=\"0 0 %d %d\" "
               "shape-rendering=\"crispEdges\"><path fill=\"#fff\" d=\"M0 0h%dv%dH0z\"/><path d=\"",
               side, side, side, side);
    for (int y = 0; y < code->width; y++) {
        put_row(out, code->data + y * code->width, code->width, y);
    }
    buf_put_str(out, "\"/></svg>\n");
    QRcode_free(code);
    return !out->failed;
}
