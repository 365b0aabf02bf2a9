# All routes of a node. Tests hold this file against the table of routes and against real answers.
# Nodes serve it as /docs/openapi.json, and as a page at /docs/routes.
openapi: 3.1.1
info:
  title: freno
  summary: May this app write to this store now?
  version: "1"
  description: >-
    Every route that answers GET answers HEAD alike. Keys and routes may be added; none will change its meaning.
    In a path only parameters may be escaped; an escape elsewhere is 404. Numbers are decimal. A request whose lines do not
    end in CR LF is 400, and one with an HTTP version that does not exist 501.
  license: {name: Apache-2.0, identifier: Apache-2.0}
servers:
  - url: /
security:
  - {}
  - login: []
  - token: []
  - certificate: []

tags:
  - name: Checks
    description: May an app write? Only 200 means go.
  - name: Rules
    description: >-
      What apps may do is changed by POST and DELETE and, unless `MutatingGet` is false, by GET, as the original has it.
      200 means that the group has committed the change.
  - name: Stores and apps
    description: What the node knows of the stores, and of those who ask.
  - name: Past
    description: What happened, and how stores and apps were.
  - name: Node and group
    description: Whether the node lives, and who leads.
  - name: Metrics
  - name: Page
    description: The page in the browser, and this documentation. These files hold no data.

