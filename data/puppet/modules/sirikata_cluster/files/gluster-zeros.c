/* Written by sirikata-cluster, which replaces this file.  A correction that the healing clients preload.
 *
 * GlusterFS copies a block of zeros even if all replicas have the same checksum for it, so that they use the
 * same space.  An empty disk would take longer to heal than a full one.  A client that does not ask whether a
 * block has only zeros treats it like any other block, and copies it only if it differs.
 */

/* Nodes need not have the headers of the C library. */
int strcmp(const char *first, const char *second);
void *dlsym(void *library, const char *name);
#define RTLD_NEXT ((void *)-1L)

int dict_set_int32n(void *dictionary, char *key, int key_length, int value)
{
    static int (*original)(void *, char *, int, int);

    if (key && strcmp(key, "check-zero-filled") == 0)
        return 0;
    if (!original)
        original = dlsym(RTLD_NEXT, "dict_set_int32n");
    return original(dictionary, key, key_length, value);
}
