/* Free memory at the heap's end, ready for the loop. For a process that is a node and nothing else:
 * it changes how malloc() behaves. */
#ifndef USHER_NODE_HEAP_PAD_H
#define USHER_NODE_HEAP_PAD_H

#define HEAP_PAD_BYTES (8 * 1024 * 1024)

/* Once. Starts a thread that ends with the process. Where that fails the node is only slower. */
void heap_pad_start(void);

#endif
