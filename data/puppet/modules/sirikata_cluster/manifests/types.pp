# @summary What a node's type adds: a daemon that the cluster runs as a service, and its configuration.
#
# With another type, or none, the configuration is removed; packages and the user's files stay.
#
# @api private
class sirikata_cluster::types {
  $type = $sirikata_cluster::types[$trusted['hostname']]

  # The daemon of the distribution is installed, but its own unit never starts.
  $daemons = { 'redis' => ['redis-server', 'redis-server redis-tools'], 'cdn' => ['nginx', 'nginx'] }
  if $type in $daemons {
    [$unit, $packages] = $daemons[$type]
    $states = "dpkg-query --show --showformat='\${db:Status-Status}\\n' ${packages}"

    exec { "sirikata_cluster: install ${packages}":
      command  => "/usr/lib/sirikata-cluster/install-daemon ${unit}.service ${packages}",
      provider => shell,
      unless   => "states=\$(${states}) && test \"\$(echo \"\$states\" | sort -u)\" = installed",
      timeout  => 900,
    }
    -> service { $unit:
      ensure => stopped,
      enable => false,
    }
  }

  # On every node: the user puts files on all of them, so that they are there wherever the type moves.
  file { '/var/lib/sirikata/cdn':
    ensure => directory,
  }

  $cdn = $type ? {
    'cdn'   => file,
    default => absent,
  }
  file { '/etc/sirikata-cluster/cdn.conf':
    ensure  => $cdn,
    content => file('sirikata_cluster/cdn.conf'),
  }
}
