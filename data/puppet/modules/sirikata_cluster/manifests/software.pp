# @summary The packages, system users and files that the user wants on this node.
#
# @api private
class sirikata_cluster::software {
  $wanted = $sirikata_cluster::software[$trusted['hostname']].lest || { {} }

  # Backups in a shared folder belong to the id of this user, which the users of other packages would take.
  $adds_users = $sirikata_cluster::software_digest or !$sirikata_cluster::storage_packages.empty
  if $sirikata_cluster::provider == 'local' or ($adds_users and $sirikata_cluster::provider != 'adhoc') {
    exec { 'sirikata_cluster: make the user postgres':
      command => 'adduser --system --group --home /var/lib/postgresql --no-create-home --shell /bin/bash postgres',
      unless  => 'getent passwd postgres',
      before  => Exec['sirikata_cluster: packages of the user'],
    }
  }

  # Not as resources of the type package: those start their daemons, and the user's own classes could not declare them again.
  $program = '/usr/lib/sirikata-cluster/launch software.packages'
  $lists = "'${wanted.get('packages', []).join(',')}' '${sirikata_cluster::needed_packages.join(',')}'"
  exec { 'sirikata_cluster: packages of the user':
    command => "${program} apply ${lists}",
    unless  => "${program} check ${lists}",
    timeout => 1800,
  }

  # An existing account is used as it is; Puppet's own type would give it another home and shell.
  $wanted.get('users', []).each |String $name| {
    $group = "$(getent group ${name} >/dev/null && echo --gid ${name} || echo --user-group)"
    # Files in volumes need the same id on each node.  systemd's "Users, Groups, UIDs and GIDs" leaves these unused.
    $id = 60706 + Integer("0x${name.sha256[0, 6]}") % 478
    $ids = "$(getent passwd ${id} >/dev/null || echo --uid ${id}) ${group}"
    exec { "sirikata_cluster: make the system user ${name}":
      command  => "useradd --system ${ids} --create-home --home-dir /var/lib/${name} --shell /usr/sbin/nologin ${name}",
      provider => shell,
      unless   => "getent passwd ${name}",
      require  => Exec['sirikata_cluster: packages of the user'],
    }
  }

  $wanted.get('parents', []).each |String $folder| {
    exec { "sirikata_cluster: make the parent folder ${folder}":
      command     => 'mkdir -p -- "$FOLDER"',
      provider    => shell,
      environment => ["FOLDER=${folder}"],
      umask       => '0022',
      creates     => $folder,
      require     => Exec['sirikata_cluster: packages of the user'],
      before      => File[$wanted['files'].keys],
    }
  }

  $wanted.get('files', {}).each |String $path, Hash $attributes| {
    file { $path:
      backup    => false,
      show_diff => false,
      require   => Exec['sirikata_cluster: packages of the user'],
      *         => $attributes,
    }
  }
}
