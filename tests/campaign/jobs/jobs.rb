# Sidekiq: a job that logs its name in $LOGS/sidekiq-done.  As a program, it logs those that it has queued.
require "securerandom"
require "sidekiq"

# The setting of docs/guides/redis.md.
Sidekiq.configure_server { |config| config.redis = { reconnect_attempts: [1] * 20 } }

def log(name, job)
  File.open("#{ENV["LOGS"]}/#{name}", "a") do |file|
    file.write("#{job} #{Time.now.to_f}\n")
    file.fsync
  end
end

class Work
  include Sidekiq::Job

  def perform(job)
    sleep 0.1
    log("sidekiq-done", job)
  end
end

if $PROGRAM_NAME == __FILE__
  loop do
    name = SecureRandom.hex(8)
    begin
      Work.perform_async(name)
      log("sidekiq-queued", name)
    rescue StandardError => error
      warn error.message
    end
    sleep 0.5
  end
end
