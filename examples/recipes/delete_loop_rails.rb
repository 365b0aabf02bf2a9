# frozen_string_literal: true

# Deletes old orders with Active Record. The batch keeps your condition, so delete_all spares
# a row that has changed during the wait. In a migration, turn off its transaction with
# disable_ddl_transaction!.

require_relative "freno"

permission = Freno::Permission.new("archiver", "main1")
Order.where("created < ?", "2021-01-01").in_batches(of: 500) do |batch|
  permission.turn do
    Order.connection.verify!
    batch.delete_all
  end
end
