# @summary Shell programs of this tool on a node, the folders for data of services, and the user of Sirikata's programs.
#
# @api private
class sirikata_cluster::programs {
  $folder = '/usr/lib/sirikata-cluster'
  $agents = '/usr/lib/ocf/resource.d/sirikata'
  $provider = $sirikata_cluster::provider

  file { $agents:
    ensure => directory,
  }

  $programs = ['event-agent', 'install-daemon', 'reset-connections', 'service-failed', 'service-ended', 'tools/membership']
  $programs.each |String $source| {
    $name = $source.split('/')[-1]
    file { "${folder}/${name}":
      mode    => '0755',
      content => file("sirikata_cluster/${source}"),
    }
  }

  file { "${agents}/service":
    mode    => '0755',
    content => file('sirikata_cluster/agents/service'),
    require => File["${folder}/service-ended"],
  }

  file { "${agents}/address":
    mode    => '0755',
    content => file('sirikata_cluster/agents/address'),
    require => File["${folder}/reset-connections"],
  }

  if $provider == 'ec2' {
    file { "${agents}/ec2-address":
      ensure => link,
      target => "${folder}/ec2-address",
    }
  }

  # Agents pass secrets on the command lines of these programs; ours take the names of the secrets' files there.
  $called = $sirikata_cluster::fence_packages.values.flatten
  $wrappers = { 'ipmitool' => ['ipmitool'], 'snmp' => ['snmpget', 'snmpset', 'snmpwalk'] }
  $wrappers.filter |String $package, Array $names| { $package in $called }.each |String $package, Array $names| {
    $names.each |String $name| {
      file { "${folder}/${name}":
        mode    => '0755',
        content => file("sirikata_cluster/fencing/${package}"),
      }
    }
  }

  # The node's folder that services know as WORKDIR.  Every account may write there, as in /tmp.  An existing folder keeps
  # its owner and its mode.
  $workdir = $sirikata_cluster::workdirs[$trusted['hostname']].lest || { '/var/lib/sirikata-cluster/work' }

  exec { "sirikata_cluster: make ${workdir}":
    command => "mkdir -p -m 1777 '${workdir}'",
    umask   => '0022',
    creates => $workdir,
  }
  -> file { '/etc/sirikata-cluster/workdir':
    content => "${workdir}\n",
  }

  file { '/etc/sirikata-cluster':
    ensure => directory,
  }

  # Sirikata's programs open ports to the world, and need no rights on a node.  An existing account of that name is used as it
  # is; Puppet's own type would give it another home and shell.
  group { 'sirikata':
    ensure => present,
    system => true,
  }
  -> exec { 'sirikata_cluster: make the user sirikata':
    command => 'useradd --system --gid sirikata --home-dir /var/lib/sirikata --shell /usr/sbin/nologin sirikata',
    unless  => 'getent passwd sirikata',
  }
  # Services of that user may write here.  Sticky, so that they cannot replace root's files by links: sirikata_node/sticky.py
  -> file { ['/var/lib/sirikata', '/var/log/sirikata']:
    ensure => directory,
    group  => 'sirikata',
    mode   => '1775',
  }
}
