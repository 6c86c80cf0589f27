/** Programs as `java -jar` starts them, and versions that do not last. */
import { execFileSync } from 'node:child_process'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { jarOf } from '../../support/fixture/jar.ts'
import { Site } from './site.ts'

/** Its first argument says how it behaves. It answers with what it was given. */
const APP = `
import com.sun.net.httpserver.*;
import java.net.*;
import java.nio.file.*;
import java.util.*;
public class App {
  public static void main(String[] args) throws Exception {
    // As an embedded database locks its directory.
    Files.createFile(Path.of("lock")).toFile().deleteOnExit();
    if (args[0].equals("worker")) Thread.sleep(Long.MAX_VALUE);
    serve(args[0].equals("other") ? "0" : System.getenv("PORT"), args);
    if (System.getenv("PORT_ADMIN") != null) serve(System.getenv("PORT_ADMIN"), args);
    if (args[0].equals("brief")) { Thread.sleep(1000); System.exit(7); }
  }
  static void serve(String port, String[] args) throws Exception {
    HttpServer server = HttpServer.create(new InetSocketAddress("127.0.0.1", Integer.parseInt(port)), 0);
    server.createContext("/", exchange -> {
      String path = exchange.getRequestURI().getPath().substring(1);
      String text = path.equals("args") ? String.join("|", args)
        : path.equals("heap") ? "" + (Runtime.getRuntime().maxMemory() >> 20)
        : path.equals("jar") ? System.getProperty("java.class.path")
        : System.getenv(path);
      byte[] body = text != null ? text.getBytes("UTF-8") : Files.readAllBytes(Path.of(path));
      exchange.sendResponseHeaders(200, body.length);
      exchange.getResponseBody().write(body);
      exchange.close();
    });
    server.start();
  }
}`

const QUICK = ['--min-healthy-time', '0', '--memory', '256MB']

let site: Site

beforeAll(async () => {
  site = await Site.open(['n1'])
  const cwd = site.directory
  writeFileSync(join(cwd, 'App.java'), APP)
  execFileSync('javac', ['-J-XX:TieredStopAtLevel=1', 'App.java'], { cwd })
  const files = [
    ['App.class', readFileSync(join(cwd, 'App.class'))],
    ['WEB-INF/web.xml', ''],
  ]
  const script = Buffer.from('#!/bin/sh\nexec java -jar "$0" "$@"\n')
  const jar = Buffer.concat([script, await jarOf(['Main-Class: App'], files.slice(0, 1))])
  writeFileSync(join(cwd, 'app-1-all.jar'), jar)
  writeFileSync(join(cwd, 'app.war'), await jarOf(['Main-Class: App'], files))
  await succeed('deploy', 'app-1-all.jar', '--group', 'g', '--artifact', 'app', '--version', '1')
})

afterAll(() => site?.close())

async function succeed(...args) {
  const ran = await site.run(args)
  expect(ran.exitCode, ran.stderr).toBe(0)
  return ran.stdout
}

function blueprint(name, settings, head = 'min_healthy_time = 0') {
  const text = `[blueprint]\nname = "${name}"\nrequires = ["http-routing"]\n${head}
    [slices."g:app:1:all"]\nmemory = "256MB"\n${settings}`
  writeFileSync(join(site.directory, `${name}.toml`), text)
  return ['blueprint', 'apply', `${name}.toml`]
}

const get = (path) => fetch(site.router('n1') + path)
const ask = async (path) => (await get(path)).text()

test('a jar with a classifier gets its files, secrets and ports', async () => {
  const keystore = Buffer.from([0xfe, 0xed, 0, 10])
  await site.run(['secret', 'set', 'keystore'], { stdin: keystore })
  await site.run(['secret', 'set', 'word'], { stdin: 'ä{port}$&' })
  const apply = blueprint(
    'full',
    `instances = 2
    args = ["serve", 1.10]
    ports = ["admin"]
    health = "admin:/args"
    env = { WORD = "secret:word", JAVA_TOOL_OPTIONS = "-XX:MaxRAMPercentage=50" }
    files = { "config/a.yml" = "a: 1", "store.p12" = "secret:keystore", word = "secret:word" }
    [routing]
    "/full/*" = "app"`,
  )
  expect(await succeed(...apply, '--dry-run')).toContain('start_timeout = "120s"')
  expect(await succeed(...apply)).toMatch(/full\.app\.\d: admin \d+/)
  await site.routed('/full/args')
  expect(await ask('/full/args')).toBe('serve|1.10')
  expect(await ask('/full/config/a.yml')).toBe('a: 1')
  expect(await ask('/full/word')).toBe('ä{port}$&')
  expect(Buffer.from(await (await get('/full/store.p12')).arrayBuffer())).toEqual(keystore)
  expect(Number(await ask('/full/heap'))).toBeLessThanOrEqual(128)
  expect((await site.run(['secret', 'delete', 'keystore'])).stderr).toContain('full uses')
})

test('a version that crashes after a second replaces nothing', async () => {
  const version = (how) => `instances = 2\nargs = ["${how}"]\n[routing]\n"/brief/*" = "app"`
  await succeed(...blueprint('brief', version('good')))
  const before = await site.processes('brief')
  const { exitCode, stderr } = await site.run(blueprint('brief', version('brief'), ''))
  expect([exitCode, stderr]).toEqual([1, expect.stringContaining('code 7')])
  expect(await site.processes('brief')).toEqual(before)
  expect(await ask('/brief/args')).toBe('good')
  await succeed('blueprint', 'delete', 'brief')
})

test('run takes a war, a route, and arguments as they are', async () => {
  const args = ['serve', '--json', 'a b', '', '@file', `\${port}`, '"ü"\\']
  await succeed('run', 'app.war', ...QUICK, '--route', '/w', '--env', 'A=b=c', '--', ...args)
  await site.routed('/w/args')
  expect(await ask('/w/args')).toBe(args.join('|'))
  expect(await ask('/w/A')).toBe('b=c')
  expect(await ask('/w/jar')).toMatch(/\.war$/)
  await succeed('run', 'app-1-all.jar', '--name', 'app', ...QUICK, '--', 'again')
  await site.routed('/app/args')
  await succeed('blueprint', 'delete', 'app')
})

test('workers run, more than one on a node, with port = false and without', async () => {
  await succeed('run', 'g:app:1:all', '--name', 'job', '--no-port', ...QUICK, '--', 'worker')
  await succeed(...blueprint('jobs', 'instances = 2\nargs = ["worker"]\nstart_timeout = "10s"'))
  const { instances } = await site.status('jobs')
  expect(instances.map(({ restarts }) => restarts)).toEqual([0, 0])
  for (const name of ['job', 'jobs']) await succeed('blueprint', 'delete', name)
})

test('a program on another port is told so, long before its start times out', async () => {
  const options = ['--name', 'other', '--start-timeout', '80s', ...QUICK]
  const { exitCode, stderr } = await site.run(['run', 'g:app:1:all', ...options, '--', 'other'])
  expect(exitCode).toBe(1)
  expect(stderr).toMatch(/port \d+ .*\{port\}/)
  expect(stderr).not.toContain('after 80 s')
})
