import { once } from 'node:events'
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:net'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { runWithoutSbtServer } from '../../src/build-tools/sbt-server.ts'
import { temporaryDirectory } from '../support/fixture/server.ts'

/** A project whose `sbt` notes its arguments, and announces a server as the real one does. */
async function open(version = '2.0.0') {
  const cwd = temporaryDirectory()
  mkdirSync(join(cwd, 'project/target'), { recursive: true })
  writeFileSync(join(cwd, 'project/build.properties'), `sbt.version=${version}`)
  const script = `#!/bin/sh
    echo "$@" >arguments
    echo '{"uri":"local://${cwd}/sock"}' >project/target/active.json`
  writeFileSync(join(cwd, 'sbt'), script, { mode: 0o755 })
  const server = createServer((socket) =>
    socket.on('data', (data) => {
      if (!data.includes('"commandLine":"shutdown"')) return
      server.close()
      socket.end()
    }),
  )
  await once(server.listen(join(cwd, 'sock')), 'listening')
  onTestFinished(() => void server.close())
  const run = async (...words) => {
    const ran = await runWithoutSbtServer(
      { words, env: process.env },
      { environment: { cwd } },
      expect.fail,
    )
    return ran.ok ? readFileSync(join(cwd, 'arguments'), 'utf8').trim() : ran.error.message
  }
  return { run, server }
}

test('sbt runs in the foreground, and a script is refused beside a server', async () => {
  const { run, server } = await open()
  expect(await run('./sbt', 'compile')).toBe('--server compile')
  expect(await run('./sbt', '--client', 'publish')).toBe('--server publish')
  expect(await run('sh', 'sbt', 'publish')).toContain('an sbt server is running')
  expect(server.listening).toBe(true)
})

test('a server that a script has started is stopped, and its file is no obstacle', async () => {
  const { run, server } = await open()
  await run('sh', 'sbt', 'compile')
  expect(server.listening).toBe(false)
  expect(await run('sh', 'sbt', 'publish')).toBe('publish')
})

test('an sbt without a client gets no flag', async () => {
  expect(await (await open('1.3.13')).run('./sbt', 'publish')).toBe('publish')
})
