import { connect } from 'node:net'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { RawClient } from '../../cache/redis/place.ts'
import { CachingNode } from '../../support/fixture/caching.ts'
import { temporaryDirectory } from '../../support/fixture/server.ts'
import { Maven, missingMaven, run } from './maven.ts'

const isRequired = process.env['AETHER_REQUIRE_CLIENTS'] === '1'

let node: CachingNode
beforeAll(async () => {
  node = await CachingNode.start()
})
afterAll(() => node?.end())

describe.skipIf(missingMaven() !== undefined && !isRequired)('Jedis and Lettuce', () => {
  const cwd = temporaryDirectory()
  let classPath: string

  beforeAll(async () => {
    const libraries = ['redis.clients:jedis:7.1.0', 'io.lettuce:lettuce-core:6.5.5.RELEASE']
    classPath = await new Maven(cwd, node.server.url).fetchLibraries(libraries)
  }, 600_000)

  it.each(['2', '3'])('use the caches with a token, in RESP%s', async (protocol) => {
    const url = `redis://cached:${node.server.token}@127.0.0.1:${node.port}/1`
    const source = join(import.meta.dirname, 'RedisClients.java')
    const { output } = await run('java', ['-cp', classPath, source, url, protocol], { cwd })
    expect(output.match(/(?<=^= ).*/gm), output).toEqual([
      ...['lock: OK null', 'unlock: 1', 'transaction: [1, {tea=2}]', 'pipeline: 3000'],
      ...['hash: {tea=2}', 'score: 1.5'],
    ])
  })
})

it('disconnects a client whose token is revoked', async () => {
  const created = await node.run('token', 'create', 'tool', '--role', 'admin', '--json')
  const { token } = JSON.parse(created.stdout)
  const client = new RawClient(connect(node.port, '127.0.0.1'))
  await expect.poll(() => client.ask('auth', 'cached', token)).toBe('+OK')
  await node.run('token', 'revoke', 'tool')
  await expect.poll(() => client.socket.destroyed).toBe(true)
})
