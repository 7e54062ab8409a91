-- Logs a connection in to Redis, and takes the response away, which its client does not expect.
local ACCEPTED = "+OK\r\n"
local LONGEST = 4096

-- The words of the first command and its length, if that is AUTH or HELLO.  "Redis serialization protocol".
local function greeting(channel)
  if channel:data(0, 1) ~= "*" then return nil end
  local head = channel:line(0) or ""
  local words = {}
  local offset = #head
  for number = 1, tonumber(head:match("^%*(%d)\r\n")) or 0 do
    local line = channel:line(offset) or ""
    local length = tonumber(line:match("^%$(%d+)\r\n"))
    if not length or length > LONGEST then return nil end
    local word = channel:data(offset + #line, length + 2) or ""
    if #word < length + 2 then return nil end
    words[number] = word:sub(1, length)
    offset = offset + #line + #word
    if words[1]:upper() ~= "AUTH" and words[1]:upper() ~= "HELLO" then return nil end
  end
  if words[1] then return words, offset end
end

-- The application may have a password of its own for Redis, which the server would refuse.
local function replace_password(channel, password)
  local words, length = greeting(channel)
  if not words then return end
  if words[1]:upper() == "AUTH" then words = { "AUTH", password } end
  for number = 3, #words - 2 do
    if words[number]:upper() == "AUTH" then
      words[number + 1] = "default"
      words[number + 2] = password
      break
    end
  end

  local command = "*" .. #words .. "\r\n"
  for _, word in ipairs(words) do
    command = command .. "$" .. #word .. "\r\n" .. word .. "\r\n"
  end
  channel:set(command, 0, length)
end

core.register_action("log-in", { "tcp-req" }, function(txn, password)
  replace_password(txn.req, password)
  txn.req:prepend("AUTH " .. password .. "\r\n")
  txn:set_var("txn.logged_in", true)
end, 1)

core.register_action("hide-login", { "tcp-res" }, function(txn)
  if txn.res:data(0, #ACCEPTED) == ACCEPTED then
    txn.res:remove(0, #ACCEPTED)
  end
end)
