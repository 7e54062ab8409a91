# Managed by sirikata-cluster.  Name classes of your own by `fab classes.add`, or under the key `classes` in Hiera's data.

node default {
  include sirikata_cluster

  $named = $sirikata_cluster::software.dig($trusted['hostname'], 'classes').lest || { [] }
  ($named + lookup('classes', Array[String[1]], 'unique', [])).each |String[1] $class| {
    include $class
  }

  stage { 'sirikata_cluster_last':
    require => Stage['main'],
  }
  class { 'sirikata_cluster::applied':
    stage => 'sirikata_cluster_last',
  }
}
