import { afterAll, beforeAll, beforeEach, expect, test } from 'vitest'
import { Place, type RawClient, requestOf } from '../place.ts'

const place = new Place()
let client: RawClient

beforeAll(() => place.start())
beforeEach(async () => {
  client = place.client()
  await client.ask('flushall')
})
afterAll(() => place.end())

test('requests in one piece or byte by byte get the same replies, in order', async () => {
  const requests = Buffer.concat([
    requestOf('SET', 'a', 'x'.repeat(300)),
    requestOf('get', 'a'),
    Buffer.from('PING\r\n'),
    requestOf('strlen', 'a'),
    requestOf('get', 'b'),
  ])
  const replies = ['+OK', `$300 ${'x'.repeat(300)}`, '+PONG', ':300', '$-1']
  client.send(requests)
  for (const reply of replies) expect(await client.reply()).toBe(reply)
  for (const byte of requests) {
    client.send(Buffer.of(byte))
    await new Promise(setImmediate)
  }
  for (const reply of replies) expect(await client.reply()).toBe(reply)
})

test('keys and values are bytes, line ends and zeros among them', async () => {
  const bytes = Buffer.from(Array.from({ length: 256 }, (_, at) => at))
  await client.ask('set', bytes, bytes)
  expect(await client.ask('strlen', bytes)).toBe(':256')
  client.send(requestOf('get', bytes))
  expect(await client.reply()).toBe(`$256 ${bytes.toString('latin1').replace('\r\n', ' ')}`)
})

test('a value that is too large is refused before it has come, and the connection goes on', async () => {
  const size = 1_024 ** 2 + 1
  client.send(`*3\r\n$3\r\nSET\r\n$1\r\na\r\n$${size}\r\n`)
  expect(await client.reply()).toBe(
    '-ERR a value is limited to 1 MB, and a request is limited to twice that size',
  )
  client.send(Buffer.alloc(size))
  client.send('\r\n')
  client.send(requestOf('exists', 'a'))
  expect(await client.reply()).toBe(':0')
})

test.each([
  ['*1\r\n:3\r\n', "-ERR Protocol error: expected '$', got ':'"],
  ['*x\r\n', '-ERR Protocol error: invalid multibulk length'],
  ['*1\r\n$-4\r\n', '-ERR Protocol error: invalid bulk length'],
])('what is no request ends the connection: %j', async (text, reply) => {
  client.send(text)
  expect(await client.reply()).toBe(reply)
  client.send(requestOf('ping'))
  expect(await client.reply()).toBe('')
})

test('entries expire, and say when', async () => {
  expect(await client.ask('set', 'a', '1', 'ex', '10')).toBe('+OK')
  expect(await client.ask('ttl', 'a')).toBe(':10')
  place.nowMs += 9_999
  expect(await client.ask('get', 'a')).toBe('$1 1')
  place.nowMs += 1
  expect(await client.ask('get', 'a')).toBe('$-1')
  expect(await client.ask('ttl', 'a')).toBe(':-2')
})

test('RESP3 has maps and a null of its own', async () => {
  expect(await client.ask('hset', 'h', 'f', '1')).toBe(':1')
  expect(await client.ask('hgetall', 'h')).toBe('*2 $1 f $1 1')
  expect(await client.ask('hello', '3')).toContain('%7 $6 server $5 redis')
  expect(await client.ask('hgetall', 'h')).toBe('%1 $1 f $1 1')
  expect(await client.ask('get', 'none')).toBe('_')
})

test('a port that is taken is refused with what to do', async () => {
  const late = new Place()
  await expect(late.start(place.port)).rejects.toThrow(/in use.* another port in \[caching\]/)
  await late.end()
})

test.each(['{engine:persistent}', 'null', '5'])(
  'settings that are not JSON are refused: %s',
  async (text) => {
    expect(await client.ask('aether.open', 'prices', text, 'com.acme:shop', '1')).toMatch(
      /^-ERR settings must be JSON/,
    )
  },
)

