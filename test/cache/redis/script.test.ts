import { createHash } from 'node:crypto'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { Place, type RawClient } from './place.ts'

const place = new Place()
let client: RawClient

beforeAll(async () => {
  await place.start()
  client = place.client()
})
afterAll(() => place.end())

/** As the documentation of Redis, redlock, Spring Integration and rate-limiter-flexible have them. */
const RELEASE = `if redis.call("get",KEYS[1]) == ARGV[1] then return redis.call("del",KEYS[1]) else return 0 end`
const REDLOCK = `
	-- Return 0 if an entry already exists.
	for i, key in ipairs(KEYS) do
		if redis.call("exists", key) == 1 then
			return 0
		end
	end

	-- Create an entry for each provided key.
	for i, key in ipairs(KEYS) do
		redis.call("set", key, ARGV[1], "PX", ARGV[2])
	end

	-- Return the number of entries added.
	return #KEYS
`
const SPRING = `local lockClientId = redis.call('GET', KEYS[1])
if lockClientId == ARGV[1] then
	redis.call('PEXPIRE', KEYS[1], ARGV[2])
	return true
elseif not lockClientId then
	redis.call('SET', KEYS[1], ARGV[1], 'PX', ARGV[2])
	return true
end
return false
`
const LIMIT = `redis.call('set', KEYS[1], 0, 'EX', ARGV[2], 'NX') local consumed = redis.call('incrby', KEYS[1], ARGV[1]) local ttl = redis.call('pttl', KEYS[1]) if ttl == -1 then   redis.call('expire', KEYS[1], ARGV[2])   ttl = 1000 * ARGV[2] end return {consumed, ttl} `

test('a lock is released by its owner only', async () => {
  expect(await client.ask('set', 'a', 'me', 'nx', 'px', '1000')).toBe('+OK')
  expect(await client.ask('eval', RELEASE, '1', 'a', 'you')).toBe(':0')
  expect(await client.ask('eval', RELEASE, '1', 'a', 'me')).toBe(':1')
})

test('several keys are locked at once, or none', async () => {
  expect(await client.ask('eval', REDLOCK, '2', 'b', 'c', 'me', '1000')).toBe(':2')
  expect(await client.ask('eval', REDLOCK, '2', 'd', 'c', 'you', '1000')).toBe(':0')
  expect(await client.ask('exists', 'd')).toBe(':0')
  expect(await client.ask('pttl', 'b')).toBe(':1000')
})

test('a lock is extended by its owner, and refused to others', async () => {
  const sha = await client.ask('script', 'load', SPRING)
  const digest = sha.split(' ')[1] ?? ''
  expect(await client.ask('evalsha', digest, '1', 'e', 'me', '60000')).toBe(':1')
  expect(await client.ask('evalsha', digest, '1', 'e', 'me', '60000')).toBe(':1')
  expect(await client.ask('evalsha', digest, '1', 'e', 'you', '60000')).toBe('$-1')
  expect(await client.ask('evalsha', 'f'.repeat(40), '0')).toMatch(/^-NOSCRIPT /)
})

test('a rate limiter counts within its window', async () => {
  expect(await client.ask('eval', LIMIT, '1', 'f', '1', '5')).toBe('*2 :1 :5000')
  place.nowMs += 4_000
  expect(await client.ask('eval', LIMIT, '1', 'f', '1', '5')).toBe('*2 :2 :1000')
  place.nowMs += 1_000
  expect(await client.ask('eval', LIMIT, '1', 'f', '1', '5')).toBe('*2 :1 :5000')
})

test('a script that exceeds a limit says that its writes are undone', async () => {
  const reply = await client.ask('eval', "redis.call('set', 'g', 1) return ('x'):rep(1e9)", '0')
  expect(reply).toMatch(/^-ERR user_script:1: a string is too long; its writes were undone/)
})

test('a script reads the time of the caches', async () => {
  place.nowMs = 2_005_000
  expect(await client.ask('eval', "return redis.call('TIME')", '0')).toBe('*2 $4 2005 $1 0')
})

