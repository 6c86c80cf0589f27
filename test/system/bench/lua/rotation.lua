-- Makes the requests of a run in advance, so that its clients take as little as they can of the processor that they share
-- with the servers, and sends them in turns.
function rotate(number, make)
  local requests = {}
  for n = 0, number - 1 do requests[n] = make(n) end
  -- wrk asks once before the run and throws the answer away.
  local count = -1
  function request()
    local n = math.max(count, 0) % number
    count = count + 1
    return requests[n]
  end
end
