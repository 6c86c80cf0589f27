import { spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { closeSync, openSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { expect, test } from 'vitest'
import { cleanEnvironment } from '../support/fixture/environment.ts'
import { freePort } from '../support/fixture/port.ts'
import { temporaryDirectory } from '../support/fixture/server.ts'

const LAUNCHER = fileURLToPath(new URL('../../bin/aether.mjs', import.meta.url))

const LOG = new URL('../../src/node/log.ts', import.meta.url).href

test('a node whose log nobody reads any more ends as it should', async () => {
  const directory = temporaryDirectory()
  const flags = ['--data', join(directory, 'data'), '--port', '0', '--json']
  const child = spawn(process.execPath, [LAUNCHER, 'start', ...flags], {
    cwd: directory,
    env: cleanEnvironment(),
  })
  let said = ''
  child.stderr.on('data', (bytes) => {
    said += bytes
  })
  const early = once(child, 'exit').then(([code, signal]) => `${signal ?? code}: ${said}`)
  expect(await Promise.race([once(child.stdout, 'data').then(() => 'up'), early])).toBe('up')
  child.stderr.destroy()
  child.kill('SIGTERM')
  const tooLate = setTimeout(() => child.kill('SIGKILL'), 20_000)
  expect(await once(child, 'exit')).toEqual([0, null])
  clearTimeout(tooLate)
})

test('a node whose log is not read any more, but could be, ends as it should', async () => {
  const directory = temporaryDirectory()
  const flags = ['--data', join(directory, 'data'), '--port', '0', '--json']
  const child = spawn(process.execPath, [LAUNCHER, 'start', ...flags], {
    cwd: directory,
    env: cleanEnvironment(),
  })
  const tooLate = setTimeout(() => child.kill('SIGKILL'), 40_000)
  const [line] = await once(child.stdout, 'data')
  const { url } = JSON.parse(String(line))
  // Far more than a pipe and its reader hold.
  const long = 'a'.repeat(200)
  for (let count = 0; count < 2_000; count++) {
    await (await fetch(`${url}/repository/public/${long}/${long}/${long}/${count}`)).arrayBuffer()
  }
  child.kill('SIGTERM')
  // Not once it is closed: that is when the pipe has been read.
  await expect.poll(() => child.exitCode, { timeout: 20_000 }).toBe(0)
  clearTimeout(tooLate)
})

test.skipIf(process.platform !== 'linux')(
  'a node serves on and ends as it should while its log cannot be written',
  async () => {
    const directory = temporaryDirectory()
    const full = openSync('/dev/full', 'w')
    const flags = ['--data', join(directory, 'data'), '--port', '0', '--json']
    const child = spawn(process.execPath, [LAUNCHER, 'start', ...flags], {
      cwd: directory,
      env: cleanEnvironment(),
      stdio: ['ignore', 'pipe', full],
    })
    closeSync(full)
    const tooLate = setTimeout(() => child.kill('SIGKILL'), 40_000)
    const exited = once(child, 'exit')
    const [line] = await once(child.stdout as NodeJS.ReadableStream, 'data')
    const { url } = JSON.parse(String(line))
    // More lines than the log gathers before it writes.
    for (let count = 0; count < 200; count++) {
      expect((await fetch(`${url}/health/ready`)).status).toBe(200)
      expect((await fetch(`${url}/repository/public/a/b/1/b-1.jar`)).status).toBe(401)
    }
    child.kill('SIGTERM')
    expect(await exited).toEqual([0, null])
    clearTimeout(tooLate)
  },
)

test.skipIf(process.platform !== 'linux')(
  'a node serves on when nobody can read its welcome, and a command that cannot answer fails',
  async () => {
    const directory = temporaryDirectory()
    const port = await freePort()
    const full = openSync('/dev/full', 'w')
    const environment = { cwd: directory, env: cleanEnvironment() }
    const flags = ['--data', join(directory, 'data'), '--port', `${port}`]
    const child = spawn(process.execPath, [LAUNCHER, 'start', ...flags], {
      ...environment,
      stdio: ['ignore', full, 'pipe'],
    })
    const tooLate = setTimeout(() => child.kill('SIGKILL'), 40_000)
    const exited = once(child, 'exit')
    let said = ''
    child.stderr?.on('data', (bytes) => {
      said += bytes
    })
    await expect.poll(() => said, { timeout: 20_000 }).toMatch(/"level":"warn".*"reason":"ENOSPC/)
    expect((await fetch(`http://127.0.0.1:${port}/health/ready`)).status).toBe(200)
    child.kill('SIGTERM')
    expect(await exited).toEqual([0, null])
    clearTimeout(tooLate)
    const version = spawnSync(process.execPath, [LAUNCHER, 'version'], {
      ...environment,
      stdio: ['ignore', full, 'pipe'],
    })
    closeSync(full)
    expect(version.status).toBe(1)
    expect(version.stderr.toString()).toMatch(/^aether: .*ENOSPC/)
  },
)

test('every line is written once the log is closed, even if the process exits at once', () => {
  const program = `
    const { openLog } = await import(process.argv[1])
    const { logger, close } = openLog('info')
    for (let line = 0; line < 300; line++) logger.info({ line }, 'x'.repeat(80))
    await close()
    process.exit(3)`
  const args = ['--input-type=module', '--eval', program, LOG]
  const ran = spawnSync(process.execPath, args, { encoding: 'utf8' })
  expect(ran.status).toBe(3)
  const lines = ran.stderr.trimEnd().split('\n')
  expect(lines.map((line) => JSON.parse(line).line)).toEqual([...Array(300).keys()])
})