test('names that all objects of JavaScript have are as unknown as others', async () => {
  const open = ['aether.open', 'prices', '{"toString":1}', 'com.acme:shop', '1']
  expect(await client.ask(...open)).toMatch(/^-ERR unknown cache setting 'toString'/)
  expect(await client.ask('constructor')).toMatch(/^-ERR unknown command/)
  expect(await client.ask('command', 'info', 'constructor')).toBe('*1 *-1')
})

test('a cache that gives nothing up refuses more, and a script finishes its work', async () => {
  const settings = '{"eviction":"none","maxEntries":2}'
  expect(await client.ask('aether.open', 'jobs', settings, 'com.acme:shop', '1')).toBe('+OK')
  await client.ask('select', 'jobs')
  expect(await client.ask('config', 'get', 'maxmemory-policy')).toContain('noeviction')
  expect(await client.ask('info', 'memory')).toContain('maxmemory_policy:noeviction')
  const script = "for i = 1, 4 do redis.call('set', 'key' .. i, i) end"
  expect(await client.ask('eval', script, '0')).toBe('$-1')
  expect(await client.ask('dbsize')).toBe(':4')
  const refusal = /^-OOM the cache 'default\/jobs' is full, and eviction is disabled/
  expect(await client.ask('rpush', 'list', 'a')).toMatch(refusal)
  expect(await client.ask('eval', script, '0')).toMatch(refusal)
  expect(await client.ask('del', 'key1', 'key2', 'key3')).toBe(':3')
  expect(await client.ask('rpush', 'list', 'a')).toBe(':1')
})

test('names that every object has are no options', async () => {
  expect(await client.ask('set', 'a', '1', 'constructor', '5')).toBe('-ERR syntax error')
  expect(await client.ask('bitop', 'constructor', 'b', 'a')).toBe('-ERR syntax error')
  expect(await client.ask('constructor')).toMatch(/^-ERR unknown command/)
})

test('an unknown command is refused as Redis refuses it', async () => {
  expect(await client.ask('pfadd', 'a', 'b')).toBe(
    "-ERR unknown command 'pfadd', with args beginning with: 'a' 'b'",
  )
})

test('INFO tells monitors of the memory and how the caches are used', async () => {
  await client.ask('set', 'a', 'x'.repeat(1_000))
  const [, before = ''] = /keyspace_hits:(\d+)/.exec(await client.ask('info', 'stats')) ?? []
  await client.ask('get', 'a')
  expect(await client.ask('info', 'stats')).toContain(`keyspace_hits:${Number(before) + 1}`)
  expect(await client.ask('info', 'memory')).toMatch(/used_memory:1\d{3} .* maxmemory:67108864/)
})

test('only reads count as hits and misses, also in a transaction or script', async () => {
  const counts = async () =>
    (await client.ask('info', 'stats')).match(/(?<=keyspace_(hits|misses):)\d+/g).map(Number)
  const [hits, misses] = await counts()
  for (const write of ['hset h f 1', 'hset h f 2', 'incr n', 'multi', 'sadd s a', 'exec']) {
    await client.ask(...write.split(' '))
  }
  await client.ask('eval', "return redis.call('hset', KEYS[1], 'f', '3')", '1', 'h')
  expect(await counts()).toEqual([hits, misses])
  await client.ask('hget', 'h', 'f')
  await client.ask('getdel', 'absent')
  expect(await counts()).toEqual([hits + 1, misses + 1])
})

test('INFO and CLIENT INFO have the fields that common clients read', async () => {
  const info = await client.ask('info')
  const fields = `redis_version run_id uptime_in_seconds uptime_in_days connected_clients maxclients
    used_memory_human used_memory_peak_human maxmemory_human loading aof_enabled role cluster_enabled
    total_commands_processed total_connections_received pubsub_channels`.split(/\s+/)
  expect(fields.filter((field) => !info.includes(` ${field}:`))).toEqual([])
  expect(await client.ask('info', 'persistence')).toContain('loading:0')
  place.nowMs += 3_000
  const own = await client.ask('client', 'info')
  expect(own).toMatch(/ age=3 idle=0 flags=N db=0 .* cmd=client\|info user=default /)
  expect(own.match(/[\w-]+(?==)/g).join(' ')).toBe(
    'id addr laddr fd name age idle flags db sub psub ssub multi qbuf qbuf-free argv-mem ' +
      'multi-mem rbs rbp obl oll omem tot-mem events cmd user redir resp lib-name lib-ver',
  )
})

