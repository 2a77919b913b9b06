/* Sets AddressSanitizer's options for all fuzzers: short allocation stacks and a small quarantine.
 * With the defaults, recording stacks takes most of the run time. Rerun a finding with longer
 * stacks if you need them. */
const char *__asan_default_options(void);

const char *__asan_default_options(void)
{
    return "malloc_context_size=2:quarantine_size_mb=8:thread_local_quarantine_size_kb=64";
}
