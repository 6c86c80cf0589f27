/** What a real node gives a Java program: its Java version, its directories, and its errors. */
import { execFileSync } from 'node:child_process'
import { chmodSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest'
import { findJavas, type Java } from '../../src/platform/launch/javas.process.ts'
import { aether } from '../cli/fixture.ts'
import { jarOf } from '../support/fixture/jar.ts'
import { freePort } from '../support/fixture/port.ts'
import { type Server, startServer, temporaryDirectory } from '../support/fixture/server.ts'
import { FakeJavas } from './launch/fake-javas.ts'
import { TeamNode } from './team-node.ts'

const APP = `
import java.nio.file.*;
public class App {
  public static void main(String[] args) throws Exception {
    if (args.length > 0) fail(40);
    var temporary = Path.of(System.getProperty("java.io.tmpdir"));
    var home = Path.of(System.getProperty("user.home"));
    // As Kafka Streams locks its state directory.
    if (System.getenv("LOCK") != null) {
      for (var directory : new Path[] {temporary, home}) Files.createFile(directory.resolve("lock"));
      System.out.println("locked " + temporary.equals(Path.of(System.getenv("TMPDIR"))));
    }
    System.out.println("runs on " + System.getProperty("fake", "" + Runtime.version().feature()));
    var port = Integer.parseInt(System.getenv("PORT"));
    var server = new java.net.ServerSocket(port, 9, java.net.InetAddress.getLoopbackAddress());
    while (true) server.accept().close();
  }

  static void fail(int depth) {
    if (depth > 0) fail(depth - 1);
    var cause = new java.net.ConnectException("db.invalid refused the connection");
    throw new IllegalStateException("the pool cannot start", cause);
  }
}`

const javas = new FakeJavas()
const cwd = temporaryDirectory()
const data = join(cwd, 'data')
let server: Server
let port: number
let token: string
let real: Java

const run = (words) =>
  aether(words.split(' '), { env: { AETHER_SERVER: server.url, AETHER_TOKEN: token }, cwd })

async function succeed(words) {
  const ran = await run(words)
  expect(ran.exitCode, ran.stderr).toBe(0)
  return ran
}

const status = async () => JSON.parse((await succeed('blueprint status shop --json')).stdout)
const lastJava = async () => /.*runs on (\d+)/s.exec((await succeed('logs shop')).stdout)[1]
const RUN = 'run g:app:1:runner --name shop --min-healthy-time 0 --memory 128MB'

function write(name, slice, head = 'min_healthy_time = 0') {
  const text = `[blueprint]\nname = "${name}"\n${head}\n[slices."g:app:1:runner"]\nmemory = "128MB"\n${slice}`
  writeFileSync(join(cwd, `${name}.toml`), text)
}

async function start() {
  server = await startServer({ data, cwd, port, env: { HOME: javas.home } })
  token ??= server.token
}

beforeAll(async () => {
  real = (await findJavas({ ...process.env, HOME: javas.home }, true))[0]
  chmodSync(cwd, 0o755)
  port = await freePort()
  writeFileSync(join(cwd, 'aether.toml'), `[routing]\nport = ${await freePort()}\n`)
  writeFileSync(join(cwd, 'App.java'), APP)
  execFileSync('javac', ['-J-XX:TieredStopAtLevel=1', '--release', '17', 'App.java'], { cwd })
  const jar = await jarOf(
    ['Main-Class: App'],
    [['App.class', readFileSync(join(cwd, 'App.class'))]],
  )
  writeFileSync(join(cwd, 'app.jar'), jar)
  await start()
  await succeed('deploy app.jar --group g --artifact app --version 1 --classifier runner')
})

afterAll(() => run('stop'))

describe('a node with several Javas', { shuffle: false }, () => {
  test('keeps the Java of a running revision when a newer one is installed', async () => {
    write('shop', '')
    await succeed('blueprint apply shop.toml')
    const [{ pid }] = (await status()).instances
    javas.install(99, `exec ${real.path} -Dfake=99 "$@"`)
    await server.kill()
    await start()

    await expect.poll(async () => (await status()).slices[0].java).toBe(real.version)
    const { stdout } = await succeed('blueprint apply shop.toml --json')
    expect(JSON.parse(stdout).slices).toMatchObject([{ name: 'app', java: real.version }])
    expect((await status()).instances).toMatchObject([{ pid }])
    await succeed('blueprint restart shop')
    expect(await lastJava()).toBe(`${real.version}`)
  })

  test('runs on the Java of --java, and rolls back to the recorded Java', async () => {
    await succeed(`${RUN} --route /shop --java 99 --replace`)
    expect(await lastJava()).toBe('99')
    await succeed('blueprint rollback shop --revision 1')
    expect(await lastJava()).toBe(`${real.version}`)
    expect((await run(`${RUN} --java new`)).stderr).toContain('--java: ')
  })

  test('reports a Java that has disappeared, and chooses another at the next apply', async () => {
    write('shop', 'java = 99')
    await succeed('blueprint apply shop.toml')
    write('shop', '')
    await succeed('blueprint apply shop.toml')
    javas.remove(99)
    await expect.poll(async () => (await status()).missingJavas).toHaveLength(1)
    const [missing] = (await status()).missingJavas
    expect(missing).toMatch(/app .*Java 99/)
    expect((await run('blueprint restart shop')).stderr).toContain(missing)
    expect((await succeed('blueprint status shop')).stdout).toContain(missing)
    const { stdout, stderr } = await succeed('blueprint apply shop.toml')
    expect(stderr).toMatch(new RegExp(`app .*Java 99.*Java ${real.version}`))
    expect(stdout).not.toContain(missing)
    expect(await lastJava()).toBe(`${real.version}`)
  })

  test('gives each instance its own temporary directory and home', async () => {
    write('locks', 'instances = 2\nenv = { LOCK = 1 }')
    await succeed('blueprint apply locks.toml')
    expect((await succeed('logs locks')).stdout.match(/locked true|Exception/g)).toEqual([
      'locked true',
      'locked true',
    ])
  })

  test('explains the wait for a worker, and shows the causes of its exception', async () => {
    write('mail', 'port = false\nargs = ["fail"]', '')
    const { exitCode, stderr } = await run('blueprint apply mail.toml')
    expect(exitCode).toBe(1)
    expect(stderr).toMatch(/app .*worker.*ports = \["admin"\]/)
    expect(stderr).toContain('java.lang.IllegalStateException: the pool cannot start')
    expect(stderr).toContain('Caused by: java.net.ConnectException: db.invalid refused')
    await succeed('blueprint delete mail')
  })
})

test('an error names the classifier that exists, also if the main jar is a library', async () => {
  const node = new TeamNode()
  await node.start()
  onTestFinished(() => node.server.stop())
  const deploy = 'deploy --group g --artifact app --version 1'
  const library = node.write('library.jar', await jarOf([], [['App.class', '']]))
  await node.ok(`${deploy} --classifier runner`, join(cwd, 'app.jar'))
  await node.ok(`${deploy} --classifier sources`, library)
  const hint = '"g:app:1:runner"'
  expect((await node.run('run g:app:1 --no-port')).stderr).toContain(hint)
  await node.ok(`${deploy} --classifier=`, library)
  expect((await node.run('run g:app:1 --no-port')).stderr).toMatch(RegExp(`Main-Class.*${hint}`))
})
