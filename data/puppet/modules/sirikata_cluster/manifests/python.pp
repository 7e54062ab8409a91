# @summary The Python package of the nodes' programs, and its launchers.
#
# Each release of the package has a folder of its own, named by its content.  A launcher names one release, and is replaced
# by a rename once that release is complete.  So a monitor or a fence agent that runs during an update loads all of its
# modules from the old release, or all from the new one.
#
# @api private
class sirikata_cluster::python {
  $folder = '/usr/lib/sirikata-cluster'
  $releases = "${folder}/python"

  # Programs that need a path of their own, with their modules.  `launch` runs any module.
  $everywhere = {
    "${folder}/launch"         => undef,
    "${folder}/corosync-files" => 'corosync_files',
    "${folder}/events"         => 'events.monitor',
    "${folder}/names"          => 'sirikata.names',
    "${folder}/run"            => 'sirikata.run',
    "${folder}/servermap"      => 'sirikata.servermap',
  }
  $by_provider = {
    'local' => { '/usr/sbin/fence_sirikata_local' => 'fencing.local' },
    'ec2'   => {
      '/usr/sbin/fence_sirikata_ec2' => 'fencing.ec2',
      "${folder}/ec2-address"        => 'ec2.address_agent',
      "${folder}/interruption"       => 'ec2.interruption',
    },
  }
  $launchers = $everywhere + $by_provider.get($sirikata_cluster::provider, {})

  $sources = sirikata_cluster::python_sources(find_file('sirikata_cluster/python'))
  $digest = $sources.map |$path, $text| { "${text.sha256}  ${path}\n" }.join.sha256
  # The master gets this file first, then the modules one by one.  `puppet apply` has none.
  unless file('sirikata_cluster/python.sha256', '/dev/null') in ['', $digest] {
    fail('the Puppet master has only a part of an update. To complete it: fab up NAME')
  }

  $release = "${releases}/${digest[0, 16]}"
  $packages = $sources.keys.map |$path| { "${release}/${path.regsubst('/[^/]+$', '')}" }.unique

  file { [$folder, $releases, $release] + $packages:
    ensure => directory,
  }

  $sources.each |String $path, String $text| {
    file { "${release}/${path}":
      content => $text,
      notify  => Exec['sirikata_cluster: compile the programs'],
    }
  }

  # Programs that do not run as root cannot store their bytecode.  Python does not sync it.
  exec { 'sirikata_cluster: compile the programs':
    command     => "python3 -IS -m compileall -q ${release} && sync --file-system ${release}",
    provider    => shell,
    umask       => '0022',
    refreshonly => true,
  }

  $launchers.each |String $path, Optional[String] $program| {
    file { $path:
      mode    => '0755',
      content => epp('sirikata_cluster/launcher.epp', { 'release' => $release, 'program' => $program }),
      require => Exec['sirikata_cluster: compile the programs'],
      notify  => Exec['sirikata_cluster: remove older programs'],
    }
  }

  # The previous release stays, for programs that are still loading it.  Without one, so do the single modules that nodes of
  # earlier versions have.
  $others = "ls -dt ${releases}/* | grep -vx ${release}"
  $single_modules = 'cloud.py places.py service.py words.py __pycache__'
  exec { 'sirikata_cluster: remove older programs':
    command     => "touch ${release} && if ${others}; then ${others} | tail -n +2 | xargs rm -rf ${single_modules}; fi",
    cwd         => $folder,
    provider    => shell,
    refreshonly => true,
  }
}
