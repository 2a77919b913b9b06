/* Pango and Cairo bring some thirty libraries with them. They are loaded for the first document, so
 * that neither the client nor a node without documents pays for them. They and the fonts then stay.
 */
#include "shop/drawing/pdf_drawing.h"

#include <cairo-pdf.h>
#include <dlfcn.h>
#include <math.h>
#include <pango/pangocairo.h>
#include <string.h>

#define FONTS           4
#define SIDE_PIXELS_MAX 4096
#define TAG_BYTES_MAX   15
#define POINTS_MAX      10000 /* For a font's size and a line's width. Pango counts in an int. */

/* clang-format off */
#define FUNCTIONS(X) \
    X(pango_cairo_font_map_new) X(pango_font_map_create_context) \
    X(pango_cairo_context_set_font_options) X(pango_context_set_round_glyph_positions) \
    X(pango_context_set_language) X(pango_language_from_string) \
    X(pango_context_set_base_dir) X(pango_font_description_from_string) \
    X(pango_font_description_set_absolute_size) X(pango_layout_new) X(pango_layout_set_wrap) \
    X(pango_layout_set_auto_dir) X(pango_layout_set_width) X(pango_layout_set_text) \
    X(pango_layout_set_font_description) X(pango_layout_set_attributes) \
    X(pango_layout_get_lines_readonly) X(pango_layout_get_line_readonly) \
    X(pango_layout_get_unknown_glyphs_count) X(pango_layout_line_get_extents) \
    X(pango_cairo_show_layout_line) X(pango_attr_list_new) X(pango_attr_list_insert) \
    X(pango_attr_list_unref) X(pango_attr_insert_hyphens_new) X(pango_attr_family_new) \
    X(pango_script_iter_new) X(pango_script_iter_get_range) X(pango_script_iter_next) \
    X(pango_script_iter_free) X(g_utf8_validate) X(g_object_unref) \
    X(cairo_font_options_create) X(cairo_font_options_set_hint_metrics) \
    X(cairo_font_options_set_hint_style) X(cairo_font_options_destroy) \
    X(cairo_pdf_surface_create_for_stream) \
    X(cairo_pdf_surface_set_size) X(cairo_pdf_surface_set_metadata) X(cairo_create) \
    X(cairo_destroy) X(cairo_status) X(cairo_status_to_string) X(cairo_show_page) X(cairo_save) \
    X(cairo_restore) X(cairo_translate) X(cairo_scale) X(cairo_set_source_rgb) X(cairo_rectangle) \
    X(cairo_fill) X(cairo_move_to) X(cairo_set_source_surface) X(cairo_paint) \
    X(cairo_image_surface_create) \
    X(cairo_image_surface_create_from_png_stream) X(cairo_surface_set_mime_data) \
    X(cairo_surface_status) X(cairo_surface_finish) X(cairo_surface_destroy)
/* clang-format on */

static struct {
#define MEMBER(name) __typeof__(name) *name; /* NOLINT(bugprone-macro-parentheses) */
    FUNCTIONS(MEMBER)
    PangoContext *context;
    PangoFontDescription *fonts[FONTS];
} lib;

/* Fontconfig finds a font for each character that these lack. */
static void prepare_fonts(void)
{
    static const char *const names[FONTS] = { "DejaVu Sans,", "DejaVu Sans, Bold",
                                              "DejaVu Serif,DejaVu Sans,",
                                              "DejaVu Serif,DejaVu Sans, Bold" };
    for (size_t i = 0; i < FONTS; i++) {
        lib.fonts[i] = lib.pango_font_description_from_string(names[i]);
    }
    lib.context = lib.pango_font_map_create_context(lib.pango_cairo_font_map_new());
    /* A PDF file has no pixels to round to. */
    cairo_font_options_t *options = lib.cairo_font_options_create();
    lib.cairo_font_options_set_hint_metrics(options, CAIRO_HINT_METRICS_OFF);
    lib.cairo_font_options_set_hint_style(options, CAIRO_HINT_STYLE_NONE);
    lib.pango_cairo_context_set_font_options(lib.context, options);
    lib.cairo_font_options_destroy(options);
    lib.pango_context_set_round_glyph_positions(lib.context, FALSE);
}

