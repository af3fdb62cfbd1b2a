-- Request generators and the report for wrk. Arguments: a seed, then
--   post                an order with a random phone number
--   again PHONES        an order from one of PHONES returning customers, chosen at random
--   users FILE          an order with a random line of FILE, which has a phone number and a token
--   get HIGHEST         GET /orders/{id} with a random id from 1 to HIGHEST
--   path PATH           GET PATH
--   book                a stay in a hotel's room with a random even number, for a random guest and host
--   reserve SHARDS      a warehouse's order of three random products, from its own site (1) or from three sites (3)
--   finder PHONES       the page of a random phone number among those that bulk_load generates
--   orders PATH COUNT [PHONES]   COUNT orders at PATH; with PHONES, that many customers take turns in a fixed, scattered order
--   paid PATH SECONDS   orders at PATH for SECONDS; each waits for its payment page
--   session PATH        the request for a Checkout Session that such an order causes
--   subscribers HIGHEST   every 10 ms, a read of a random subscription or a new one
--   cancellations HIGHEST   a read or a cancellation of a random subscription
-- AUTHORIZATION in the environment is sent with each order. ORDER replaces the body of the cafeteria's order.
-- The last line of output is JSON, with latencies in ms. Errors are responses with status 400 or higher or without the payment page, and
-- failed connections.
local headers = { ["Content-Type"] = "application/json", ["Authorization"] = os.getenv("AUTHORIZATION") }
local body = os.getenv("ORDER") or '{"phoneNumber":"010%08d","productName":"coffee","qty":2,"amt":1000}'
local highest, path, phones = 1, nil, nil
local form = "mode=payment&client_reference_id=KEY&metadata[crema_reference]=KEY&payment_intent_data[metadata][crema_reference]=KEY" ..
  "&managed_payments[enabled]=false&payment_method_types[0]=card" ..
  "&line_items[0][quantity]=1&line_items[0][price_data][currency]=krw&line_items[0][price_data][unit_amount]=1000" ..
  "&line_items[0][price_data][product_data][name]=coffee&success_url=URL&cancel_url=URL&expires_at=EXPIRY"

local ffi = require("ffi")
ffi.cdef("typedef struct { long s, ns; } moment; int clock_gettime(int, moment*); int getpid(); int kill(int, int);")
local CLOCK_MONOTONIC, SIGINT, moment = 1, 2, ffi.new("moment")

local function now_s()
  ffi.C.clock_gettime(CLOCK_MONOTONIC, moment)
  return tonumber(moment.s) + tonumber(moment.ns) / 1e9
end

-- By default, wrk abandons the last request of each connection. Here it stops only when every request has a response.
local sent, answered, is_over = -1, 0, nil  -- wrk makes one request that it does not send
without_page = 0

local function stop_if_all_answered()
  if answered < sent then return end
  wrk.thread:stop()
  ffi.C.kill(ffi.C.getpid(), SIGINT)
end

local function counted_order()
  if sent >= 0 and is_over() then
    stop_if_all_answered()
    return ""
  end
  sent = sent + 1
  return wrk.format("POST", path, headers, string.format(body, phones and sent * 7919 % phones or math.random(0, 99999999)))
end

local function count_answer(status, _, answer)
  answered = answered + 1
  if headers["Prefer"] and status < 400 and not answer:find('"paymentUrl"%s*:%s*"http') then without_page = without_page + 1 end
  if is_over() then stop_if_all_answered() end
end

local users = {}

local ask = {
  users = function()
    return users[math.random(#users)]
  end,
  post = function()
    return wrk.format("POST", "/orders", headers, string.format(body, math.random(0, 99999999)))
  end,
  again = function()
    return wrk.format("POST", "/orders", headers, string.format(body, math.random(0, highest - 1)))
  end,
  orders = counted_order,
  paid = counted_order,
  session = function()
    local key = string.format("%.9f", now_s())
    local values = { KEY = key, URL = "http://localhost:8080/webhooks/stripe/return?reference=" .. key, EXPIRY = os.time() + 3600 }
    local fields = { ["Content-Type"] = "application/x-www-form-urlencoded", ["Authorization"] = headers["Authorization"],
                     ["Stripe-Version"] = "2026-08-26.dahlia", ["Idempotency-Key"] = key }
    return wrk.format("POST", path, fields, (form:gsub("%u+", values)))
  end,
  book = function()
    local stay = '{"roomId":%d,"price":1000,"startDate":20210505,"endDate":20210506,"guestId":%d,"hostId":%d}'
    return wrk.format("POST", "/books", headers, string.format(stay, 2 * math.random(1, 2 ^ 40), math.random(1, 10000), math.random(1, 10000)))
  end,
  reserve = function()
    local site, lines = math.random(3), {}
    for i = 0, 2 do lines[i + 1] = string.format('{"site":%d,"sku":"%d-%d"}', (site - 1 + i % highest) % 3 + 1, i, math.random(10000)) end
    return wrk.format("POST", "/orders", headers, string.format('{"site":%d,"lines":[%s]}', site, table.concat(lines, ",")))
  end,
  get = function()
    return wrk.format("GET", "/orders/" .. math.random(1, highest))
  end,
  subscribers = function()
    if math.random(2) == 1 then return wrk.format("GET", "/subscriptions/" .. math.random(1, highest)) end
    return wrk.format("POST", "/subscriptions", headers, string.format(body, math.random(0, 99999999)))
  end,
  cancellations = function()
    local subscription = "/subscriptions/" .. math.random(1, highest)
    return math.random(2) == 1 and wrk.format("GET", subscription) or wrk.format("POST", subscription .. "/cancel", headers, "{}")
  end,
  path = function()
    return wrk.format("GET", path)
  end,
  finder = function()
    -- Scattered numbers; must match phone_of in bulk_load.cpp.
    local number = (math.random(0, highest - 1) * 61803399) % 100000000
    return wrk.format("GET", string.format("/mypages/search/findByPhoneNumber?phoneNumber=010%08d", number))
  end,
}

function init(arguments)
  math.randomseed(tonumber(arguments[1]))
  request = assert(ask[arguments[2]], "the head of this file lists the generators")
  highest, path = tonumber(arguments[3]) or 1, arguments[3]
  if arguments[2] == "paid" then
    local last_order_at = now_s() + tonumber(arguments[4])
    headers["Prefer"], response, is_over = "wait=10", count_answer, function() return now_s() >= last_order_at end
  elseif arguments[2] == "users" then
    for line in io.lines(path) do
      local phone, token = line:match("(%d+) (.*)")
      headers["Authorization"] = "Bearer " .. token
      users[#users + 1] = wrk.format("POST", "/orders", headers, string.format(body, tonumber(phone)))
    end
  elseif arguments[2] == "subscribers" then
    delay = function() return 10 end
  elseif arguments[2] == "orders" then
    phones = tonumber(arguments[5])
    response, is_over = count_answer, function() return sent >= tonumber(arguments[4]) end
  end
end

local only_thread

function setup(thread)
  only_thread = thread
end

function done(summary, latency)
  local e = summary.errors
  print(string.format('RESULT {"requests": %d, "seconds": %.6f, "p50_ms": %.3f, "p99_ms": %.3f, "max_ms": %.3f, "errors": %d}',
                      summary.requests, summary.duration / 1e6, latency:percentile(50) / 1000, latency:percentile(99) / 1000,
                      latency.max / 1000, e.connect + e.read + e.write + e.timeout + e.status + only_thread:get("without_page")))
end
