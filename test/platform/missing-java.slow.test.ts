import { expect, test } from 'vitest'
import { aether } from '../cli/fixture.ts'
import { startServer } from '../support/fixture/server.ts'
import { classFor, writeJar } from './launch/jars.ts'

test('aether run says how to install the Java that a jar needs', async () => {
  const { url, token } = await startServer()
  const jar = await writeJar(['Main-Class: Main'], [['Main.class', classFor(98)]])
  const ran = await aether(['run', jar], { env: { AETHER_SERVER: url, AETHER_TOKEN: token } })
  expect(ran).toMatchObject({
    exitCode: 1,
    stderr: expect.stringContaining('brew install openjdk'),
  })
})
