# shellcheck shell=sh
# Prints those of the TCP $ports on which another program than the proxy listens, each with the name of that program.
own=$(cat /sys/fs/cgroup/system.slice/sirikata-proxy.service/cgroup.procs 2>/dev/null | paste -sd '|')
for port in $ports; do
  ss -Hltnp "sport = :$port" | grep -vE "pid=(${own:-none})," | sed -n "1s/.*users:((\"\([^\"]*\)\".*/$port \1/p"
done
