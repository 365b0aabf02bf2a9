# frozen_string_literal: true

require_relative "freno"

# The mock plays each server. Versions of Ruby connect in two ways.
module Mock
  def tcp(*, **options)
    super("127.0.0.1", ENV.fetch("MOCK"), **options)
  end
end
Socket.singleton_class.prepend(Mock)
TCPSocket.define_singleton_method(:open) { |*| new("127.0.0.1", ENV.fetch("MOCK")) }

begin
  Freno::Permission.new(ENV.fetch("APP"), ENV.fetch("STORE")).wait
rescue Freno::NotPermitted, ArgumentError => e
  abort e.message
end
