# Sidekiq: some give jobs to a worker process, a few of them for later.
# usage: ruby sidekiq_jobs.rb HOST:PORT CA CERT KEY
require 'json'
require 'openssl'
require 'sidekiq'
require 'sidekiq/api'

address, ca, cert, key = ARGV.last(4)
host, port = address.split(':')
tls = { ca_file: ca, cert: OpenSSL::X509::Certificate.new(File.read(cert)), key: OpenSSL::PKey.read(File.read(key)) }
redis = { host: host, port: port.to_i, db: ENV['REDIS_DB'].to_i, ssl: true, ssl_params: tls }
Sidekiq.configure_client { |config| config.redis = redis }
Sidekiq.configure_server do |config|
  config.redis = redis
  config.options[:poll_interval_average] = 0.5
  config.logger.level = Logger::WARN
end
Redis.silence_deprecations = true # of Sidekiq's own

class Parcel
  include Sidekiq::Job

  def perform(worker, round)
    Sidekiq.redis { |connection| connection.rpush('delivered', "#{worker}:#{round}") }
  end
end

def delivered
  Sidekiq.redis { |connection| connection.lrange('delivered', 0, -1) }
end

def give_jobs(worker)
  20.times do |round|
    if worker.zero? && round == 10
      puts 'middle'
      $stdin.gets
    end
    round % 4 == 3 ? Parcel.perform_in(0.5, worker, round) : Parcel.perform_async(worker, round)
  end
end

unless Sidekiq.server? # the worker loads this file, too
  $stdout.sync = true
  worker = spawn('sidekiq', '-r', __FILE__, '-c', '4', *ARGV, in: File::NULL, out: $stderr)
  4.times.map { |number| Thread.new { give_jobs(number) } }.each(&:join)
  sleep 0.05 until delivered.size >= 80
  Process.kill('TERM', worker)
  _, status = Process.wait2(worker)
  stats = Sidekiq::Stats.new
  puts JSON.generate(
    delivered: delivered.size, each: delivered.uniq.size, failed: stats.failed, processed: stats.processed,
    left: stats.enqueued + stats.scheduled_size + stats.retry_size, ended_with: status.exitstatus
  )
end
