import { expectAnswers } from './answers.ts'

expectAnswers([
  ["local function f(...) return select('#', ...), ... end return {f(1, nil, 3, nil)}", '*2 :4 :1'],
  ["local function f() end return {select('#', f()), select('#', (f()))}", '*2 :0 :1'],
  [
    'local t = {a = 1, b = 2, c = 3, 4, 5} local n, k = 0, {} for key, v in pairs(t) do n = n + v k[#k + 1] = tostring(key) end table.sort(k) return n .. table.concat(k)',
    '$7 1512abc',
  ],
  [
    'local t = {a = 1, b = 2, c = 3, d = 4} for k in pairs(t) do t[k] = nil end return tostring(next(t))',
    '$3 nil',
  ],
  ['return {tostring(next({})), tostring(next({}, nil)), (next({5}))}', '*3 $3 nil $3 nil :1'],
  [
    "local t = setmetatable({}, {__metatable = 'locked'}) return {getmetatable(t), tostring(pcall(setmetatable, t, {}))}",
    '*2 $6 locked $5 false',
  ],
  ["local ok, e = pcall(error, 'x') return {tostring(ok), e}", '*2 $5 false $1 x'],
  ['local ok, e = pcall(error, {code = 5}) return e.code', ':5'],
  ["local ok, e = pcall(function() error('deep') end) return e", '$19 user_script:1: deep'],
  ["local ok, e = pcall(function() error('deep', 0) end) return e", '$4 deep'],
  [
    "local function f() error('lvl2', 2) end\nlocal ok, e = pcall(function()\nf()\nend) return e",
    '$19 user_script:3: lvl2',
  ],
  ['local ok, e = pcall(error) return tostring(e)', '$3 nil'],
  ['return {pcall(function(...) return ... end, 1, 2, 3)}', '*4 :1 :1 :2 :3'],
  [
    "local ok, r = xpcall(function() error('a') end, function(e) return 'handled ' .. e end) return r",
    '$24 handled user_script:1: a',
  ],
  ['return {xpcall(function() return 7 end, function() end)}', '*2 :1 :7'],
  ["return {tostring(pcall(pcall, error, 'x'))}", '*1 $4 true'],
  ["return {select(2, 'a', 'b', 'c')}", '*2 $1 b $1 c'],
  ["return {select(-1, 'a', 'b', 'c')}", '*1 $1 c'],
  ['return {unpack({1, 2, 3}, 2)}', '*2 :2 :3'],
  ["return {unpack({1, 2, 3}, 2, 5), 'x'}", '*2 :2 $1 x'],
  ['return {unpack({1, 2, 3}, -1, 1)}', '*0'],
  [
    "return {table.concat({1, 2, 'x'}, ', '), table.concat({}, 'x'), table.concat({1, 2, 3}, '-', 2), table.concat({1, 2, 3}, '-', 2, 3)}",
    '*4 $7 1, 2, x $0  $3 2-3 $3 2-3',
  ],
  ['local t = {1, 2, 3} table.insert(t, 2, 9) table.insert(t, 10) return t', '*5 :1 :9 :2 :3 :10'],
  ["local t = {1, 2, 3} return {select('#', table.remove(t, 7)), #t}", '*2 :0 :3'],
  ["local t = {} table.insert(t, 5, 'a') return {#t, t[5]}", '*2 :0 $1 a'],
  ['return table.maxn({1, 2, [10] = 1, [3.5] = 2})', ':10'],
  ['local t = {3, 1, 2} table.sort(t) return t', '*3 :1 :2 :3'],
  ['local t = {3, 1, 2} table.sort(t, function(a, b) return a > b end) return t', '*3 :3 :2 :1'],
  ["local t = {'b', 'a', 'C'} table.sort(t) return t", '*3 $1 C $1 a $1 b'],
  [
    "local t = {} for i = 1, 200 do t[i] = (i * 7919) % 211 end table.sort(t) for i = 2, 200 do if t[i - 1] > t[i] then return 'bad' end end return t[1] .. ' ' .. t[200]",
    '$5 1 210',
  ],
  [
    'return {math.floor(3.7), math.floor(-3.7), math.ceil(3.2), math.ceil(-3.2), math.abs(-5), math.max(1, 5, 3), math.min(4, 2, 8)}',
    '*7 :3 :-4 :4 :-3 :5 :5 :2',
  ],
  [
    'return {tostring(math.sqrt(2)), tostring(math.pi), tostring(math.huge), tostring(math.fmod(7, 3)), tostring(math.fmod(-7, 3)), tostring(math.pow(2, 10)), tostring(math.log(10)), tostring(math.log10(1000)), tostring(math.exp(1))}',
    '*9 $15 1.4142135623731 $15 3.1415926535898 $3 inf $1 1 $2 -1 $4 1024 $14 2.302585092994 $1 3 $14 2.718281828459',
  ],
  [
    'return {math.modf(3.7) , tostring(select(2, math.modf(3.7))), tostring(select(2, math.modf(-3.25))), tostring(math.modf(1/0))}',
    '*4 :3 $3 0.7 $5 -0.25 $3 inf',
  ],
  [
    'return {tostring(math.frexp(10)), select(2, math.frexp(10)), math.ldexp(0.5, 4), tostring(math.deg(math.pi)), tostring(math.rad(180))}',
    '*5 $5 0.625 :4 :8 $3 180 $15 3.1415926535898',
  ],
  ['math.randomseed(5) local a = math.random(100) return a >= 1 and a <= 100 and 1', ':1'],
  [
    "return {tostring(tonumber('  12  ')), tostring(tonumber('12a')), tostring(tonumber('1e3')), tostring(tonumber('')), tostring(tonumber('ff', 16)), tostring(tonumber('zz', 36)), tostring(tonumber('8', 8)), tostring(tonumber(nil))}",
    '*8 $2 12 $3 nil $4 1000 $3 nil $3 255 $4 1295 $3 nil $3 nil',
  ],
  [
    "return {tonumber('0x10', 16), tostring(tonumber('0x10', 8)), tonumber('0x10', 36)}",
    '*3 :16 $3 nil :42804',
  ],
  [
    'return {bit.band(0xff, 0x0f), bit.bor(1, 2), bit.bxor(5, 1), bit.bnot(0), bit.lshift(1, 31), bit.rshift(-1, 28), bit.arshift(-8, 1), bit.rol(1, 33), bit.ror(1, 1), bit.bswap(0x12345678), bit.tobit(0xffffffff), bit.tohex(255), bit.tohex(-1, 4), bit.tohex(255, -2)}',
    '*14 :15 :3 :4 :-1 :-2147483648 :15 :-4 :2 :-2147483648 :2018915346 :-1 $8 000000ff $4 ffff $2 FF',
  ],
  [
    'return {bit.tobit(2^40 + 5), bit.tobit(1.5), bit.tobit(2.5), bit.tobit(-1.5), bit.band(1.2, 3)}',
    '*5 :5 :2 :2 :-2 :1',
  ],
  [
    'return tostring(5 % math.huge) .. tostring(-5 % math.huge) .. " " .. tostring(5%0)',
    '$13 -nan-nan -nan',
  ],
  [
    "return {type(nil), type(1), type('a'), type({}), type(type), type(true), type(cjson.null)}",
    '*7 $3 nil $6 number $6 string $5 table $8 function $7 boolean $8 userdata',
  ],
  ['return cjson.encode({a = {}, })', '$8 {"a":{}}'],
  [
    "return {cjson.encode('a'), cjson.encode(1.5), cjson.encode(true), cjson.encode(cjson.null), cjson.encode({}), cjson.encode({1, 2, {3}}), cjson.encode({a = 1}), cjson.encode(nil)}",
    '*8 $3 "a" $3 1.5 $4 true $4 null $2 {} $9 [1,2,[3]] $7 {"a":1} $4 null',
  ],
  [
    "return {cjson.encode({[1] = 1, [2] = 2, [4] = 4}), cjson.encode({[3] = 1}), cjson.encode({[0] = 1}), cjson.encode({[-1] = 1}), cjson.encode({['1'] = 1})}",
    '*5 $12 [1,2,null,4] $13 [null,null,1] $7 {"0":1} $8 {"-1":1} $7 {"1":1}',
  ],
  [
    "return {cjson.encode(cjson.decode('[]')), cjson.encode(cjson.decode('{\"a\":[]}')), cjson.encode(cjson.decode('[null]'))}",
    '*3 $2 {} $8 {"a":{}} $6 [null]',
  ],
  ["return cjson.decode('1.')", ':1'],
  [
    'return {cjson.encode_max_depth(5), tostring(pcall(cjson.encode, {{{{{{}}}}}})), cjson.encode_max_depth(1000)}',
    '*3 :5 $5 false :1000',
  ],
  [
    "return {#cmsgpack.pack(1), cmsgpack.unpack(cmsgpack.pack({1, 2, {a = 'x'}}))[3].a}",
    '*2 :1 $1 x',
  ],
  [
    'return {cmsgpack.unpack(cmsgpack.pack(1, -1, 127, 128, 255, 256, 65535, 65536, 4294967295, 4294967296, -33, -129, -32769, -2147483649, 1.5))}',
    '*15 :1 :-1 :127 :128 :255 :256 :65535 :65536 :4294967295 :4294967296 :-33 :-129 :-32769 :-2147483649 :1',
  ],
  [
    "local t = cmsgpack.unpack(cmsgpack.pack({1, nil, 3, a = 'x'})) return {t[1], t[3], t.a}",
    '*3 :1 :3 $1 x',
  ],
  ["return cmsgpack.unpack('')", '$-1'],
  ["return {cmsgpack.unpack_one('\\1\\2\\3')}", '*2 :1 :1'],
  ["return {cmsgpack.unpack_one('\\1\\2\\3', 2)}", '*2 :-1 :3'],
  ["return {cmsgpack.unpack_limit('\\1\\2\\3', 2)}", '*3 :2 :1 :2'],
  ["return {cmsgpack.unpack_limit('\\1\\2\\3', 1, 1)}", '*2 :2 :2'],
  ['local t = {} for i = 1, 20 do t = {t} end return #cmsgpack.pack(t)', ':17'],
  ['return cjson.decode(1)', ':1'],
  ['return cjson.encode({[1.5]=1})', '$9 {"1.5":1}'],
  ['return cjson.encode({[1]=1,a=2})', '$13 {"1":1,"a":2}'],
  ['return cjson.encode({1,2,nil,4})', '$12 [1,2,null,4]'],
  [
    'return cjson.encode({1e15,1e14,0.1,123456789012345678,-0,1/3})',
    '$57 [1e+15,1e+14,0.1,1.2345678901235e+17,-0,0.33333333333333]',
  ],
  ['local t = {} for i=1,999 do t={t} end return #cjson.encode(t)', ':2000'],
  ['return tostring(cjson.decode("[1.0,2e3,-0,0x10,nan,inf]")[4])', '$2 16'],
  ['return cjson.decode(" [ 1.0 , 2e3 , 01 ] ")', '*3 :1 :2000 :1'],
  ['return cjson.decode("[true,false,null]")', '*3 :1 $-1 $-1'],
  ['return type(cjson.decode("null"))', '$8 userdata'],
  ['return cjson.decode("{\\"a\\":{\\"b\\":[1,2]}}").a.b', '*2 :1 :2'],
])
