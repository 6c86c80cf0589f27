/** The client that a node serves under a sub-path, installed with the command that it prints. */
import { execFile } from 'node:child_process'
import { once } from 'node:events'
import {
  chmodSync,
  existsSync,
  globSync,
  mkdirSync,
  readFileSync,
  utimesSync,
  writeFileSync,
} from 'node:fs'
import { createServer } from 'node:https'
import { dirname, join } from 'node:path'
import { promisify } from 'node:util'
import { beforeAll, expect, onTestFinished, test } from 'vitest'
import { VERSION } from '../../src/base/program-version.disk.ts'
import { type Actor, startCompany } from '../node/access/fixture.ts'
import { issueCertificate } from '../support/fixture/certificate.ts'
import { freePort } from '../support/fixture/port.ts'
import { temporaryDirectory } from '../support/fixture/server.ts'
import { Workstation } from '../support/fixture/workstation.ts'

const LAUNCHER = join(import.meta.dirname, '../../bin/aether.mjs')

let admin: Actor
let anonymous: Actor
let user: Workstation
let invitation: string
let installed: string

const installLineIn = (text: string) => /npm install .*/.exec(text)?.[0] ?? expect.fail(text)

beforeAll(async () => {
  const port = await freePort()
  const url = `http://127.0.0.1:${port}/maven`
  const company = await startCompany(`public_url = "${url}"`, { port })
  admin = company.admin.at(url)
  anonymous = company.anonymous.at(url)
  user = new Workstation()
  const added = await admin.run('user add ann')
  invitation = added.stdout.trim()
  await user.ok(installLineIn(added.stderr))
  installed = join(user.home, 'npm/lib/node_modules/Aether-client')
}, 60_000)

const asAdmin = (command: string) =>
  user.run(`AETHER_SERVER=${admin.url} AETHER_TOKEN=${admin.token} aether ${command}`)

test('is small, and has no dependencies, native code or scripts', async () => {
  const { status, headers } = await anonymous.send('HEAD', '/client/aether.tgz')
  expect(status).toBe(200)
  expect(Number(headers.get('content-length'))).toBeLessThan(3_000_000)
  const manifest = JSON.parse(readFileSync(join(installed, 'package.json'), 'utf8'))
  expect(Object.keys(manifest).filter((key) => /dependencies|scripts/i.test(key))).toEqual([])
  expect(manifest.version).toBe(VERSION)
  const files = globSync('**/*.*', { cwd: installed })
  expect(files.filter((file) => !/\.(m?js|json)$/.test(file))).toEqual([])
})

test.each([
  ['GET', '/client/aether.tgz/other', 404],
  ['PUT', '/client/aether.tgz', 405],
])('%s %s gets %i', async (method, path, status) => {
  expect(await anonymous.send(method, path)).toMatchObject({ status })
})

test('advises signing in, and never starting a node', async () => {
  const { stderr } = await user.run('aether whoami --server http://127.0.0.1:1')
  expect(stderr).toContain('aether login --server <url>')
  expect(await user.ok('aether --help')).toContain('Get started:\n  aether login --server <url>')
})

test('signs in with an invitation', async () => {
  await user.ok(`aether login --link "${invitation}"`, { stdin: 'correct horse battery\n' })
  expect(await user.ok('aether whoami')).toContain('ann')
})

test.each(['repo list', 'cluster status', 'config export', 'infra list'])(
  'prints what the full program prints for %s',
  async (command) => {
    const { stdout } = await admin.run(command)
    const firstLine = stdout.slice(0, stdout.indexOf('\n') + 1)
    const ran = await asAdmin(command)
    expect(ran).toMatchObject({ exitCode: 0, stdout: expect.stringContaining(firstLine) })
  },
)

test('can load the code of each command that it has', async () => {
  const script = `for (const file of fs.globSync('${installed}/dist/client/*-*.js')) {
    await import(file).catch((cause) => { if (!cause.failure) throw cause })
  }`
  await user.ok('node --input-type=module', { stdin: `import fs from 'node:fs'\n${script}` })
})

