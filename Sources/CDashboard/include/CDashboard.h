#include <stddef.h>

/// The content of a file of the dashboard; NULL if there is no file with this name.
const unsigned char *aviary_dashboard_file(const char *name, size_t *size);
