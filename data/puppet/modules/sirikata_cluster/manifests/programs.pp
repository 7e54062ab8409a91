# @summary Programs of this tool on a node, the folders for data of services, and the user of Sirikata's programs.
#
# @api private
class sirikata_cluster::programs {
  $folder = '/usr/lib/sirikata-cluster'
  $agents = '/usr/lib/ocf/resource.d/sirikata'
  $provider = $sirikata_cluster::provider

  file { $agents:
    ensure => directory,
  }

  $everywhere = ['corosync-files', 'membership', 'names', 'places.py', 'run', 'service.py', 'servermap', 'words.py']
  $on_ec2 = $provider ? {
    'ec2'   => ['ec2/cloud.py', 'ec2/ec2-address', 'ec2/interruption'],
    default => [],
  }
  $sources = ['install-daemon', 'service-ended'] + $everywhere.map |$name| { "tools/${name}" } + $on_ec2
  $sources.each |String $source| {
    $name = $source.split('/')[-1]
    $mode = $name ? {
      /\.py$/ => '0644',
      default => '0755',
    }
    file { "${folder}/${name}":
      mode    => $mode,
      content => file("sirikata_cluster/${source}"),
    }
  }

  file { "${agents}/service":
    mode    => '0755',
    content => file('sirikata_cluster/service'),
    require => File["${folder}/service.py", "${folder}/words.py", "${folder}/service-ended"],
  }

  if $provider == 'ec2' {
    # A link, so that it finds cloud.py beside itself.
    file { "${agents}/ec2-address":
      ensure => link,
      target => "${folder}/ec2-address",
    }
  }

  if $provider in ['ec2', 'local'] {
    file { "/usr/sbin/fence_sirikata_${provider}":
      mode    => '0755',
      content => file("sirikata_cluster/fencing/fence_sirikata_${provider}"),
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
  # Root creates folders and logs for services in these: were they the user's, it could put links there that lead elsewhere.
  -> file { ['/var/lib/sirikata', '/var/log/sirikata']:
    ensure => directory,
  }
}
