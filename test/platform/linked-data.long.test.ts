import { mkdirSync, symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { aether, writeJar } from '../cli/fixture.ts'
import { freePort } from '../support/fixture/port.ts'
import { startServer, temporaryDirectory } from '../support/fixture/server.ts'

/** Writes by each path that it knows, and imports a module beside itself. */
const MAIN = `
  import { writeFileSync } from 'node:fs'
  import { word } from './word.mjs'

  for (const directory of [process.env.HOME, process.cwd()]) writeFileSync(directory + '/file', '')
  export default { fetch: () => new Response(word) }`

test('services and applications run when the data path has a symbolic link', async () => {
  const cwd = temporaryDirectory()
  // Instances may use all of the temporary directory, so the data must not be in it.
  for (const name of ['disk', 'tmp']) mkdirSync(join(cwd, name))
  symlinkSync('disk', join(cwd, 'link'))
  writeFileSync(join(cwd, 'aether.toml'), `[routing]\nport = ${await freePort()}\n`)
  const data = join(cwd, 'link', 'data')
  const server = await startServer({ data, cwd, env: { TMPDIR: join(cwd, 'tmp') } })
  const jar = await writeJar(cwd, 'app.jar', {
    'META-INF/MANIFEST.MF': 'Slice-Artifact: com.acme:app:1.0\nSlice-Main: main.mjs\n\n',
    'main.mjs': MAIN,
    'word.mjs': "export const word = 'up'",
  })
  const env = { AETHER_SERVER: server.url, AETHER_TOKEN: server.token }
  const ran = await aether(['run', jar, '--min-healthy-time', '0'], { env, cwd })
  expect(ran.exitCode, ran.stderr).toBe(0)
  const answer = await fetch(/http:\S+\/app\//.exec(ran.stdout)[0])
  expect(await answer.text()).toBe('up')
})
