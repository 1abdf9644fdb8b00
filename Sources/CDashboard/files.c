#pragma clang diagnostic ignored "-Wc23-extensions"
#include "CDashboard.h"

#include <string.h>

struct file {
    const char *name;
    const unsigned char *content;
    size_t size;
};

#include "embedded.h"

const unsigned char *aviary_dashboard_file(const char *name, size_t *size) {
    for (size_t index = 0; index < sizeof files / sizeof *files; index++) {
        if (strcmp(files[index].name, name) != 0) continue;
        *size = files[index].size;
        return files[index].content;
    }
    return NULL;
}
