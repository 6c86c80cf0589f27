import { join } from 'node:path'
import { expect, test } from 'vitest'
import { unpackReleasedProgram } from '../../support/fixture/released.ts'
import { startServer } from '../../support/fixture/server.ts'
import { TeamNode } from '../team-node.ts'

const BILLING = `let context
export const slice = {
  start: (given) => { context = given },
  methods: {
    pid: { invoke: () => process.pid },
    put: { invoke: (entry) => context.service('caching').put(entry).catch(({ message }) => message) },
  },
}`

test('an instance of 0.5.0 keeps its name, and calls a service once that is upgraded', async () => {
  const node = new TeamNode()
  await node.start(join(unpackReleasedProgram('0.5.0', node.directory), 'bin/aether.mjs'))
  await node.ok('infra install caching')
  await node.deploy('com.acme:billing:1', BILLING)
  const blueprint = 'requires = ["caching"]\n[slices."com.acme:billing:1"]'
  await node.apply('shop', blueprint)
  const pid = await node.call('billing pid')

  const { data, port } = node.server
  await node.server.terminate()
  await startServer({ data, port, cwd: node.directory })
  await expect.poll(() => node.call('billing pid')).toBe(pid)
  await node.apply('copy', blueprint)
  await node.apply('shop', blueprint)
  expect(await node.call('billing pid')).toBe(pid)

  const book = { cache: 'prices', key: 'book' }
  expect(await node.call('billing put', { ...book, value: 9 })).toContain('infra upgrade caching')
  await node.ok('infra upgrade caching')
  await node.call('billing put', { ...book, value: 9 })
  expect(await node.call('shop/caching get', book)).toBe(9)
})