test.each([
  ['local t = {} for i = 3, 1, -1 do table.insert(t, i) end return t', '*3 :3 :2 :1'],
  ['local n = 0 while n < 5 do n = n + 1 if n == 3 then break end end return n', ':3'],
  [
    'local f f = function(n) if n < 2 then return n end return f(n-1) + f(n-2) end return f(10)',
    ':55',
  ],
  ["return ('a'..1 ..'b'):upper() .. #'xyz' .. tostring(2^3 % 5)", '$5 A1B33'],
  ["return {1, 'x', true, false, nil, 3}", '*4 :1 $1 x :1 $-1'],
  ['return redis.pcall("nix").err', "$53 ERR unknown command 'nix', with args beginning with:"],
  ['return redis.status_reply("FINE")', '+FINE'],
  ['return cjson.decode(ARGV[1] or "[1,null]")', '*2 :1 $-1'],
  ['local a = {} a[1] = a return {1, a}', '-ERR stack overflow'],
  [
    'while true do end',
    '-ERR the script exceeded its execution limit: the CPU time limit is 0.5 s',
  ],
  [
    'return "a',
    "-ERR Error compiling script (new function): user_script:1: unfinished string near '<eof>'",
  ],
])('%s', async (source, reply) => {
  expect(await client.ask('eval', source, '1', 'counter')).toBe(reply)
})

test.each([
  ['return redis.call("incr", KEYS[1], 1)', "ERR wrong number of arguments for 'incr' command", 1],
  ['local a\nreturn a.b', "ERR user_script:2: attempt to index local 'a' (a nil value)", 2],
  [
    'return nix',
    "ERR user_script:1: Script attempted to access nonexistent global variable 'nix'",
    1,
  ],
  ['x = 1', 'ERR user_script:1: Attempt to modify a readonly table', 1],
  ['error({ err = "MINE is this" })', 'MINE is this', 1],
])('%s fails in the words of Redis', async (source, message, line) => {
  const digest = createHash('sha1').update(source).digest('hex')
  const reply = `-${message} script: ${digest}, on @user_script:${line}.`
  expect(await client.ask('eval', source, '1', 'counter')).toBe(reply)
})

test.each([
  ["return redis.pcall('incr', KEYS[1], 1)", "-ERR wrong number of arguments for 'incr' command"],
  ["return redis.pcall('incr', KEYS[1], 1).err", /^\$\d+ ERR wrong number/],
  ["local ok, text = pcall(redis.call, 'incr') return { tostring(ok), text }", /^\*2 \$5 false \$/],
  ["return redis.pcall('eval', 'return 1', '0')", /not allowed from script$/],
  ["return redis.call('keys', 'no*')", '*0'],
  ["redis.call('flushdb') return { redis.call('dbsize'), redis.call('echo', 'a') }", '*2 :0 $1 a'],
  ["return redis.pcall('set', KEYS[1], {})", /arguments must be strings or integers$/],
  [
    "return redis.call('set', KEYS[1], 0.1).ok .. redis.call('get', KEYS[1])",
    /0.1000000000000000\d$/,
  ],
  ["redis.call('set', KEYS[1], 2 ^ 53) return redis.call('get', KEYS[1])", '$16 9007199254740992'],
  ["redis.call('set', KEYS[1], '\\0\\255') return #redis.call('get', KEYS[1])", ':2'],
  ["return { type(redis.call('get', 'none')), redis.call('exists', 'none') }", '*2 $7 boolean :0'],
  ["return redis.error_reply('wrong')", '-ERR wrong'],
  ["return redis.error_reply('-MINE wrong')", '-MINE wrong'],
  ["return { err = 'MINE wrong' }", '-MINE wrong'],
  ['return { 1.9, -1.9, 2 ^ 63, 0 / 0 }', `*4 :1 :-1 :${-(2n ** 63n)} :${-(2n ** 63n)}`],
  ["return redis.sha1hex('a')", '$40 86f7e437faa5a7fce15d1ddcb9eaeaea377667b8'],
  ["redis.log(redis.LOG_WARNING, 'x') return redis.REDIS_VERSION_NUM", ':459264'],
  ['redis.replicate_commands() redis.setresp(2)', '$-1'],
])('%s', async (source, reply) => {
  expect(await client.ask('eval', source, '1', 'other')).toEqual(
    typeof reply === 'string' ? reply : expect.stringMatching(reply),
  )
})

