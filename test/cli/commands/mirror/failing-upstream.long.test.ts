import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { temporaryDirectory } from '../../fixture.ts'
import { Publisher, Side } from './sides.ts'

async function start() {
  const [central, outside] = await Promise.all([Publisher.start(), Side.start()])
  onTestFinished(() => Promise.all([outside.stop(), central.upstream.close()]))
  await outside.json('repo', 'add', 'central', '--url', central.upstream.url)
  return { central, outside }
}

test('a file with a wrong checksum fails the closure, which leads to the cause', async () => {
  const { central, outside } = await start()
  const { jar } = central.artifact('org.a:lib:1')
  central.upstream.answer(`${jar}.sha1`, { body: '0'.repeat(40) })
  const list = join(temporaryDirectory(), 'wanted.txt')
  writeFileSync(list, 'org.a:lib:1')
  expect(await outside.run(['mirror', 'fetch', '--closure', 'a', list])).toMatchObject({
    exitCode: 1,
    stderr: expect.stringContaining('aether repo status'),
  })
  expect((await outside.run(['repo', 'status'])).stdout).toContain(jar)
})

test('an upstream that fails to send sources does not hold up the bundle', async () => {
  const { central, outside } = await start()
  const { jar } = central.artifact('org.a:lib:1')
  const sourcesJar = jar.replace('.jar', '-sources.jar')
  await outside.record('a', jar)
  const exportSite = () =>
    outside.json('mirror', 'export', '--for', 'a', '-o', temporaryDirectory())

  central.upstream.answer(sourcesJar, { status: 500 })
  const flags = ['--for', 'a', '-o', temporaryDirectory(), '--sources', '--json']
  const { exitCode, stdout } = await outside.run(['mirror', 'export', ...flags])
  expect(exitCode).toBe(1)
  expect(JSON.parse(stdout)).toMatchObject({
    parts: [{ files: 2 }],
    sources: { added: 0, unavailable: 1 },
  })

  central.file(sourcesJar, 'source')
  await outside.json('repo', 'reset', 'central')
  expect(await exportSite()).toMatchObject({
    parts: [{ files: 1 }],
    sources: { added: 1, unavailable: 0 },
  })
})
