/* Draws PDF files with Cairo. Pango chooses the fonts, shapes and orders the letters, and breaks
 * the lines. lua/shop/usher/pdf.lua places them on the pages.
 *
 * Both functions block, and only one call may run at a time in the process. The first call loads
 * the libraries, and fails with ERR_NOTFOUND if they are not installed. */
#ifndef USHER_SHOP_PDF_DRAWING_H
#define USHER_SHOP_PDF_DRAWING_H

#include "base/buf.h"
#include "base/error.h"

/* One step of a drawing, in the machine's byte order. `len` bytes of data follow it. Lengths are
 * in points, from the top left corner of the page. */
struct pdf_step {
    uint32_t kind; /* An enum pdf_kind. */
    uint32_t rgb;
    uint32_t font; /* 0 is without serifs, 2 with them, and the next one is bold. */
    float x, y, width, height;
    float pixels_wide, pixels_high; /* The size of an image. */
    uint32_t len;
};

enum pdf_kind {
    PDF_TITLE,      /* The data is the document's title. */
    PDF_PAGE,       /* Starts a page of `width` by `height`. */
    PDF_BOX,        /* Fills a rectangle. */
    PDF_TEXT,       /* The data is UTF-8, `y` its baseline and `height` the size of the font. */
    PDF_IMAGE,      /* The data is a PNG or JPEG file. A damaged one is left out. */
    PDF_RTL_TEXT,   /* As PDF_TEXT, for a line of a paragraph that runs from right to left. */
    PDF_PARAGRAPHS, /* Only for pdf_wrap(). As PDF_TEXT, with the most that a line may take in
                       `width`. */
    PDF_LANGUAGE,   /* The data is a tag such as "zh-TW", which selects the forms of letters. It can
                       only be the first step, also for pdf_wrap(). */
};

/* A line of a PDF_PARAGRAPHS step, in the machine's byte order. */
struct pdf_line {
    uint32_t start, len; /* In bytes of the step's data. */
    float width;         /* In points, without the space at which the line was broken. */
    uint8_t is_rtl;
    uint8_t is_last;       /* Each step has at least one line. */
    uint16_t lacks_glyphs; /* Whether the step has a character that no font has. */
};

/* Appends the PDF file for a sequence of steps. Fails with ERR_BADARG if they are malformed. */
int pdf_draw(struct span steps, struct buf *out, struct error *e);
/* Appends the struct pdf_line of each line, for a sequence of PDF_PARAGRAPHS steps. It fails as
 * pdf_draw() does. */
int pdf_wrap(struct span steps, struct buf *out, struct error *e);

#endif
