"""What a node does when it is no longer a part of the majority, so that nothing runs twice without fencing.

1. The minority kills its single instances and jobs GRACE seconds after it has lost its quorum.  It does not
   rely on Pacemaker, which waits for `stop-timeout`, and never ends its election while a link is broken.
2. A node can claim its quorum long after the others have dropped it: while its Corosync hangs, or cannot
   agree with them on a membership.  It gets no token then.  So it also kills them once it has had no token
   for the time in which the others notice a loss, and SILENCE seconds more.
3. It also claims its quorum while it forms one ring after another by itself, in which it does get tokens.
   So a ring of less than half of the nodes has no quorum until Corosync has counted its votes.
4. The majority starts none of them for TAKEOVER seconds, nor for GRACE seconds after a node has returned.
"""

# All in seconds.
GRACE = 3
TAKEOVER = 9
SILENCE = 5
