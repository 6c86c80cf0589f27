/** What the tests of the packages do on a machine, mostly as the manual says. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, beforeEach, onTestFailed } from 'vitest'
import { writeJar } from '../../cli/fixture.ts'
import { type MachineOptions, missingForSystemd, SystemdMachine } from './machine.ts'

const DOCS = join(import.meta.dirname, '../../../docs')

/** The first run downloads a system and builds the packages, while other tests use the CPU. */
export const SETUP_MS = 20 * 60_000

/** For the options of `describe`. Where clients are required, a missing tool fails the suite. */
export const SUITE = {
  skip: missingForSystemd() !== undefined && process.env['AETHER_REQUIRE_CLIENTS'] !== '1',
  shuffle: false,
  timeout: SETUP_MS,
}

/** Boots a machine for the tests of a `describe`, and prints its journal after a failure. */
export function machineForSuite(options: () => MachineOptions = () => ({})): () => SystemdMachine {
  let machine: SystemdMachine | undefined
  beforeAll(() => {
    const missing = missingForSystemd()
    if (missing !== undefined) throw new Error(`systemd cannot be tested: ${missing}`)
    machine = new SystemdMachine(options())
    return machine.start()
  }, SETUP_MS)
  beforeEach(() => {
    onTestFailed(async () => console.log((await machine!.journal()).slice(-6_000)))
  })
  afterAll(() => machine?.close())
  return () => machine!
}

/** Returns the code blocks of a language that follow a heading of the manual. */
export function manualBlocks(page: string, heading: string, language: string): string[] {
  const [, section = ''] = readFileSync(join(DOCS, page), 'utf8').split(`# ${heading}\n`)
  const fenced = new RegExp(`^\`\`\`${language}\\n(.*?)^\`\`\``, 'gms')
  return [...section.matchAll(fenced)].map(([, text]) => text!)
}

export function readSettings(machine: SystemdMachine): string {
  return readFileSync(machine.path('/etc/aether/aether.toml'), 'utf8')
}

/** Responds with its PID. As an upstream, it has no checksums. */
const HELLO = `export default {
  fetch: ({ url }) => new Response(String(process.pid), { status: /[.](sha|md5)/.test(url) ? 404 : 200 }),
}`

const BLUEPRINT = `[blueprint]
name = "shop"
min_healthy_time = 0
requires = ["http-routing"]
[slices]
"com.acme:hello:1" = 1
[routing]
"/hello/*" = "hello"
`

/** Prints the PID of the application. */
export const ASK_APPLICATION = 'curl -fsS http://127.0.0.1:8000/hello/'

/** Deploys and runs an application, and resolves with its PID. */
export async function runApplication(machine: SystemdMachine, aether = 'aether'): Promise<string> {
  await writeJar(machine.path('/root'), 'hello.jar', {
    'META-INF/MANIFEST.MF': 'Slice-Artifact: com.acme:hello:1\nSlice-Main: main.mjs\n\n',
    'main.mjs': HELLO,
  })
  machine.write('/root/shop.toml', BLUEPRINT)
  await machine.run(`${aether} deploy hello.jar --group com.acme --artifact hello --version 1
    ${aether} blueprint apply shop.toml`)
  await machine.until(ASK_APPLICATION)
  return machine.run(ASK_APPLICATION)
}

/** Prints the PID of each process of the service's user, or of a slice's user. */
export const LIST_PROCESSES = `for process in /proc/[0-9]*; do
  case $(stat -c %U:%u $process 2>/dev/null) in aether:* | UNKNOWN:6[01]???) echo $process ;; esac
done`

/** Resolves with the version that the running node reports. */
export async function runningVersion(machine: SystemdMachine): Promise<string> {
  const { url, token } = JSON.parse(await machine.run('cat /run/aether/access.json'))
  const status = await machine.run(`curl -fsSk -u :${token} ${url}/api/v1/status`)
  return JSON.parse(status).version
}
