import { expect, test } from 'vitest'
import { bundledServices } from '../../../src/node/services/bundled.ts'
import { writeJar } from '../../cli/fixture.ts'
import { temporaryDirectory } from '../../support/fixture/server.ts'

test('a bundled jar is read once, and again when an update has replaced it', async () => {
  const directory = temporaryDirectory()
  const write = (version: string) =>
    writeJar(directory, 'queue.jar', {
      'META-INF/MANIFEST.MF': `Slice-Artifact: g:queue:${version}\nSlice-Main: main.mjs\n\n`,
      'META-INF/aether/service.toml': 'section = "queues"',
    })
  await write('1.0.0')
  const [first] = await bundledServices(directory)
  expect(first).toMatchObject({ name: 'queue', descriptor: { section: 'queues' } })
  expect((await bundledServices(directory))[0]).toBe(first)
  await write('1.10.0')
  expect(await bundledServices(directory)).toMatchObject([{ version: '1.10.0' }])
})
