# shellcheck shell=sh
# Functions about Prometheus exporters.
units=/etc/systemd/system
# guard PACKAGE: prints the path of the file that keeps the package's own unit from starting during its installation.
guard() { echo "$units/$1.service.d/sirikata-cluster.conf"; }
# process UNIT: prints how ss(8) names the process of a unit.
process() { echo "pid=$(systemctl show --property=MainPID --value "$1"),"; }
