"""The resource agent ocf:sirikata:service, which runs any command line as a cluster resource.

systemd holds the processes: each resource is one transient unit, and its control group, not a process id,
defines what belongs to the service.  So a reused process id is never taken for the service, and nothing that
the service forked outlives a stop.

files/agents/service starts `agent`, and has the meta-data.  Every start of a service loads these modules, so
they import neither `typing` nor `dataclasses`, which are slow to load.  Times are in seconds.
"""
