# frozen_string_literal: true

require "erb"
require "json"
require "net/http"
require "securerandom"

# Has a job ask freno before it writes. Copy this file: it needs Ruby 2.7 or later, and nothing else.
#
#   permission = Freno::Permission.new("archiver", "main1")
#   chunks.each do |chunk|
#     permission.turn { delete(chunk) }
#   end
#
# FRENO_URL says where freno answers, http://localhost:9777 without it; commas divide the nodes of a group.
# With FRENO_URL=off, as in tests, the job writes without asking. FRENO_TOKEN is for nodes that want a login.
module Freno
  VERSION = "2.0.0"

  # The app must not write, and waiting does not help, or has taken long enough.
  class NotPermitted < StandardError; end

  # The app has been refused for longest_hold seconds. A worker of a queue should put its task back.
  class Held < NotPermitted; end

  # The monotonic time in seconds.
  module Clock
    private

    def now
      Process.clock_gettime(Process::CLOCK_MONOTONIC)
    end
  end

  # Asks whether an app may write to a store, such as main1, or with its type, mysql/main1 or postgresql/orders.
  # With an array of stores, all of them must allow each write.
  # Threads can share a Permission. Each thread or fiber is a worker that takes its own turns.
  class Permission
    include Clock

    # After longest_wait, in seconds, a wait raises NotPermitted. With low_priority, other apps go first.
    # After longest_hold seconds of refusals, a wait raises Held. Waiting for a turn does not count as a refusal.
    def initialize(app, store, longest_wait: Float::INFINITY, longest_hold: Float::INFINITY, low_priority: false)
      @stores = Array(store).map { |name| Store.new(app, name, low_priority) }
      raise ArgumentError, "freno: an app and a store need a name" if @stores.empty?

      @sorted_stores = sort_stores(@stores)
      @longest_wait = longest_wait
      @longest_hold = longest_hold
    end

    # Waits for a turn, runs the block, ends the turn, and returns the block's value. Call it outside of transactions:
    # they would keep their locks during the wait.
    def turn
      began = now
      current = worker
      enclosing = current.block_stores
      wait_as(current)
      current.block_stores = enclosing + @stores
      yield
    ensure
      current.block_stores = enclosing if enclosing
      @stores.each { |store| turn_on(store).leave_block(began) }
    end

    # Ends this worker's previous turn, and returns when the worker may write its next chunk, also to the stores of the
    # enclosing blocks.
    def wait
      wait_as(worker)
      nil
    end

    # Ends this worker's turn, if it holds one, so that other workers need not wait for it. Never fails.
    def end_turn
      end_turns(@stores.select { |store| turn_on(store).from?(store) })
      nil
    end

    # Neither waits nor takes a turn. nil if the app may write now, else the seconds after which to ask again.
    def retry_after
      @stores.lazy.filter_map(&:retry_after).first
    end

    private

    def wait_as(current)
      stores = current.block_stores.empty? ? @sorted_stores : sort_stores(@stores + current.block_stores)
      stores.each { |store| turn_on(store, current).unpark }
      take_turns(stores) unless stores.all? { |store| turn_on(store, current).reusable_for?(store) }
    end

    # All workers take their turns in the same order, so that two workers cannot block each other.
    def sort_stores(stores)
      stores.uniq(&:key).sort_by(&:key)
    end

    # Thread#[] is local to the fiber. A forked child is a new worker.
    def worker
      current = Thread.current[:freno_worker]
      return current if current&.pid == Process.pid

      Thread.current[:freno_worker] = Worker.new(Process.pid, SecureRandom.hex(8), {}, [])
    end

    def turn_on(store, current = worker)
      current.turns_by_store[store.key] ||= Turn.new(current.id)
    end

    def end_turns(stores)
      stores.each { |store| turn_on(store).finish }
    end

    def take_turns(stores)
      limit = now + @longest_wait
      end_turns(stores) until (is_permitted = try_all_stores(stores, limit))
    ensure
      end_turns(stores) unless is_permitted
    end

    # Returns false if a store has refused writes while the worker had a turn on another store.
    def try_all_stores(stores, limit)
      stores.each_with_index do |store, index|
        turn = turn_on(store)
        next if turn.permitted_at && !@stores.include?(store)

        end_turns(stores.drop(index + 1))
        store.take_turn(turn, limit, @longest_hold) { end_turns(stores) } # a refusal can last for hours
        turn.permitted_at = now
      end
      stores.one? || stores.all? { |store| store.confirm_turn(turn_on(store)) }
    end
  end

  # A thread or fiber. block_stores are the stores of its open blocks.
  Worker = Struct.new(:pid, :id, :turns_by_store, :block_stores)

  # A worker's latest turn on one store.
  class Turn
    include Clock

    SECONDS_BETWEEN_ROWS = 0.005 # blocks that follow each other this closely are a loop over rows
    # In a loop, the next request ends a turn, but the process may exit first. If one pass of the loop takes
    # this long, an extra request costs little, so the client ends an expired turn at once.
    SECONDS_OF_LONG_BLOCK = 0.2

    attr_reader :worker_id
    attr_accessor :permitted_at # is also set by a permission that is no turn

    at_exit { Thread.list.each { |thread| thread.join(1) if thread.name == "freno-idle" } }

    def initialize(worker_id)
      @worker_id = worker_id
      @mutex = Mutex.new # keeps the end of a parked turn from overtaking the request for the next turn
      @store = @permitted_at = @timer = nil
      @reusable_until = @block_ended = -Float::INFINITY
      @is_parked = false
    end

    # The store is nil unless the node may count this turn as running.
    def record(store, reuse_seconds = 0)
      @store = store
      @reusable_until = now + reuse_seconds
    end

    def from?(store)
      @store&.app == store.app
    end

    def reusable_for?(store)
      from?(store) && now < @reusable_until
    end

    def finish
      store = @store
      @store = @permitted_at = nil
      store&.send_done(@worker_id)
    end

    # A tight loop of short blocks keeps its turn until its next request.
    def leave_block(began)
      is_loop = began - @block_ended < SECONDS_BETWEEN_ROWS
      is_loop && @store && now < [@reusable_until, began + SECONDS_OF_LONG_BLOCK].max ? park : finish
      @block_ended = now
    end

    def unpark
      @mutex.synchronize { @is_parked = false } if @is_parked
    end

    private

    # Ends the turn soon, unless its worker waits again.
    def park
      @mutex.synchronize do
        @block_ended = now
        @is_parked = true
        @timer ||= Thread.new { finish_when_idle }.tap { |thread| thread.name = "freno-idle" }
      end
    rescue ThreadError # Ruby is exiting
      finish
    end

    def finish_when_idle
      sleep(2 * SECONDS_BETWEEN_ROWS) while now - @block_ended < SECONDS_BETWEEN_ROWS
      @mutex.synchronize do
        finish if @is_parked
        @timer = nil
      end
    end
  end

  # Sends the checks of one app for one store, and reports why the app waits.
  class Store
    include Clock

    SECONDS_TO_ANSWER = 2
    SECONDS_PER_QUESTION = 3
    SECONDS_TO_END_TURN = 0.5
    SECONDS_BETWEEN_TURN_REQUESTS = 0.05 # prevents a busy loop if a node answers NO_TURN without waiting
    SECONDS_FRESH = 0.1 # if another store delays a worker for longer, a plain check must confirm the worker's turn
    SECONDS_TO_REPORT_NO_TURN = 30
    # A throttle with a ratio refuses every few seconds. The same rule is reported again only if it holds for this long.
    SECONDS_TO_REPEAT_RULE = 30
    WRONG_REQUEST = [400, 401, 403].freeze
    Answer = Struct.new(:status, :retry_after, :body, :seconds_valid)
    # Prints each message at its first lookup.
    WARNED = Hash.new { |warned, message| warn(warned[message] = message) }
    # Idle connections, by process: after a fork, a child must not use those of its parent.
    IDLE = Hash.new { |idle, key| idle[key] = [] }

    attr_reader :app, :key

    def initialize(app, store, low_priority)
      names = store.include?("/") ? store.split("/", -1) : ["mysql", store]
      raise ArgumentError, "freno: an app and a store need a name" if app.empty? || store.empty?
      raise ArgumentError, "freno: an app's name has no slash: '#{app}'" if app.include?("/")
      if names.size != 2 || names.any?(&:empty?)
        raise ArgumentError, "freno: a store has a name such as main1 or postgresql/orders: '#{store}'"
      end

      @app = app
      @store = store
      @key = names.join("/")
      @check = check_path(app, *names)
      urls = ENV.fetch("FRENO_URL", "").split(",").map(&:strip).reject(&:empty?)
      @is_off = ENV.fetch("FRENO_URL", "").strip == "off"
      @nodes = (urls.empty? ? ["http://localhost:9777"] : urls).map { |address| node(address) } unless @is_off
      @no_turn_since = nil # infinite once the lack of turns has been reported
      @priority = low_priority ? ["p=low"] : []
      @valid_until = 0
      @gets_turns = !@is_off # false while freno answers a request for a turn with a plain permission
      @understood = false
      @told = nil
      @told_rule = nil
      @last_allowed = -Float::INFINITY
    end

    # Returns when the worker may write. Yields after each refusal other than NO_TURN.
    def take_turn(turn, limit, longest_hold)
      held_since = now
      is_first = true
      while (asked = now) < limit
        seconds = [SECONDS_PER_QUESTION, limit - asked].min
        refusal = ask_for_turn(turn, seconds)
        unless refusal
          tell(nil) if !is_first || longest_hold.finite? # an earlier call may have ended with Held
          return
        end

        yield unless refusal.body["Reason"] == "NO_TURN"
        # A first refusal that comes early is retried at once, perhaps on the next node.
        pause_after(refusal, asked, limit) unless is_first && now - asked < seconds
        is_first = false
        if refusal.body["Reason"] == "NO_TURN"
          held_since = now
        elsif now - held_since >= longest_hold
          raise Held, sentence(refusal)
        end
      end
      refusal = check_plainly # the lack of a turn alone must not fail the job
      raise NotPermitted, sentence(refusal) if refusal

      tell(nil)
    end

    # Returns whether the worker may still write, after it has waited for another store.
    def confirm_turn(turn)
      turn.permitted_at && (now - turn.permitted_at < SECONDS_FRESH || !check_plainly)
    end

    def send_done(worker_id)
      get(@nodes.first, "#{@check}?worker=#{worker_id}&done", SECONDS_TO_END_TURN)
    end

    def retry_after
      refusal = check_plainly
      tell(refusal)
      refusal && (refusal.retry_after || SECONDS_PER_QUESTION).to_i
    end

    private

    def check_path(*names)
      ["/check", *names.map { |name| ERB::Util.url_encode(name) }].join("/")
    end

    def node(address)
      uri = URI(address)
      return uri if uri.is_a?(URI::HTTP) && uri.host

      raise URI::InvalidURIError
    rescue URI::InvalidURIError
      shown = address.rpartition("@").last
      problem = "freno: FRENO_URL has no address such as http://freno.example.com:9777: '#{shown}'"
      raise ArgumentError, problem, cause: nil # which would show the login
    end

    # Reports a refusal, and limits the rate of requests where freno answers at once.
    def pause_after(refusal, asked, limit)
      lacks_turn = refusal.body["Reason"] == "NO_TURN"
      tell(refusal) unless lacks_turn
      interval = lacks_turn ? SECONDS_BETWEEN_TURN_REQUESTS : 1
      sleep([[asked + interval, limit].min - now, 0].max)
    end

    # nil if this worker may write, else the refusal.
    def ask_for_turn(turn, wait)
      return if !@gets_turns && plain_permission?

      asked = now
      turn.record(self) # if the request is interrupted, the node may have granted the turn
      answer = ask(["worker=#{turn.worker_id}", "wait=#{(wait * 1000).ceil}ms"], wait)
      reuse_millis = answer.body["TurnReuseMillis"]
      is_turn = answer.status == 200 && reuse_millis.is_a?(Numeric)
      is_turn ? turn.record(self, reuse_millis / 1e3) : turn.record(nil)
      report_lack_of_turns(answer, asked)
      return answer unless answer.status == 200

      @gets_turns = is_turn
      nil
    rescue NotPermitted
      turn.record(nil)
      raise
    end

    def report_lack_of_turns(answer, asked)
      since = @no_turn_since = answer.body["Reason"] == "NO_TURN" ? @no_turn_since || asked : nil
      return unless since && now - since >= SECONDS_TO_REPORT_NO_TURN

      @no_turn_since = Float::INFINITY
      warn "freno: #{@app} has had no turn on #{@store} for 30 seconds"
    end

    def plain_permission?
      WARNED["freno: FRENO_URL is off, so #{@app} writes to #{@store} without asking"] if @is_off
      @is_off || now < @valid_until
    end

    # nil if the app may write, else the refusal.
    def check_plainly
      return if plain_permission?

      answer = ask([], 0)
      answer unless answer.status == 200
    end

    # Sends one check. A question that is wrong from the start is an error; later on it can be mended.
    def ask(parameters, wait)
      asked = now
      query = (parameters + @priority).join("&")
      nodes = @nodes
      check = @check
      answer = get(nodes.first, query.empty? ? check : "#{check}?#{query}", SECONDS_TO_ANSWER + wait)
      if !@understood && answer.body["SuggestedStore"] == "postgresql/#{@store}"
        @check = check_path(@app, "postgresql", @store)
        return ask(parameters, wait) if @check != check
      end
      if WRONG_REQUEST.include?(answer.status) || %w[NO_SUCH_STORE NO_APP].include?(answer.body["Reason"])
        raise NotPermitted, sentence(answer) unless @understood
      elsif [0, 404].include?(answer.status)
        @nodes = nodes.rotate if @nodes.equal?(nodes) # another node may know, unless another thread has done it
      elsif answer.status == 200 || answer.body["Reason"] # without one, it may not have looked at the login
        @understood = true
      end
      @last_allowed = asked if answer.status == 200
      @valid_until = asked + answer.seconds_valid if answer.status == 200 && !answer.body.key?("TurnReuseMillis")
      answer
    end

    # What freno says; a status of 0 if it says nothing. Follows no redirects, and believes no other server.
    def get(node, target, timeout)
      idle = IDLE[[Process.pid, node]]
      http = idle.pop || Net::HTTP.new(node.hostname, node.port, nil)
      http.use_ssl = node.scheme == "https"
      http.open_timeout = http.read_timeout = timeout
      http.max_retries = 0 # it would also catch the time limit of a job
      answer = exchange(http, node, target)
      if http.started? && answer.status != 200 && answer.body["Reason"] != "NO_TURN"
        http.finish # another node behind the same address may know
        http.ipaddr = nil
      end
      idle.push(http)
      answer
    ensure
      http.finish if !answer && http&.started? # so that the node grants no turn to the interrupted request
    end

    def exchange(http, node, target)
      address = "#{node.scheme}://#{node.host}:#{node.port}"
      is_kept = http.started?
      http.start unless is_kept
      sent = Time.now # unlike the monotonic clock, it goes on while the machine sleeps
      headers = { "User-Agent" => "freno-client/#{VERSION} Ruby" }
      response = http.get(node.path.chomp("/") + target, headers.merge(login(node)))
      raise Net::ReadTimeout if Time.now - sent > http.read_timeout

      status = response.code.to_i
      body = parse(response.body)
      return Answer.new(status, response["Retry-After"], body, seconds_valid(body)) if body["StatusCode"] == status

      no_answer("#{address} answers #{status}, but not with a valid freno response",
                WRONG_REQUEST.include?(status) ? status : 0)
    rescue StandardError => e
      raise if e.is_a?(Timeout::Error) && !e.class.name.to_s.start_with?("Net::") # the time limit of a job

      http.finish if http.started?
      return exchange(http, node, target) if is_kept && !e.is_a?(Net::ReadTimeout) # the server had closed it

      http.ipaddr = e.is_a?(Net::OpenTimeout) ? next_address(http, node) : nil
      no_answer("no freno node answers at #{address} (#{e.message})")
    end

    # In most versions of Ruby, the first address of a name can take all the time there is to connect.
    def next_address(http, node)
      addresses = Addrinfo.getaddrinfo(node.hostname, node.port, nil, :STREAM).map(&:ip_address)
      addresses[(addresses.index(http.ipaddr).to_i + 1) % addresses.size]
    rescue SocketError
      nil
    end

    # For how long a permission also serves later calls. A lag grows no faster than the clock.
    def seconds_valid(check)
      proven = check.fetch("Threshold", Float::INFINITY) - check.fetch("Value", 0) - (check.fetch("AgeMillis", 0) / 1e3)
      at_most = check.fetch("Load", 0) > 0.05 ? 0.05 : 0.25
      [proven, at_most, *check.fetch("Dependencies", []).map { |other| seconds_valid(other) }].min
    end

    def no_answer(why, status = 0)
      Answer.new(status, nil, { "Reason" => "NO_ANSWER", "Message" => why }, 0)
    end

    def login(node)
      token = ENV.fetch("FRENO_TOKEN", "").strip
      return { "Authorization" => "Bearer #{token}" } unless token.empty?
      return {} unless node.user

      user = URI::DEFAULT_PARSER.unescape("#{node.user}:#{node.password}")
      { "Authorization" => "Basic #{[user].pack('m0')}" }
    end

    def parse(text)
      body = JSON.parse(text)
      body.is_a?(Hash) ? body : {}
    rescue JSON::ParserError, TypeError
      {}
    end

    # Says why the app waits, once for each reason, and that it goes on.
    def tell(refusal)
      if refusal&.status == 417
        return if sentence(refusal) == @told_rule && now < @last_allowed + SECONDS_TO_REPEAT_RULE

        @told_rule = sentence(refusal)
      end
      reason = refusal && (refusal.body["Reason"] || refusal.status)
      return if reason == @told

      @told = reason
      warn "freno: #{refusal ? sentence(refusal) : "#{@app} resumes on #{@store}"}"
    end

    def sentence(refusal)
      "#{@app} must wait on #{@store}: #{why(refusal.status, refusal.body)}"
    end

    def why(status, body)
      return "there is no such store; write #{body['SuggestedStore']}" if body["SuggestedStore"]
      return "there is no such store" if body["Reason"] == "NO_SUCH_STORE"

      message = body["Rule"] && !body["Paused"] ? "held by the rule for #{body['Rule']}" : body["Message"]
      hint = body["RuleReason"] || (status == 401 ? "FRENO_TOKEN" : body["Host"])
      hint ? "#{message} (#{hint})" : message
    end
  end

  private_constant :Clock, :Worker, :Turn, :Store
end
