# frozen_string_literal: true

require "active_job"
require "active_support/time"

$stdout.sync = true
Sidekiq.options[:poll_interval_average] = 1
ActiveJob::Base.queue_adapter = :sidekiq

# Reports each task that a worker fetches.
class ApplicationJob < ActiveJob::Base
  before_perform { print "fetched\n" }
end

require "recipe"

# A task that would be lost at its first failure.
class Backfill < BulkJob
  discard_on StandardError

  def perform(number)
    print "ran #{number} after #{executions - 1} retries\n"
  end
end

Integer(ENV.fetch("TASKS")).times { |number| Backfill.perform_later(number) }