paths:
  /check/{app}/{storeType}/{storeName}:
    x-level: ask
    parameters:
      - $ref: '#/components/parameters/app'
      - $ref: '#/components/parameters/storeType'
      - $ref: '#/components/parameters/storeName'
      - $ref: '#/components/parameters/p'
      - $ref: '#/components/parameters/wait'
      - $ref: '#/components/parameters/load'
    get:
      tags: [Checks]
      operationId: check
      summary: May the app write to the store?
      responses: &check
        '200': {$ref: '#/components/responses/Check'}
        '404': {$ref: '#/components/responses/Unknown'}
        '417': {$ref: '#/components/responses/Held'}
        '429': {$ref: '#/components/responses/Behind'}
        '500': {$ref: '#/components/responses/Wrong'}
        default: {$ref: '#/components/responses/Refused'}
  /check-if-exists/{app}/{storeType}/{storeName}:
    x-level: ask
    parameters:
      - $ref: '#/components/parameters/app'
      - $ref: '#/components/parameters/storeType'
      - $ref: '#/components/parameters/storeName'
      - $ref: '#/components/parameters/p'
      - $ref: '#/components/parameters/wait'
      - $ref: '#/components/parameters/load'
    get:
      tags: [Checks]
      operationId: checkIfExists
      summary: The same; a store that is not configured is fine.
      responses: *check
  /check-read/{app}/{storeType}/{storeName}/{threshold}:
    x-level: ask
    parameters:
      - $ref: '#/components/parameters/app'
      - $ref: '#/components/parameters/storeType'
      - $ref: '#/components/parameters/storeName'
      - $ref: '#/components/parameters/threshold'
      - $ref: '#/components/parameters/p'
      - $ref: '#/components/parameters/wait'
      - $ref: '#/components/parameters/load'
    get:
      tags: [Checks]
      operationId: checkRead
      summary: Is the value of the store at most this threshold, instead of the store's own?
      responses: *check
  /check-read-if-exists/{app}/{storeType}/{storeName}/{threshold}:
    x-level: ask
    parameters:
      - $ref: '#/components/parameters/app'
      - $ref: '#/components/parameters/storeType'
      - $ref: '#/components/parameters/storeName'
      - $ref: '#/components/parameters/threshold'
      - $ref: '#/components/parameters/p'
      - $ref: '#/components/parameters/wait'
      - $ref: '#/components/parameters/load'
    get:
      tags: [Checks]
      operationId: checkReadIfExists
      summary: The same; a store that is not configured is fine.
      responses: *check
  /explain/{app}/{storeType}/{storeName}:
    x-level: observe
    parameters:
      - $ref: '#/components/parameters/app'
      - $ref: '#/components/parameters/storeType'
      - $ref: '#/components/parameters/storeName'
      - $ref: '#/components/parameters/p'
    get:
      tags: [Checks]
      operationId: explain
      summary: What a check would be answered now, and why, in sentences. Nothing is counted or held back by it.
      responses:
        '200': {description: The answer and the way to it, content: {application/json: {schema: {$ref: '#/components/schemas/Explanation'}}}}
        default: {$ref: '#/components/responses/Refused'}

  /throttle-app/{app}:
    x-level: operate
    parameters:
      - $ref: '#/components/parameters/app'
      - $ref: '#/components/parameters/ttlMinutes'
      - $ref: '#/components/parameters/ratio'
      - $ref: '#/components/parameters/store_name'
      - $ref: '#/components/parameters/reason'
    get: &throttle
      tags: [Rules]
      summary: Refuses checks of the app.
      responses: &done
        '200': {$ref: '#/components/responses/Done'}
        default: {$ref: '#/components/responses/Refused'}
    post: &throttleByPost
      tags: [Rules]
      summary: Refuses checks of the app.
      requestBody: {content: {application/json: {schema: {$ref: '#/components/schemas/Throttle'}}}}
      responses: *done
    delete:
      tags: [Rules]
      operationId: unthrottle
      summary: Ends that.
      responses: *done
  /throttle-app/{app}/ratio/{ratio}:
    x-level: operate
    parameters:
      - $ref: '#/components/parameters/app'
      - $ref: '#/components/parameters/ratioInPath'
      - $ref: '#/components/parameters/ttlMinutes'
      - $ref: '#/components/parameters/store_name'
      - $ref: '#/components/parameters/reason'
    get: *throttle
    post: *throttleByPost
  /throttle-app/{app}/ttl/{ttlMinutes}:
    x-level: operate
    parameters:
      - $ref: '#/components/parameters/app'
      - $ref: '#/components/parameters/ttlMinutesInPath'
      - $ref: '#/components/parameters/ratio'
      - $ref: '#/components/parameters/store_name'
      - $ref: '#/components/parameters/reason'
    get: *throttle
    post: *throttleByPost
  /throttle-app/{app}/ttl/{ttlMinutes}/ratio/{ratio}:
    x-level: operate
    parameters:
      - $ref: '#/components/parameters/app'
      - $ref: '#/components/parameters/ttlMinutesInPath'
      - $ref: '#/components/parameters/ratioInPath'
      - $ref: '#/components/parameters/store_name'
      - $ref: '#/components/parameters/reason'
    get: *throttle
    post: *throttleByPost
  /unthrottle-app/{app}:
    x-level: operate
    parameters:
      - $ref: '#/components/parameters/app'
      - $ref: '#/components/parameters/store_name'
      - $ref: '#/components/parameters/reason'
    get: &unthrottle
      tags: [Rules]
      summary: Ends a throttle.
      responses: *done
    post: *unthrottle
  /throttled-apps:
    x-level: observe
    get:
      tags: [Rules]
      operationId: throttledApps
      summary: The throttles in force, by app, or app and store.
      responses:
        '200':
          description: Throttles by `app` or `app/store`
          content: {application/json: {schema: {type: object, additionalProperties: {$ref: '#/components/schemas/ThrottledApp'}}}}
        default: {$ref: '#/components/responses/Refused'}
  /skip-host/{hostName}:
    x-level: operate
    parameters:
      - $ref: '#/components/parameters/hostName'
      - $ref: '#/components/parameters/ttlMinutes'
      - $ref: '#/components/parameters/reason'
    get: &skip
      tags: [Rules]
      summary: Leaves a host out of every value, for 60 minutes or as told.
      responses: *done
    post: &skipByPost
      tags: [Rules]
      summary: Leaves a host out of every value, for 60 minutes or as told.
      requestBody: {content: {application/json: {schema: {$ref: '#/components/schemas/Skip'}}}}
      responses: *done
    delete:
      tags: [Rules]
      operationId: recoverHost
      summary: Ends that.
      responses: *done
  /skip-host/{hostName}/ttl/{ttlMinutes}:
    x-level: operate
    parameters:
      - $ref: '#/components/parameters/hostName'
      - $ref: '#/components/parameters/ttlMinutesInPath'
      - $ref: '#/components/parameters/reason'
    get: *skip
    post: *skipByPost
  /recover-host/{hostName}:
    x-level: operate
    parameters:
      - $ref: '#/components/parameters/hostName'
      - $ref: '#/components/parameters/reason'
    get: &recover
      tags: [Rules]
      summary: Lets a host count again.
      responses: *done
    post: *recover
  /skipped-hosts:
    x-level: observe
    get:
      tags: [Rules]
      operationId: skippedHosts
      summary: The hosts that are left out, and until when.
      responses:
        '200':
          description: The end by host
          content: {application/json: {schema: {type: object, additionalProperties: {type: string, format: date-time}}}}
        default: {$ref: '#/components/responses/Refused'}
  /exempt-app/{app}:
    x-level: operate
    parameters:
      - $ref: '#/components/parameters/app'
      - $ref: '#/components/parameters/exemptMinutes'
      - $ref: '#/components/parameters/store_name'
      - $ref: '#/components/parameters/reason'
    get: &exempt
      tags: [Rules]
      summary: Lets the app write although a store is behind, for 30 minutes or as told.
      responses: *done
    post: &exemptByPost
      tags: [Rules]
      summary: Lets the app write although a store is behind, for 30 minutes or as told.
      requestBody: {content: {application/json: {schema: {$ref: '#/components/schemas/Exempt'}}}}
      responses: *done
    delete:
      tags: [Rules]
      operationId: unexempt
      summary: Ends that.
      responses: *done
  /exempt-app/{app}/ttl/{ttlMinutes}:
    x-level: operate
    parameters:
      - $ref: '#/components/parameters/app'
      - $ref: '#/components/parameters/exemptMinutesInPath'
      - $ref: '#/components/parameters/store_name'
      - $ref: '#/components/parameters/reason'
    get: *exempt
    post: *exemptByPost
  /unexempt-app/{app}:
    x-level: operate
    parameters:
      - $ref: '#/components/parameters/app'
      - $ref: '#/components/parameters/store_name'
      - $ref: '#/components/parameters/reason'
    get: &unexempt
      tags: [Rules]
      summary: Ends an exemption.
      responses: *done
    post: *unexempt
  /exempted-apps:
    x-level: observe
    get:
      tags: [Rules]
      operationId: exemptedApps
      summary: The exemptions in force, by app, or app and store.
      responses:
        '200':
          description: Exemptions by `app` or `app/store`
          content: {application/json: {schema: {type: object, additionalProperties: {$ref: '#/components/schemas/ExemptedApp'}}}}
        default: {$ref: '#/components/responses/Refused'}
  /alert/{app}:
    x-level: operate
    parameters:
      - $ref: '#/components/parameters/app'
      - {name: store, in: query, description: Only on this store; without its type, schema: {type: string, pattern: '^[^/]*$'}}
      - {name: for, in: query, description: 'For how long after each message, such as `90s` or `2h`; 15 minutes by default, a day at most', schema: {type: string, pattern: '^\d{1,6}[smh]$'}}
    post:
      tags: [Rules]
      operationId: alert
      summary: Takes messages of Alertmanager. Has the app wait while an alert fires.
      requestBody: {required: true, content: {application/json: {schema: {$ref: '#/components/schemas/AlertMessage'}}}}
      responses: *done
  /rules:
    x-level: observe
    get:
      tags: [Rules]
      operationId: rules
      summary: All lists, with when, by whom and why each rule was set.
      responses:
        '200': {description: All rules in force, content: {application/json: {schema: {$ref: '#/components/schemas/Rules'}}}}
        default: {$ref: '#/components/responses/Refused'}

  /now:
    x-level: observe
    parameters:
      - {name: after, in: query, description: The `Id` of an earlier answer; then only what is new since, schema: {type: string}}
    get:
      tags: [Stores and apps]
      operationId: now
      summary: Stores, hosts, who waits, rules, nodes and the newest events at one moment.
      responses:
        '200': {description: 'Everything, or what is new', content: {application/json: {schema: {$ref: '#/components/schemas/Now'}}}}
        default: {$ref: '#/components/responses/Refused'}
  /events/stream:
    x-level: observe
    get:
      tags: [Stores and apps]
      operationId: stream
      summary: >-
        The same as `/now`, and then each second what has changed, as server-sent events. A stream ends when the node stops, and when
        logins change: connect again.
      responses:
        '200': {description: 'Each message is a [Now](#body-now)', content: {text/event-stream: {schema: {type: string}}}}
        default: {$ref: '#/components/responses/Refused'}
  /stores:
    x-level: observe
    get:
      tags: [Stores and apps]
      operationId: stores
      summary: Everything behind the verdicts, host by host, as this node sees it.
      responses:
        '200':
          description: Stores by `type/name`
          content: {application/json: {schema: {type: object, additionalProperties: {$ref: '#/components/schemas/Store'}}}}
        default: {$ref: '#/components/responses/Refused'}
  /stores/{storeType}/{storeName}:
    x-level: observe
    parameters:
      - $ref: '#/components/parameters/storeType'
      - $ref: '#/components/parameters/storeName'
    get:
      tags: [Stores and apps]
      operationId: store
      summary: The same of one store.
      responses:
        '200': {description: The store, content: {application/json: {schema: {$ref: '#/components/schemas/Store'}}}}
        default: {$ref: '#/components/responses/Refused'}
  /aggregated-metrics:
    x-level: observe
    parameters:
      - {name: brief, in: query, description: '`true` for three decimals', schema: {type: string}}
    get:
      tags: [Stores and apps]
      operationId: aggregatedMetrics
      summary: The value of each metric as a text, or `error` and why there is none.
      responses:
        '200':
          description: 'Texts by `type/name`; further metrics of a store by `type/name/metric`'
          content: {application/json: {schema: {type: object, additionalProperties: {type: string, pattern: '^(error: .+|-?\d+\.\d+)$'}}}}
        default: {$ref: '#/components/responses/Refused'}
  /metrics-health:
    x-level: ask
    get:
      tags: [Stores and apps]
      operationId: metricsHealth
      summary: When each store was within its threshold last.
      responses:
        '200':
          description: By `type/name`; from the start of the node, where it never was
          content: {application/json: {schema: {type: object, additionalProperties: {$ref: '#/components/schemas/Health'}}}}
        default: {$ref: '#/components/responses/Refused'}
  /recent-apps:
    x-level: observe
    parameters:
      - $ref: '#/components/parameters/nodes'
    get: &recent
      tags: [Stores and apps]
      summary: Who asked in the last 24 hours, and from where.
      responses:
        '200':
          description: By `app/address`
          content: {application/json: {schema: {type: object, additionalProperties: {$ref: '#/components/schemas/RecentApp'}}}}
        default: {$ref: '#/components/responses/Refused'}
  /recent-apps/{lastMinutes}:
    x-level: observe
    parameters:
      - {name: lastMinutes, in: path, required: true, description: Only those of so many minutes; 0 for all, schema: {type: integer, minimum: 0}}
      - $ref: '#/components/parameters/nodes'
    get: *recent

  /events:
    x-level: observe
    parameters:
      - $ref: '#/components/parameters/from'
      - $ref: '#/components/parameters/to'
      - {name: app, in: query, description: Only what concerns this app, schema: {type: string}}
      - {name: store, in: query, description: 'Only what concerns this store: `mysql/main1` or `main1`', schema: {type: string}}
      - {name: topic, in: query, description: Only one of these, schema: {$ref: '#/components/schemas/Topic'}}
      - {name: limit, in: query, description: How many at most, schema: {type: integer, minimum: 1, maximum: 5000, default: 200}}
      - $ref: '#/components/parameters/format'
      - $ref: '#/components/parameters/nodes'
    get:
      tags: [Past]
      operationId: events
      summary: >-
        What happened in the whole group, the newest first. When hundreds of hosts fail at once, some are listed and the rest is counted.
      responses:
        '200':
          description: Events
          content: {application/json: {schema: {$ref: '#/components/schemas/Events'}}, text/csv: {schema: {type: string}}}
        default: {$ref: '#/components/responses/Refused'}
  /history/stores/{storeType}/{storeName}:
    x-level: observe
    parameters:
      - $ref: '#/components/parameters/storeType'
      - $ref: '#/components/parameters/storeName'
      - $ref: '#/components/parameters/from'
      - $ref: '#/components/parameters/to'
      - {name: points, in: query, description: Into how many steps the time is divided at most, schema: {type: integer, minimum: 1, maximum: 1000, default: 300}}
      - {name: zone, in: query, description: 'The time zone of the summary, such as `Europe/Berlin`', schema: {type: string, default: UTC, pattern: '^[A-Z][A-Za-z_/+-]*$'}}
      - {name: hosts, in: query, description: '`false` leaves out the values of single hosts, which saves the node most of the work', schema: {type: string}}
      - $ref: '#/components/parameters/format'
      - $ref: '#/components/parameters/nodes'
    get:
      tags: [Past]
      operationId: storeHistory
      summary: How a store was, with its hosts, and the apps that asked.
      responses:
        '200':
          description: Lists with a value for each step
          content: {application/json: {schema: {$ref: '#/components/schemas/StoreHistory'}}, text/csv: {schema: {type: string}}}
        default: {$ref: '#/components/responses/Refused'}
  /history/apps:
    x-level: observe
    parameters:
      - $ref: '#/components/parameters/from'
      - $ref: '#/components/parameters/to'
      - $ref: '#/components/parameters/nodes'
    get:
      tags: [Past]
      operationId: heldApps
      summary: Which apps were held on which stores, the longest first.
      responses:
        '200':
          description: For how long, and because of what
          content:
            application/json:
              schema:
                type: object
                required: [From, To, Held, Missing]
                properties:
                  From: {type: string, format: date-time}
                  To: {type: string, format: date-time}
                  Held:
                    type: array
                    items:
                      type: object
                      required: [App, Store, HeldMillis, LongestMillis, Hosts, Cause]
                      properties:
                        App: {type: string}
                        Store: {type: string}
                        HeldMillis: {$ref: '#/components/schemas/HeldMillis'}
                        LongestMillis: {$ref: '#/components/schemas/LongestMillis'}
                        Hosts: {$ref: '#/components/schemas/HeldByHosts'}
                        Cause: {$ref: '#/components/schemas/HeldCause'}
                  Missing: {type: array, items: {$ref: '#/components/schemas/Missing'}}
        default: {$ref: '#/components/responses/Refused'}
  /history/apps/{app}:
    x-level: observe
    parameters:
      - $ref: '#/components/parameters/app'
      - $ref: '#/components/parameters/from'
      - $ref: '#/components/parameters/to'
      - {name: points, in: query, description: Into how many steps the time is divided at most, schema: {type: integer, minimum: 1, maximum: 1000, default: 120}}
      - {name: store, in: query, description: Only its checks on this store, schema: {type: string}}
      - $ref: '#/components/parameters/format'
      - $ref: '#/components/parameters/nodes'
    get:
      tags: [Past]
      operationId: appHistory
      summary: The checks of an app on each store, and why they were refused.
      responses:
        '200':
          description: Lists with a value for each step
          content: {application/json: {schema: {$ref: '#/components/schemas/AppHistory'}}, text/csv: {schema: {type: string}}}
        default: {$ref: '#/components/responses/Refused'}

  /what-if/{storeType}/{storeName}:
    x-level: observe
    parameters:
      - $ref: '#/components/parameters/storeType'
      - $ref: '#/components/parameters/storeName'
      - {name: threshold, in: query, required: true, description: 'The threshold to try, as the configuration would have it', schema: {type: number, minimum: 0}}
      - {name: metric, in: query, description: Of a store with several; its first by default, schema: {type: string}}
      - $ref: '#/components/parameters/from'
      - $ref: '#/components/parameters/to'
      - $ref: '#/components/parameters/nodes'
    get:
      tags: [Past]
      operationId: whatIf
      summary: >-
        For how long apps would have been held with another threshold. Other metrics, failures, rules and exemptions stay as they were.
      responses:
        '200':
          description: What was, and what would have been
          content: {application/json: {schema: {$ref: '#/components/schemas/WhatIf'}}}
        default: {$ref: '#/components/responses/Refused'}

  /lb-check: {$ref: '#/components/pathItems/Alive'}
  /_ping: {$ref: '#/components/pathItems/Alive'}
  /status: {$ref: '#/components/pathItems/Alive'}
  /leader-check:
    x-level: open
    get:
      tags: [Node and group]
      operationId: leaderCheck
      summary: For load balancers. 200 on the node that may answer for the group, else 404.
      responses:
        '200': {description: It leads, content: {application/json: {schema: {const: HTTP 200}}}}
        '404': {description: It does not, content: {application/json: {schema: {const: HTTP 404}}}}
  /raft/leader: {$ref: '#/components/pathItems/Leader'}
  /consensus/leader: {$ref: '#/components/pathItems/Leader'}
  /raft/state: {$ref: '#/components/pathItems/State'}
  /consensus/state: {$ref: '#/components/pathItems/State'}
  /consensus/status:
    x-level: observe
    get:
      tags: [Node and group]
      operationId: status
      summary: The node as a member of its group.
      responses:
        '200': {description: Its status, content: {application/json: {schema: {$ref: '#/components/schemas/Status'}}}}
        default: {$ref: '#/components/responses/Refused'}
  /group:
    x-level: observe
    parameters:
      - {name: look, in: query, description: '`true` to ask them all now, which takes up to three seconds', schema: {type: string}}
    get:
      tags: [Node and group]
      operationId: group
      summary: The nodes of the group, as this one knows them.
      responses:
        '200': {description: All members, content: {application/json: {schema: {$ref: '#/components/schemas/Group'}}}}
        default: {$ref: '#/components/responses/Refused'}
  /hostname:
    x-level: observe
    get:
      tags: [Node and group]
      operationId: hostname
      summary: The name of the machine.
      responses:
        '200': {description: Its name, content: {application/json: {schema: {type: string}}}}
        default: {$ref: '#/components/responses/Refused'}
  /config/memcache:
    x-level: observe
    get:
      tags: [Node and group]
      operationId: memcache
      summary: Where values are published.
      responses:
        '200': {description: Two keys of the configuration, content: {application/json: {schema: {$ref: '#/components/schemas/Memcache'}}}}
        default: {$ref: '#/components/responses/Refused'}
  /help:
    x-level: observe
    parameters:
      - {name: levels, in: query, description: '`true` for an object with the level of each', schema: {type: string}}
    get:
      tags: [Node and group]
      operationId: help
      summary: All routes.
      responses:
        '200':
          description: A list, or levels by route
          content:
            application/json:
              schema:
                oneOf:
                  - {type: array, items: {type: string}}
                  - {type: object, additionalProperties: {enum: [open, ask, observe, operate, administer]}}
        default: {$ref: '#/components/responses/Refused'}

  /metrics:
    x-level: observe
    get:
      tags: [Metrics]
      operationId: metrics
      summary: For Prometheus. [The most important ones](metrics.md).
      responses:
        '200': {description: The text format of Prometheus, content: {text/plain: {schema: {type: string}}}}
        default: {$ref: '#/components/responses/Refused'}
  /debug/vars: {$ref: '#/components/pathItems/Vars'}
  /debug/metrics: {$ref: '#/components/pathItems/Vars'}

  /: {$ref: '#/components/pathItems/Page'}
  /page/{file}: {$ref: '#/components/pathItems/File'}
  /page/vendor/{file}: {$ref: '#/components/pathItems/File'}
  /favicon.ico: {$ref: '#/components/pathItems/Page'}
  /docs: {$ref: '#/components/pathItems/Page'}
  /docs/: {$ref: '#/components/pathItems/Page'}
  /docs/{file}: {$ref: '#/components/pathItems/File'}

