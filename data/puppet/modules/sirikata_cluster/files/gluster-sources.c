/* Written by sirikata-cluster, which replaces this file.  A correction that the healing clients preload.
 *
 * GlusterFS chooses the source of a healing once, and then copies block by block while others write.  If a writer
 * has lost its connection to that replica, the copy overwrites what the other replicas have acknowledged.  Such a
 * write blames the source on all of them before it releases its lock.  So we look for that before each block, which
 * the healer has locked.  The healing then fails, and the next one chooses another source.
 *
 * GlusterFS calls syncop_readv() only to heal.
 */

/* Nodes need not have the headers of the C library. */
void *dlsym(void *library, const char *name);
#define RTLD_NEXT ((void *)-1L)
#define EAGAIN 11
#define ENODATA 61

#define REPLICAS 3
static const char *const names[REPLICAS] = {"replica-0", "replica-1", "replica-2"};
static const char *const marks[REPLICAS] = {"trusted.afr.replica-0", "trusted.afr.replica-1", "trusted.afr.replica-2"};

/* The client of a replica in the same graph as `any`; null if the graph lacks it. */
static void *client_of(void *any, int replica)
{
    void *(*search)(void *, const char *) = dlsym(RTLD_NEXT, "xlator_search_by_name");

    return search(any, names[replica]);
}

/* Whether a replica answers, and knows of no write to the file that `source` has missed. */
static int vouches(void *client, void *file, int source)
{
    int (*fgetxattr)(void *, void *, void **, const char *, void *, void *) = dlsym(RTLD_NEXT, "syncop_fgetxattr");
    int (*get)(void *, const char *, int **) = dlsym(RTLD_NEXT, "dict_get_ptr");
    void (*release)(void *) = dlsym(RTLD_NEXT, "dict_unref");
    void *attributes = 0;
    int *counters = 0;
    int result = fgetxattr(client, file, &attributes, marks[source], 0, 0);
    int is_clear = result == -ENODATA;

    if (attributes) {
        /* The first counter is that of the content. */
        if (result >= 0 && get(attributes, marks[source], &counters) == 0)
            is_clear = counters[0] == 0;
        release(attributes);
    }
    return is_clear;
}

/* One voice is enough: GlusterFS may choose a source that a minority blames. */
static int is_outdated(void *client, void *file)
{
    int source = 0;

    while (source < REPLICAS && client_of(client, source) != client)
        source++;
    if (source == REPLICAS)
        return 0;

    for (int replica = 0; replica < REPLICAS; replica++) {
        void *other = client_of(client, replica);

        if (other && other != client && vouches(other, file, source))
            return 0;
    }
    return 1;
}

int syncop_readv(void *client, void *file, unsigned long size, long long offset, unsigned flags, void *vector,
                 void *count, void *buffers, void *status, void *request, void *response)
{
    int (*original)(void *, void *, unsigned long, long long, unsigned, void *, void *, void *, void *, void *,
                    void *) = dlsym(RTLD_NEXT, "syncop_readv");

    /* With ESTALE, the healer would take the file for deleted, and forget it. */
    if (is_outdated(client, file))
        return -EAGAIN;
    return original(client, file, size, offset, flags, vector, count, buffers, status, request, response);
}
