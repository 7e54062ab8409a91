# @summary What runs on a node: the daemons, at boot and once the cluster has been formed, and programs of this tool.
#
# @api private
class sirikata_cluster::services {
  $running = $facts['sirikata_cluster_formed'] ? {
    true    => running,
    default => undef,
  }

  service { 'corosync':
    ensure => $running,
    enable => true,
  }

  service { 'pacemaker':
    ensure  => $running,
    enable  => true,
    require => Service['corosync'],
  }

  # The unit of each, and the program whose change restarts it.
  $everywhere = {
    'tools/sirikata-events'     => 'events',
    'tools/sirikata-guard'      => 'launch',
    'tools/sirikata-quorum'     => 'launch',
    'tools/sirikata-logs'       => 'launch',
    'tools/sirikata-names'      => 'names',
    'tools/sirikata-membership' => 'membership',
  }
  $services = $sirikata_cluster::provider ? {
    'ec2'   => $everywhere + { 'ec2/sirikata-interruption' => 'interruption' },
    default => $everywhere,
  }

  $services.each |String $unit, String $program| {
    $name = $unit.split('/')[-1]
    file { "/etc/systemd/system/${name}.service":
      content => file("sirikata_cluster/${unit}.service"),
    }
    ~> exec { "sirikata_cluster: reload systemd for ${name}":
      command     => 'systemctl daemon-reload',
      refreshonly => true,
    }
    ~> service { $name:
      ensure    => running,
      enable    => true,
      subscribe => File["/usr/lib/sirikata-cluster/${program}"],
    }
  }

  service { 'sirikata-depot.socket':
    ensure => running,
    enable => true,
  }

  if $sirikata_cluster::provider == 'adhoc' {
    file { '/etc/systemd/system/sirikata-hosts.service':
      content => file('sirikata_cluster/tools/sirikata-hosts.service'),
    }
    -> service { 'sirikata-hosts':
      enable => true,
    }
  }

  # Others start these units, and no client notices their restart.  The copy of the launcher records it, so the next run
  # completes an interrupted one.  The monitors of Redis take turns: fabfile/flows/redis/servers.py.
  $launcher = '/usr/lib/sirikata-cluster/launch'
  $monitors = "'sirikata-proxy-watch*' 'sirikata-patroni-monitor@*' 'sirikata-volumes-heal*' 'sirikata-dns*'"
  exec { 'sirikata_cluster: restart the monitors':
    command  => "systemctl try-restart --no-block ${monitors} && cp ${launcher} ${launcher}.loaded",
    unless   => "cmp -s ${launcher} ${launcher}.loaded",
    provider => shell,
  }
}
