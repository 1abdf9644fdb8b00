-- The script of tls.py for wrk. Each thread serves one node.
local ffi = require("ffi")
ffi.cdef("int64_t *mmap(void *, size_t, int, int, int, long);")
local READ_WRITE, SHARED = 3, 1
-- A client has a slot for each concurrent write. wrk does not say which connection asks, so a thread
-- takes its slots in turn. It has so many that a slot's last write is over when its turn comes again.
local SLOTS = 512
local threads, heads, tails, sent, prefix, counters = 0, {}, {}, 0, nil, nil
local usesSlots, isChecked = false, false

function setup(thread)
  threads = threads + 1
  thread:set("number", threads)
  thread.addr = wrk.lookup(wrk.host, os.getenv("PORT_" .. threads))[1]
end

-- `{}` stands for the digits of a key, `{unique}` for 32 digits that no other request has, and
-- `{slot}` for the next write of a slot.
function init(arguments)
  local method, target, body, keys, random, file = unpack(arguments, 1, 6)
  -- tls.py reads from this file how many requests each thread has sent.
  counters = ffi.C.mmap(nil, 8 * number, READ_WRITE, SHARED, tonumber(file), 0)
  prefix = random .. string.format("%02x", number)
  for key = 0, tonumber(keys) - 1 do
    local digits = string.format("%08d", (key + 333 * number) % keys)
    local content = body ~= "" and body:gsub("{}", digits) or nil
    local whole = wrk.format(method, target:gsub("{}", digits), nil, content)
    local head, tail = whole:match("^(.*){unique}(.*)$")
    if not head then
      head, tail = whole:match("^(.*){slot}(.*)$")
      usesSlots = head ~= nil
    end
    heads[key + 1], tails[key + 1] = head or whole, tail
  end
end

local function nextOfSlot()
  local slot, turn = (sent - 1) % SLOTS, math.floor((sent - 1) / SLOTS)
  if turn == 0 then return string.format("%s%08x", prefix, slot) end
  return string.format("%s%08x %d %08x%08x", prefix, slot, turn, math.random(2 ^ 30), sent)
end

function request()
  -- wrk checks the first request of its first thread, and does not send it.
  if number == 1 and not isChecked then
    isChecked = true
    return wrk.format()
  end
  sent = sent + 1
  counters[number - 1] = sent
  local key = sent % #heads + 1
  if not tails[key] then return heads[key] end
  if usesSlots then return heads[key] .. nextOfSlot() .. tails[key] end
  return heads[key] .. prefix .. string.format("%08x", sent) .. tails[key]
end

function done(summary)
  local errors = summary.errors
  print(errors.connect + errors.read + errors.write + errors.timeout + errors.status)
end
