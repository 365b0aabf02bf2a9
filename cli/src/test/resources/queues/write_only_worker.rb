# frozen_string_literal: true

$stdout.sync = true
Sidekiq.options[:poll_interval_average] = 1
Sidekiq.default_worker_options = { retry: false } # a task would be lost at its first failure
require "recipe"

def compute_totals(number)
  print "fetched\n"
  number
end

def save_totals(number)
  print "ran #{number} after 0 retries\n"
end

Integer(ENV.fetch("TASKS")).times { |number| TotalsJob.perform_async(number) }
