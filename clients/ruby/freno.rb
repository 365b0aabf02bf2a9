# frozen_string_literal: true

require "erb"
require "json"
require "net/http"
require "securerandom"

# Has a job ask freno before it writes. Copy this file: it needs Ruby 2.7 or later, and nothing else.
#
#   permission = Freno::Permission.new("archiver", "main1")
#   chunks.each do |chunk|
#     permission.wait
#     delete(chunk)
#   end
#
# FRENO_URL says where freno answers, http://localhost:9777 without it; commas divide the nodes of a group.
# FRENO_TOKEN is for nodes that want a login.
module Freno
  VERSION = "1.6.0"

  # The app must not write, and waiting does not help, or has taken long enough.
  class NotPermitted < StandardError; end

  # The app has been refused for longest_hold seconds. A worker of a queue should put its task back.
  class Held < NotPermitted; end

  # Asks whether an app may write to a store, such as main1, or with its type, mysql/main1 or postgresql/orders.
  # Threads can share it. Each thread or fiber is a worker that takes its own turns.
  class Permission
    SECONDS_TO_ANSWER = 2
    SECONDS_PER_QUESTION = 3
    SECONDS_TO_END_TURN = 0.5
    SECONDS_BETWEEN_TURN_REQUESTS = 0.05 # prevents a busy loop if a node answers NO_TURN without waiting
    SECONDS_BETWEEN_ROWS = 0.005 # blocks that follow each other this closely are a loop over rows
    # A throttle with a ratio refuses every few seconds. The same rule is reported again only if it holds for this long.
    SECONDS_TO_REPEAT_RULE = 30
    WRONG_REQUEST = [400, 401, 403].freeze
    Answer = Struct.new(:status, :retry_after, :body, :seconds_valid)
    # A worker has at most one turn on each store. A turn's check is nil once the turn has ended.
    Worker = Struct.new(:pid, :id, :turns_by_store)
    Turn = Struct.new(:check, :reusable_until, :block_ended)
    # Idle connections, by process: after a fork, a child must not use those of its parent.
    IDLE = Hash.new { |idle, key| idle[key] = [] }
    private_constant :SECONDS_TO_ANSWER, :SECONDS_PER_QUESTION, :SECONDS_TO_END_TURN, :SECONDS_BETWEEN_TURN_REQUESTS,
                     :SECONDS_BETWEEN_ROWS, :SECONDS_TO_REPEAT_RULE, :WRONG_REQUEST, :Answer, :Worker, :Turn, :IDLE

    # After longest_wait, in seconds, #wait raises NotPermitted. With low_priority, other apps go first.
    # After longest_hold seconds of refusals, #wait raises Held. Waiting for a turn does not count as a refusal.
    def initialize(app, store, longest_wait: Float::INFINITY, longest_hold: Float::INFINITY, low_priority: false)
      names = store.include?("/") ? store.split("/", -1) : ["mysql", store]
      raise ArgumentError, "freno: an app and a store need a name" if app.empty? || store.empty?
      raise ArgumentError, "freno: an app's name has no slash: '#{app}'" if app.include?("/")
      if names.size != 2 || names.any?(&:empty?)
        raise ArgumentError, "freno: a store has a name such as main1 or postgresql/orders: '#{store}'"
      end

      @app = app
      @store = store
      @longest_wait = longest_wait
      @longest_hold = longest_hold
      @check = check_path(app, *names)
      urls = ENV.fetch("FRENO_URL", "").split(",").map(&:strip).reject(&:empty?)
      @nodes = (urls.empty? ? ["http://localhost:9777"] : urls).map { |address| node(address) }
      @priority = low_priority ? ["p=low"] : []
      @valid_until = 0
      @gets_turns = true # false while freno answers a request for a turn with a plain permission
      @understood = false
      @told = nil
      @told_rule = nil
      @last_allowed = -Float::INFINITY
    end

    # Ends this worker's previous turn, and returns when the worker may write its next chunk. Call it outside of
    # transactions: they would keep their locks meanwhile.
    def wait
      return if reusable_turn?

      limit = now + @longest_wait
      held_since = now
      is_first = true
      while (asked = now) < limit
        seconds = [SECONDS_PER_QUESTION, limit - asked].min
        refusal = ask_for_turn(seconds)
        unless refusal
          tell(nil) if !is_first || @longest_hold.finite? # an earlier call may have ended with Held
          return
        end

        # A first refusal that comes early is retried at once, perhaps on the next node.
        pause_after(refusal, asked, limit) unless is_first && now - asked < seconds
        is_first = false
        if refusal.body["Reason"] == "NO_TURN"
          held_since = now
        elsif now - held_since >= @longest_hold
          raise Held, sentence(refusal)
        end
      end
      refusal = check_plainly # the lack of a turn alone must not fail the job
      raise NotPermitted, sentence(refusal) if refusal

      tell(nil)
    end

    # Waits, runs the block, ends the turn, and returns the block's value. A tight loop of short blocks shares one turn.
    def turn
      is_loop = now - latest_turn.block_ended < SECONDS_BETWEEN_ROWS
      wait
      yield
    ensure
      end_turn unless is_loop && reusable_turn?
      latest_turn.block_ended = now
    end

    # Ends this worker's turn, if it holds one, so that other workers need not wait for it. Never fails.
    def end_turn
      return unless latest_turn.check == @check

      latest_turn.check = nil
      get(@nodes.first, "#{@check}?worker=#{worker.id}&done", SECONDS_TO_END_TURN)
      nil
    end

    # Neither waits nor takes a turn. nil if the app may write now, else the seconds after which to ask again.
    def retry_after
      refusal = check_plainly
      tell(refusal)
      refusal && (refusal.retry_after || SECONDS_PER_QUESTION).to_i
    end

    private

    def now
      Process.clock_gettime(Process::CLOCK_MONOTONIC)
    end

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

    # Thread#[] is local to the fiber. A forked child is a new worker.
    def worker
      current = Thread.current[:freno_worker]
      return current if current&.pid == Process.pid

      Thread.current[:freno_worker] = Worker.new(Process.pid, SecureRandom.hex(8), {})
    end

    def latest_turn
      worker.turns_by_store[@store] ||= Turn.new(nil, 0, 0)
    end

    def reusable_turn?
      latest_turn.check == @check && now < latest_turn.reusable_until
    end

    # Reports a refusal, and limits the rate of requests where freno answers at once.
    def pause_after(refusal, asked, limit)
      lacks_turn = refusal.body["Reason"] == "NO_TURN"
      tell(refusal) unless lacks_turn
      interval = lacks_turn ? SECONDS_BETWEEN_TURN_REQUESTS : 1
      sleep([[asked + interval, limit].min - now, 0].max)
    end

    # nil if this worker may write, else the refusal.
    def ask_for_turn(wait)
      return if !@gets_turns && now < @valid_until

      latest_turn.check = nil
      answer = ask(["worker=#{worker.id}", "wait=#{(wait * 1000).ceil}ms"], wait)
      return answer unless answer.status == 200

      reuse_millis = answer.body["TurnReuseMillis"]
      @gets_turns = is_turn = reuse_millis.is_a?(Numeric)
      return unless is_turn

      latest_turn.check = @check
      latest_turn.reusable_until = now + (reuse_millis / 1e3)
      nil
    end

    # nil if the app may write, else the refusal.
    def check_plainly
      return if now < @valid_until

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
end
