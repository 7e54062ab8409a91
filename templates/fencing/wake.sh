# shellcheck shell=sh
# Has Pacemaker's fencer and controller collect the agents that have ended.  Pacemaker 2.1.5 loses the SIGCHLD of one agent while
# it waits for the meta-data of another, which it keeps asking a broken fence agent for.  The device then stays blocked.
# https://github.com/ClusterLabs/pacemaker/pull/3374
for daemon in pacemaker-fence pacemaker-contr; do
  pkill --signal CHLD --exact "$daemon" || :
done
