/* Written by sirikata-cluster, which replaces this file.  A correction that the replica's server preloads.
 *
 * GlusterFS gives each new entry a handle, which is a link named after the entry's id.  A lookup from another
 * node can create that link first.  GlusterFS accepts that for regular files, but deletes a new folder or
 * symbolic link again, and the replicas then disagree.  It calls these two functions only to create handles.
 */

/* Nodes need not have the headers of the C library. */
int symlinkat(const char *target, int folder, const char *name);
int linkat(int old_folder, const char *old_name, int folder, const char *name, int flags);
int *__errno_location(void);
#define errno (*__errno_location())
#define EEXIST 17

static int accept_existing(int result)
{
    if (result != 0 && errno == EEXIST)
        return 0;
    return result;
}

int sys_symlinkat(const char *target, int folder, const char *name)
{
    return accept_existing(symlinkat(target, folder, name));
}

int sys_linkat(int old_folder, const char *old_name, int folder, const char *name)
{
    return accept_existing(linkat(old_folder, old_name, folder, name, 0));
}