test.each([
  'client',
  'command',
  'config',
  'memory',
  'object',
  'pubsub',
  'script',
  'xgroup',
  'xinfo',
])('%s has the HELP that its errors recommend', async (command) => {
  expect(await client.ask(command, 'nonsense')).toMatch(/^-ERR unknown subcommand/)
  expect(await client.ask(command, 'help')).toMatch(/^\*\d+ \+\w+ <subcommand>/)
})

test('nothing that a client says of itself breaks the lines of CLIENT LIST', async () => {
  expect(await client.ask('client', 'setinfo', 'lib-name', 'a\nid=1')).toMatch(/^-ERR/)
  expect(await client.ask('hello', '2', 'setname', 'a b')).toMatch(/^-ERR/)
})

test('a transaction runs as one, or not at all when a watched key has changed', async () => {
  await client.ask('watch', 'a')
  await client.ask('multi')
  expect(await client.ask('incr', 'a')).toBe('+QUEUED')
  expect(await client.ask('get', 'a')).toBe('+QUEUED')
  expect(await client.ask('exec')).toBe('*2 :1 $1 1')
  await client.ask('watch', 'a')
  await place.client().ask('set', 'a', '5')
  await client.ask('multi')
  await client.ask('incr', 'a')
  expect(await client.ask('exec')).toBe('*-1')
  expect(await client.ask('get', 'a')).toBe('$1 5')
})

test('a transaction notices that a watched key has expired or was flushed, and no other', async () => {
  for (const end of ['expired', 'flushed']) {
    await client.ask('set', 'a', '1', 'ex', '10')
    await client.ask('watch', 'a')
    if (end === 'expired') place.nowMs += 10_000
    else await place.client().ask('flushall')
    await client.ask('multi')
    expect(await client.ask('exec')).toBe('*-1')
  }
  await client.ask('watch', 'nothing')
  await place.client().ask('flushall')
  await client.ask('multi')
  expect(await client.ask('exec')).toBe('*0')
})

test('whoever goes on with nonsense is disconnected', async () => {
  const closed = new Promise((resolve) => client.socket.once('close', resolve))
  client.send('*x\r\n')
  const sending = setInterval(() => client.send('more'), 20)
  await closed
  clearInterval(sending)
})

test('deletions are told to those who listen for them', async () => {
  const listener = place.client()
  await listener.ask('psubscribe', '__keyevent@0__:*')
  await client.ask('getset', 'a', '1')
  await client.ask('del', 'a')
  expect(await listener.reply()).toContain('$18 __keyevent@0__:del $1 a')
})

/** Requests after `set a 1` and `zadd z 1 m`, and the events of Redis with `gxeE` for them. */
test.each([
  ['rename a b', '0:rename_from a, 0:rename_to b'],
  ['renamenx a b', '0:rename_from a, 0:rename_to b'],
  ['rename a z', '0:rename_from a, 0:rename_to z'],
  ['rename a a', ''],
  ['move a 1', '0:move_from a, 1:move_to a'],
  ['copy a z replace', '0:copy_to z'],
  ['zunionstore a 1 z', ''],
  ['zrangestore a z 0 -1', ''],
  ['zunionstore a 1 none', '0:del a'],
  ['zrem z m', '0:del z'],
  ['expire a 10, persist a', '0:expire a, 0:persist a'],
  ['set a 2 ex 10, setex b 10 1', '0:expire a, 0:expire b'],
  ['expire a -1', '0:del a'],
])('the events of %s', async (requests, expected) => {
  await client.ask('set', 'a', '1')
  await client.ask('zadd', 'z', '1', 'm')
  const listener = place.client()
  await listener.ask('psubscribe', '*')
  for (const request of requests.split(', ')) await client.ask(...request.split(' '))
  await client.ask('publish', 'end', '')
  const events: string[] = []
  for (;;) {
    const [, database, event, key] = /@(\d)__:(\w+) \S+ (\w)/.exec(await listener.reply()) ?? []
    if (event === undefined) break
    events.push(`${database}:${event} ${key}`)
  }
  await listener.ask('punsubscribe')
  expect(events.join(', ')).toBe(expected)
})

