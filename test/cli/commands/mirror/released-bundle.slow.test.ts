import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { startServer, temporaryDirectory } from '../../../support/fixture/server.ts'
import { aether } from '../../fixture.ts'

const RELEASED = join(import.meta.dirname, '../../../support/fixture/released-0.2.0')

test('a bundle of 0.2.0 is imported whole, with the settings of that release', async () => {
  const cwd = temporaryDirectory()
  const key = readFileSync(join(RELEASED, 'bundle.pub'), 'utf8').trim()
  writeFileSync(join(cwd, 'aether.toml'), `[mirror]\ntrusted_keys = ["${key}"]`)
  const { url, token } = await startServer({ cwd })
  const env = { AETHER_SERVER: url, AETHER_TOKEN: token }
  const ran = await aether(['mirror', 'import', '--json', join(RELEASED, 'bundle.zip')], { env })
  expect(ran.exitCode, ran.stderr).toBe(0)
  expect(JSON.parse(ran.stdout).parts).toMatchObject([{ files: 4, taken: 4, refused: [] }])
  const read = async (path) => (await fetch(`${url}/repository/${path}`)).text()
  expect(await read('public/org/lib/lib/1.0/lib-1.0.jar')).toBe('the library')
  expect(await read('releases/com/acme/app/1.0/app-1.0.jar')).toBe('the application')
  expect(await read('public/org/lib/lib/maven-metadata.xml')).toContain('<release>1.0</release>')
})
