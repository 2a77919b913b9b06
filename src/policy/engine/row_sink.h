/* Passes rows of values to a Lua function or to C code. An export has tens of millions of rows, and
 * most of them never need to become Lua values. */
#ifndef USHER_POLICY_ROW_SINK_H
#define USHER_POLICY_ROW_SINK_H

#include <lauxlib.h>

#include "base/buf.h"

struct cell {
    enum { CELL_NULL, CELL_INTEGER, CELL_REAL, CELL_TEXT } type;
    union {
        int64_t integer;
        double real;
        struct span text;
    };
};

#define NO_CELL ((struct cell){ .type = CELL_NULL })

/* An empty text is null. */
static inline struct cell cell_text(struct span value)
{
    return (struct cell){ .type = value.len > 0 ? CELL_TEXT : CELL_NULL, .text = value };
}

static inline struct cell cell_int(int64_t value)
{
    return (struct cell){ .type = CELL_INTEGER, .integer = value };
}

static inline struct cell cell_unless_zero(uint64_t value)
{
    return value != 0 ? cell_int((int64_t)value) : NO_CELL;
}

/* A userdata of this class starts with a struct row_writer. */
#define ROW_WRITER_CLASS "usher.row_writer"

struct row_writer {
    /* Missing last cells are null. The texts are valid only during the call. MAY_RAISE */
    void (*put)(lua_State *L, struct row_writer *w, const struct cell *cells, size_t count);
};

struct row_sink {
    lua_State *L;
    int index;                 /* The receiver's stack index, or 0 if nobody wants the rows. */
    struct row_writer *writer; /* NULL for a function. */
};

/* Pushes the field `name` of the table at `index`, which is a function, a writer or nil. The sink
 * is valid while that value stays on the stack. [-0, +1] MAY_RAISE */
struct row_sink row_sink_open(lua_State *L, int index, const char *name);
/* Returns whether the receiver is a function that has returned a true value. MAY_RAISE */
bool row_sink_put(const struct row_sink *sink, const struct cell *cells, size_t count);

/* Evaluates the cells only if somebody wants the row. */
#define ROW_PUT(sink, ...)                                                                         \
    do {                                                                                           \
        if ((sink).index != 0) {                                                                   \
            const struct cell row_cells[] = { __VA_ARGS__ };                                       \
            (void)row_sink_put(&(sink), row_cells, sizeof row_cells / sizeof row_cells[0]);        \
        }                                                                                          \
    } while (0)

#endif
