# @summary The packages of volumes and Redis, on clusters that have them.  They stay when the last one is removed.
#
# @api private
class sirikata_cluster::storage {
  # Without glusterfs-server: the replicas run from static volume files, and need no glusterd.
  $installers = {
    'glusterfs-client' => '/usr/local/lib/sirikata-cluster/install-packages',
    'e2fsprogs'        => '/usr/local/lib/sirikata-cluster/install-packages',
    'tcc'              => '/usr/local/lib/sirikata-cluster/install-packages',
    'binutils'         => '/usr/local/lib/sirikata-cluster/install-packages',
    'restic'           => '/usr/local/lib/sirikata-cluster/install-packages',
    'redis-server'     => '/usr/lib/sirikata-cluster/install-daemon redis-server.service',
  }
  $sirikata_cluster::storage_packages.each |String $package| {
    exec { "sirikata_cluster: install ${package} for storage":
      command  => "${installers[$package]} ${package}",
      provider => shell,
      unless   => "test \"\$(dpkg-query --show --showformat='\${db:Status-Status}' ${package})\" = installed",
      timeout  => 900,
    }
  }

  # Not the package's user, as which services may run.
  if 'redis-server' in $sirikata_cluster::storage_packages {
    exec { 'sirikata_cluster: make the user sirikata-redis':
      command => 'useradd --system --user-group --home-dir /var/lib/sirikata-redis --shell /usr/sbin/nologin sirikata-redis',
      unless  => 'getent passwd sirikata-redis',
    }
  }
}
