# Action Cable's Redis adapter: people at two servers, who hear each other by Redis's messages.
# usage: ruby action_cable.rb HOST:PORT CA CERT KEY
require 'json'
require 'logger'
require 'openssl'
require 'active_support/all'
require 'action_cable'
require 'action_cable/subscription_adapter/redis'

address, ca, cert, key = ARGV
tls = { ca_file: ca, cert: OpenSSL::X509::Certificate.new(File.read(cert)), key: OpenSSL::PKey.read(File.read(key)) }
ActionCable::SubscriptionAdapter::Redis.redis_connector = lambda do |config|
  Redis.new(url: "rediss://#{address}", id: config[:id], ssl_params: tls)
end

def start_server
  config = ActionCable::Server::Configuration.new
  config.cable = { adapter: 'redis', channel_prefix: 'shop' }.with_indifferent_access
  config.logger = Logger.new($stderr, level: :warn)
  ActionCable::Server::Base.new(config: config)
end

class Person
  attr_reader :heard

  def initialize(server, room)
    @server = server
    @room = room
    @heard = Concurrent::Array.new
    @news = Concurrent::Event.new
    entered = Concurrent::Event.new
    server.pubsub.subscribe(room, method(:hear), -> { entered.set })
    entered.wait
  end

  def hear(message)
    @heard << JSON.parse(message)['text']
    @news.set
  end

  def hears?(text)
    loop do
      @news.reset
      return true if @heard.include?(text)
      return false unless @news.wait(1)
    end
  end

  # Until the other one has heard it: what was said in a failover may be lost, and is said again.
  def tell(other, text)
    say(text)
    say(text) until other.hears?(text)
  end

  def say(text)
    @server.broadcast(@room, { text: text })
  rescue Redis::CommandError => e
    raise unless e.message.start_with?('UNCERTAIN ')
  end
end

$stdout.sync = true
servers = [start_server, start_server]
people = 4.times.map { |number| Person.new(servers[number % 2], number < 2 ? 'kitchen' : 'garden') }
4.times.map do |worker|
  Thread.new do
    40.times do |round|
      if worker.zero? && round == 20
        puts 'middle'
        $stdin.gets
      end
      people[worker].tell(people[worker ^ 1], "#{worker}:#{round}")
    end
  end
end.each(&:join)
servers.each { |server| server.pubsub.shutdown }
speakers = people.map { |person| person.heard.uniq.map(&:to_i) }
puts JSON.generate(
  heard_from_the_other: speakers.each_with_index.map { |numbers, number| numbers.count(number ^ 1) },
  speakers: speakers.map { |numbers| numbers.uniq.sort }
)
