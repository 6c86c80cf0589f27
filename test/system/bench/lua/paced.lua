-- The same GET, each connection so many milliseconds after its last answer.
local here = debug.getinfo(1, 'S').source:match('^@(.*/)')
dofile(here .. 'report.lua')

function init(args)
  pause = tonumber(args[1])
end

function delay()
  return pause
end
