# @summary Replaces the agent's copies of certificates that the master has prolonged.  An agent never fetches them again.
#
# A server of the user's has no program `prolong`, and its authority is left to its owner.
#
# @api private
class sirikata_cluster::certificates {
  $authority = '/etc/puppet/puppetserver/ca'
  $originals = {
    'hostcert'    => "${authority}/signed/${trusted['certname']}.pem",
    'localcacert' => "${authority}/ca_crt.pem",
    'hostcrl'     => "${authority}/ca_crl.pem",
  }

  if $trusted['authenticated'] == 'remote' and find_file('/etc/puppet/sirikata-cluster/prolong') {
    $facts.get('sirikata_cluster_expiring', {}).each |String $setting, String $path| {
      # The agent sets the owner and the mode of these files before each run.
      file { $path:
        content => file($originals[$setting]),
        owner   => undef,
        group   => undef,
        mode    => undef,
      }
    }
  }
}