static int load_libraries(struct error *e)
{
#define ROW(name) { #name, (void *)&lib.name },
    static const struct {
        const char *name;
        void *pointer;
    } functions[] = { FUNCTIONS(ROW) };
    if (lib.context != NULL) {
        return 0;
    }
    void *pango = dlopen("libpangocairo-1.0.so.0", RTLD_NOW | RTLD_LOCAL); /* It links the rest. */
    for (size_t i = 0; i < sizeof functions / sizeof functions[0]; i++) {
        void *address = pango != NULL ? dlsym(pango, functions[i].name) : NULL;
        if (address == NULL) {
            return error_set(e, ERR_NOTFOUND,
                             "PDF files need the package libpangocairo-1.0-0 on this node");
        }
        memcpy(functions[i].pointer, (const void *)&address, sizeof address);
    }
    prepare_fonts();
    return 0;
}

/* DejaVu has only some letters of the Arabic script, and letters from two fonts do not join. */
static void choose_arabic_font(PangoAttrList *attributes, struct span text)
{
    PangoScriptIter *runs = lib.pango_script_iter_new(text.data, (int)text.len);
    do {
        const char *start, *end;
        PangoScript script;
        lib.pango_script_iter_get_range(runs, &start, &end, &script);
        if (script == PANGO_SCRIPT_ARABIC) {
            PangoAttribute *family = lib.pango_attr_family_new("Noto Sans Arabic,DejaVu Sans");
            family->start_index = (guint)(start - text.data);
            family->end_index = (guint)(end - text.data);
            lib.pango_attr_list_insert(attributes, family);
        }
    } while (lib.pango_script_iter_next(runs));
    lib.pango_script_iter_free(runs);
}

/* Lays out the text of a step. The caller frees the result with g_object_unref(). Returns NULL and
 * ERR_BADARG in `e` if the step is invalid. */
static PangoLayout *lay_out(const struct pdf_step *step, struct span text, struct error *e)
{
    if (step->font >= FONTS || step->height < 1 || step->height > POINTS_MAX ||
        step->width > POINTS_MAX || !lib.g_utf8_validate(text.data, (gssize)text.len, NULL)) {
        (void)error_set(e, ERR_BADARG, "a text of the PDF file, or its size, is invalid");
        return NULL;
    }
    const bool wraps = step->kind == PDF_PARAGRAPHS;
    lib.pango_context_set_base_dir(lib.context, step->kind == PDF_RTL_TEXT ? PANGO_DIRECTION_RTL
                                                                           : PANGO_DIRECTION_LTR);
    PangoLayout *layout = lib.pango_layout_new(lib.context);
    lib.pango_layout_set_auto_dir(layout, wraps);
    lib.pango_layout_set_wrap(layout, PANGO_WRAP_WORD_CHAR);
    lib.pango_layout_set_width(layout, wraps ? (int)(fmaxf(step->width, 1) * PANGO_SCALE) : -1);
    lib.pango_font_description_set_absolute_size(lib.fonts[step->font], step->height * PANGO_SCALE);
    lib.pango_layout_set_font_description(layout, lib.fonts[step->font]);
    lib.pango_layout_set_text(layout, text.data, (int)text.len);
    PangoAttrList *attributes = lib.pango_attr_list_new();
    /* A hyphen would change a name or a code. */
    lib.pango_attr_list_insert(attributes, lib.pango_attr_insert_hyphens_new(FALSE));
    choose_arabic_font(attributes, text);
    lib.pango_layout_set_attributes(layout, attributes);
    lib.pango_attr_list_unref(attributes);
    return layout;
}

static int draw_text(cairo_t *cr, const struct pdf_step *step, struct span text, struct error *e)
{
    PangoLayout *layout = lay_out(step, text, e);
    if (layout == NULL) {
        return e->code;
    }
    lib.cairo_move_to(cr, step->x, step->y);
    lib.pango_cairo_show_layout_line(cr, lib.pango_layout_get_line_readonly(layout, 0));
    lib.g_object_unref(layout);
    return 0;
}

