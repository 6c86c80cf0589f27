/** What `aether start` does with default settings: who gets in, and where the admin token goes. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, onTestFinished, test, vi } from 'vitest'
import { withoutSettings } from '../../support/fixture/environment.ts'
import { freePort } from '../../support/fixture/port.ts'
import { startServer, temporaryDirectory } from '../../support/fixture/server.ts'
import { Actor, addLocalUser, pomPath } from './fixture.ts'

const LAUNCHER = join(import.meta.dirname, '../../../bin/aether.mjs')
const TOKEN = /aether_[\w-]{43}/

/** Starts a node with the defaults. `owner` is the user who has started it, without AETHER_TOKEN. */
async function start(home: string, options = {}) {
  const env = { XDG_CONFIG_HOME: join(home, '.config') }
  const server = await startServer({ hasDefaultAccess: true, env, ...options })
  return { server, owner: new Actor(server.url, undefined, home) }
}

test('a new server is closed, logs no token, and has no problem but its missing backup', async () => {
  const { server, owner } = await start(temporaryDirectory())
  const stranger = new Actor(server.url)
  const file = `releases/${pomPath('com.acme:app:1')}`
  const admin = new Actor(server.url, await owner.ok('token show-admin'))
  expect(await admin.deploy('com.acme:app:1')).toBe(201)
  expect(await stranger.status(file)).toBe(401)
  expect(await stranger.deploy('com.acme:app:2')).toBe(401)
  expect((await stranger.send('DELETE', file)).status).toBe(401)
  expect((await stranger.run('token show-admin')).exitCode).toBe(1)
  expect(await owner.ok('access require-tokens --off')).toContain('require_tokens = false')
  expect(await stranger.status(file)).toBe(401)

  const problems = async () => {
    const { findings } = JSON.parse((await owner.run('doctor --json')).stdout)
    const found = findings.filter(({ status, check }) => status === 'problem' && check !== 'disks')
    return found.map(({ check }) => check)
  }
  await expect.poll(problems, { timeout: 30_000 }).toEqual(['backup'])
  await owner.ok('secret set database', 'hunter2')
  expect(await problems()).toEqual(['encryption', 'backup'])
  await server.stop()
  expect(server.output.stdout + server.output.stderr).not.toMatch(TOKEN)
  expect(server.output.stdout + server.output.stderr).not.toMatch(/sign-in\/link|action required/)
})

test('commands find their token after another node has had the address, and at a new one', async () => {
  const [home, port] = [temporaryDirectory(), await freePort()]
  const first = await start(home, { port })
  await first.server.stop()
  await (await start(home, { port })).server.stop()
  for (const options of [{ port }, {}]) {
    const { server, owner } = await start(home, { data: first.server.data, ...options })
    expect(await owner.ok('token show-admin')).toBe(first.server.token)
    await server.stop()
  }
})

test('a token that cannot be saved is not registered, so a later start creates it', async () => {
  const home = temporaryDirectory()
  writeFileSync(join(home, '.config'), 'not a directory')
  const failed = await start(home)
  await failed.server.stop()
  expect(failed.server.output.stdout).not.toMatch(/token/)
  expect(failed.server.output.stderr).toMatch(/so none was created.*admin_token_file/)

  const { server, owner } = await start(temporaryDirectory(), { data: failed.server.data })
  await server.stop()
  const renewal = await start(home, { data: server.data, flags: ['--new-admin-token'] })
  const token = await owner.ok('token show-admin')
  await new Actor(renewal.server.url, token).ok('token list')
  await renewal.server.stop()
})

test("the builds of the server's user reach that user's stage, and users get no link", async () => {
  const { server, owner } = await start(temporaryDirectory())
  await owner.ok('setup maven --write')
  const [token] = TOKEN.exec(readFileSync(join(owner.home, '.m2/settings.xml'), 'utf8'))
  const other = await owner.createToken('other --role deploy')
  const { id } = await owner.json('stage open')
  expect(await new Actor(server.url, token).deploy('com.acme:app:1', `stage-${id}`)).toBe(201)
  expect(await other.deploy('com.acme:lib:1', `stage-${id}`)).toBe(403)

  const carl = await addLocalUser(owner, 'carl')
  await owner.ok('grant user:carl admin')
  expect(await carl.run('console')).toMatchObject({ exitCode: 1, stdout: '' })
  await server.stop()
})

test('require_tokens = false says when it has no effect', async () => {
  const server = await startServer({ env: { AETHER_HOSTS: 'repo.test' } })
  expect(await new Actor(server.url).deploy('com.acme:app:1')).toBe(401)
  await server.stop()
  expect(server.output.stderr).toContain('require_tokens = false has no effect')
})

// The `script` of other systems has other options.
test.skipIf(process.platform !== 'linux')(
  'a terminal gets the token, and a link that works once',
  async () => {
    const home = temporaryDirectory()
    mkdirSync(join(home, 'work'))
    const command = `exec "${process.execPath}" "${LAUNCHER}" start --port 0`
    const env = { ...withoutSettings(), XDG_CONFIG_HOME: home, SHELL: '/bin/sh' }
    const terminal = spawn('script', ['-qefc', command, '/dev/null'], {
      cwd: join(home, 'work'),
      env,
    })
    onTestFinished(async () => {
      terminal.stdin.write('\x03')
      await once(terminal, 'exit')
    })
    let output = ''
    terminal.stdout.on('data', (text) => {
      output += text
    })
    await vi.waitUntil(() => output.includes('my-app.jar'), 60_000)
    const [, url, code] = /(http\S+)\/console\/sign-in\/link#(\w+)/.exec(output)
    await new Actor(url, TOKEN.exec(output)[0]).ok('token list')

    const json = { 'Content-Type': 'application/json' }
    const redeem = () =>
      new Actor(url).send('POST', '/api/v1/sign-in/link', JSON.stringify({ code }), json)
    const responses = await Promise.all([redeem(), redeem(), redeem()])
    expect(responses.map(({ status }) => status).sort()).toEqual([200, 403, 403])
    const { token, expiresMs } = JSON.parse(responses.find(({ status }) => status === 200).text)
    expect(expiresMs).toBeGreaterThan(Date.now())
    await new Actor(url, token).ok('token list')
  },
)
