/* An in-memory copy of a directory's files, read and written through any env. Tests use it to
 * damage a directory, check how the code reacts, and restore the original. */
#ifndef USHER_TESTS_LIB_DIR_IMAGE_H
#define USHER_TESTS_LIB_DIR_IMAGE_H

#include "base/env.h"

#define DIR_IMAGE_FILES 64

struct dir_image {
    size_t count;
    struct {
        char name[96];
        uint8_t *data;
        size_t len;
    } files[DIR_IMAGE_FILES];
};

void dir_image_load(struct dir_image *im, struct env *env, const char *dir);
/* Durably replaces the contents of the directory with the files of the image. */
void dir_image_store(const struct dir_image *im, struct env *env, const char *dir);
void dir_image_free(struct dir_image *im);
/* Returns the index of the file in the image, or -1. */
int dir_image_find(const struct dir_image *im, const char *name);

#endif
