# frozen_string_literal: true

$stdout.sync = true

# Reports each task that a worker fetches.
class ReportFetch
  def call(_job, payload, _queue)
    print "fetched\n"
    Thread.current[:retries] = payload.fetch("retry_count", -1) + 1
    yield
  end
end

Sidekiq.options[:poll_interval_average] = 1
Sidekiq.server_middleware { |chain| chain.add ReportFetch }
require "recipe"

# A task that would be lost at its first failure.
class Backfill
  include Sidekiq::Job
  sidekiq_options queue: "bulk", retry: false

  def perform(number)
    print "ran #{number} after #{Thread.current[:retries]} retries\n"
  end
end

Integer(ENV.fetch("TASKS")).times { |number| Backfill.perform_async(number) }
