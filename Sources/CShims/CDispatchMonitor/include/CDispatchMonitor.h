/// The linker sends each call of `open` in the executable to this function.
int __wrap_open(const char *path, int flags, ...);
