-- Checks the login of a container, and logs it in with the password that PostgreSQL has for its role.
-- "Message Formats" in PostgreSQL's manual.
local SSL_REQUEST = 80877103
local GSS_REQUEST = 80877104
local PROTOCOL = 3
local LONGEST = 10000

local function message(kind, body)
  return kind .. string.pack(">I4", #body + 4) .. body
end

local PASSWORD_REQUEST = message("R", string.pack(">I4", 3))

local function from_hex(text)
  return (text:gsub("..", function(pair) return string.char(tonumber(pair, 16)) end))
end

local function find_login(logins, user)
  for name, role, asked, password in logins:gmatch("(%x+):(%x+):(%x*):(%x+)") do
    if from_hex(name) == user then
      return { role = from_hex(role), asked = from_hex(asked), password = from_hex(password) }
    end
  end
end

-- The first packet of a channel, whose length stands after `offset` bytes; nil if there is no such packet.
local function peek(channel, offset)
  local head = channel:data(0, offset + 4)
  if not head or #head < offset + 4 then return nil end
  local length = string.unpack(">I4", head, offset + 1)
  if length < 4 or length > LONGEST then return nil end
  local packet = channel:data(0, offset + length)
  if packet and #packet == offset + length then return packet end
end

-- Declines encryption, as the image of PostgreSQL does.  Returns nil for a request to cancel a query.
local function await_startup(txn)
  while true do
    local packet = peek(txn.req, 0)
    if not packet or #packet < 8 then return nil end
    local code = string.unpack(">I4", packet, 5)
    if code >> 16 == PROTOCOL then return packet end
    if code ~= SSL_REQUEST and code ~= GSS_REQUEST then return nil end
    txn.req:remove(0, #packet)
    txn.res:send("N")
  end
end

local function knows_password(txn, login)
  if login.asked == "" then return true end
  txn.res:send(PASSWORD_REQUEST)
  local packet = peek(txn.req, 1)
  if not packet then return false end
  txn.req:remove(0, #packet)
  return packet == message("p", login.asked .. "\0") or packet == message("p", login.password .. "\0")
end

local function log_in(txn, logins, own_database)
  local startup = await_startup(txn)
  if not startup then return act.CONTINUE end
  local parameters = {}
  for name, value in startup:sub(9):gmatch("([^\0]+)\0([^\0]*)\0") do
    parameters[name] = value
  end
  local user = parameters.user
  local login = find_login(logins, user)
  if not login then return act.CONTINUE end

  txn.req:remove(0, #startup)
  if not knows_password(txn, login) then
    local text = 'password authentication failed for user "' .. user .. '"'
    txn:set_var("txn.refused", true)
    txn.res:send(message("E", "SFATAL\0VFATAL\0C28P01\0M" .. text .. "\0\0"))
    return act.CONTINUE
  end

  parameters.user = login.role
  if (parameters.database or "") == "" then parameters.database = user end
  if parameters.database == "postgres" then parameters.database = own_database end
  local body = startup:sub(5, 8)
  for name, value in pairs(parameters) do
    body = body .. name .. "\0" .. value .. "\0"
  end
  txn.req:prepend(message("", body .. "\0") .. message("p", login.password .. "\0"))
  txn:set_var("txn.logged_in", true)
  return act.CONTINUE
end

-- The server may first name the version of the protocol that it speaks.
local function hide_password_request(txn)
  local first = peek(txn.res, 1)
  local offset = first and first:sub(1, 1) == "v" and #first or 0
  if txn.res:data(offset, #PASSWORD_REQUEST) == PASSWORD_REQUEST then
    txn.res:remove(offset, #PASSWORD_REQUEST)
  end
end

core.register_action("log-in-postgresql", { "tcp-req" }, log_in, 2)
core.register_action("hide-password-request", { "tcp-res" }, hide_password_request)
