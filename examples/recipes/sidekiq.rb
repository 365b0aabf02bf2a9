# frozen_string_literal: true

# Lets each Sidekiq job with `sidekiq_options queue: "bulk"` wait for its turn.
# Save this file as config/initializers/freno.rb, and start the workers with
# `sidekiq -q bulk`.

require "freno"

# A server middleware, which puts the job back during a hold.
class TakeTurn
  PERMISSION = Freno::Permission.new("backfill", "postgresql/orders", longest_hold: 5)

  def call(_job, payload, queue, &perform)
    queue == "bulk" ? PERMISSION.turn(&perform) : yield
  rescue Freno::Held
    Sidekiq::Client.push(payload.merge("at" => Time.now.to_f + 10))
  end
end

Sidekiq.configure_server do |config|
  config.server_middleware { |chain| chain.add TakeTurn }
end
