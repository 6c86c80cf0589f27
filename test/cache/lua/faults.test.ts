import { expectAnswers } from './answers.ts'

expectAnswers([
  ["return next({}, 'nokey')", "-ERR invalid key to 'next'"],
  [
    'setmetatable(setmetatable({}, {__metatable = 1}), {})',
    '-ERR user_script:1: cannot change a protected metatable',
  ],
  ['return select(0, 1)', "-ERR user_script:1: bad argument #1 to 'select' (index out of range)"],
  ['return select(-5, 1)', "-ERR user_script:1: bad argument #1 to 'select' (index out of range)"],
  [
    'return table.concat({1, {}, 3})',
    "-ERR user_script:1: invalid value (table) at index 2 in table for 'concat'",
  ],
  [
    "return table.concat({1, 2}, ',', 1, 3)",
    "-ERR user_script:1: invalid value (nil) at index 3 in table for 'concat'",
  ],
  [
    'local t = {1, 2, 3} table.insert(t, 1, 2, 3)',
    "-ERR user_script:1: wrong number of arguments to 'insert'",
  ],
  ['table.insert({}) ', "-ERR user_script:1: wrong number of arguments to 'insert'"],
  [
    'table.insert(nil, 1)',
    "-ERR user_script:1: bad argument #1 to 'insert' (table expected, got nil)",
  ],
  [
    'local t = {1, 2, 3} local a = table.remove(t, 1) local b = table.remove(t) return {a, b, #t, tostring(table.remove({}))}',
    "-ERR user_script:1: bad argument #1 to 'tostring' (value expected)",
  ],
  ["table.sort({1, 'a', 2})", '-ERR attempt to compare string with number'],
  ['table.sort({1, nil, 3})', '-ERR attempt to compare nil with number'],
  [
    'table.sort({3, 2, 1}, 5)',
    "-ERR user_script:1: bad argument #2 to 'sort' (function expected, got number)",
  ],
  [
    'return math.max()',
    "-ERR user_script:1: bad argument #1 to 'max' (number expected, got no value)",
  ],
  ['return math.random(0)', "-ERR user_script:1: bad argument #1 to 'random' (interval is empty)"],
  [
    'return math.random(5, 2)',
    "-ERR user_script:1: bad argument #2 to 'random' (interval is empty)",
  ],
  ['return string.char(256)', "-ERR user_script:1: bad argument #1 to 'char' (invalid value)"],
  ['return string.char(-1)', "-ERR user_script:1: bad argument #1 to 'char' (invalid value)"],
  [
    "return ('abc'):gsub('b', function() return {} end)",
    '-ERR user_script:1: invalid replacement value (a table)',
  ],
  [
    "return ('abc'):gsub('b', true)",
    "-ERR user_script:1: bad argument #2 to 'gsub' (string/function/table expected)",
  ],
  ["return ('abc'):gsub('b', '%2')", '-ERR user_script:1: invalid capture index'],
  ["return ('a'):find('[a')", "-ERR user_script:1: malformed pattern (missing ']')"],
  ["return ('a'):find('%')", "-ERR user_script:1: malformed pattern (ends with '%')"],
  ["return ('a'):find('(a')", '-ERR user_script:1: unfinished capture'],
  ["return ('a'):find('%1')", '-ERR user_script:1: invalid capture index'],
  ["return ('a'):find('%b')", '-ERR user_script:1: unbalanced pattern'],
  ["return ('a'):find('%f')", "-ERR user_script:1: missing '[' after '%f' in pattern"],
  ["return string.format('%s')", "-ERR user_script:1: bad argument #2 to 'format' (no value)"],
  [
    "return string.format('%d', 'abc')",
    "-ERR user_script:1: bad argument #2 to 'format' (number expected, got string)",
  ],
  [
    "return tonumber('1', 99)",
    "-ERR user_script:1: bad argument #2 to 'tonumber' (base out of range)",
  ],
  ['return type()', "-ERR user_script:1: bad argument #1 to 'type' (value expected)"],
  [
    'return cjson.decode(\'{"a":1,}\')',
    '-ERR user_script:1: Expected object key string but found T_OBJ_END at character 8',
  ],
  [
    "return cjson.decode('[1,2')",
    '-ERR user_script:1: Expected comma or array end but found T_END at character 5',
  ],
  [
    'return cjson.decode(\'{"a"}\')',
    '-ERR user_script:1: Expected colon but found T_OBJ_END at character 5',
  ],
  [
    "return cjson.decode('tru')",
    '-ERR user_script:1: Expected value but found invalid token at character 1',
  ],
  [
    'return cjson.decode(\'"\\\\ud83d\\\\u0041"\')',
    '-ERR user_script:1: Expected value but found invalid unicode escape code at character 2',
  ],
  [
    "return cjson.decode('-')",
    '-ERR user_script:1: Expected value but found invalid number at character 1',
  ],
  [
    'return cjson.decode("{\'a\':1}")',
    '-ERR user_script:1: Expected object key string but found invalid token at character 2',
  ],
  [
    'return cmsgpack.pack()',
    "-ERR user_script:1: bad argument #0 to 'pack' (MessagePack pack needs input.)",
  ],
  ["return cmsgpack.unpack('\\146\\1')", '-ERR user_script:1: Missing bytes in input.'],
  ["return cmsgpack.unpack('\\193')", '-ERR user_script:1: Bad data format in input.'],
  [
    "return cmsgpack.unpack_one('a', 5)",
    '-ERR user_script:1: Start offset 5 greater than input length 1.',
  ],
  [
    'return constructor',
    "-ERR user_script:1: Script attempted to access nonexistent global variable 'constructor'",
  ],
  [
    'return __proto__',
    "-ERR user_script:1: Script attempted to access nonexistent global variable '__proto__'",
  ],
  [
    'return toString',
    "-ERR user_script:1: Script attempted to access nonexistent global variable 'toString'",
  ],
  [
    'return _G.nope',
    "-ERR user_script:1: Script attempted to access nonexistent global variable 'nope'",
  ],
  ['string.x = 1', '-ERR user_script:1: Attempt to modify a readonly table'],
  ["rawset(string, 'x', 1)", '-ERR Attempt to modify a readonly table'],
  ["rawset(_G, 'x', 1)", '-ERR Attempt to modify a readonly table'],
  ['function foo() end', '-ERR user_script:1: Attempt to modify a readonly table'],
  [
    'local t = setmetatable({}, {__index = _G}) return t.nope2',
    "-ERR user_script:1: Script attempted to access nonexistent global variable 'nope2'",
  ],
  [
    'return a.b.c',
    "-ERR user_script:1: Script attempted to access nonexistent global variable 'a'",
  ],
  ['local a = {} a.b.c.d = 1', "-ERR user_script:1: attempt to index field 'b' (a nil value)"],
  ['local a = {} a.b.c()', "-ERR user_script:1: attempt to index field 'b' (a nil value)"],
  ['local t = {} t.x.y = t.z', "-ERR user_script:1: attempt to index field 'x' (a nil value)"],
  ["local a = 'x' + 1", '-ERR user_script:1: attempt to perform arithmetic on a string value'],
  ['local a = {} + 1', '-ERR user_script:1: attempt to perform arithmetic on a table value'],
  ['return 1 + nil', '-ERR user_script:1: attempt to perform arithmetic on a nil value'],
  ['return nil + 1', '-ERR user_script:1: attempt to perform arithmetic on a nil value'],
  ["return nil .. 'x'", '-ERR user_script:1: attempt to concatenate a nil value'],
  ["return {} .. 'x'", '-ERR user_script:1: attempt to concatenate a table value'],
  ["return 1 < 'x'", '-ERR user_script:1: attempt to compare number with string'],
  ['return {} < {}', '-ERR user_script:1: attempt to compare two table values'],
  ['return nil > 1', '-ERR user_script:1: attempt to compare number with nil'],
  ['return -{}', '-ERR user_script:1: attempt to perform arithmetic on a table value'],
  ['return #nil', '-ERR user_script:1: attempt to get length of a nil value'],
  ['(nil)()', '-ERR user_script:1: attempt to call a nil value'],
  [
    'local t = {} t:nomethod()',
    "-ERR user_script:1: attempt to call method 'nomethod' (a nil value)",
  ],
  ["('x'):nomethod()", "-ERR user_script:1: attempt to call method 'nomethod' (a nil value)"],
  ['(5):x()', '-ERR user_script:1: attempt to index a number value'],
  ["return ('x').y.z", "-ERR user_script:1: attempt to index field 'y' (a nil value)"],
  ["local s = 'a'\ns.x = 1", "-ERR user_script:2: attempt to index local 's' (a string value)"],
  [
    'return math.floor({})',
    "-ERR user_script:1: bad argument #1 to 'floor' (number expected, got table)",
  ],
  [
    'return math.floor()',
    "-ERR user_script:1: bad argument #1 to 'floor' (number expected, got no value)",
  ],
  [
    "return ('x'):rep()",
    "-ERR user_script:1: bad argument #1 to 'rep' (number expected, got no value)",
  ],
  [
    'return string.rep()',
    "-ERR user_script:1: bad argument #1 to 'rep' (string expected, got no value)",
  ],
  [
    'return ipairs()',
    "-ERR user_script:1: bad argument #1 to 'ipairs' (table expected, got no value)",
  ],
  [
    'return ipairs(nil)',
    "-ERR user_script:1: bad argument #1 to 'ipairs' (table expected, got nil)",
  ],
  ['for i in nil do end', '-ERR user_script:1: attempt to call a nil value'],
  ["for i = 1, 'x' do end", "-ERR user_script:1: 'for' limit must be a number"],
  ['for i = 1, 10, {} do end', "-ERR user_script:1: 'for' step must be a number"],
  ["assert(false, 'msg')", '-ERR user_script:1: msg'],
  ['assert(nil)', '-ERR user_script:1: assertion failed!'],
  ['assert()', "-ERR user_script:1: bad argument #1 to 'assert' (value expected)"],
  ["error({err = 'CODE text'})", '-CODE text'],
  ["return error('x', 0)", '-ERR x'],
  ["tostring(nil .. 'a')", '-ERR user_script:1: attempt to concatenate a nil value'],
  [
    'local x = 5\nlocal y = x\n  .z\n  .w',
    "-ERR user_script:3: attempt to index local 'x' (a number value)",
  ],
  ['local f = 5\nf(\n1,\n2)', "-ERR user_script:2: attempt to call local 'f' (a number value)"],
  ['return 1 +\n nil', '-ERR user_script:2: attempt to perform arithmetic on a nil value'],
  [
    'local t = {\n a = 1,\n b = nil + 1\n}',
    '-ERR user_script:3: attempt to perform arithmetic on a nil value',
  ],
  [
    'return math.floor("x")',
    "-ERR user_script:1: bad argument #1 to 'floor' (number expected, got string)",
  ],
  ['local function f() return 1+f() end f()', '-ERR user_script:1: stack overflow'],
  ['return tostring()', "-ERR user_script:1: bad argument #1 to 'tostring' (value expected)"],
  ['return tonumber()', "-ERR user_script:1: bad argument #1 to 'tonumber' (value expected)"],
  ['return unpack({},1,1e8)', '-ERR user_script:1: too many results to unpack'],
  [
    'return cjson.encode(cjson.encode)',
    '-ERR user_script:1: Cannot serialise function: type not supported',
  ],
  [
    'return cjson.decode("{")',
    '-ERR user_script:1: Expected object key string but found T_END at character 2',
  ],
  [
    'return cjson.decode("[1,]")',
    '-ERR user_script:1: Expected value but found T_ARR_END at character 4',
  ],
  ['return cjson.decode("")', '-ERR user_script:1: Expected value but found T_END at character 1'],
  [
    'return cjson.decode("nul")',
    '-ERR user_script:1: Expected value but found invalid token at character 1',
  ],
  [
    'return cjson.decode("\\"a")',
    '-ERR user_script:1: Expected value but found unexpected end of string at character 3',
  ],
  [
    'return cjson.decode("{1:2}")',
    '-ERR user_script:1: Expected object key string but found T_NUMBER at character 2',
  ],
  [
    'return cjson.decode("{\\"a\\" 2}")',
    '-ERR user_script:1: Expected colon but found T_NUMBER at character 6',
  ],
  [
    'return cjson.decode("[1 2]")',
    '-ERR user_script:1: Expected comma or array end but found T_NUMBER at character 4',
  ],
  [
    'return cjson.decode("[1] 2")',
    '-ERR user_script:1: Expected the end but found T_NUMBER at character 5',
  ],
  [
    'return cjson.decode("\\"\\\\x\\"")',
    '-ERR user_script:1: Expected value but found invalid escape code at character 2',
  ],
  [
    'return cjson.decode({})',
    "-ERR user_script:1: bad argument #1 to 'decode' (string expected, got table)",
  ],
  [
    'return cjson.encode(0/0)',
    '-ERR user_script:1: Cannot serialise number: must not be NaN or Inf',
  ],
  [
    'return cjson.encode()',
    "-ERR user_script:1: bad argument #1 to 'encode' (expected 1 argument)",
  ],
  [
    'return cjson.encode(1,2)',
    "-ERR user_script:1: bad argument #1 to 'encode' (expected 1 argument)",
  ],
  [
    'return cjson.encode({[{}]=1})',
    '-ERR user_script:1: Cannot serialise table: table key must be a number or string',
  ],
  [
    'local t = {} t[1]=1 t[100]=2 return cjson.encode(t)',
    '-ERR user_script:1: Cannot serialise table: excessively sparse array',
  ],
  [
    'local t = {} for i=1,1000 do t={t} end return #cjson.encode(t)',
    '-ERR user_script:1: Cannot serialise, excessive nesting (1001)',
  ],
  [
    'return cjson.decode(("["):rep(1001))',
    '-ERR user_script:1: Found too many nested data structures (1001) at character 1001',
  ],
  [
    'return cjson.decode("\\"\\\\ud83d\\"")',
    '-ERR user_script:1: Expected value but found invalid unicode escape code at character 2',
  ],
  [
    'return string.format("%d", "x")',
    "-ERR user_script:1: bad argument #2 to 'format' (number expected, got string)",
  ],
  ['return string.format("%y", 1)', "-ERR user_script:1: invalid option '%y' to 'format'"],
  [
    'return string.format("%s", nil)',
    "-ERR user_script:1: bad argument #2 to 'format' (string expected, got nil)",
  ],
  [
    'return string.format("%s", true)',
    "-ERR user_script:1: bad argument #2 to 'format' (string expected, got boolean)",
  ],
  ['return string.format("%d")', "-ERR user_script:1: bad argument #2 to 'format' (no value)"],
  [
    'return string.format("%0100d",1)',
    '-ERR user_script:1: invalid format (width or precision too long)',
  ],
  [
    'return string.format("%.100f",1)',
    '-ERR user_script:1: invalid format (width or precision too long)',
  ],
  ['return string.format("%5",1)', "-ERR user_script:1: invalid option '%' to 'format'"],
  ['return redis.error_reply("My x")', '-My x'],
  ['return redis.error_reply("my x")', '-my x'],
  ['return redis.error_reply("")', '-ERR'],
  ['return redis.error_reply("A\\nb c")', '-A b c'],
  ['return redis.error_reply(1)', '-ERR wrong number or type of arguments'],
  ['return redis.error_reply("x","y")', '-ERR wrong number or type of arguments'],
  ['return redis.status_reply()', '-ERR wrong number or type of arguments'],
  ['return redis.status_reply(1)', '-ERR wrong number or type of arguments'],
  ['return {err="A b",ok="x"}', '-A b'],
  ['error("a\\nb")', '-ERR user_script:1: a b'],
])
