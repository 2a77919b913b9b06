/* A growing store touches new pages all the time, and their faults take 6 % of a busy leader's
 * time. So the heap grows by a large step, and another thread touches
 * the new pages before the loop needs them.
 *
 * The same pad stays when memory is freed. A turn that tells a crowd of a large house takes
 * megabytes and frees them, and would else get them from the kernel anew each time. */
#include "node/heap_pad.h"

#include <malloc.h>
#include <pthread.h>
#include <signal.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/mman.h>
#include <unistd.h>

/* The loop cannot map memory while a step is under way. A multiple of any page's size. */
#define STEP_BYTES  ((ptrdiff_t)128 * 1024)
/* Between two steps: still ahead of the loop, and no core is taken for long. */
#define STEP_US     700
/* Between two looks at the heap: for so many after it has grown, and at other times. */
#define QUICK_US    10000
#define QUICK_LOOKS 200
#define SLOW_US     250000

/* The bytes stay as they are, also where the loop has come first. It fails where the heap has
 * shrunk meanwhile, and before Linux 5.14. */
static void touch_pages(char *from, const char *to)
{
    char *at = from + (-(uintptr_t)from & (STEP_BYTES - 1));
    while (to - at >= STEP_BYTES && madvise(at, STEP_BYTES, MADV_POPULATE_WRITE) == 0) {
        at += STEP_BYTES;
        (void)usleep(STEP_US);
    }
}

static void *watch_heap(void *first_end)
{
    char *known = first_end;
    for (unsigned quick = 0;; quick -= quick > 0) {
        (void)usleep(quick > 0 ? QUICK_US : SLOW_US);
        char *end = sbrk(0);
        if (end > known) {
            touch_pages(end - known > HEAP_PAD_BYTES ? end - HEAP_PAD_BYTES : known, end);
            quick = QUICK_LOOKS;
        }
        known = end;
    }
    return NULL;
}

void heap_pad_start(void)
{
    (void)mallopt(M_TOP_PAD, HEAP_PAD_BYTES);
    (void)mallopt(M_MMAP_THRESHOLD, HEAP_PAD_BYTES / 2);
    pthread_t thread;
    sigset_t all, before; /* signals are the loop thread's */
    (void)sigfillset(&all);
    (void)pthread_sigmask(SIG_SETMASK, &all, &before);
    if (pthread_create(&thread, NULL, watch_heap, sbrk(0)) == 0) {
        (void)pthread_detach(thread);
    }
    (void)pthread_sigmask(SIG_SETMASK, &before, NULL);
}
