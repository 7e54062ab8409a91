# @summary Builds the libraries that GlusterFS preloads, for the node's architecture.
#
# @api private
class sirikata_cluster::gluster {
  ['gluster-handles', 'gluster-sources', 'gluster-zeros'].each |$library| {
    $base = "/usr/local/lib/sirikata-cluster/${library}"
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
      content => file("sirikata_cluster/${library}.c"),
    }
    -> exec { "sirikata_cluster: build ${library}":
      command  => $steps.join(' && '),
      provider => shell,
      unless   => "test ${base}.so -nt ${base}.c",
    }
  }
}
