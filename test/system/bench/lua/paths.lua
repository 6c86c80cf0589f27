-- GETs the paths in a file, one after the other. Argument: the file, with a path in each line.
local here = debug.getinfo(1, 'S').source:match('^@(.*/)')
dofile(here .. 'report.lua')
dofile(here .. 'rotation.lua')

function init(args)
  local paths = {}
  for path in io.lines(args[1]) do paths[#paths + 1] = path end
  rotate(#paths, function(n) return wrk.format('GET', wrk.path .. paths[n + 1]) end)
end
