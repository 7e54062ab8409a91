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
  $launchers = {
    "${folder}/launch" => undef,
  }

  $sources = sirikata_cluster::python_sources(find_file('sirikata_cluster/python'))
  $digest = $sources.map |$path, $text| { "${text.sha256}  ${path}\n" }.join.sha256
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

  # Programs that do not run as root cannot store their bytecode.
  exec { 'sirikata_cluster: compile the programs':
    command     => "python3 -IS -m compileall -q ${release}",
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

  # The previous release stays, for programs that are still loading it.
  exec { 'sirikata_cluster: remove older programs':
    command     => "touch ${release} && ls -dt ${releases}/* | grep -vx ${release} | tail -n +2 | xargs rm -rf",
    provider    => shell,
    refreshonly => true,
  }
}
