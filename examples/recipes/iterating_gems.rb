# frozen_string_literal: true

# Snippets for gems that iterate over rows. Copy the constant, and the snippet for your gem
# into your task or job. If several such jobs run at once, also run each chunk in
# PERMISSION.turn { … }.

PERMISSION = Freno::Permission.new("backfill", "postgresql/orders")

# In a task of maintenance_tasks 2.17:
throttle_on(backoff: 10.seconds) { PERMISSION.retry_after }

# In a job of job-iteration 1.15:
def build_enumerator(cursor:)
  enumerator_builder.build_throttle_enumerator(
    enumerator_builder.active_record_on_batch_relations(Order.old, cursor: cursor),
    throttle_on: -> { PERMISSION.retry_after },
    backoff: 10.seconds
  )
end

# With other gems, take a turn for each chunk, as in this data migration of online_migrations
# 0.36:
def process(orders)
  PERMISSION.turn { orders.update_all(archived: true) }
end

# For schema migrations, online_migrations has this setting:
#   OnlineMigrations.config.throttler = -> { PERMISSION.retry_after }
# The gem calls that function at most once every five seconds, which is too rare for a data
# migration.
#
# In sidekiq-iteration, take the turn in each_iteration, and reload the record in the block.
# In version 0.4.1, the gem's own throttle_on can skip rows.
