import { execSync } from 'node:child_process'
import { chownSync, existsSync, mkdirSync, renameSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { nodeRemovalWarning } from '../../src/api-types/data-directories.ts'
import { isSliceUser } from '../../src/platform/isolation/index.ts'
import { killRunner } from '../../src/platform/runner/start.process.ts'
import { startServer } from '../support/fixture/server.ts'
import { TeamNode } from './team-node.ts'

const PATIENCE = { timeout: 120_000, interval: 500 }

/** Counts its starts in a file that only its user can read. */
const APPLICATION = `
  import { appendFileSync, readFileSync } from 'node:fs'

  const path = process.env.DATA_DIR + '/starts'
  appendFileSync(path, '.', { mode: 0o600 })
  export default { fetch: () => new Response('starts: ' + readFileSync(path).length) }`

const BLUEPRINT = `
  requires = ["http-routing"]
  [slices."com.acme:app:1.0"]
  data = true
  [routing]
  "/app" = "app"`

test('an instance waits for its missing directory, and both commands in its status work', async () => {
  const node = new TeamNode()
  const data = join(node.directory, 'data')
  const path = 'instances/shop.app.1'
  const response = () => node.get('/app').catch((error) => error.code)
  const listed = async () => (await node.ok('blueprint data')).stdout

  /** Restarts the node without the directory. Resolves with the commands in the status. */
  async function moveAside(old) {
    await node.server.kill()
    await killRunner(data)
    mkdirSync(join(old, 'instances'), { recursive: true })
    renameSync(join(data, path), join(old, path))
    const { port, token } = node.server
    node.server = { ...(await startServer({ data, cwd: node.directory, port })), token }
    let status = ''
    const readStatus = async () => {
      status = (await node.run('blueprint status shop')).stdout
      return status
    }
    await expect.poll(readStatus, PATIENCE).toContain('aether blueprint delete-data')
    await expect.poll(listed, PATIENCE).toContain('attached, missing')
    expect(status).toContain('degraded')
    expect(existsSync(join(data, path, 'data'))).toBe(false)
    return [...status.matchAll(/`([^`]+)`/g)].map(([, command]) => command)
  }

  await node.start()
  await node.deploy('com.acme:app:1.0', APPLICATION)
  await node.apply('shop', BLUEPRINT)
  await expect.poll(response, PATIENCE).toBe('starts: 1')
  const member = (await node.json('cluster status')).self
  const warning = nodeRemovalWarning(member, [{ id: 'shop.app.1', node: member }])
  expect((await node.run(`cluster remove ${member}`)).stderr).toContain(warning)

  const old = join(node.directory, 'old')
  const [restore] = await moveAside(old)
  // On a replaced disk, the slice had another user.
  for (const file of [join(old, path, 'data'), join(old, path, 'data/starts')]) {
    const { uid } = statSync(file)
    if (isSliceUser(uid)) chownSync(file, uid + 9, uid + 9)
  }
  execSync(restore.replace('<old data directory>', old))
  await expect.poll(response, PATIENCE).toBe('starts: 2')
  await expect.poll(listed, PATIENCE).not.toContain('missing')
  expect(await node.error('blueprint delete-data shop.app.1')).toMatchObject({ cause: 'conflict' })

  const [, discard] = await moveAside(join(node.directory, 'lost'))
  await node.ok(discard.replace('aether ', ''))
  await expect.poll(response, PATIENCE).toBe('starts: 1')
  await expect.poll(listed, PATIENCE).not.toContain('shop.app.1')
})
