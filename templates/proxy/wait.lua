-- Holds a request until its service can take it.  The result is in txn.outcome: ready, reloaded or unavailable.
local INTERVAL = 100 -- milliseconds between two looks
local copies = Map.new(os.getenv("SIRIKATA_COPIES"), Map._str)

-- `databases` has the ids that need a primary, between commas.
local function can_serve(txn, service, databases)
  for database in databases:gmatch("[^,]+") do
    if txn.f:nbsrv("ready:" .. database) == 0 or copies:lookup(database .. ".refused") then return false end
  end
  return txn.f:nbsrv("waiting:" .. service) > 0
end

local function wait(txn, service, databases, seconds, most)
  local deadline = core.now().sec + seconds
  local has_room = txn.f:be_conn("waiting:" .. service) <= most
  while not can_serve(txn, service, databases) do
    if seconds == 0 or not has_room or core.now().sec > deadline then return "unavailable" end
    if copies:lookup(service .. ".stopped") then return "unavailable" end
    -- A former worker runs no checks, so it would never see a copy return.
    if txn.f:stopping() == 1 then return "reloaded" end
    core.msleep(INTERVAL)
  end
  return "ready"
end

core.register_action("wait", { "http-req" }, function(txn, service, databases, seconds, most)
  txn:set_var("txn.outcome", wait(txn, service, databases, tonumber(seconds), tonumber(most)))
end, 4)

-- Leaves the checks time to notice that a copy is gone, before its request is tried again.
core.register_action("pause", { "http-req" }, function()
  core.msleep(500)
end)
