import { expect, onTestFinished, test } from 'vitest'
import { temporaryDirectory } from '../../fixture.ts'
import { Publisher, Side } from './sides.ts'

test('an upstream that fails to send sources does not hold up the bundle', async () => {
  const [central, outside] = await Promise.all([Publisher.start(), Side.start()])
  onTestFinished(() => Promise.all([outside.stop(), central.upstream.close()]))
  await outside.json('repo', 'add', 'central', '--url', central.upstream.url)
  const { jar } = central.artifact('org.a:lib:1')
  const sourcesJar = jar.replace('.jar', '-sources.jar')
  await outside.record('a', jar)
  const exportSite = (...flags: string[]) =>
    outside.json('mirror', 'export', '--for', 'a', '-o', temporaryDirectory(), ...flags)

  central.upstream.answer(sourcesJar, { status: 500 })
  expect(await exportSite('--sources')).toMatchObject({
    parts: [{ files: 1 }],
    sources: { added: 0, unavailable: 1 },
  })

  central.file(sourcesJar, 'source')
  await outside.json('repo', 'reset', 'central')
  expect(await exportSite()).toMatchObject({
    parts: [{ files: 1 }],
    sources: { added: 1, unavailable: 0 },
  })
})
