# @summary The packages, installed so that nothing starts before the cluster is formed.
#
# @api private
class sirikata_cluster::install {
  # Debian 13 has split the package of all fence agents.
  $agents = $sirikata_cluster::fence_packages
  $fencing = $agents.empty ? {
    true    => [],
    default => versioncmp($facts['os']['release']['full'], '13') ? {
      -1      => ['fence-agents'] + $agents.values.flatten,
      default => $agents.keys,
    },
  }
  $ours = $sirikata_cluster::provider ? {
    'ec2'   => $sirikata_cluster::ec2_packages,
    default => [],
  }
  $packages = ($sirikata_cluster::packages + $ours + $fencing).unique

  # They run when a program of ours starts them.
  $units = [
    'releases.service', 'software.service', 'proxy.service', 'proxy-sync.service', 'proxy-sync.timer', 'job@.service',
    'proxy-watch.service', 'proxy-boot.service', 'proxy-renewal.service', 'depot.socket', 'depot@.service',
  ]
  $units.each |String $name| {
    file { "/etc/systemd/system/sirikata-${name}":
      content => file("sirikata_cluster/tools/sirikata-${name}"),
      notify  => Exec['sirikata_cluster: reload systemd'],
    }
  }

  $settings = {
    'corosync'  => ['formed', 'files', 'restart', 'catch-up', 'identity'],
    'pacemaker' => ['formed', 'rejoin', 'await-stops'],
    'puppet'    => ['interval'],
  }
  $settings.each |String $daemon, Array[String] $names| {
    file { "/etc/systemd/system/${daemon}.service.d":
      ensure => directory,
    }
    $names.each |String $name| {
      file { "/etc/systemd/system/${daemon}.service.d/${name}.conf":
        content => file("sirikata_cluster/${name}.conf"),
        require => File['/usr/local/lib/sirikata-cluster/start-corosync', '/usr/local/lib/sirikata-cluster/run-agent'],
        notify  => Exec['sirikata_cluster: reload systemd'],
      }
    }
  }

  $fail_fast = $sirikata_cluster::fail_fast ? {
    true    => file,
    default => absent,
  }
  file { '/etc/systemd/system/pacemaker.service.d/fail-fast.conf':
    ensure  => $fail_fast,
    content => file('sirikata_cluster/fail-fast.conf'),
    notify  => Exec['sirikata_cluster: reload systemd'],
  }

  exec { 'sirikata_cluster: reload systemd':
    command     => 'systemctl daemon-reload',
    refreshonly => true,
  }

  file { '/usr/local/lib/sirikata-cluster':
    ensure => directory,
  }
  ['applied.sh', 'install-packages', 'own-installation', 'run-agent', 'start-corosync'].each |String $name| {
    file { "/usr/local/lib/sirikata-cluster/${name}":
      mode    => '0755',
      content => file("sirikata_cluster/${name}"),
    }
  }

  # All at once, which takes a fraction of the time.  A package whose installation was interrupted is not installed.
  $words = $packages.join(' ')
  $states = "dpkg-query --show --showformat='\${db:Status-Status}\\n' ${words}"
  exec { 'sirikata_cluster: install packages':
    command  => "/usr/local/lib/sirikata-cluster/install-packages ${words}",
    provider => shell,
    unless   => "states=\$(${states}) && test \"\$(echo \"\$states\" | sort -u)\" = installed",
    timeout  => 900,
    require  => File['/usr/local/lib/sirikata-cluster/install-packages'],
  }

  package { $packages:
    ensure          => installed,
    install_options => ['--no-install-recommends', '-o', 'DPkg::Lock::Timeout=300'],
  }

  file { '/etc/apt/apt.conf.d/52sirikata-cluster':
    content => file('sirikata_cluster/unattended-upgrades.conf'),
  }

  # needrestart, in some images, restarts everything that uses an upgraded library, on all nodes at the same hour.
  exec { 'sirikata_cluster: keep needrestart off the cluster':
    command => 'printf \'%s\\n\' \'# Managed by Puppet (sirikata_cluster)\' \
      \'$nrconf{override_rc}{qr(^(corosync(-qdevice)?|pacemaker|sirikata-.*)\\.service)} = 0;\' \
      >/etc/needrestart/conf.d/sirikata-cluster.conf',
    onlyif  => 'test -d /etc/needrestart/conf.d',
    unless  => 'grep -qsF "|sirikata-.*" /etc/needrestart/conf.d/sirikata-cluster.conf',
  }

  Exec['sirikata_cluster: reload systemd']
  -> Exec['sirikata_cluster: install packages']
  -> Package[$packages]
}
