/** A real node whose object store stops responding, for one object and then for all. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { describeUnreadiness } from '../../../src/api-types/cluster-strength.ts'
import { Admin, bytesOf, filesIn, jarPath, sha256, startNode } from '../../backup/fixture.ts'
import { temporaryDirectory } from '../../support/fixture/server.ts'
import { startProvider } from './provider.ts'

const PATIENCE = { timeout: 120_000, interval: 300 }

/** The files of `infra` are not indexed, which would read them into the caches. */
const pathOf = (name) => jarPath(name).replace('/releases/', '/infra/')
const contentOf = (name) => bytesOf(name, 200_000)

test('only a store that is silent as a whole makes reads fail early', async () => {
  const provider = await startProvider()
  const cwd = temporaryDirectory()
  writeFileSync(join(cwd, 'aether.toml'), '[storage]\ns3 = "s3://bucket/chunks"\n')
  const first = await startNode(cwd, { cwd })
  const { data } = first.server
  for (const name of ['a', 'b', 'c', 'd']) await first.deploy(pathOf(name), contentOf(name))
  const chunks = () => filesIn(join(data, 'chunks')).filter((path) => /\w{64}$/.test(path))
  await expect.poll(chunks, PATIENCE).toEqual([])
  await first.server.stop()
  for (const file of filesIn(join(data, 'chunk-cache'))) writeFileSync(file, '')
  const { url, server } = await startNode(cwd, { cwd, data, controlsJobs: true })
  await server.settle()
  const node = new Admin(url, first.token, cwd)
  await node.run('storage')
  const check = async () => (await node.run('cluster', 'status', '--check')).exitCode
  await expect.poll(check, PATIENCE).toBe(0)

  const requested = []
  let silentPart = sha256(contentOf('a'))
  provider.isSilent = (key) => {
    requested.push(key)
    return key.includes(silentPart)
  }
  const waiting = [node.digest(pathOf('a'))]
  await expect.poll(() => requested, PATIENCE).toContain('chunks/aether-probe')
  expect(await node.digest(pathOf('b'))).toBe(sha256(contentOf('b')))

  silentPart = ''
  waiting.push(node.digest(pathOf('c')))
  await expect.poll(check, PATIENCE).toBe(1)
  requested.length = 0
  expect(await node.digest(pathOf('d'))).toBe(503)
  expect(requested.join()).not.toContain(sha256(contentOf('d')))
  expect(await node.digest(pathOf('b'))).toBe(sha256(contentOf('b')))
  const status = JSON.parse(await node.text('/api/v1/cluster'))
  expect(status.members[0].vitals.isReady).toBe(true)
  expect(describeUnreadiness(status, { allowsMissingChunks: () => false })).toBeUndefined()

  provider.isSilent = () => false
  await expect.poll(check, PATIENCE).toBe(0)
  expect(await node.digest(pathOf('d'))).toBe(sha256(contentOf('d')))
  await Promise.all(waiting)
})
