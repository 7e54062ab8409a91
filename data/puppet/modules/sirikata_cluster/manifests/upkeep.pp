# @summary What keeps a node well for years: it rotates its logs, and looks for updates.
#
# @api private
class sirikata_cluster::upkeep {
  $folder = '/usr/local/lib/sirikata-cluster'

  # Pacemaker, PostgreSQL, HAProxy and apt bring rules for it, but some images lack it.  No `package`, which a class of
  # the user's may declare.
  exec { 'sirikata_cluster: install logrotate':
    command => "${folder}/install-packages logrotate",
    unless  => 'dpkg-query --status logrotate | grep -q "^Status: .* installed"',
    timeout => 900,
  }

  file { '/etc/tmpfiles.d/sirikata-cluster.conf':
    content => file('sirikata_cluster/tmpfiles.conf'),
  }

  # The program that releases a host has to know all that this version puts there.
  $release_program = file('sirikata_cluster/take-off', '/dev/null')
  unless $release_program.empty {
    file { '/var/lib/sirikata-cluster/take-off':
      mode    => '0700',
      content => $release_program,
    }
  }

  ['record-updates', 'waiting-updates'].each |String $name| {
    file { "${folder}/${name}":
      mode    => '0755',
      content => file("sirikata_cluster/updates/${name}"),
      before  => Service['sirikata-updates.timer'],
    }
  }

  file {
    '/etc/systemd/system/sirikata-updates.service':
      content => file('sirikata_cluster/updates/sirikata-updates.service');
    '/etc/systemd/system/sirikata-updates.timer':
      content => file('sirikata_cluster/updates/sirikata-updates.timer');
  }
  ~> exec { 'sirikata_cluster: reload systemd for sirikata-updates':
    command     => 'systemctl daemon-reload',
    refreshonly => true,
  }
  -> service { 'sirikata-updates.timer':
    ensure => running,
    enable => true,
  }
}
