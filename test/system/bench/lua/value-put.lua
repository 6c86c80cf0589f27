-- Writes values of one size under a bounded set of keys through a node's interface to its control state or its map.
-- Arguments: the mark of this run in every value, part of the keys, number of keys, bytes of a value, path with %s for the key.
local here = debug.getinfo(1, 'S').source:match('^@(.*/)')
dofile(here .. 'histogram.lua')
dofile(here .. 'rotation.lua')

function init(args)
  local part, keys, path = args[2], tonumber(args[3]), args[5]
  local value = (args[1] .. ';'):rep(math.ceil(tonumber(args[4]) / #args[1])):sub(1, tonumber(args[4]))
  rotate(keys, function(n)
    return wrk.format('PUT', path:format(part .. '-' .. n), nil, value)
  end)
end
