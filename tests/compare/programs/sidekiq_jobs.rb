# Sidekiq: a request gives a job to the worker, which loads this file too, and says when it has done the job.
require 'openssl'
require 'sidekiq'

address, database, ca, cert, key = ARGV.last(5)
tls = { ca_file: ca, cert: OpenSSL::X509::Certificate.new(File.read(cert)), key: OpenSSL::PKey.read(File.read(key)) }
redis = { url: "rediss://#{address}/#{database}", ssl_params: tls }
Redis.silence_deprecations = true # of Sidekiq's own

def failed(number, error)
  $stdout.syswrite("#{number} error #{error.inspect[0, 300].tr("\n", ' ')}\n")
end

Sidekiq.logger = Sidekiq::Logger.new($stderr, level: Logger::WARN)
Sidekiq.configure_client { |config| config.redis = redis.merge(size: 8) }
Sidekiq.configure_server do |config|
  config.redis = redis
  config.error_handlers << ->(error, context) { failed(context.dig(:job, 'args', 0) || '-', error) }
end

class Job
  include Sidekiq::Job
  sidekiq_options retry: false

  def perform(number, payload, size)
    raise 'the payload has changed' unless payload.size == size

    Sidekiq.redis { |connection| connection.incr("done:sidekiq:#{number}") }
    $stdout.syswrite("#{number} ok\n")
  end
end

unless Sidekiq.server?
  requests = Queue.new
  8.times do
    Thread.new do
      loop do
        number, size = requests.pop
        Job.perform_async(number, 'x' * size, size)
      rescue StandardError => e
        failed(number, e)
      end
    end
  end
  $stdin.each_line { |line| requests << line.split.map(&:to_i) }
end