test('messages reach those who listen', async () => {
  const listener = place.client()
  expect(await listener.ask('subscribe', 'news')).toBe('*3 $9 subscribe $4 news :1')
  expect(await client.ask('publish', 'news', 'hello')).toBe(':1')
  expect(await listener.reply()).toBe('*3 $7 message $4 news $5 hello')
})

test('subscriptions are confirmed and messages come while replies are off', async () => {
  const listener = place.client()
  listener.send('client reply off\r\n')
  expect(await listener.ask('subscribe', 'quiet')).toBe('*3 $9 subscribe $5 quiet :1')
  await client.ask('publish', 'quiet', 'hi')
  expect(await listener.reply()).toBe('*3 $7 message $5 quiet $2 hi')
})

test('sharded messages are for those who listen to them alone', async () => {
  const [listener, other] = [place.client(), place.client()]
  expect(await listener.ask('ssubscribe', 'cups')).toBe('*3 $10 ssubscribe $4 cups :1')
  await other.ask('subscribe', 'cups')
  expect(await client.ask('spublish', 'cups', 'hi')).toBe(':1')
  expect(await listener.reply()).toBe('*3 $8 smessage $4 cups $2 hi')
  expect(await client.ask('publish', 'cups', 'you')).toBe(':1')
  expect(await other.reply()).toBe('*3 $7 message $4 cups $3 you')
  expect(await client.ask('pubsub', 'shardchannels')).toBe('*1 $4 cups')
  expect(await listener.ask('sunsubscribe')).toBe('*3 $12 sunsubscribe $4 cups :0')
  expect(await client.ask('pubsub', 'shardnumsub', 'cups')).toBe('*2 $4 cups :0')
})

test('libraries learn what they ask when they connect', async () => {
  expect(await client.ask('info', 'server')).toContain('os:Linux')
  expect(await client.ask('role')).toBe('*3 $6 master :0 *0')
  expect(await client.ask('wait', '1', '100')).toBe(':0')
  await client.ask('hello', '3')
  expect(await client.ask('pubsub', 'numsub', 'none')).toBe('*2 $4 none :0')
  const about = '*1 *10 $3 get :2 ~1 +readonly :1 :1 :1 ~0 *0 *0 *0'
  expect(await client.ask('command', 'info', 'get')).toBe(about)
})

test('off loopback nothing works without a token, and blueprints have databases of their own', async () => {
  const closed = await new Place({ isOpen: false }).start()
  const stranger = closed.client()
  expect(await stranger.ask('get', 'a')).toBe('-NOAUTH Authentication required.')
  expect(await stranger.ask('auth', 'wrong')).toMatch(/^-WRONGPASS/)
  expect(await stranger.ask('auth', 'shop', 'secret')).toBe('+OK')
  expect(await stranger.ask('set', 'a', '1')).toBe('+OK')
  const other = closed.client()
  expect(await other.ask('hello', '3', 'auth', 'default', 'secret')).toMatch(/^%7/)
  expect(await other.ask('dbsize')).toBe(':0')
  await closed.end()
})

test('a client that authenticates again stays in its database', async () => {
  await client.ask('auth', 'shop', 'secret')
  await client.ask('select', '3')
  await client.ask('set', 'where', 'three')
  await client.ask('auth', 'shop', 'secret')
  expect(await client.ask('get', 'where')).toBe('$5 three')
})
