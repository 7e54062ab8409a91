-- Holds a request until its service can take it.  The result is in txn.outcome: ready, reloaded or unavailable.
local INTERVAL = 100 -- milliseconds between two looks
-- For the requests that have waited: how many are under way at once, and the seconds until they are counted
-- again, and until one more goes on in any case.
local AT_ONCE = 8
local RECOUNT = 0.05
local SPACING = 0.2
local copies = Map.new(os.getenv("SIRIKATA_COPIES"), Map._str)
local gates = {}

-- `databases` has the ids that need a primary, between commas.
local function can_serve(txn, service, databases)
  for database in databases:gmatch("[^,]+") do
    if txn.f:nbsrv("ready:" .. database) == 0 or copies:lookup(database .. ".refused") then return false end
  end
  return txn.f:nbsrv("waiting:" .. service) > 0
end

local function now()
  local time = core.now()
  return time.sec + time.usec / 1e6
end

local function under_way(txn, service)
  local backend = "waiting:" .. service
  local count = 0
  for server in pairs(core.backends[backend].servers) do
    count = count + txn.f:srv_conn(backend .. "/" .. server)
  end
  return count
end

-- Hundreds of TLS handshakes at once would all exceed `timeout connect`, and delay the checks.  So the requests
-- that have waited go on as others end.  Streams never end, so one also goes on after SPACING.
local function await_turn(txn, service)
  gates[service] = gates[service] or { room = 0, counted = 0, opened = 0 }
  local gate = gates[service]
  while true do
    local time = now()
    -- Hundreds look here, and counting is slow.
    if time > gate.counted + RECOUNT then
      gate.room = AT_ONCE - under_way(txn, service)
      gate.counted = time
    end
    if gate.room > 0 or time > gate.opened + SPACING then
      gate.room = gate.room - 1
      gate.opened = time
      return
    end
    core.msleep(2 * INTERVAL)
  end
end

-- The end of a connection is not seen behind an upload that nobody reads.  But the first backend has passed all
-- of it on, unless it is very large, and then notices that its client leaves.
local function has_client(txn)
  return txn.c:table_conn_cur(txn.sf:req_hdr("x-request-id"), "present") == 1
end

-- The header carries the deadline from a former worker to the current one.
local function wait(txn, service, databases, seconds, most)
  local deadline = tonumber(txn.sf:req_hdr("x-sirikata-deadline")) or core.now().sec + seconds
  local has_room = txn.f:be_conn("waiting:" .. service) <= most
  local had_client = has_client(txn)
  local has_turn = true
  while true do
    if had_client and not has_client(txn) then return "unavailable" end
    if can_serve(txn, service, databases) then
      if has_turn then return "ready" end
      await_turn(txn, service)
      has_turn = true
    else
      if seconds == 0 or not has_room or core.now().sec > deadline then return "unavailable" end
      if copies:lookup(service .. ".stopped") then return "unavailable" end
      -- A former worker runs no checks, so it would never see a copy return.
      if txn.f:stopping() == 1 then
        txn.http:req_set_header("X-Sirikata-Deadline", tostring(deadline))
        return "reloaded"
      end
      has_turn = false
      core.msleep(INTERVAL)
    end
  end
end

core.register_action("wait", { "http-req" }, function(txn, service, databases, seconds, most)
  txn:set_var("txn.outcome", wait(txn, service, databases, tonumber(seconds), tonumber(most)))
end, 4)

-- If an upload is refused before its end, HAProxy 2.6 may close the visitor's connection without the response.
-- The backend replaces this response with its error page.
core.register_service("refuse-upload", "http", function(applet)
  repeat until applet:receive(16384) == ""
  applet:set_status(503)
  applet:start_response()
end)

-- Leaves the checks time to notice that a copy is gone, before its request is tried again.
core.register_action("pause", { "http-req" }, function()
  core.msleep(500)
end)
