# @summary Records which software this node has: sirikata_node/software/catch_up.py.
#
# It runs in a last stage, so only after a run without failures.
class sirikata_cluster::applied {
  $ensure = $sirikata_cluster::software_digest ? {
    undef   => absent,
    default => file,
  }
  file { '/etc/sirikata-cluster/software':
    ensure  => $ensure,
    content => "${sirikata_cluster::software_digest}\n",
  }
}