test("rejects a trusted certificate for another host's name", async () => {
  const certificate = issueCertificate('other.test')
  const server = createServer(certificate, (_request, response) => response.end('{}'))
  await once(server.listen(0, '127.0.0.1'), 'listening')
  onTestFinished(() => void server.close())
  const url = `https://127.0.0.1:${server.address().port}`
  const ran = await user.run(
    `NODE_EXTRA_CA_CERTS=${certificate.path}.pem aether ls --server ${url}`,
  )
  expect(ran.stderr).toContain("Use the host name in the server's certificate.")
})

const FULL_PROGRAM_ONLY = [
  ['start', "server's machine"],
  ['serve', "server's machine"],
  ['stop --data data', "server's machine"],
  ['salvage copy', "server's machine"],
  ['backup list', "server's machine"],
  ['cluster init', "server's machine"],
  ['cluster join invitation', "server's machine"],
  ['cluster form --without n2', "server's machine"],
  ['cluster recover', "server's machine"],
  ['slice build', 'develop slices'],
]

test.concurrent.for(FULL_PROGRAM_ONLY)(
  'says where to run %s',
  async ([command, place], { expect }) => {
    const ran = await user.run(`aether ${command}`)
    expect(ran).toMatchObject({ exitCode: 1, stderr: expect.stringContaining(place) })
    expect(ran.stderr).toMatch(/^aether: this command needs the full program/)
  },
)

test('the launcher of a full installation gives these commands to the full program', () => {
  const [, pattern] = /FULL_PROGRAM_WORDS = \/(.*)\//.exec(readFileSync(LAUNCHER, 'utf8'))
  const isMatched = (command) => command.split(' ').some((word) => RegExp(pattern).test(word))
  expect(FULL_PROGRAM_ONLY.filter(([command]) => !isMatched(command))).toEqual([])
})

test('stops a node over HTTP', async () => {
  const { server } = await startCompany()
  await user.ok(`aether stop --server ${server.url} --token ${server.token}`)
  expect(await server.exited).toMatchObject({ code: 0 })
})

test('keeps compiled code only where nobody else can change it', async () => {
  const [own, shared] = [temporaryDirectory(), temporaryDirectory()]
  chmodSync(shared, 0o1777)
  await user.ok(`HOME=${own} aether version && XDG_CACHE_HOME=${shared} aether version`)
  expect(globSync('.cache/aether/code/*/*', { cwd: own })).not.toEqual([])
  expect(existsSync(join(shared, 'aether'))).toBe(false)
})

test('the full program removes old compiled code', async () => {
  const caches = temporaryDirectory()
  const [old, recent] = ['old', 'recent'].map((name) => join(caches, 'aether/code/v1', name))
  mkdirSync(dirname(old), { recursive: true })
  for (const file of [old, recent]) writeFileSync(file, '')
  utimesSync(old, 0, 0)
  const env = { ...process.env, XDG_CACHE_HOME: caches }
  await promisify(execFile)(process.execPath, [LAUNCHER, 'start', '--help'], { env })
  expect([old, recent].map(existsSync)).toEqual([false, true])
})

test('prints the command that updates it when it is too old for the server', async () => {
  const old = new Workstation()
  await old.ok(installLineIn((await admin.run('user add bob')).stderr))
  const manifest = join(installed.replace(user.home, old.home), 'package.json')
  writeFileSync(manifest, readFileSync(manifest, 'utf8').replace(VERSION, '0.11.0'))
  const list = `aether repo list --server ${admin.url} --token ${admin.token}`
  const { exitCode, stderr } = await old.run(list)
  expect(exitCode).toBe(0)
  expect(stderr).toContain('This is Aether 0.11.0, but the server needs')
  await old.ok(installLineIn(stderr))
  expect(await old.run(list)).toMatchObject({ exitCode: 0, stderr: '' })
})
