# @summary Builds the library that the replicas of volumes preload, for the node's architecture.
#
# @api private
class sirikata_cluster::gluster {
  $base = '/usr/local/lib/sirikata-cluster/gluster-handles'
  $steps = [
    "tcc -c -o ${base}.o ${base}.c",
    # tcc's own linker would make the server's stacks executable.
    "ld -shared -z noexecstack -o ${base}.new ${base}.o",
    "rm ${base}.o",
    "sync ${base}.new",
    "mv ${base}.new ${base}.so",
    "sync --file-system ${base}.so",
  ]

  file { "${base}.c":
    content => file('sirikata_cluster/gluster-handles.c'),
  }
  -> exec { 'sirikata_cluster: build the correction for GlusterFS':
    command  => $steps.join(' && '),
    provider => shell,
    unless   => "test ${base}.so -nt ${base}.c",
  }
}
