# frozen_string_literal: true

# Let your jobs inherit from this class. Do not add the middleware for Sidekiq, too.
#
# If the queue is stored in the throttled database, as it can be with Solid Queue or GoodJob,
# putting a job back is a write, too. To let the job wait in its worker instead, leave out
# longest_hold.

require "freno"

# A job that waits for its turn, and is put back during a hold.
class BulkJob < ApplicationJob
  PERMISSION = Freno::Permission.new("backfill", "postgresql/orders", longest_hold: 5)

  queue_as :bulk

  around_perform do |_job, perform|
    PERMISSION.turn { perform.call }
  rescue Freno::Held
    self.executions -= 1
    retry_job wait: 10.seconds
  end
end
