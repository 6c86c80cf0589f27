import { existsSync, mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, onTestFinished, test, vi } from 'vitest'
import { aether } from '../cli/fixture.ts'
import { ClusterNode } from '../support/fixture/cluster.ts'
import { freePort } from '../support/fixture/port.ts'
import { temporaryDirectory } from '../support/fixture/server.ts'

/** The program, whose first settings check hangs. */
const LAUNCHER = `import { existsSync, writeFileSync } from 'node:fs'
const checked = import.meta.filename + '.checked'
if (process.argv.includes('--check') && !existsSync(checked)) {
  writeFileSync(checked, '')
  await new Promise((resolve) => setTimeout(resolve, 100_000))
}
await import('${join(import.meta.dirname, '../../bin/aether.mjs')}')`

test('a rolling restart repeats a settings check that times out', async () => {
  const [directory, http] = [temporaryDirectory(), await freePort(2)]
  const launcher = join(directory, 'bin/aether.mjs')
  mkdirSync(join(directory, 'bin'))
  writeFileSync(launcher, LAUNCHER)
  const address = { host: '127.0.0.1', http, listen: http + 1 }
  const node = new ClusterNode({ id: 'a', directory, ...address, flags: [], launcher })
  onTestFinished(() => node.close())
  node.runAlone()
  await node.start()
  await node.ready()
  const env = { AETHER_TOKEN: await vi.waitUntil(() => node.newToken(), 30_000) }
  const ran = await aether(['cluster', 'rolling-restart', '--server', node.origin], { env })
  expect(ran, ran.stderr).toMatchObject({ exitCode: 0 })
  expect(existsSync(`${launcher}.checked`)).toBe(true)
}, 180_000)
