import { expect, test } from 'vitest'
import { ExhaustionFault, LimitFault } from '../../../src/cache/lua/fault.ts'
import {
  compileScript,
  newRun,
  redisLibrary,
  runScript,
  Table,
  type Value,
} from '../../../src/cache/lua/index.ts'

const redis = redisLibrary({ version: '7.2.0', request: () => false })

function resultOf(source: string): Value {
  return runScript(compileScript(source), newRun(Table.of({ redis })))
}

const LONG = ExhaustionFault

test.each([
  ['for i = 1, 1e9 do end', LONG],
  ['repeat until false', LONG],
  ['local function f() return f() end f()', LONG],
  ['while true do pcall(error, 1) end', LONG],
  ['pcall(function() while true do end end) return 1', LONG],
  ['local t = {} while true do t[#t + 1] = {} end', LONG],
  ['local t = {} for i = 1, 1e9 do t["k" .. i] = i end', LONG],
  ['local t, s = {}, ("x"):rep(1e6) while true do t[#t + 1] = s:reverse() end', LONG],
  ['local t = {} for i = 1, 8e4 do t[i] = i end while true do t = { unpack(t) } end', LONG],
  ['("a"):rep(1e5):find(("a*"):rep(30) .. "b")', LONG],
  ['("a"):rep(1e6):find("b" .. ("a"):rep(1e5), 1, true)', LONG],
  ['local s = "x" while true do s = s .. s end', /^user_script:1: .*string/],
  ['return ("x"):rep(1e9)', /^user_script:1: .*string/],
  ['return ("%s"):rep(99):format(("x"):rep(1e6))', /^user_script:1: bad argument #2/],
  ['local function f() return 1 + f() end f()', 'user_script:1: stack overflow'],
  ['return ("a"):find(("a?"):rep(1e4))', 'user_script:1: stack overflow'],
  ['return unpack({}, 1, 1e9)', 'user_script:1: too many results to unpack'],
])('%s ends', (source, message) => {
  expect(() => resultOf(source)).toThrow(message)
})

test('functions may call each other as deeply as scripts need it', () => {
  expect(
    resultOf('local function f(n) return n == 0 and 0 or 1 + f(n - 1) end return f(400)'),
  ).toBe(400)
  const deep = 'local t = {} for i = 1, 999 do t = { t } end return #cjson.encode(t)'
  expect(resultOf(deep)).toBe(2_000)
})

test('a fault that is caught leaves no levels behind', () => {
  const source = `
    local function deep(n) if n == 0 then error('x') end return 1 + deep(n - 1) end
    for i = 1, 100 do pcall(deep, 100) end
    return select(2, pcall(deep, 100))`
  expect(resultOf(source)).toBe('user_script:2: x')
})

test('names that JavaScript knows are ordinary ones', () => {
  const source = `
    local t = { __proto__ = 1, constructor = 2 }
    t.prototype = 3
    local sum = t.__proto__ + t.constructor + t.prototype
    local none = { t.toString, ({}).constructor, ('').constructor, redis.__proto__ }
    return sum .. #none`
  expect(resultOf(source)).toBe('60')
  expect(() => resultOf('return constructor')).toThrow(/nonexistent global variable 'constructor'/)
})

test('unpack is where later versions have it too', () => {
  expect(resultOf('return select(2, table.unpack({ 1, 2 }))')).toBe(2)
})

test('what one script does to the library, another does not see', () => {
  expect(() => resultOf('string.sub = nil')).toThrow(/Attempt to modify a readonly table/)
  expect(() => resultOf('getmetatable("").__index = nil')).toThrow(/readonly table/)
  expect(resultOf('cjson.encode_max_depth(1) return cjson.encode_max_depth()')).toBe(1)
  expect(resultOf('return cjson.encode_max_depth()')).toBe(1_000)
  expect(resultOf('return math.random()')).toBe(resultOf('return math.random()'))
})

test('a list ends before copying it could take all memory', () => {
  const table = new Table(Array(8_000_000).fill(1))
  expect(() => table.set(table.length + 1, 1)).toThrow(LimitFault)
})