components:
  securitySchemes:
    login: {type: http, scheme: basic, description: A person}
    token: {type: http, scheme: bearer, description: A program}
    certificate: {type: mutualTLS}

  pathItems:
    Alive:
      x-level: open
      get:
        tags: [Node and group]
        summary: 200 while the process lives.
        responses:
          '200': {description: It lives, content: {application/json: {schema: {$ref: '#/components/schemas/Message'}}}}
    Leader:
      x-level: observe
      get:
        tags: [Node and group]
        summary: The name of the leader; 500 where none is known.
        responses:
          '200': {description: Its name, content: {application/json: {schema: {type: string}}}}
          '500': {description: None is known}
          default: {$ref: '#/components/responses/Refused'}
    State:
      x-level: observe
      get:
        tags: [Node and group]
        summary: What the node is in its group.
        responses:
          '200': {description: Its role, content: {application/json: {schema: {enum: [Leader, Follower, Candidate]}}}}
          default: {$ref: '#/components/responses/Refused'}
    Vars:
      x-level: observe
      get:
        tags: [Metrics]
        summary: Counters and gauges by the names that the original gives them.
        responses:
          '200': {description: Numbers by name, content: {application/json: {schema: {type: object, additionalProperties: {type: number}}}}}
          default: {$ref: '#/components/responses/Refused'}
    Page:
      x-level: open
      get:
        tags: [Page]
        summary: For browsers.
        responses:
          '200': {description: A page or an icon}
          '304': {description: The browser has it}
    File:
      x-level: open
      parameters:
        - {name: file, in: path, required: true, description: Its name, schema: {type: string}}
      get:
        tags: [Page]
        summary: What these pages need.
        responses:
          '200': {description: The file}
          '304': {description: The browser has it}
          '404': {description: There is none of this name}

  parameters:
    app: {name: app, in: path, required: true, description: 'The name of the app; `all` in a rule for those without one of their own', schema: {type: string, maxLength: 128}}
    storeType: {name: storeType, in: path, required: true, description: '`mysql` or `postgresql`', schema: {type: string, maxLength: 128}}
    storeName: {name: storeName, in: path, required: true, description: The name of the store, schema: {type: string, maxLength: 128}}
    threshold: {name: threshold, in: path, required: true, description: The highest value that is fine, schema: {type: number, minimum: 0}}
    hostName: {name: hostName, in: path, required: true, description: '`name`, `name:port` or `[2001:db8::1]:3306`; with `@` and the name of a store behind it, in that store only', schema: {type: string, maxLength: 260}}
    p: {name: p, in: query, description: '`low` for a low-priority check: refused while normal ones are held', schema: {type: string}}
    wait: {name: wait, in: query, description: 'Answer when the app may write, or after this time: `500ms`, `5s`, `1m`, at most 60 s', schema: {type: string, pattern: '^\d+(ms|s|m)?$'}}
    load: {name: load, in: query, description: 'If it is there: tells the load in the header `X-Freno-Load`, too', schema: {type: string}}
    ttlMinutes: {name: ttlMinutes, in: query, description: For how long; 0 is for ever for an app and 60 for a host, schema: {type: integer, minimum: 0, maximum: 5256000}}
    ttlMinutesInPath: {name: ttlMinutes, in: path, required: true, description: For how long; 0 is for ever for an app and 60 for a host, schema: {type: integer, minimum: 0, maximum: 5256000}}
    exemptMinutes: {name: ttlMinutes, in: query, description: For how long; 30 by default, schema: {type: integer, minimum: 1, maximum: 1440}}
    exemptMinutesInPath: {name: ttlMinutes, in: path, required: true, description: For how long, schema: {type: integer, minimum: 1, maximum: 1440}}
    ratio: {name: ratio, in: query, description: Which share of the checks is refused, schema: {type: number, minimum: 0, maximum: 1}}
    ratioInPath: {name: ratio, in: path, required: true, description: Which share of the checks is refused, schema: {type: number, minimum: 0, maximum: 1}}
    store_name: {name: store_name, in: query, description: 'Only on this store; without its type. It can also be called `store`', schema: {type: string, pattern: '^[^/]*$'}}
    reason: {name: reason, in: query, description: 'Why, for those who ask later', schema: {type: string, maxLength: 200}}
    from: {name: from, in: query, description: 'The beginning: `2026-01-02T07:00Z`, milliseconds since 1970, or how long ago, such as `-30m`. An hour ago by default', schema: {type: string, pattern: '^(\d+|-\d+[smhd]|\d{4}-.*)$'}}
    to: {name: to, in: query, description: The end in the same way. Now by default, schema: {type: string, pattern: '^(\d+|-\d+[smhd]|\d{4}-.*)$'}}
    format: {name: format, in: query, description: '`csv` for a table, as with `Accept: text/csv`', schema: {type: string}}
    nodes: {name: nodes, in: query, description: '`this` for what this node knows alone', schema: {type: string}}

  headers:
    RetryAfter:
      description: >-
        For jobs that come back later: after how many seconds. For as long as the store has refused so far; under a throttle of all
        checks, until it ends, and of a share of them, 1; where there is no such store or no app, 60
      schema: {type: integer, minimum: 1, maximum: 60}

  responses:
    Check: {description: Write, content: {application/json: {schema: {$ref: '#/components/schemas/Check'}}}}
    Unknown: {description: 'No such store, nothing collected yet, or no leader', headers: &again {Retry-After: {$ref: '#/components/headers/RetryAfter'}}, content: {application/json: {schema: {$ref: '#/components/schemas/Check'}}}}
    Held: {description: This app must hold, headers: *again, content: {application/json: {schema: {$ref: '#/components/schemas/Check'}}}}
    Behind: {description: The store is behind, headers: *again, content: {application/json: {schema: {$ref: '#/components/schemas/Check'}}}}
    Wrong: {description: 'Something is wrong: a host does not answer, or values are stale', headers: *again, content: {application/json: {schema: {$ref: '#/components/schemas/Check'}}}}
    Done: {description: The group has committed it, content: {application/json: {schema: {$ref: '#/components/schemas/Done'}}}}
    Refused:
      description: >-
        400 what was asked is wrong, 401 a login is missing, 403 it does not suffice, 404 there is no such thing, 503 not now
      content: {application/json: {schema: {$ref: '#/components/schemas/Message'}}}

  schemas:
    Message:
      type: object
      required: [StatusCode, Message]
      properties:
        StatusCode: {type: integer, description: The status of the answer}
        Message: {type: string, description: The same in words}
    Done:
      type: object
      required: [StatusCode, Message]
      properties:
        StatusCode: {type: integer}
        Message: {type: string}
        Done: {type: string, description: 'What was done, and what still holds an app that was freed, in sentences; by POST and DELETE'}
        Warning: {type: string, description: 'If nothing has the name that the command is about: there is no such store or host, or a similar name is known'}
    Reason:
      enum: [OK, NO_LEADER, NO_SUCH_STORE, NO_APP, LOW_PRIORITY, APP_DENIED, NOT_COLLECTED_YET, NO_HOSTS, PROBE_FAILED, STALE, THRESHOLD_EXCEEDED, THRESHOLD_AHEAD, SHARE_DOMAIN, EXEMPT, READ_ONLY, RECOVERING]
    Check:
      type: object
      required: [StatusCode, Value, Threshold, Message, Reason]
      properties:
        StatusCode: {type: integer, description: 'The status: 200, 404, 417, 429 or 500'}
        Value: {type: number, description: 'The value of the store itself that decided; 0 where there is none'}
        Threshold: {type: number, description: The highest value that is fine}
        Message: {type: string, description: Why not; empty for 200}
        MetricName: {type: string, description: 'The store that was checked, `type/name`: the fallback where the requested one is not configured'}
        Dependencies: {type: array, items: {$ref: '#/components/schemas/Check'}, description: 'What the stores that this one requires were found to be, without `BlockingMetricName`'}
        BlockingMetricName: {type: string, description: 'Unless the status is 200: the store that refuses, which may be a required one'}
        Reason: {$ref: '#/components/schemas/Reason', description: The same for programs}
        Host: {type: string, description: 'The host behind the value or the failure, `host:port`'}
        Metric: {type: string, description: 'The metric that decided; `default` where the configuration names none'}
        AgeMillis: {type: integer, description: 'How old the value is, from when its query was sent'}
        Rule: {type: string, description: 'The throttle that refused, as `/throttled-apps` names it, or the exemption that allowed'}
        RuleReason: {type: string, description: Why that was set}
        RuleBy: {type: string, description: 'Who had logged in to set it; of an exemption'}
        RuleUntil: {type: string, format: date-time, description: 'When it ends; of an exemption'}
        Load: {type: number, description: 'How near the store is to a refusal: 0 is idle, above 1 is refused or about to be. 0 for an app that is exempt'}
        Metrics: {type: array, items: {$ref: '#/components/schemas/MetricCheck'}, description: 'Of a store with several metrics, all of them'}
    MetricCheck:
      type: object
      required: [Value, Threshold, Reason, Metric]
      properties:
        Value: {type: number}
        Threshold: {type: number}
        Reason: {$ref: '#/components/schemas/Reason'}
        Host: {type: string}
        Metric: {type: string}
        AgeMillis: {type: integer}
    Explanation:
      type: object
      required: [StatusCode, Reason, Text, Steps]
      properties:
        StatusCode: {type: integer, description: What a check would be answered}
        Reason: {$ref: '#/components/schemas/Reason'}
        Text: {type: string, description: 'The answer in a sentence, to paste into a chat'}
        Advice: {type: string, description: 'What to do about a refusal'}
        Steps:
          type: array
          description: What was looked at, in this order
          items: {type: object, required: [Step, Text], properties: {Step: {type: string}, Text: {type: string}}}

    Throttle:
      type: object
      additionalProperties: false
      description: What the query can say as well. At most 4 KiB.
      properties:
        ttlMinutes: {type: integer, minimum: 0, maximum: 5256000}
        ratio: {type: number, minimum: 0, maximum: 1}
        store: {type: string, description: 'Only on this store; without its type'}
        reason: {type: string, maxLength: 200}
    Skip:
      type: object
      additionalProperties: false
      properties:
        ttlMinutes: {type: integer, minimum: 0, maximum: 5256000}
        reason: {type: string, maxLength: 200}
    Exempt:
      type: object
      additionalProperties: false
      properties:
        ttlMinutes: {type: integer, minimum: 1, maximum: 1440}
        store: {type: string, description: 'Only on this store; without its type'}
        reason: {type: string, maxLength: 200}
    AlertMessage:
      type: object
      description: 'As [a webhook of Alertmanager](https://prometheus.io/docs/alerting/latest/configuration/#webhook_config) gets it, up to 1 MiB; other keys are ignored'
      required: [groupKey, alerts]
      properties:
        groupKey: {type: string, minLength: 1}
        externalURL: {type: string}
        status: {type: string, description: Only `resolved` ends the rule}
        truncatedAlerts: {type: integer, minimum: 0}
        alerts:
          type: array
          minItems: 1
          items:
            type: object
            properties:
              status: {type: string}
              startsAt: {type: string, format: date-time}
              labels: {type: object, additionalProperties: {type: string}}
    ExemptedApp:
      type: object
      required: [ExpireAt]
      properties:
        ExpireAt: {type: string, format: date-time}
        Reason: {type: string, description: Why it was set}
    ThrottledApp:
      type: object
      required: [ExpireAt, Ratio]
      properties:
        ExpireAt: {type: string, format: date-time, description: '`0001-01-01T00:00:00Z` for ever'}
        Ratio: {type: number, description: The share of checks that are refused}
        Reason: {type: string, description: Why it was set}
    Rules:
      type: object
      required: [Throttles, SkippedHosts, Exemptions]
      properties:
        Throttles:
          type: array
          items:
            type: object
            required: [App, Ratio, ExpireAt, SetAt]
            properties:
              App: {type: string}
              Store: {type: string, description: The only store it is for}
              Alert: {type: string, description: The group of alerts that holds the app; absent where somebody has said so}
              Ratio: {type: number}
              ExpireAt: {type: string, format: date-time}
              SetAt: {type: string, format: date-time, description: '`1970-01-01T00:00:00Z` where it is not known'}
              By: {type: string, description: Who had logged in}
              From: {type: string, description: 'The address of the client, or of a proxy that is not in `TrustedProxies`'}
              Reason: {type: string}
        SkippedHosts:
          type: array
          items:
            type: object
            required: [Host, ExpireAt, SetAt]
            properties:
              Host: {type: string}
              ExpireAt: {type: string, format: date-time}
              SetAt: {type: string, format: date-time}
              By: {type: string}
              From: {type: string}
              Reason: {type: string}
        Exemptions:
          type: array
          items:
            type: object
            required: [App, ExpireAt, SetAt]
            properties:
              App: {type: string}
              Store: {type: string, description: The only store it is for}
              ExpireAt: {type: string, format: date-time}
              SetAt: {type: string, format: date-time}
              By: {type: string}
              From: {type: string}
              Reason: {type: string}

    Store:
      type: object
      required: [Reason, Message, Metrics]
      properties:
        Reason: {$ref: '#/components/schemas/Reason', description: As a check says it}
        Message: {type: string}
        BlockingMetricName: {type: string, description: 'The required store that refuses, if this one does not'}
        Dormant: {type: boolean, description: Whether its hosts are asked seldom since nobody asks about it}
        Metrics: {type: object, additionalProperties: {$ref: '#/components/schemas/Metric'}, description: By name}
        Writers: {$ref: '#/components/schemas/Writers'}
        Inventory:
          type: object
          required: [Source, Hosts, Failing]
          description: Where the hosts come from
          properties:
            Source: {type: string}
            Hosts: {type: integer, description: How many it gave at last}
            AgeMillis: {type: integer, description: How long ago it was asked}
            Failing: {type: boolean, description: 'Whether it gives none now; the hosts stay the same meanwhile'}
            Message: {type: string, description: 'Why it fails, or what an operator should know'}
    Writers:
      type: object
      description: Who writes, by account of the primary. Only on the node that leads, and not while the store is dormant
      properties:
        Message: {type: string, description: 'Whom to speak to while the store refuses writes; or why it is not known who writes, and what would change that'}
        Silent: {type: string, description: The account that the message names}
        Unit: {enum: [BYTES, ROWS], description: What the server counts}
        Seconds: {type: integer, description: The time that shares are of}
        Accounts:
          type: array
          description: Up to ten, the greatest share first
          items:
            type: object
            required: [Name, Share, PerSecond, Total, Asks, Apps, SilentMillis]
            properties:
              Name: {type: string}
              Share: {type: number, description: Of all that accounts have written in that time}
              PerSecond: {type: integer}
              Total: {type: integer, description: Since this node began to count}
              Asks: {enum: ['YES', 'NO', NEED_NOT, UNKNOWN], description: 'Whether one of its apps has asked freno within ten minutes; `UNKNOWN` in the first half minute of a leader'}
              Apps: {type: array, items: {type: string}, description: Those that write by it}
              SilentMillis: {type: integer, description: 'For how long none of them has asked, as far as this node knows'}
    Metric:
      type: object
      required: [Threshold, Reason, Message, Hosts]
      properties:
        Value: {type: number}
        Threshold: {type: number}
        Load: {type: number}
        Reason: {$ref: '#/components/schemas/Reason'}
        Message: {type: string}
        Host: {type: string, description: The one that decides}
        AgeMillis: {type: integer}
        Hosts: {type: object, additionalProperties: {$ref: '#/components/schemas/Host'}, description: 'By `host:port`'}
    Host:
      type: object
      required: [Counted]
      properties:
        Counted: {type: boolean, description: Whether it takes part in the value}
        Why: {enum: [IGNORED, SKIPPED, HTTP_CHECK_404, PRIMARY, ABANDONED, JOINING], description: Why not}
        Awaits: {enum: [FIRST_HTTP_CHECK, PRIMARY, FIRST_READING, GRACE], description: What a joining host waits for}
        Value: {type: number}
        Failure: {enum: [CONNECT, TIMEOUT, AUTH, LOGIN_METHOD, BARRED, QUERY, PARSE, NO_DATA, NOT_A_REPLICA, NOT_CAUGHT_UP, REPLICATION_BROKEN, PRIMARY_UNKNOWN, PRIMARY_UNCLEAR, STALE], description: Why it has no usable value}
        Message: {type: string, description: The same in words}
        AgeMillis: {type: integer, description: Since its query was sent or the failed attempt began}
        Detail: {type: string, description: 'Why, in the words of the server or of freno, where there is more to say'}
    Health:
      type: object
      required: [LastHealthyAt, SecondsSinceLastHealthy]
      properties:
        LastHealthyAt: {type: string, format: date-time}
        SecondsSinceLastHealthy: {type: integer}
    RecentApp:
      type: object
      required: [CheckedAtEpoch, MinutesSinceChecked]
      properties:
        CheckedAtEpoch: {type: integer, description: Seconds since 1970}
        MinutesSinceChecked: {type: integer}

    Now:
      type: object
      required: [Now, Id]
      description: >-
        Times are milliseconds since 1970. A message with `You` has everything; others name only what has changed, as whole stores and apps.
      properties:
        Id: {type: string, description: 'For `after`, or `Last-Event-ID`'}
        After: {type: string, description: What this follows}
        You:
          type: object
          required: [Name, May]
          properties: {Name: {type: [string, 'null']}, May: {enum: [open, ask, observe, operate, administer]}}
        Now: {type: integer}
        Node: {type: string}
        Leader: {type: [string, 'null'], description: 'Null where none can be asked: the stores are then as this node sees them'}
        LeadsSince: {type: [integer, 'null']}
        NoLeaderSince: {type: [integer, 'null'], description: Since when this node has known no leader}
        Open: {type: [string, 'null'], description: A sentence where everybody may throttle apps}
        Forced: {type: boolean, description: Whether this node answers as leader because an operator forced it to}
        Warnings: {$ref: '#/components/schemas/Warnings'}
        Configuration: {$ref: '#/components/schemas/Configuration'}
        Nodes:
          type: array
          items:
            type: object
            required: [Name, Up, Behind, AnswerMillis]
            properties: {Name: {type: string}, Up: {type: [boolean, 'null']}, Behind: {type: [integer, 'null']}, AnswerMillis: {type: [integer, 'null']}}
        Stores: {type: array, items: {$ref: '#/components/schemas/StoreNow'}}
        Apps:
          type: array
          description: Checks of the last minute
          items:
            type: object
            required: [Name, Now]
            properties:
              Name: {type: string}
              Now:
                type: array
                items:
                  type: object
                  required: [Store, Allowed, RefusedByRule, RefusedByStore]
                  properties: {Store: {type: string}, Allowed: {type: integer}, RefusedByRule: {type: integer}, RefusedByStore: {type: integer}}
        Rules: {type: array, items: {$ref: '#/components/schemas/RuleNow'}}
        Hidden: {type: array, items: {$ref: '#/components/schemas/RuleNow'}, description: Rules that an alert hides while it refuses more}
        Skipped:
          type: array
          items:
            type: object
            required: [Host, From, Until, By, Reason]
            properties:
              Host: {type: string}
              From: {type: integer}
              Until: {type: [integer, 'null']}
              By: {type: [string, 'null']}
              Reason: {type: [string, 'null']}
        Exempt:
          type: array
          items:
            type: object
            required: [App, Store, From, Until, By, Reason]
            properties:
              App: {type: string}
              Store: {type: [string, 'null']}
              From: {type: integer}
              Until: {type: integer}
              By: {type: [string, 'null']}
              Reason: {type: [string, 'null']}
        Events: {type: array, items: {$ref: '#/components/schemas/Event'}}
        Gone:
          type: object
          description: What is no more
          properties: {Stores: {type: array, items: {type: string}}, Apps: {type: array, items: {type: string}}}
    RuleNow:
      type: object
      required: [App, Store, Ratio, From, Until, By, Reason]
      properties:
        App: {type: string}
        Store: {type: [string, 'null']}
        Ratio: {type: number}
        From: {type: integer}
        Until: {type: [integer, 'null']}
        By: {type: [string, 'null']}
        Reason: {type: [string, 'null']}
    StoreNow:
      type: object
      required: [Name, Short, Threshold, Reason, Message, Waiting, Past, PastTo, Hosts]
      properties:
        Name: {type: string}
        Short: {type: string, description: 'Without the type, where that is enough'}
        Metric: {type: string}
        Threshold: {type: number}
        Unit: {type: [string, 'null']}
        Reason: {$ref: '#/components/schemas/Reason'}
        Message: {type: string}
        Since: {type: [integer, 'null'], description: Since when it refuses writes}
        Host: {type: [string, 'null']}
        Value: {type: [number, 'null']}
        Load: {type: [number, 'null'], description: The value as a multiple of the threshold}
        Failure: {type: [string, 'null'], description: Ends a sentence that begins with the host}
        Hint: {type: [string, 'null'], description: 'What an operator should know, though nobody may have to wait for it'}
        Waiting: {type: array, items: {type: string}, description: 'The apps that are refused, those with most checks first'}
        Held: {type: array, items: {type: string}, description: 'The apps that have to wait because of a throttle, and not because of the store'}
        Past: {type: array, items: {type: [number, 'null']}, description: The worst load of each 5 seconds of a quarter of an hour}
        PastTo: {type: integer, description: When the last of these ended}
        Writers: {$ref: '#/components/schemas/Writers'}
        Hosts:
          type: array
          items:
            type: object
            required: [Name, Value, AgeMillis, Failure, Why]
            properties:
              Name: {type: string}
              Value: {type: [number, 'null']}
              AgeMillis: {type: [integer, 'null']}
              Failure: {type: [string, 'null']}
              Detail: {type: [string, 'null'], description: 'Why, in the words of the server or of freno'}
              Why: {type: [string, 'null'], description: Why it does not count}
        Followers:
          type: array
          description: >-
            The same for replication slots and whatever else follows the primary. While a metric decides that replicas do not have, the
            replicas are here, and what has that metric is in `Hosts`
          items:
            type: object
            required: [Name, Value, AgeMillis, Failure, Why, Threshold, Unit]
            properties:
              Name: {type: string}
              Value: {type: [number, 'null']}
              AgeMillis: {type: [integer, 'null']}
              Failure: {type: [string, 'null']}
              Detail: {type: [string, 'null']}
              Why: {type: [string, 'null']}
              Threshold: {type: number}
              Unit: {type: [string, 'null']}

    Topic: {enum: [STORES, HOSTS, HOST_SOURCES, RULES, CONFIGURATION, ACCESS, GROUP]}
    Event:
      type: object
      required: [Id, At, Type, Topic, Text, Node]
      properties:
        Id: {type: string}
        At: {type: string, format: date-time}
        Type: {enum: [BEHIND, FAILING, OK, HAND, HOSTS, GROUP, CONFIG], description: '`HAND`: somebody did it'}
        Topic: {$ref: '#/components/schemas/Topic'}
        Text: {type: string, description: What happened}
        Node: {type: string, description: The node that saw it}
        Store: {type: string}
        Host: {type: string}
        App: {type: string}
        By: {type: string, description: Who did it}
        From: {type: string, description: From where}
        Reason: {type: string, description: Why}
    Missing:
      type: object
      required: [Node, From, To, Why]
      description: A node that did not tell what it knows
      properties:
        Node: {type: string}
        From: {type: string, format: date-time}
        To: {type: string, format: date-time}
        Why: {type: string}
    Events:
      type: object
      required: [Events, More, Missing]
      properties:
        Events: {type: array, items: {$ref: '#/components/schemas/Event'}}
        More: {type: boolean, description: Whether there are older ones}
        Missing: {type: array, items: {$ref: '#/components/schemas/Missing'}}
    HeldMillis:
      type: integer
      description: >-
        For how long the app was held: from a check that was refused until its next one that was allowed, or for up to 80 seconds if it
        does not ask again. Found out from steps of ten seconds, of times longer than two days from longer ones.
    LongestMillis: {type: integer, description: For how long at a stretch}
    HeldByHosts: {type: array, items: {type: string}, description: 'Because of which hosts, up to 5; the one that held it for longest first'}
    HeldCause: {type: string, description: 'What held it for longest, such as `mostly by replica-2:3306` or `by a rule`'}
    HeldApp:
      type: object
      required: [HeldMillis, LongestMillis, Hosts, Cause]
      properties:
        HeldMillis: {$ref: '#/components/schemas/HeldMillis'}
        LongestMillis: {$ref: '#/components/schemas/LongestMillis'}
        Hosts: {$ref: '#/components/schemas/HeldByHosts'}
        Cause: {$ref: '#/components/schemas/HeldCause'}
    WhatIf:
      type: object
      required: [Store, From, To, KnownFrom, Metric, Unit, Threshold, InForce, Text, Bound, BoundText, Apps, Missing]
      properties:
        Store: {type: string}
        From: {type: string, format: date-time}
        To: {type: string, format: date-time}
        KnownFrom: {type: [string, 'null'], description: Since when it is known how the store was}
        Metric: {type: string}
        Unit: {type: [string, 'null']}
        Threshold: {type: number, description: The one that is tried}
        InForce: {type: [number, 'null'], description: 'The one that was in force last; null if nothing is known, and for a metric that is only watched'}
        Text: {type: string, description: The most important of it in sentences}
        Bound:
          enum: [UPPER, NONE, EXACT]
          description: >-
            `UPPER`: apps that are held write less, so that there would have been less lag. `NONE`: apps that go on cause lag that nobody has
            seen. `EXACT`: the threshold was in force
        BoundText: {type: string}
        Apps:
          type: array
          items:
            type: object
            required: [App, Text, Was, WouldBe]
            properties:
              App: {type: string}
              Text: {type: string}
              Was: {$ref: '#/components/schemas/HeldApp'}
              WouldBe: {$ref: '#/components/schemas/HeldApp'}
        Missing: {type: array, items: {$ref: '#/components/schemas/Missing'}}
    StoreHistory:
      type: object
      required: [Store, From, To, StepMillis, Summary, Held, Times, Metrics, Hosts, Apps, Missing]
      description: >-
        Each step shows its worst moment. Null means that there is no value. The last hour is known by the second, older times by ten
        seconds; single hosts only for the last hour, up to 300 of them.
      properties:
        Store: {type: string}
        From: {type: string, format: date-time}
        To: {type: string, format: date-time}
        StepMillis: {type: integer}
        Summary: {type: string, description: 'What happened, in sentences'}
        Held:
          type: array
          items:
            type: object
            required: [App, Refused, Allowed, Reasons, HeldMillis, LongestMillis, Hosts, Cause]
            properties:
              App: {type: string}
              Refused: {type: integer}
              Allowed: {type: integer}
              Reasons: {type: object, additionalProperties: {type: integer}, description: Refused checks by reason}
              HeldMillis: {$ref: '#/components/schemas/HeldMillis'}
              LongestMillis: {$ref: '#/components/schemas/LongestMillis'}
              Hosts: {$ref: '#/components/schemas/HeldByHosts'}
              Cause: {$ref: '#/components/schemas/HeldCause'}
        Times: {type: array, items: {type: integer}, description: 'When each step begins, in milliseconds since 1970'}
        Metrics:
          type: array
          items:
            type: object
            required: [Name, Unit, Values, Thresholds, Loads, Hosts, Reasons]
            properties:
              Name: {type: string}
              Unit: {type: [string, 'null']}
              Values: {type: array, items: {type: [number, 'null']}}
              Thresholds: {type: array, items: {type: [number, 'null']}}
              Loads: {type: array, items: {type: [number, 'null']}}
              Hosts: {type: array, items: {type: [string, 'null']}}
              Reasons: {type: array, items: {type: [string, 'null']}}
        Hosts:
          type: array
          items:
            type: object
            required: [Name, Metric, Values]
            properties: {Name: {type: string}, Metric: {type: string}, Values: {type: array, items: {type: [number, 'null']}}}
        Apps:
          type: array
          items:
            type: object
            required: [Name, Allowed, RefusedByRule, RefusedByStore]
            properties:
              Name: {type: string}
              Allowed: {type: array, items: {type: integer}}
              RefusedByRule: {type: array, items: {type: integer}}
              RefusedByStore: {type: array, items: {type: integer}}
        Missing: {type: array, items: {$ref: '#/components/schemas/Missing'}}
    AppHistory:
      type: object
      required: [App, From, To, StepMillis, Times, Stores, Missing]
      properties:
        App: {type: string}
        From: {type: string, format: date-time}
        To: {type: string, format: date-time}
        StepMillis: {type: integer}
        Times: {type: array, items: {type: integer}}
        Stores:
          type: array
          items:
            type: object
            required: [Store, HeldMillis, LongestMillis, Hosts, Cause, Allowed, RefusedByRule, RefusedByStore, Reasons]
            properties:
              Store: {type: string}
              HeldMillis: {$ref: '#/components/schemas/HeldMillis'}
              LongestMillis: {$ref: '#/components/schemas/LongestMillis'}
              Hosts: {$ref: '#/components/schemas/HeldByHosts'}
              Cause: {$ref: '#/components/schemas/HeldCause'}
              Allowed: {type: array, items: {type: integer}}
              RefusedByRule: {type: array, items: {type: integer}}
              RefusedByStore: {type: array, items: {type: integer}}
              Reasons: {type: object, additionalProperties: {type: integer}}
        Missing: {type: array, items: {$ref: '#/components/schemas/Missing'}}

    Status:
      type: object
      required: [ServiceID, Healthy, IsLeader, Leader, State, Domain, ShareDomain, ShareDomainServices, ShareDomainServicesList, HealthyDomainServicesList, Forced]
      description: The lists of services are null with raft.
      properties:
        ServiceID: {type: string, description: The name of this node}
        Healthy: {type: boolean}
        IsLeader: {type: boolean}
        Leader: {type: string, description: Empty where none is known}
        State: {enum: [Leader, Follower, Candidate]}
        Domain: {type: string}
        ShareDomain: {type: string}
        ShareDomainServices: {type: [object, 'null'], additionalProperties: {type: string}, description: The leaders of the share domain by domain}
        ShareDomainServicesList: {type: [array, 'null'], items: {type: string}, description: The same and this node}
        HealthyDomainServicesList: {type: [array, 'null'], items: {type: string}, description: The healthy nodes of the domain}
        Forced: {type: boolean, description: Whether leadership is forced here}
    Group:
      type: object
      required: [Leader, Members, Warnings, Configuration]
      description: What the node does not know is left out. With raft only the leader knows who answers and who is behind.
      properties:
        Leader: {type: [string, 'null']}
        Members:
          type: array
          items:
            type: object
            required: [Name, Leads, Self]
            properties:
              Name: {type: string}
              Http: {type: string, description: Where the other nodes reach its HTTP}
              Leads: {type: boolean}
              Self: {type: boolean}
              Answers: {type: boolean}
              EntriesBehind: {type: integer, description: Committed changes that it has not got yet}
              SinceAnswerMillis: {type: integer}
              Version: {type: string, description: Of freno}
              ClockAheadMillis: {type: integer, description: 'By how much its clock is ahead of that of the node that answers, at least; negative if it is behind'}
        Warnings: {$ref: '#/components/schemas/Warnings'}
        LeaderHttp: {type: string, description: 'As `Nodes`'}
        Nodes:
          type: array
          description: With `look`, what each node has just said of itself. One that does not answer has `Why`.
          items:
            type: object
            required: [Name]
            properties:
              Name: {type: string}
              Why: {type: string}
              Ready: {type: boolean, description: Of a node without data}
              Role: {enum: [leader, follower, candidate, listener]}
              Term: {type: integer}
              Committed: {type: integer}
              Applied: {type: integer}
              Members: {type: array, items: {type: string}}
              Forced: {type: boolean}
              Version: {type: string}
              ClockAheadMillis: {type: integer}
        Configuration: {$ref: '#/components/schemas/Configuration'}
    Warnings:
      type: array
      description: >-
        What an operator has to know of this node: that it is forced to lead, that its disk is full, or that clocks differ. Sentences without a full stop.
      items: {type: string}
    Configuration:
      type: object
      required: [Files, ReadAt, Since, Refused, AfterRestart]
      description: Whether this node runs what is on its disk. Times are milliseconds since 1970.
      properties:
        Files: {type: array, description: 'Where it looks, the later overriding keys of the earlier', items: {type: string}}
        ReadAt: {type: integer, description: When it last read them; 0 before it has done so while running}
        Since: {type: [integer, 'null'], description: From when on it does not run what they say; null while it does}
        Refused: {type: array, description: 'Why they cannot be used, so that it goes on as before', items: {type: string}}
        AfterRestart: {type: array, description: 'Keys that are changed there, in force after a restart', items: {type: string}}
    Memcache:
      type: object
      required: [MemcacheServers, MemcachePath]
      properties:
        MemcacheServers: {type: array, items: {type: string}}
        MemcachePath: {type: string}
