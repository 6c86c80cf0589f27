/** What npm, an archive or a package does to a running node: it replaces the program's files. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { cpSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { cleanEnvironment } from '../support/fixture/environment.ts'
import { freePort } from '../support/fixture/port.ts'
import { temporaryDirectory } from '../support/fixture/server.ts'
import { Upstream } from '../support/fixture/upstream.ts'

const CHECKOUT = join(import.meta.dirname, '../..')
const FILE = 'org/lib/lib/1/lib-1.txt'

test('a node uses an upstream and its API for the first time after its modules were deleted', async () => {
  const upstream = await Upstream.start()
  onTestFinished(() => upstream.close())
  upstream.answer(FILE, { body: 'content' })
  const home = temporaryDirectory()
  for (const path of ['bin', 'dist/cli', 'lib/infra', 'package.json']) {
    cpSync(join(CHECKOUT, path), join(home, path), { recursive: true })
  }
  symlinkSync(join(CHECKOUT, 'node_modules'), join(home, 'node_modules'))
  const settings = `port = 0\n[repositories.upstream]\ntype = "proxy"\nurl = "${upstream.url}"\n`
  writeFileSync(join(home, 'aether.toml'), settings)
  const node = spawn(process.execPath, ['bin/aether.mjs', 'start', '--json'], {
    cwd: home,
    env: cleanEnvironment(),
    stdio: ['ignore', 'pipe', 'ignore'],
  })
  onTestFinished(() => void node.kill('SIGKILL'))
  const { url, token } = JSON.parse(String(await once(node.stdout, 'data')))

  rmSync(join(home, 'dist'), { recursive: true })

  const headers = { authorization: `Bearer ${token}` }
  const proxied = await fetch(`${url}/repository/upstream/${FILE}`, { headers })
  expect([proxied.status, await proxied.text()]).toEqual([200, 'content'])
  expect((await fetch(`${url}/api/v1/diagnostics`, { headers })).status).toBe(200)
})

test('an instance serves its first request after its modules were deleted', async () => {
  const home = temporaryDirectory()
  for (const path of ['dist/launch', 'package.json']) {
    cpSync(join(CHECKOUT, path), join(home, path), { recursive: true })
  }
  const main = join(home, 'main.mjs')
  writeFileSync(
    main,
    "console.log('loaded'); export default { fetch: () => new Response('hello') }",
  )
  const identity = { name: 'hello', artifact: 'com.acme:hello:1', digest: '0' }
  const port = await freePort()
  const instance = spawn(process.execPath, [join(home, 'dist/launch/module-host.driver.js')], {
    env: { PORT: `${port}`, AETHER_SLICE: JSON.stringify({ main, identity, configuration: {} }) },
    stdio: ['ignore', 'pipe', 'inherit'],
  })
  onTestFinished(() => void instance.kill('SIGKILL'))
  await once(instance.stdout, 'data')

  rmSync(join(home, 'dist'), { recursive: true })

  await expect.poll(async () => (await fetch(`http://127.0.0.1:${port}/`)).text()).toBe('hello')
})
