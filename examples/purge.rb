# frozen_string_literal: true

# Deletes old rows in chunks, and asks freno before each:
#
#   gem install mysql2
#   FRENO_URL=http://freno.example.com:9777 FRENO_STORE=main1 DB_HOST=… DB_USER=… DB_PASSWORD=… ruby purge.rb

require "mysql2"
require_relative "../clients/ruby/freno"

permission = Freno::Permission.new(ENV.fetch("FRENO_APP", "purge"), ENV.fetch("FRENO_STORE"))
database = Mysql2::Client.new(
  host: ENV.fetch("DB_HOST"),
  port: ENV.fetch("DB_PORT", 3306).to_i,
  username: ENV.fetch("DB_USER"),
  password: ENV.fetch("DB_PASSWORD"),
  reconnect: true
)

loop do
  permission.turn do
    database.ping # the server may have closed the connection during a long wait
    database.query("DELETE FROM bulk.old_rows WHERE created < '2021-01-01' LIMIT 1000")
  end
  break if database.affected_rows.zero?
end
