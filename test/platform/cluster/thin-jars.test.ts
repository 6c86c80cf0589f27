/** Jars that get their dependencies from their POMs, on three nodes. */
import { execFileSync } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { globSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest'
import { artifactPath } from '../../../src/maven/index.ts'
import { pomOf } from '../../maven/dependencies/poms.ts'
import { jarOf } from '../../support/fixture/jar.ts'
import { Upstream } from '../../support/fixture/upstream.ts'
import { NODES, Site } from './site.ts'

/** It answers with the words of all its jars, in the order of the class path. */
const APP = `
import com.sun.net.httpserver.*;
import java.net.*;
import java.util.*;
public class App {
  public static void main(String[] args) throws Exception {
    String greeting = Greeter.greeting();
    // Only the Add-Opens of the manifest allows this.
    String.class.getDeclaredField("value").setAccessible(true);
    int port = Integer.parseInt(System.getenv("PORT"));
    HttpServer server = HttpServer.create(new InetSocketAddress("127.0.0.1", port), 0);
    server.createContext("/", exchange -> {
      StringBuilder text = new StringBuilder(greeting);
      for (URL word : Collections.list(App.class.getClassLoader().getResources("word"))) {
        text.append(" ").append(new String(word.openStream().readAllBytes()));
      }
      exchange.sendResponseHeaders(200, text.length());
      exchange.getResponseBody().write(text.toString().getBytes());
      exchange.close();
    });
    server.start();
  }
}
class Greeter {
  static String greeting() { return "hello"; }
}`

const MANIFEST = ['Main-Class: App', 'Add-Opens: java.base/java.lang']
const QUICK = ['--min-healthy-time', '0', '--memory', '128MB']

let site: Site
let upstream: Upstream

beforeAll(async () => {
  site = await Site.open()
  upstream = await Upstream.start()
  writeFileSync(join(site.directory, 'App.java'), APP)
  execFileSync('javac', ['-J-XX:TieredStopAtLevel=1', 'App.java'], { cwd: site.directory })
  // One is large enough to be a blob, the other lies in its record.
  await publish(
    'org.lib:greeter:1',
    ['org.lib:small:1'],
    [classFile('Greeter'), ['padding', randomBytes(200_000)]],
  )
  await publish('org.lib:small:1')
  await publish('org.lib:small:2')
  await succeed('repo', 'add', 'upstream', '--url', upstream.url)
})

afterAll(async () => {
  await upstream.close()
  await site.close()
})

function classFile(name: string) {
  return [`${name}.class`, readFileSync(join(site.directory, `${name}.class`))]
}

/** Puts a library on the upstream. */
async function publish(name: string, dependencies: string[] = [], files = []): Promise<void> {
  const [groupId, artifactId, version] = name.split(':')
  const pathOf = (extension: string) => artifactPath({ groupId, artifactId, version, extension })
  upstream.answer(pathOf('pom'), { body: pomOf(name, { dependencies }) })
  const body = await jarOf([], [['word', artifactId + version], ...files])
  upstream.answer(pathOf('jar'), { body })
}

/** Builds `app.jar` as Maven does, with its POM inside. */
async function build(name: string, dependencies: string[], manifest = MANIFEST): Promise<void> {
  const [groupId, artifactId, version] = name.split(':')
  const inside = `META-INF/maven/${groupId}/${artifactId}`
  const jar = await jarOf(manifest, [
    classFile('App'),
    ['word', artifactId + version],
    [`${inside}/pom.xml`, pomOf(name, { dependencies })],
    [
      `${inside}/pom.properties`,
      `groupId=${groupId}\nartifactId=${artifactId}\nversion=${version}`,
    ],
  ])
  writeFileSync(join(site.directory, 'app.jar'), jar)
}

async function deploy(name: string, dependencies: string[], manifest = MANIFEST): Promise<void> {
  await build(name, dependencies, manifest)
  await succeed('deploy', 'app.jar')
}

async function succeed(...args: string[]): Promise<string> {
  const { exitCode, stdout, stderr } = await site.run(args)
  expect(exitCode, stderr).toBe(0)
  return stdout
}

function apply(artifact: string, instances = 3) {
  const [, name] = artifact.split(':')
  return site.apply(
    name,
    `requires = ["http-routing"]
    [slices."${artifact}"]
    instances = ${instances}
    memory = "128MB"
    classpath = "pom"
    [routing]
    "/${name}/*" = "${name}"`,
  )
}

/** What the instances answer, without repetitions. */
async function answersOf(blueprint: string): Promise<string[]> {
  const instances = await site.healthy(blueprint)
  const answers = instances.map(async ({ port }) =>
    (await fetch(`http://127.0.0.1:${port}`)).text(),
  )
  return [...new Set(await Promise.all(answers))]
}

test('runs with the versions in the lock file of its build', async () => {
  onTestFinished(() => site.delete('locked'))
  const lock = 'org.lib:greeter:1=runtimeClasspath\norg.lib:small:2=runtimeClasspath\nempty=\n'
  const jar = await jarOf(MANIFEST, [classFile('App'), ['gradle.lockfile', lock]])
  writeFileSync(join(site.directory, 'locked.jar'), jar)
  await succeed('deploy', 'locked.jar', '--group', 'g', '--artifact', 'locked', '--version', '1')
  const run = (list) => site.run(['run', 'g:locked:1', '--classpath', list, ...QUICK])
  expect((await run('other.txt')).stderr).toMatch(/classpath.*other\.txt/)
  expect(await run('gradle.lockfile')).toMatchObject({ exitCode: 0 })
  expect(await answersOf('locked')).toEqual(['hello greeter1 small2'])
})

test('each node says which instances have a library, also after its version is deleted', async () => {
  onTestFinished(() => site.delete('pinned'))
  await deploy('com.acme:pinned:1', ['org.lib:greeter:1'])
  expect(await apply('com.acme:pinned:1', 2)).toMatchObject({ exitCode: 0 })
  const affected = async (at: string, target = 'org.lib:small:[1,2)') =>
    JSON.parse((await site.run(['affected', target, '--json'], { at })).stdout)
  const instances = (await site.instances('pinned')).map(({ id, node }) => ({ id, node }))
  const library = { version: '1', evidence: 'class-path', neededBy: ['org.lib:greeter:1'] }
  const hosted = async (at) => (await affected(at)).hosted.map(({ artifactId }) => artifactId)
  for (const at of NODES) {
    expect((await affected(at)).running).toMatchObject([
      { blueprint: 'pinned', instances, library },
    ])
    await expect.poll(() => hosted(at), { timeout: 30_000 }).toContain('pinned')
  }
  expect((await affected('n2', 'org.lib:small:2')).running).toEqual([])
  await succeed('delete', 'com.acme:pinned:1', '--purge', '--force')
  await expect.poll(() => hosted('n3'), { timeout: 30_000 }).not.toContain('pinned')
  expect((await affected('n1', 'org.lib:small')).running).toMatchObject([{ instances }])
  expect(await succeed('affected', 'org.lib:small')).toContain('com.acme:pinned:1')
  const reader = (await succeed('token', 'create', 'reader', '--role', 'read')).trim()
  const hidden = JSON.parse(await succeed('affected', 'org.lib:small', '--json', '--token', reader))
  expect(hidden).toMatchObject({ running: [], isLimited: true })
})

test('runs everywhere, and goes back to jars that no repository has any more', async () => {
  onTestFinished(() => site.delete('shop'))
  await deploy('com.acme:own:1-SNAPSHOT', [])
  await deploy('com.acme:shop:1', [
    'org.lib:greeter:1',
    'com.acme:own:1-SNAPSHOT',
    'org.test:absent:1 scope=test',
  ])
  expect(await apply('com.acme:shop:1')).toMatchObject({ exitCode: 0 })
  expect((await site.instances('shop')).map(({ node }) => node).sort()).toEqual(NODES)
  expect(await answersOf('shop')).toEqual(['hello shop1 greeter1 small1 own1-SNAPSHOT'])

  const processes = await site.processes('shop')
  expect(await apply('com.acme:shop:1')).toMatchObject({ exitCode: 0 })
  expect(await site.processes('shop')).toEqual(processes)

  await deploy('com.acme:shop:2', ['org.lib:small:2', 'org.lib:greeter:1'])
  upstream.requests.length = 0
  expect(await apply('com.acme:shop:2', 1)).toMatchObject({ exitCode: 0 })
  await expect
    .poll(() => answersOf('shop').catch(() => []))
    .toEqual(['hello shop2 small2 greeter1'])
  expect(upstream.requests.filter(({ path }) => !path.includes('small/2/'))).toEqual([])

  await succeed('delete', 'com.acme:shop:1', '--purge', '--force')
  await succeed('delete', 'com.acme:own:1-SNAPSHOT', '--purge', '--force')
  await succeed('delete', 'org.lib:greeter:1', '--repository', 'upstream', '--purge', '--force')
  for (const id of NODES) {
    const jars = join(site.arena.node(id).data, 'jars')
    for (const path of globSync('*.jar', { cwd: jars })) rmSync(join(jars, path))
  }
  upstream.requests.length = 0
  await succeed('blueprint', 'rollback', 'shop')
  await expect
    .poll(() => answersOf('shop').catch(() => []))
    .toEqual(['hello shop1 greeter1 small1 own1-SNAPSHOT'])
  // The analysis of shop:2 may fetch the deleted POM again, in the background.
  const isAnalysed = ({ path }) => path.startsWith('org/lib/greeter/1/greeter-1.pom')
  expect(upstream.requests.filter((request) => !isAnalysed(request))).toEqual([])
})

test('the failure of a thin jar names the option, with which the file runs', async () => {
  onTestFinished(() => site.delete('report'))
  await build('com.acme:report:1', ['org.lib:greeter:1'])
  const failed = await site.run(['run', 'app.jar', '--name', 'report', ...QUICK])
  expect([failed.exitCode, failed.stderr]).toEqual([1, expect.stringContaining('--classpath pom')])
  await succeed('run', 'app.jar', '--name', 'report', '--classpath', 'pom', ...QUICK)
  await expect
    .poll(() => answersOf('report').catch(() => []))
    .toEqual(['hello report1 greeter1 small1'])
})

test('a blocked or missing dependency is refused, with what needs it', async () => {
  await publish('org.lib:logging:1', ['org.lib:risky:1'])
  await publish('org.lib:risky:1')
  await succeed('block', 'org.lib:risky:1', '--reason', 'CVE-1')
  await deploy('com.acme:blocked:1', ['org.lib:logging:1'])
  await expect
    .poll(async () => (await apply('com.acme:blocked:1', 0)).stderr)
    .toMatch(/org.lib:risky:1 .*CVE-1.* org.lib:logging:1/)
  await deploy('com.acme:lacking:1', ['org.lib:small:1', 'org.lib:absent:1'])
  expect((await apply('com.acme:lacking:1')).stderr).toMatch(/org.lib:absent:1.*aether why/)
})

test('an upstream that fails is not taken for one that lacks the POM', async () => {
  upstream.answer('org/lib/flaky/1/flaky-1.pom', { status: 500 })
  await deploy('com.acme:unlucky:1', ['org.lib:flaky:1 scope=test'])
  const { stderr } = await apply('com.acme:unlucky:1')
  expect(stderr).toMatch(/POM .*org.lib:flaky:1/)
  expect(stderr).not.toContain('aether why')
})

test('a Slice-Class without the library is refused', async () => {
  await deploy('com.acme:bare:1', [], ['Slice-Class: App'])
  const { stderr } = await site.apply('bare', '[slices]\n"com.acme:bare:1" = 1')
  expect(stderr).toMatch(/POM.*dev\.aether:aether-slice/)
})

test('a release token gets only dependencies that it may read', async () => {
  onTestFinished(() => site.delete('limited'))
  await deploy('com.secret:formula:1', [])
  await deploy('com.acme:limited:1', [])
  await deploy('com.acme:limited:2', ['com.secret:formula:1'])
  expect(await apply('com.acme:limited:1', 0)).toMatchObject({ exitCode: 0 })
  const limits = ['--role', 'release', '--blueprint', 'limited', '--group', 'com.acme']
  const { token } = JSON.parse(await succeed('token', 'create', 'ci', ...limits, '--json'))
  const file = join(site.directory, 'limited.toml')
  writeFileSync(file, readFileSync(file, 'utf8').replace('limited:1', 'limited:2'))
  const release = () => site.run(['blueprint', 'apply', file, '--token', token])
  expect((await release()).stderr).toMatch(/com.secret:formula:1.* token /)
  await succeed('grant', 'token:ci', 'read', '--group', 'com.secret')
  await expect.poll(release).toMatchObject({ exitCode: 0 })
})