static int put_lines(const struct pdf_step *step, struct span text, struct buf *out,
                     struct error *e)
{
    PangoLayout *layout = lay_out(step, text, e);
    if (layout == NULL) {
        return e->code;
    }
    const bool lacks_glyphs = lib.pango_layout_get_unknown_glyphs_count(layout) > 0;
    for (GSList *at = lib.pango_layout_get_lines_readonly(layout); at != NULL; at = at->next) {
        PangoLayoutLine *line = at->data;
        PangoRectangle extent;
        lib.pango_layout_line_get_extents(line, NULL, &extent);
        const struct pdf_line row = { .start = (uint32_t)line->start_index,
                                      .len = (uint32_t)line->length,
                                      .width = (float)extent.width / PANGO_SCALE,
                                      .is_rtl = line->resolved_dir == PANGO_DIRECTION_RTL,
                                      .is_last = at->next == NULL,
                                      .lacks_glyphs = lacks_glyphs };
        buf_put(out, &row, sizeof row);
    }
    lib.g_object_unref(layout);
    return out->failed ? error_set(e, ERR_NOMEM, "out of memory") : 0;
}

static cairo_status_t write_bytes(void *arg, const unsigned char *bytes, unsigned len)
{
    struct buf *out = arg;
    buf_put(out, bytes, len);
    return out->failed ? CAIRO_STATUS_NO_MEMORY : CAIRO_STATUS_SUCCESS;
}

static cairo_status_t read_bytes(void *arg, unsigned char *bytes, unsigned len)
{
    struct span *rest = arg;
    if (len > rest->len) {
        return CAIRO_STATUS_READ_ERROR;
    }
    memcpy(bytes, rest->data, len);
    *rest = span_make(rest->data + len, rest->len - len);
    return CAIRO_STATUS_SUCCESS;
}

static bool is_side(float pixels) { return pixels >= 1 && pixels <= SIDE_PIXELS_MAX; }

/* A JPEG file goes into the document as it is, so `file` must outlive the document. */
static void draw_image(cairo_t *cr, const struct pdf_step *step, struct span file)
{
    if (file.len == 0 || !is_side(step->pixels_wide) || !is_side(step->pixels_high) ||
        step->width < 0.01F || step->height < 0.01F) {
        return;
    }
    cairo_surface_t *image;
    if ((unsigned char)file.data[0] == 0xFF) {
        image = lib.cairo_image_surface_create(CAIRO_FORMAT_RGB24, (int)step->pixels_wide,
                                               (int)step->pixels_high);
        (void)lib.cairo_surface_set_mime_data(
            image, CAIRO_MIME_TYPE_JPEG, (const unsigned char *)file.data, file.len, NULL, NULL);
    } else {
        image = lib.cairo_image_surface_create_from_png_stream(read_bytes, &file);
    }
    if (lib.cairo_surface_status(image) == CAIRO_STATUS_SUCCESS) {
        lib.cairo_save(cr);
        lib.cairo_translate(cr, step->x, step->y);
        lib.cairo_scale(cr, step->width / step->pixels_wide, step->height / step->pixels_high);
        lib.cairo_set_source_surface(cr, image, 0, 0);
        lib.cairo_paint(cr);
        lib.cairo_restore(cr);
    }
    lib.cairo_surface_destroy(image);
}

struct pdf_canvas {
    cairo_surface_t *surface;
    cairo_t *cr;
    bool has_page;
    struct buf text; /* The data of the current step, with a final NUL. */
};

