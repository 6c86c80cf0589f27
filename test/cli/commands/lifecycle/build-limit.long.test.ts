import { execFile } from 'node:child_process'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { expect, onTestFinished, test } from 'vitest'
import { unpackReleasedProgram } from '../../../support/fixture/released.ts'
import { temporaryDirectory } from '../../../support/fixture/server.ts'
import { Side } from '../mirror/sides.ts'

test('the command of 0.6.0 warns of the old builds that a clean-up would remove', async () => {
  const node = await Side.start()
  onTestFinished(() => node.stop())
  for (const build of [1, 2, 3, 4]) {
    const path = `snapshots/com/acme/app/1.0-SNAPSHOT/app-1.0-20230101.00000${build}-${build}`
    await node.client.put(`${path}.jar`, `${build}`.padEnd(990))
    await node.client.put(`${path}.pom`, '<project/>')
  }
  await node.run('repo set snapshots --snapshot-builds-max 2'.split(' '))

  const home = temporaryDirectory()
  const launcher = join(unpackReleasedProgram('0.6.0', home), 'bin/aether.mjs')
  const env = { HOME: home, AETHER_SERVER: node.server.url, AETHER_TOKEN: node.server.token }
  const args = [launcher, 'repo', 'cleanup', 'snapshots', '--dry-run']
  const { stderr } = await promisify(execFile)(process.execPath, args, { env })
  expect(stderr).toContain('2 old builds (2.0 KB)')
})
