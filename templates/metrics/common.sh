# shellcheck shell=sh
# Functions about Prometheus exporters.
units=/etc/systemd/system
# own_unit PACKAGE: prints the unit that the package ships.
own_unit() { case $1 in *hacluster*) echo ha_cluster_exporter.service ;; *) echo "$1.service" ;; esac; }
# guard PACKAGE: prints the path of the file that keeps that unit from starting during its installation.
guard() { echo "$units/$(own_unit "$1").d/sirikata-cluster.conf"; }
# process UNIT: prints how ss(8) names the process of a unit.
process() { echo "pid=$(systemctl show --property=MainPID --value "$1"),"; }
