-- What wrk asks for, and how it reports. Arguments: a seed, then
--   post                an order with a random phone number
--   again PHONES        an order with a random phone number of so many, who come back
--   get HIGHEST         GET /orders/{id} with a random id from 1 to HIGHEST
--   book                a stay in a hotel's room with a random even number, for a random guest and host
--   finder PHONES       the page of a random phone number of those that bulk_load gives out
-- AUTHORIZATION in the environment is sent with each order.
-- The last line is one of JSON; latencies in ms, errors are answers of 400 and more, and connections that failed.
local headers = { ["Content-Type"] = "application/json", ["Authorization"] = os.getenv("AUTHORIZATION") }
local body = '{"phoneNumber":"010%08d","productName":"coffee","qty":2,"amt":1000}'
local highest = 1

local ask = {
  post = function()
    return wrk.format("POST", "/orders", headers, string.format(body, math.random(0, 99999999)))
  end,
  again = function()
    return wrk.format("POST", "/orders", headers, string.format(body, math.random(0, highest - 1)))
  end,
  book = function()
    local stay = '{"roomId":%d,"price":1000,"startDate":20210505,"endDate":20210506,"guestId":%d,"hostId":%d}'
    return wrk.format("POST", "/books", headers, string.format(stay, 2 * math.random(1, 2 ^ 40), math.random(1, 10000), math.random(1, 10000)))
  end,
  get = function()
    return wrk.format("GET", "/orders/" .. math.random(1, highest))
  end,
  finder = function()
    -- As phone_of in bulk_load.cpp: numbers that lie far from each other.
    local number = (math.random(0, highest - 1) * 61803399) % 100000000
    return wrk.format("GET", string.format("/mypages/search/findByPhoneNumber?phoneNumber=010%08d", number))
  end,
}

function init(arguments)
  math.randomseed(tonumber(arguments[1]))
  request = assert(ask[arguments[2]], "post, again, book, get or finder")
  highest = tonumber(arguments[3]) or 1
end

function done(summary, latency)
  local e = summary.errors
  print(string.format('RESULT {"requests": %d, "seconds": %.6f, "p50_ms": %.3f, "p99_ms": %.3f, "max_ms": %.3f, "errors": %d}',
                      summary.requests, summary.duration / 1e6, latency:percentile(50) / 1000, latency:percentile(99) / 1000,
                      latency.max / 1000, e.connect + e.read + e.write + e.timeout + e.status))
end
