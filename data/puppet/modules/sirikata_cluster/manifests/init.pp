# @summary A member of a Corosync and Pacemaker cluster.
#
# Prepares everything, and starts nothing before the tool has formed the cluster; from then on it keeps the daemons
# running and reloads corosync.conf in the running ones.
#
# @param packages
#   The packages that every member needs.
# @param provider
#   The kind of nodes: `local`, `ec2` or `adhoc`.
# @param types
#   The types of nodes that have one, by the node's name.
# @param workdirs
#   The folders for data of services, by the node's name, if not the default.
# @param ec2_packages
#   Additional packages for nodes on EC2.
# @param fence_packages
#   The packages of fence agents, each with those that it needs where one package has all agents.
# @param fail_fast
#   Whether a node reboots at once when a daemon of its Pacemaker dies.
# @param joining
#   The names of nodes that are to join the members that run: they get their corosync.conf then.
# @param software
#   The `packages`, `users`, `files` and `classes` of the user's, by the node's name.
# @param software_digest
#   Identifies all of that; undef if there is none.
# @param needed_packages
#   The packages of types, volumes and Redis, which stay when the user no longer wants them.
# @param storage_packages
#   The packages of volumes and Redis.
class sirikata_cluster (
  Array[String[1]] $packages,
  String[1] $provider = 'adhoc',
  Hash[String[1], String[1]] $types = {},
  Hash[String[1], Pattern[/\A\/[^'\n]+\z/]] $workdirs = {},
  Array[String[1]] $ec2_packages = [],
  Hash[String[1], Array[String[1]]] $fence_packages = {},
  Boolean $fail_fast = false,
  Array[String[1]] $joining = [],
  Hash[String[1], Hash] $software = {},
  Optional[String[1]] $software_digest = undef,
  Array[String[1]] $needed_packages = [],
  Array[String[1]] $storage_packages = [],
) {
  # For all resources of the module.  Of a folder, who may read it may search it, too.
  File {
    ensure => file,
    owner  => 'root',
    group  => 'root',
    mode   => '0644',
  }
  Exec {
    path => ['/usr/sbin', '/usr/bin', '/sbin', '/bin'],
  }

  contain sirikata_cluster::certificates
  contain sirikata_cluster::corosync
  contain sirikata_cluster::install
  contain sirikata_cluster::programs
  contain sirikata_cluster::python
  contain sirikata_cluster::services
  contain sirikata_cluster::software
  contain sirikata_cluster::storage
  contain sirikata_cluster::types

  # Configuration before packages: apt keeps ours, so that Debian's default never forms a cluster of one.
  Class['sirikata_cluster::corosync']
  -> Class['sirikata_cluster::install']
  -> Class['sirikata_cluster::python']
  -> Class['sirikata_cluster::programs']
  -> Class['sirikata_cluster::services', 'sirikata_cluster::types']

  Class['sirikata_cluster::types'] -> Class['sirikata_cluster::software'] -> Class['sirikata_cluster::storage']

  # Local machines are only for rehearsals.
  unless $provider == 'local' {
    contain sirikata_cluster::upkeep
    Class['sirikata_cluster::programs'] -> Class['sirikata_cluster::upkeep']
  }

  if 'tcc' in $storage_packages {
    contain sirikata_cluster::gluster
    Class['sirikata_cluster::storage'] -> Class['sirikata_cluster::gluster']
  }
}
