/**
 * The first commands of the README and the manual, with an empty home and no JDK on the PATH.
 * @module-tag full-size
 */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { readdirSync, readFileSync, rmSync, symlinkSync } from 'node:fs'
import { join } from 'node:path'
import { stripVTControlCharacters } from 'node:util'
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest'
import { sendRequest } from '../../support/fixture/cluster.ts'
import {
  copyTrackedFiles,
  installNode,
  type NodeRelease,
  OLDEST_NODE,
  registryVariables,
} from '../../support/fixture/fresh-machine.ts'
import { freePort } from '../../support/fixture/port.ts'
import { rounds } from '../../support/fixture/seed.ts'
import { temporaryDirectory } from '../../support/fixture/server.ts'
import { ROOT } from '../deploy/tools.ts'

const MINUTE = 60_000

/** The programs that the machine must not have, since the test brings its own Node and no Java. */
const LEFT_OUT = /^(node|nodejs|npm|npx|java.*|jar|jshell|keytool|mvn|gradle)$/

const RELEASES = [
  { ...OLDEST_NODE, tags: ['ci'], runsChecks: true },
  // The gate itself runs the tests and the linter in a clean clone, with a current Node.
  { node: '>=26', npm: 'latest', tags: [], runsChecks: rounds(false, true) },
]

describe.each(RELEASES)('with Node $node and npm $npm', { shuffle: false }, (release) => {
  const { tags, runsChecks } = release
  let machine: Awaited<ReturnType<typeof freshMachine>>

  beforeAll(async () => {
    machine = await freshMachine(release)
  }, 10 * MINUTE)

  // Each machine takes hundreds of megabytes.
  afterAll(() => machine?.remove())

  test("the README's first command serves deploys until it is stopped", { tags }, async () => {
    const port = await freePort()
    const origin = `http://127.0.0.1:${port}`
    const { shell, exited, output } = machine.start(commandOf('README.md', 'npm ci && npm start'), {
      AETHER_PORT: `${port}`,
    })
    const isUp = () => output().includes(origin)
    await expect.poll(() => isUp() || shell.exitCode !== null, { timeout: 5 * MINUTE }).toBe(true)
    expect(isUp(), output()).toBe(true)
    expect(output()).not.toMatch(/npm warn|Warning:/i)

    const url = `${origin}/repository/releases/com/acme/app/1.0/app-1.0.jar`
    const upload = { method: 'PUT', body: 'jar' }
    expect(await sendRequest(url, upload)).toMatchObject({ status: 401 })
    const token = await machine.run(`npx aether token show-admin --server ${origin}`)
    const headers = { Authorization: `Bearer ${token.trim()}` }
    expect(await sendRequest(url, { ...upload, headers })).toMatchObject({ status: 201 })
    const listed = await machine.run(`npx aether versions com.acme:app --server ${origin}`)
    expect(listed).toMatch(/^1\.0 /)

    process.kill(-shell.pid, 'SIGINT')
    await exited
    await expect(sendRequest(url)).rejects.toThrow()
  })

  if (runsChecks) {
    test("the README's second command passes the tests", async () => {
      const output = await machine.run(commandOf('README.md', 'npm ci && npm test'))
      expect(output).toMatch(/Tests +\d{4,} passed/)
    })

    test('the linter and the other checks run', async () => {
      await machine.run('git init --quiet && npm run lint && npm run unused && npm run types')
    })
  }

  test('a new slice project runs its test', async () => {
    const command = commandOf('docs/platform/typescript.md', 'npm install && npm test')
    const output = await machine.run(`npx aether slice new ~/demo && cd ~/demo && ${command}`)
    expect(output).toMatch(/ pass 1$/m)
  })

  test("the manual's installation from a Git URL starts", async () => {
    const install = commandOf('docs/operate/install.md', 'npm install --global')
    await machine.run(`git init --quiet && git add --all
      git -c user.name=test -c user.email=test@example.com commit --quiet --message test
      url=git+file://$PWD && cd && ${install.replace(/git\+https:\S+/, '"$url"')}`)
    expect(await machine.run('cd && aether version')).toMatch(/^aether \d/m)
  })
})

/** Returns the first line of a page that begins with `start`. */
function commandOf(page: string, start: string): string {
  const lines = readFileSync(join(ROOT, page), 'utf8').split('\n')
  return lines.find((line) => line.startsWith(start)) ?? expect.fail(`${page} has no ${start}`)
}

async function freshMachine(release: NodeRelease) {
  const [clone, prefix] = [await copyTrackedFiles(), await installNode(release)]
  const [home, programs] = [temporaryDirectory(), temporaryDirectory()]
  for (const name of readdirSync('/usr/bin').filter((it) => !LEFT_OUT.test(it))) {
    symlinkSync(join('/usr/bin', name), join(programs, name))
  }
  const PATH = `${join(prefix, 'bin')}:${programs}`
  // Without a terminal, npx would otherwise download a command that it does not find.
  const variables = { ...(await registryVariables()), npm_config_yes: 'false', HOME: home, PATH }

  function start(script: string, env = {}) {
    const options = { cwd: clone, env: { ...variables, ...env }, detached: true }
    const shell = spawn('/bin/sh', ['-ec', script], options)
    let text = ''
    for (const stream of [shell.stdout, shell.stderr]) {
      stream.setEncoding('utf8').on('data', (chunk) => {
        text += chunk
      })
    }
    onTestFinished(() => {
      if (!shell.stdout.closed) process.kill(-shell.pid, 'SIGKILL')
    })
    return { shell, exited: once(shell, 'close'), output: () => stripVTControlCharacters(text) }
  }

  /** Returns standard output only, since npm 12 announces each command on standard error. */
  async function run(script: string): Promise<string> {
    const { shell, exited, output } = start(script)
    let printed = ''
    shell.stdout.on('data', (chunk) => {
      printed += chunk
    })
    const [exitCode] = await exited
    expect(exitCode, output()).toBe(0)
    return stripVTControlCharacters(printed).trim()
  }

  function remove(): void {
    for (const directory of [clone, prefix, home]) rmSync(directory, { recursive: true })
  }

  return { start, run, remove }
}
