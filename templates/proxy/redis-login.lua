-- Logs a connection in to Redis, and takes the response away, which its client does not expect.
local ACCEPTED = "+OK\r\n"

core.register_action("log-in", { "tcp-req" }, function(txn, password)
  txn.req:prepend("AUTH " .. password .. "\r\n")
  txn:set_var("txn.logged_in", true)
end, 1)

core.register_action("hide-login", { "tcp-res" }, function(txn)
  if txn.res:data(0, #ACCEPTED) == ACCEPTED then
    txn.res:remove(0, #ACCEPTED)
  end
end)
