import { once } from 'node:events'
import { createServer } from 'node:http'
import { expect, onTestFinished, test } from 'vitest'
import { TAKEN_OVER } from '../../src/cli/commands/backup/take-over.ts'
import { TeamNode } from '../platform/team-node.ts'

const PATIENCE = { timeout: 60_000 }
const TAKE_OVER = 'aether backup take-over'

test('a restored server runs no application and sends no webhook until it takes over', async () => {
  const calls: string[] = []
  const outside = createServer((request, response) => response.end(`${calls.push(request.url)}`))
  await once(outside.listen(0, '127.0.0.1'), 'listening')
  onTestFinished(() => void outside.close())
  const url = `http://127.0.0.1:${outside.address().port}`
  const source = new TeamNode()
  const backup = [`${source.directory}/backups`, '--key', `${source.directory}/backup.key`]
  await source.start()
  await source.deploy(
    'com.acme:mailer:1',
    `export const slice = { start: () => fetch('${url}/mail') }`,
  )
  await source.apply('billing', '[slices."com.acme:mailer:1"]\nsingleton = true')
  await source.ok(`webhook add ci ${url}/hook`)
  await source.ok('backup create', ...backup)
  await source.server.stop()

  for (const takeOver of ['backup take-over', 'backup setup later']) {
    const copy = new TeamNode()
    await copy.start()
    calls.length = 0
    expect((await copy.ok('backup restore', ...backup)).stdout).toContain(TAKE_OVER)
    await copy.deploy('com.acme:other:1', 'export const slice = {}')
    for (const refused of ['blueprint restart billing', 'task run billing', 'webhook test ci']) {
      expect((await copy.run(refused)).stderr).toContain(TAKE_OVER)
    }
    for (const command of ['blueprint status billing', 'doctor']) {
      const { stdout, stderr } = await copy.run(command)
      expect(stdout + stderr).toContain(TAKE_OVER)
    }
    expect((await copy.json('webhook list')).webhooks[0].pending).toBeGreaterThan(0)
    const { stdout } = await copy.run('blueprint status billing --json')
    expect([JSON.parse(stdout).instances, calls]).toEqual([[], []])

    expect((await copy.ok(takeOver)).stdout).toContain(TAKEN_OVER)
    await expect.poll(() => new Set(calls), PATIENCE).toEqual(new Set(['/hook', '/mail']))
    expect(await copy.json('backup take-over')).toEqual({ wasHeld: false })
    await copy.server.stop()
  }
})
