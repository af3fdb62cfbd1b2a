-- Request generators and the report for wrk. Arguments: a seed, then
--   post                an order with a random phone number
--   again PHONES        an order from one of PHONES returning customers, chosen at random
--   transfer ACCOUNTS EXPRESS   a transfer of examples/bank between two of ACCOUNTS accounts; EXPRESS is true or false
--   address CUSTOMERS   a new e-mail address for one of the wholesaler's first CUSTOMERS customers (tests/support/wholesale.hpp)
--   search CATEGORIES   a job of the wholesaler that searches for the five dearest products in one of CATEGORIES categories
--   orders PATH COUNT [PHONES]   COUNT orders at PATH; with PHONES, that many customers take turns in a fixed, scattered order
--   varied PATH COUNT   COUNT orders with random products, quantities and amounts
-- ORDER in the environment replaces the body of the cafeteria's order.
-- The last line of output is JSON, with latencies in ms. Errors are responses with status 400 or higher, and failed connections.
local headers = { ["Content-Type"] = "application/json" }
local body = os.getenv("ORDER") or '{"phoneNumber":"010%08d","productName":"coffee","qty":2,"amt":1000}'
local highest, path, phones, express = 1, nil, nil, nil

local ffi = require("ffi")
ffi.cdef("int getpid(); int kill(int, int);")
local SIGINT = 2

-- By default, wrk abandons the last request of each connection. Here it stops only when every request has a response.
local sent, answered, is_over = -1, 0, nil  -- wrk makes one request that it does not send

local function stop_if_all_answered()
  if answered < sent then return end
  wrk.thread:stop()
  ffi.C.kill(ffi.C.getpid(), SIGINT)
end

local function order_body()
  return string.format(body, phones and sent * 7919 % phones or math.random(0, 99999999))
end

local products = { "Espresso", "Iced latte", "Green tea", "Caramel macchiato", "카페 모카" }
local function varied_body()
  return string.format('{"phoneNumber":"010%08d","productName":"%s %d","qty":%d,"amt":%d}', math.random(0, 9999),
                       products[math.random(#products)], math.random(40), math.random(100), math.random(100000))
end

local function counted_order()
  if sent >= 0 and is_over() then
    stop_if_all_answered()
    return ""
  end
  sent = sent + 1
  return wrk.format("POST", path, headers, order_body())
end

local function count_answer()
  answered = answered + 1
  if is_over() then stop_if_all_answered() end
end

local ask = {
  post = function()
    return wrk.format("POST", "/orders", headers, string.format(body, math.random(0, 99999999)))
  end,
  again = function()
    return wrk.format("POST", "/orders", headers, string.format(body, math.random(0, highest - 1)))
  end,
  orders = counted_order,
  varied = counted_order,
  address = function()
    local email = string.format('{"email":"c%d.%d@a.org"}', math.random(0, 9999999), math.random(0, 99999999))
    return wrk.format("PUT", "/customers/" .. math.random(1, highest), headers, email)
  end,
  search = function()
    return wrk.format("POST", "/jobs", headers, string.format('{"kind":2,"category":"c%d","price":9,"total":5}', math.random(0, highest - 1)))
  end,
  transfer = function()
    local payer = math.random(0, highest - 1)
    local payee = (payer + math.random(1, highest - 1)) % highest
    return wrk.format("POST", "/transfers", headers, string.format('{"payer":"%d","payee":"%d","amount":1,"express":%s}', payer, payee, express))
  end,
}

function init(arguments)
  math.randomseed(tonumber(arguments[1]))
  request = assert(ask[arguments[2]], "the head of this file lists the generators")
  highest, path, express = tonumber(arguments[3]) or 1, arguments[3], arguments[4]
  if arguments[2] == "varied" then order_body = varied_body end
  if request == counted_order then
    phones = tonumber(arguments[5])
    response, is_over = count_answer, function() return sent >= tonumber(arguments[4]) end
  end
end

function done(summary, latency)
  local e = summary.errors
  print(string.format('RESULT {"requests": %d, "seconds": %.6f, "p50_ms": %.3f, "p99_ms": %.3f, "max_ms": %.3f, "errors": %d}',
                      summary.requests, summary.duration / 1e6, latency:percentile(50) / 1000, latency:percentile(99) / 1000,
                      latency.max / 1000, e.connect + e.read + e.write + e.timeout + e.status))
end
