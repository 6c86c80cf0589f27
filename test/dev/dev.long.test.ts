/** Edits a copy of the checkout under `npm run dev`. Needs Chromium. */
import { type ChildProcess, execFileSync, spawn } from 'node:child_process'
import { on, once } from 'node:events'
import {
  chmodSync,
  cpSync,
  existsSync,
  readdirSync,
  readFileSync,
  realpathSync,
  renameSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { afterAll, beforeAll, describe, expect, onTestFailed, test, vi } from 'vitest'
import { launchChromium } from '../console/chromium.ts'
import { LEDGER } from '../console/sample.ts'
import { Actor } from '../node/access/fixture.ts'
import { freePort } from '../support/fixture/port.ts'
import { temporaryDirectory } from '../support/fixture/server.ts'

const ROOT = join(import.meta.dirname, '../..')
const COPIED = [
  'bin',
  'docs',
  'lib/slice',
  'scripts',
  'src',
  'test',
  'package.json',
  'tsconfig.json',
]
const SOON = { timeout: 110_000, interval: 200 }

const SERVER = 'src/node/ui/console.ts'
const STARTUP = 'src/node/start.ts'
const ROUTER = 'src/routing/proxy/router.http.ts'
const REPOSITORY = 'src/maven/driver.ts'

let checkout: string
let settings: string
/** The first of the ports for the node, the router and the debuggers. */
let port: number
let dev: ChildProcess
let exited: Promise<unknown[]>
let output = ''

beforeAll(async () => {
  checkout = realpathSync(temporaryDirectory())
  settings = temporaryDirectory()
  chmodSync(checkout, 0o755)
  const filter = (path) => !/\.(tgz|gz|test\.ts)$/.test(path)
  for (const path of COPIED)
    cpSync(join(ROOT, path), join(checkout, path), { recursive: true, filter })
  symlinkSync(join(ROOT, 'node_modules'), join(checkout, 'node_modules'))
  port = await freePort(7)
  const args = ['run', 'dev', '--', '--port', `${port}`, '--inspect', `${port + 2}`]
  dev = spawn('npm', args, { cwd: checkout, env: { ...process.env, XDG_CONFIG_HOME: settings } })
  exited = once(dev, 'close')
  for (const stream of [dev.stdout, dev.stderr])
    stream.on('data', (text) => {
      output += text
    })
  await vi.waitFor(() => expect(output).toContain('Watching'), SOON)
})

afterAll(async () => {
  dev.kill()
  await exited
})

describe('npm run dev', { shuffle: false }, () => {
  test('has libraries with sources and dependents, a finding and an application', async () => {
    const [, url, token] = /AETHER_SERVER=(\S+) AETHER_TOKEN=(\S+)/.exec(output)
    const admin = new Actor(url, token)
    const printed = (command) => async () => (await admin.run(`${command} --json`)).stdout
    await expect.poll(printed('advisories list'), SOON).toContain('ACME-2026-0001')
    await expect
      .poll(printed(`diff ${LEDGER}:1.10.0 2.1.0`), SOON)
      .toContain('com.acme.shop.Refunds')
    const sources = await admin.get('public/com/acme/commons/money/3.4.1/money-3.4.1-sources.jar')
    expect(sources.text).toContain('record Money')
    expect(await fromRouter('/shop/products')).toContain('Anvil')
  })

  test('shows a change to the server', async () => {
    edit(SERVER, (text) => text.replace('<title>', '<title>Edited '))
    await expect.poll(() => fromNode('/console/'), SOON).toContain('<title>Edited ')
  })

  test('shows a change to a service, and its undoing', async () => {
    const undo = edit(ROUTER, (text) => text.replace('`No route matches', 'new Error().stack + $&'))
    await expect
      .poll(() => fromRouter('/none'), SOON)
      .toContain(positionOf(ROUTER, 'Error().stack'))
    undo()
    await expect.poll(() => fromRouter('/none'), SOON).toContain('"No route matches')
    await expect.poll(() => fromRouter('/shop/products'), SOON).toContain('Anvil')
  })

  test('signs in by its link, and reloads the console after a change', async () => {
    await using browser = await launchChromium()
    const page = await browser.newPage()
    await page.goto(/Console +(\S+)/.exec(output)[1])
    await page.getByRole('button', { name: 'Sign out' }).waitFor()
    const since = output.length
    edit('src/console/main.tsx', (text) => text.replace('<App />', '<><p>Edited page</p>$&</>'))
    await page.getByText('Edited page').waitFor({ timeout: SOON.timeout })
    expect(output.slice(since)).not.toContain('Restarting')
  })

  test('gives a debugger the TypeScript of the server, the repository and a service', async () => {
    await waitForSource(port + 2, STARTUP)
    await waitForSource(port + 2, REPOSITORY)
    await waitForSource(port + 3, ROUTER)
  })

  test('keeps serving after a syntax error, and starts again after a crash', async () => {
    const undo = edit(STARTUP, (text) => `${text}throw (`)
    await expect.poll(() => output, SOON).toContain('The build failed')
    expect(await fromNode('/console/')).toContain('<title>')
    const since = output.length
    edit(STARTUP, (text) => `${text}new Error('edited'))`)
    await expect.poll(() => output.slice(since), SOON).toContain('The node exited')
    expect(output.slice(since)).toContain(positionOf(STARTUP, "Error('edited')"))
    edit(REPOSITORY, (text) => `${text}console.log(new Error('edited'))`)
    undo()
    await expect.poll(() => output, SOON).toContain(positionOf(REPOSITORY, "Error('edited')"))
    await expect.poll(() => fromRouter('/shop/products'), SOON).toContain('Anvil')
  })

  test('leaves no process, data, build or token behind', async () => {
    const [, directory] = /Building into (.+)/.exec(output)
    dev.kill('SIGINT')
    await exited
    expect(`${execFileSync('ps', ['-Awwo', 'args'])}`).not.toContain(directory)
    const paths = [directory, join(checkout, 'dist'), join(checkout, 'lib/infra')]
    expect(paths.filter(existsSync)).toEqual([])
    expect(readdirSync(settings)).toEqual([])
  })
})

const fromNode = async (path) => (await fetch(`http://127.0.0.1:${port}${path}`)).text()
const fromRouter = async (path) => (await fetch(`http://127.0.0.1:${port + 1}${path}`)).text()

/** Saves by renaming, as many editors do. The returned function undoes that, writing in place. */
function edit(file: string, change: (text: string) => string): () => void {
  onTestFailed(() => console.log(output))
  const path = join(checkout, file)
  const original = readFileSync(path, 'utf8')
  expect(change(original)).not.toBe(original)
  writeFileSync(`${path}~`, change(original))
  renameSync(`${path}~`, path)
  return () => writeFileSync(path, original)
}

/** Returns the position of `text`, as a stack trace begins it. */
function positionOf(file: string, text: string): string {
  const lines = readFileSync(join(checkout, file), 'utf8').split('\n')
  return `${join(checkout, file)}:${lines.findIndex((line) => line.includes(text)) + 1}:`
}

/** Attaches as a debugger, and waits for a script whose source map points to the file. */
async function waitForSource(debuggerPort: number, file: string): Promise<void> {
  const [target] = await (await fetch(`http://127.0.0.1:${debuggerPort}/json`)).json()
  const socket = new WebSocket(target.webSocketDebuggerUrl)
  await once(socket, 'open')
  socket.send(JSON.stringify({ id: 1, method: 'Debugger.enable' }))
  const wanted = pathToFileURL(join(checkout, file)).href
  for await (const [{ data }] of on(socket, 'message')) {
    const { id, params } = JSON.parse(data)
    // The response follows the events for all loaded scripts.
    expect(id, `no source map has ${file}`).toBeUndefined()
    const [, encoded] = params.sourceMapURL?.split(';base64,') ?? []
    if (encoded === undefined) continue
    const { sourceRoot, sources } = JSON.parse(`${Buffer.from(encoded, 'base64')}`)
    if (sources.some((source) => sourceRoot + source === wanted)) return socket.close()
  }
}