test('lists, words and numbers are read from replies', async () => {
  await client.ask('hset', 'hash', 'a', '1', 'b', '\xff')
  const source = `
    local all = redis.call('hgetall', 'hash')
    local some = redis.call('hmget', 'hash', 'b', 'none')
    return { #all, all[1], all[2], #some[1], tostring(some[2]), redis.call('hlen', 'hash') }`
  expect(await client.ask('eval', source, '0')).toBe('*6 :4 $1 a $1 1 :2 $5 false :2')
})

test('the first line may name the language', async () => {
  expect(await client.ask('eval', '#!lua flags=no-writes\nreturn nix', '0')).toMatch(
    /user_script:2:/,
  )
})

test('EVAL with bytes that are no text', async () => {
  const source = Buffer.from("return '\xff\xfe' .. ARGV[1]", 'latin1')
  expect(await client.ask('eval', source, '0', Buffer.from([0xc3, 0x28]))).toBe('$4 \xff\xfe\xc3(')
})

test('a script that is nested too deeply is refused', async () => {
  const source = `return ${'('.repeat(50_000)}`
  expect(await client.ask('eval', source, '0')).toMatch(/chunk has too many syntax levels/)
})

test('a script that has promised to read only writes nothing', async () => {
  await client.ask('set', 'a', '1')
  expect(await client.ask('eval_ro', "return redis.call('get', KEYS[1])", '1', 'a')).toBe('$1 1')
  for (const command of ["'del', 'a'", "'publish', 'a', 'b'"]) {
    const script = `return redis.pcall(${command})`
    const refusal = '-ERR Write commands are not allowed from read-only scripts.'
    expect(await client.ask('eval_ro', script, '0')).toBe(refusal)
    const digest = createHash('sha1').update(script).digest('hex')
    expect(await client.ask('evalsha_ro', digest, '0')).toBe(refusal)
    expect(await client.ask('evalsha', digest, '0')).toMatch(/^:/)
  }
})

/** A script, and what Redis 7 answers in RESP2 and in RESP3. */
test.each([
  ["return { map = { a = 'b' } }", '*2 $1 a $1 b', '%1 $1 a $1 b'],
  ['return { set = { a = true } }', '*1 $1 a', '~1 $1 a'],
  ['return { double = 1.5 }', '$3 1.5', ',1.5'],
  ["return { big_number = '123' }", '$3 123', '(123'],
  ["return { verbatim_string = { format = 'txt', string = 'hi' } }", '$2 hi', '=6 txt:hi'],
  ['return { map = 1, 2 }', '*1 :2', '*1 :2'],
  ['redis.setresp(3) return { true, false }', '*2 :1 :0', '*2 #t #f'],
  ["redis.setresp(3) return type(redis.call('get', 'none'))", '$3 nil', '$3 nil'],
  ["redis.setresp(3) return redis.call('hgetall', 'h').map.a", '$1 1', '$1 1'],
  ["redis.setresp(3) return redis.call('smembers', 's')", '*1 $1 a', '~1 $1 a'],
  ["redis.setresp(3) return redis.call('zscore', 'z', 'a')", '$4 -inf', ',-inf'],
  ["redis.call('select', 1) return redis.call('exists', 'h')", ':0', ':0'],
])('%s', async (source, ...replies) => {
  const own = place.client()
  await own.ask('hset', 'h', 'a', '1')
  await own.ask('sadd', 's', 'a')
  await own.ask('zadd', 'z', '-inf', 'a')
  for (const [at, reply] of replies.entries()) {
    await own.ask('hello', `${2 + at}`)
    expect(await own.ask('eval', source, '0')).toBe(reply)
  }
  expect(await own.ask('del', 'h', 's', 'z')).toBe(':3')
})
