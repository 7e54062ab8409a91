# frozen_string_literal: true

require 'openssl'

# The paths of the agent's certificate, authority and revocation list that end within 20 years, by their settings.
Facter.add(:sirikata_cluster_expiring) do
  setcode do
    soon = Time.now + (20 * 365 * 24 * 3600)
    paths = %w[hostcert localcacert hostcrl].to_h { |setting| [setting, Puppet[setting]] }
    paths.select do |setting, path|
      next false unless File.exist?(path)

      pem = File.read(path)
      ending = setting == 'hostcrl' ? OpenSSL::X509::CRL.new(pem).next_update : OpenSSL::X509::Certificate.new(pem).not_after
      ending < soon
    end
  end
end