static int draw_step(struct pdf_canvas *d, const struct pdf_step *step, struct span data,
                     struct error *e)
{
    buf_clear(&d->text);
    buf_put(&d->text, data.data, data.len);
    buf_put_u8(&d->text, 0);
    if (d->text.failed) {
        return error_set(e, ERR_NOMEM, "out of memory");
    }
    const char *text = (const char *)d->text.data;
    lib.cairo_set_source_rgb(d->cr, (step->rgb >> 16 & 255) / 255.0, (step->rgb >> 8 & 255) / 255.0,
                             (step->rgb & 255) / 255.0);
    switch (step->kind) {
    case PDF_TITLE:
        lib.cairo_pdf_surface_set_metadata(d->surface, CAIRO_PDF_METADATA_TITLE, text);
        return 0;
    case PDF_PAGE:
        if (d->has_page) {
            lib.cairo_show_page(d->cr);
        }
        d->has_page = true;
        lib.cairo_pdf_surface_set_size(d->surface, step->width, step->height);
        return 0;
    case PDF_BOX:
        lib.cairo_rectangle(d->cr, step->x, step->y, step->width, step->height);
        lib.cairo_fill(d->cr);
        return 0;
    case PDF_TEXT:
    case PDF_RTL_TEXT: return draw_text(d->cr, step, data, e);
    case PDF_IMAGE: draw_image(d->cr, step, data); return 0;
    default: return error_set(e, ERR_BADARG, "the drawing has an unknown step");
    }
}

/* Moves the first step of `rest` into `step` and `data`. Returns false if it is malformed. */
static bool take_step(struct span *rest, struct pdf_step *step, struct span *data)
{
    if (rest->len < sizeof *step) {
        return false;
    }
    memcpy(step, rest->data, sizeof *step);
    size_t left = rest->len - sizeof *step;
    if (step->len > left || !isfinite(step->x + step->y + step->width + step->height)) {
        return false;
    }
    *data = span_make(rest->data + sizeof *step, step->len);
    *rest = span_make(data->data + data->len, left - data->len);
    return true;
}

/* Takes any PDF_LANGUAGE off the steps. The previous document's language never stays. */
static int begin(struct span *steps, struct error *e)
{
    int code = load_libraries(e);
    if (code != 0) {
        return code;
    }
    struct pdf_step step;
    struct span rest = *steps, data;
    char tag[TAG_BYTES_MAX + 1] = "";
    if (take_step(&rest, &step, &data) && step.kind == PDF_LANGUAGE && data.len <= TAG_BYTES_MAX) {
        memcpy(tag, data.data, data.len);
        *steps = rest;
    }
    lib.pango_context_set_language(lib.context,
                                   tag[0] != 0 ? lib.pango_language_from_string(tag) : NULL);
    return 0;
}

int pdf_wrap(struct span steps, struct buf *out, struct error *e)
{
    int code = begin(&steps, e);
    while (code == 0 && steps.len > 0) {
        struct pdf_step step;
        struct span text;
        code = take_step(&steps, &step, &text) && step.kind == PDF_PARAGRAPHS
                   ? put_lines(&step, text, out, e)
                   : error_set(e, ERR_BADARG, "malformed drawing");
    }
    return code;
}

int pdf_draw(struct span steps, struct buf *out, struct error *e)
{
    int code = begin(&steps, e);
    if (code != 0) {
        return code;
    }
    struct pdf_canvas d = { .text = BUF_INIT };
    d.surface = lib.cairo_pdf_surface_create_for_stream(write_bytes, out, 1, 1);
    d.cr = lib.cairo_create(d.surface);
    while (code == 0 && steps.len > 0) {
        struct pdf_step step;
        struct span data;
        code = take_step(&steps, &step, &data) ? draw_step(&d, &step, data, e)
                                               : error_set(e, ERR_BADARG, "malformed drawing");
    }
    cairo_status_t status = lib.cairo_status(d.cr);
    lib.cairo_destroy(d.cr);
    lib.cairo_surface_finish(d.surface);
    status = status != CAIRO_STATUS_SUCCESS ? status : lib.cairo_surface_status(d.surface);
    lib.cairo_surface_destroy(d.surface);
    buf_free(&d.text);
    if (code == 0 && status != CAIRO_STATUS_SUCCESS) {
        code = error_set(e, ERR_BADARG, "cannot draw the PDF file: %s",
                         lib.cairo_status_to_string(status));
    }
    return code;
}
