import { expect, test } from 'vitest'
import { aether, descriptor, startServer, temporaryDirectory, writeJar } from '../../fixture.ts'

async function jars(...names: readonly string[]): Promise<string> {
  const cwd = temporaryDirectory()
  for (const name of names) await writeJar(cwd, `${name}.jar`, descriptor('org.acme', name, '1.0'))
  return cwd
}

test('stores several files, and names each', async () => {
  const cwd = await jars('one', 'two')
  const { url } = await startServer()
  const { exitCode, stdout } = await aether(['deploy', 'one.jar', 'two.jar', '--server', url], {
    cwd,
  })
  expect([exitCode, stdout]).toEqual([
    0,
    expect.stringMatching(/^org.acme:one:1.0 is deployed .*\norg.acme:two:1.0 is deployed .*\n$/),
  ])
})

test('stops at the first one that cannot be stored, and says what was stored', async () => {
  const cwd = await jars('one', 'three')
  const { url } = await startServer()
  const args = ['deploy', 'one.jar', 'two.jar', 'three.jar', '--server', url]
  const { exitCode, stderr } = await aether(args, { cwd })
  expect([exitCode, stderr]).toEqual([
    1,
    expect.stringMatching(/two.jar.*\nAlready deployed: one.jar\./),
  ])
})

test('refuses options that fit only one', async () => {
  const args = ['deploy', 'one.jar', 'two.jar', '--artifact', 'one']
  expect(await aether(args)).toMatchObject({
    exitCode: 2,
    stderr: expect.stringContaining('--artifact requires a single file, but 2 were given'),
  })
})
