/**
 * The README and the lessons: their commands run as printed, but on free ports.
 * @module-tag full-size
 */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { cpSync, mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, onTestFinished, test } from 'vitest'
import { localRepository } from '../../java/fixture.ts'
import { cleanEnvironment } from '../../support/fixture/environment.ts'
import { MAVEN_OPTS } from '../../support/fixture/jvm.ts'
import { freePort, withLock } from '../../support/fixture/port.ts'
import { temporaryDirectory } from '../../support/fixture/server.ts'
import { Upstream } from '../../support/fixture/upstream.ts'
import { GRADLE_OPTS } from './gradle.ts'
import { isInstalled, Maven, missingMaven, PLUGIN_CACHE, run } from './maven.ts'

const ROOT = join(import.meta.dirname, '../../..')

const isMissing = missingMaven() !== undefined || !isInstalled('gradle-current', '--version')
const isRequired = process.env['AETHER_REQUIRE_CLIENTS'] === '1'

/** The shell commands of a lesson, as one script. What belongs in a first terminal runs behind it. */
function scriptOf(lesson: string): string {
  const page = readFileSync(join(ROOT, 'docs/start', lesson), 'utf8')
    // This test runs in an installed checkout, which other tests use at the same time.
    .replace(/^npm ci && npm start.*\nnpm ci && npm test.*/m, 'aether start # leave it running')
    .replace(/^npm ci && npm start --/m, 'aether start')
    .replace(/^(.*?) +# fails$/m, 'if $1; then exit 1; fi')
    // This command needs a Docker daemon. `containers/clone.test.ts` builds and runs the image.
    .replace(/^docker build .*\n/m, '')
    // This command is for another machine. `cli/client.slow.test.ts` runs it.
    .replace(/^npm install --global .*\n/m, '')
    // The stand-in for Central is a mirror in the user's settings, which a newcomer does not have.
    .replace('setup maven --write', '$& --replace-mirror')
  const blocks = [...page.matchAll(/^```sh\n(.*?)^```/gms)].map(([, text]) => text)
  const wait = 'until curl -fso /dev/null http://127.0.0.1:8080/health/ready; do sleep 0.2; done'
  return blocks.join('').replace(/ +# leave it running.*/, ` 2>node.log &\n${wait}`)
}

/** An empty directory, and a user whose `aether` is that of this checkout. */
function newcomer() {
  const home = temporaryDirectory()
  const [bin, work] = [join(home, 'bin'), join(home, 'work')]
  for (const directory of [bin, work, join(home, '.m2')]) mkdirSync(directory)
  symlinkSync(join(ROOT, 'bin/aether.mjs'), join(bin, 'aether'))
  writeFileSync(join(bin, 'gradle'), '#!/bin/sh\nexec gradle-current --no-daemon "$@"\n', {
    mode: 0o755,
  })
  const variables = {
    ...cleanEnvironment(),
    HOME: home,
    XDG_CONFIG_HOME: join(home, '.config'),
    PATH: `${bin}:${process.env['PATH']}`,
    GRADLE_USER_HOME: join(home, '.gradle'),
    // Gradle builds in a second JVM, which gets only these options.
    GRADLE_OPTS,
  }
  async function bash(script: string, env: object, stdin = '') {
    const options = { cwd: work, env: { ...variables, ...env }, detached: true }
    const shell = spawn('bash', ['-ec', `${script}\nexit`], options)
    onTestFinished(() => endGroup(shell.pid))
    let output = ''
    for (const stream of [shell.stdout, shell.stderr]) {
      stream.setEncoding('utf8').on('data', (text) => {
        output += text
      })
    }
    shell.stdin.end(stdin)
    const [code] = await once(shell, 'exit')
    // Nodes that a failed lesson has left would keep the output open.
    endGroup(shell.pid)
    if (!shell.stdout.closed) await once(shell.stdout, 'close')
    expect(code, output).toBe(0)
    return output
  }
  /** For a lesson with one node at the default address. */
  async function follow(lesson: string, env: object) {
    const [port, router] = [await freePort(), await freePort()]
    writeFileSync(join(work, 'aether.toml'), `port = ${port}\n[routing]\nport = ${router}\n`)
    const script = scriptOf(lesson)
      .replaceAll(':8080', `:${port}`)
      .replaceAll(':8000', `:${router}`)
    return bash(script, { AETHER_SERVER: `http://127.0.0.1:${port}`, ...env })
  }
  return { home, work, bash, follow }
}

/** As Ctrl-C does, which also ends what the nodes run. */
function endGroup(pid: number): void {
  try {
    process.kill(-pid, 'SIGINT')
  } catch {}
}

/** Makes the plugin cache the Central of the user in `home`. */
async function serveCentralTo(home: string): Promise<void> {
  const maven = new Maven(temporaryDirectory(), 'http://127.0.0.1:1')
  expect(await maven.fetchPlugins()).toMatchObject({ code: 0 })
  const central = await Upstream.start()
  onTestFinished(() => central.close())
  central.serve(PLUGIN_CACHE)
  const mirror = `<mirror><id>c</id><mirrorOf>central</mirrorOf><url>${central.url}</url></mirror>`
  writeFileSync(join(home, '.m2/settings.xml'), `<settings><mirrors>${mirror}</mirrors></settings>`)
}

describe.skipIf(isMissing && !isRequired)('a newcomer', () => {
  test('deploys and runs a plain project with the commands of the README', {
    tags: ['ci'],
  }, async () => {
    const { home, work, follow } = newcomer()
    const project = join(work, 'examples/hello')
    cpSync(join(ROOT, 'examples/hello'), project, { recursive: true })
    mkdirSync(join(work, 'node_modules'))
    symlinkSync(join(home, 'bin'), join(work, 'node_modules/.bin'))
    const readme = readFileSync(join(ROOT, 'README.md'), 'utf8')
    const [, file, blueprint] = /Save this one as `(.*?)`:\s+```toml\n(.*?)```/s.exec(readme)
    writeFileSync(join(work, file), blueprint)
    await serveCentralTo(home)
    const fetchJarPlugin = ['-B', `-Dmaven.repo.local=${PLUGIN_CACHE}`, 'jar:help']
    await withLock('maven-plugins', () => run('mvn', fetchJarPlugin, { cwd: project }))

    const env = { MAVEN_OPTS: `${MAVEN_OPTS} -Duser.home=${home}`, npm_config_offline: 'true' }
    const output = await follow('../../README.md', env)
    expect(output).toMatch(/Uploaded to aether: .*hello-1\.0-.*\.jar/)
    expect(output.match(/Hello from Aether/g), output).toHaveLength(2)
  })

  test('publishes and resolves a library with Maven and Gradle', async () => {
    const { home, follow } = newcomer()
    const options = `${MAVEN_OPTS} -Duser.home=${home}`
    const output = await follow('publish-a-library.md', { MAVEN_OPTS: options })
    expect(output).toContain('Hello, World')
    expect(output).toMatch(/com\.acme:greeting/)
  })

  test('runs a Spring service with a cache, messages and files', async () => {
    const { work, follow } = newcomer()
    const filter = (path: string) => !path.endsWith('target')
    cpSync(join(ROOT, 'examples/bookstore'), work, { recursive: true, filter })
    const output = await follow('run-a-service.md', { MAVEN_OPTS })
    const [first, second] = output.match(/dune costs .*/g) ?? []
    expect(first).toBeDefined()
    expect(second).toBe(first)
    expect(output).toContain('receipt for dune')
    expect(output).toMatch(/bookstore +receipts +1 /)
  })

  test('runs the order system, and upgrades its cache', async () => {
    const { home, work, follow } = newcomer()
    const example = 'examples/order-system'
    const filter = (path: string) => !/target$|\.jar$/.test(path)
    cpSync(join(ROOT, example), join(work, example), { recursive: true, filter })
    mkdirSync(join(work, 'node_modules'))
    symlinkSync(join(home, 'bin'), join(work, 'node_modules/.bin'))
    for (const path of ['bin', 'lib', 'tsconfig.json', 'node_modules/zod']) {
      symlinkSync(join(ROOT, path), join(work, path))
    }
    const repository = `-Dmaven.repo.local=${localRepository('lesson')}`
    const options = `${MAVEN_OPTS} -Duser.home=${home} ${repository}`
    const output = await follow('order-system.md', {
      MAVEN_OPTS: options,
      npm_config_offline: 'true',
    })
    expect(output.match(/"orderId":"[\w-]+","cents":1250/g)).toHaveLength(2)
    expect(output).toMatch(/order-system\/prices +1 /)
    expect(output).toMatch(/^caching +2\.0\.0 .*ACTIVE/m)

    const read = (path) => readFileSync(join(ROOT, path), 'utf8')
    const quoted = (language) =>
      read('docs/start/order-system.md').split(`\`\`\`${language}\n`)[1].split('```')[0]
    for (const line of quoted('text').split(/[\n…]/)) expect(output).toContain(line)
    expect(read(`${example}/order-system.toml`)).toBe(quoted('toml'))
    const source = read(`${example}/place-order/src/main/java/com/acme/orders/PlaceOrder.java`)
    expect(source.replace(/^ +/gm, '')).toContain(quoted('java'))
  })

  test('sets up three nodes with TLS, sign-in and a backup', async () => {
    // The lesson appends a node's number to the first digits of its port. The nodes' own ports are
    // ten above.
    const tens = Math.ceil((await freePort(24)) / 10)
    const script = scriptOf('three-nodes.md').replace(/\b808(?=\d\b|\$n)/g, String(tens))
    const output = await newcomer().bash(script, {}, 'a password of ann\n')
    expect(output).toContain('quorum: 3 of 3 voters')
    expect(output).toMatch(/^hello$/m)
    expect(output).toContain('quorum: 2 of 3 voters')
    expect(output).toMatch(/n1 is (?:leaving|suspected|down)/)
  })
})
