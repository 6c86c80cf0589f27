import { expectAnswers } from './answers.ts'

expectAnswers([
  ["return #'\\0\\1\\255' .. ('\\0\\1\\255'):byte(3)", '$4 3255'],
  ["return {('abc'):byte(), ('abc'):byte(2), ('abc'):byte(-1)}", '*3 :97 :98 :99'],
  ["return {('abcdef'):byte(2, 4)}", '*3 :98 :99 :100'],
  ["return {select('#', (''):byte()), select('#', ('a'):byte(5))}", '*2 :0 :0'],
  ['return string.char(72, 105) .. string.char()', '$2 Hi'],
  [
    "return {('Hello'):upper(), ('Hello'):lower(), ('abc'):reverse(), ('ab'):rep(3), ('ab'):rep(0), ('ab'):rep(-1), ('abc'):len()}",
    '*7 $5 HELLO $5 hello $3 cba $6 ababab $0  $0  :3',
  ],
  [
    "return {('hello'):sub(2, 3), ('hello'):sub(-3), ('hello'):sub(2), ('hello'):sub(0), ('hello'):sub(10), ('hello'):sub(-100, 2), ('hello'):sub(3, 2), ('hello'):sub(2, -2)}",
    '*8 $2 el $3 llo $4 ello $5 hello $0  $2 he $0  $3 ell',
  ],
  [
    "return {('hello world'):find('o w'), ('hello'):find('l'), (('hello'):find('xyz') == nil) and 1}",
    '*3 :5 :3 :1',
  ],
  [
    "return {('a.b'):find('.', 1, true), ('a.b'):find('%.'), ('abc'):find('b', -1) == nil and 1, ('abc'):find('', 10) == nil and 1, ('abc'):find('')}",
    '*6 :2 :2 :1 $-1 :1 :0',
  ],
  ["return {('key = value'):match('^(%w+)%s*=%s*(%w+)$')}", '*2 $3 key $5 value'],
  ["return {('2024-01-02'):match('(%d+)-(%d+)-(%d+)')}", '*3 $4 2024 $2 01 $2 02'],
  [
    "return {('hello'):match('.-l'), ('hello'):match('.*l'), ('hello'):match('l*', 3), ('hello'):match('()ll()')}",
    '*5 $3 hel $4 hell $2 ll :3 :5',
  ],
  [
    "return {('[[x]]'):match('%[%[(.-)%]%]'), ('f(a(b)c)d'):match('%b()'), ('THE (quick) fox'):find('%((%a+)%)')}",
    '*5 $1 x $7 (a(b)c) :5 :11 $5 quick',
  ],
  [
    "return {('abcabc'):match('(a)(b)%1') == nil and 1, ('abab'):match('(a)(b)%1%2'), ('x'):match('[^x]') == nil and 1, ('a]b'):match('[]]'), ('a-b'):match('[a%-]+'), ('a^b'):match('[%^]')}",
    '*6 :1 $1 a :1 $1 ] $2 a- $1 ^',
  ],
  ["return {('THE (quick) fox'):gsub('%w+', string.lower)}", '*2 $15 the (quick) fox :3'],
  [
    "return {('hello world'):gsub('o', '0'), ('hello world'):gsub('o', '0', 1), ('hello'):gsub('', '-'), ('abc'):gsub('%w', '%0%0'), ('abc def'):gsub('(%w+) (%w+)', '%2 %1')}",
    '*6 $11 hell0 w0rld $11 hell0 world $11 -h-e-l-l-o- $6 aabbcc $7 def abc :1',
  ],
  [
    "return {('$name is $age'):gsub('%$(%w+)', {name = 'Bob', age = 42}), ('abc'):gsub('b', {}), ('abc'):gsub('b', function() end), ('abc'):gsub('b', function() return false end)}",
    '*5 $9 Bob is 42 $3 abc $3 abc $3 abc :1',
  ],
  ["return {('  trim  '):gsub('^%s*(.-)%s*$', '%1')}", '*2 $4 trim :1'],
  [
    "return {('abc'):gsub('^a', 'x'), ('aaa'):gsub('^a', 'x'), ('a$'):gsub('$', 'x'), ('a$b'):gsub('%$', 'x')}",
    '*5 $3 xbc $3 xaa $3 a$x $3 axb :1',
  ],
  [
    "local s = '' for k, v in ('a=1, b=2'):gmatch('(%w+)=(%w+)') do s = s .. k .. v end return s",
    '$4 a1b2',
  ],
  ["local n = 0 for w in ('one two  three'):gmatch('%a+') do n = n + #w end return n", ':11'],
  ["local s = '' for a in ('abc'):gmatch('') do s = s .. '.' end return s", '$4 ....'],
  ["local s = '' for a in ('^a^a'):gmatch('^a') do s = s .. a end return s", '$4 ^a^a'],
  [
    "return {('THE (quick) fox'):gsub('%f[%a]%a+', 'X'), ('hello'):find('%f[%z]')}",
    '*3 $7 X (X) X :6 :5',
  ],
  ["return {('a,b,,c'):gsub(',', ';'), ('x'):rep(3, ',')}", '*2 $6 a;b;;c $3 xxx'],
  ["return ('a'):find('a)')", '$-1'],
  [
    "return {('a+b'):match('a+b') == nil and 1, ('aaab'):match('a+b'), ('b'):match('a?b'), ('b'):match('a-b'), ('aXb'):match('a%ub'), ('a b'):match('a%sb'), ('a_b'):match('a%pb'), ('a\\1b'):match('a%cb') == 'a\\1b' and 1, ('fF0'):match('%x+')}",
    '*9 :1 $4 aaab $1 b $1 b $3 aXb $3 a b $3 a_b :1 $3 fF0',
  ],
  [
    "return {string.format('%10.3f|', 3.14159), string.format('%+d % d', 5, 5), string.format('%s', 12), string.format('%d', '12'), string.format('%.3s', 'abcdef'), string.format('%5s|%-5s|', 'a', 'b')}",
    '*6 $11      3.142| $5 +5  5 $2 12 $2 12 $3 abc $12     a|b    |',
  ],
  ['return ("x"):rep(2) .. #"abc" .. -1', '$5 xx3-1'],
  ['local s = "x" return s:upper():lower():rep(2)', '$2 xx'],
  ['return "a" .. ("a"):rep(3) .. 1 .. 2', '$6 aaaa12'],
  [
    'return string.format("%-5d|%05d|%+d|% d|%#x|%.3s|%10s|%-10s|%5c", 3, 3, 3, 3, 255, "abcdef", "abc", "abc", 65)',
    '$54 3    |00003|+3| 3|0xff|abc|       abc|abc       |    A',
  ],
  [
    'return string.format("%d", -1) .. string.format("%x", -1) .. string.format("%u",-1)',
    '$38 -1ffffffffffffffff18446744073709551615',
  ],
  [
    'return string.format("%.14g %.17g %.3f %f", 0.1, 0.1, 1e22, 1e15)',
    '$75 0.1 0.10000000000000001 10000000000000000000000.000 1000000000000000.000000',
  ],
  [
    'return string.format("%d %d", 2^31, 2^53) .. string.format("%d", 2^63) .. string.format("%x", 2^40)',
    '$58 2147483648 9007199254740992-922337203685477580810000000000',
  ],
  ['return ("abc"):sub(1,math.huge)', '$0'],
  ['return ("abc"):sub(-2)', '$2 bc'],
  ['return ("abc"):sub(2.9)', '$2 bc'],
])
