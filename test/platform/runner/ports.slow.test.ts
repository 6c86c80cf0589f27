import {
  existsSync,
  mkdtempSync,
  readFileSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs'
import { join } from 'node:path'
import { aroundEach, expect, test } from 'vitest'
import { withPorts } from '../../../src/platform/runner/placeholders.ts'
import { PortDiagnosis } from '../../../src/platform/runner/port-diagnosis.ts'
import { connectNode, SERVER, script, withCleanups } from './fixture.ts'

aroundEach(withCleanups)

const PORTS = { port: 20_001, named: { admin: 20_002 } }

test("placeholders are replaced, and a program's own syntax is not", () => {
  expect(withPorts('{port} {"a":{port:admin}}', PORTS)).toBe('20001 {"a":20002}')
  const own = `\${port} \${port:8080} {{port}} {port:constructor}`
  expect(withPorts(own, PORTS)).toBe(own)
})

/** The finding after `seconds` of a process that listens on these ports. */
function judged(seconds, listening, spec = {}, cpuMsPerSecond = 0) {
  const diagnosis = new PortDiagnosis({ startTimeoutMs: 120_000, env: {}, ...spec }, PORTS)
  const findings = Array.from({ length: seconds + 1 }, (_, second) =>
    diagnosis.diagnose({ ageMs: second * 1_000, cpuMs: second * cpuMsPerSecond, listening }),
  )
  return findings.at(-1)
}

test('another port is named at once, and is final when the program has long been idle', () => {
  expect(judged(1, [8080, 20_002])).toMatchObject({
    reason: 'it listens on port 8080 instead of its assigned port 20001',
    advice: expect.stringContaining('{port}'),
    isHopeless: false,
  })
  expect(judged(15, [8080]).isHopeless).toBe(true)
  expect(judged(60, [8080], {}, 100).isHopeless).toBe(false)
  const debugged = { env: { JAVA_TOOL_OPTIONS: '-agentlib:jdwp=address=5005' } }
  expect(judged(60, [5005], debugged).isHopeless).toBe(false)
})

test.each([[[6379]], [[]]])('a starting service with the ports %j gets no advice', (listening) => {
  expect(judged(20, listening, { env: { AETHER_SERVICE: '{}' } })).toBeUndefined()
})

test('its own port on another address is explained', () => {
  expect(judged(1, [20_001]).advice).toMatch(/HOST/)
})

test('a program without a port is a worker only if nothing needs its port', () => {
  expect(judged(5, [])).toBeUndefined()
  expect(judged(60, [])).toMatchObject({ isHealthy: false, advice: expect.stringMatching(/false/) })
  expect(judged(59, [], { mayBeWorker: true }).isHealthy).toBe(false)
  expect(judged(60, [], { mayBeWorker: true })).toEqual({ isHealthy: true, isWorker: true })
})

test.runIf(process.platform === 'linux')('a real process is told of its other port', async () => {
  const node = await connectNode()
  const code = `const server = require('net').createServer()
    server.listen(0, '127.0.0.1', () => console.log(server.address().port))`
  node.runner.run([script('other', code)])
  const { reason } = await node.until('other', { reason: expect.stringContaining('{port}') })
  expect(reason).toContain(`listens on port ${await node.output('other')} `)
})

test('an instance has its files while it runs, and is asked on a further port', async () => {
  const node = await connectNode()
  const cwd = mkdtempSync(join(node.directory, 'cwd-'))
  const outside = join(node.directory, 'outside')
  writeFileSync(outside, 'untouched')
  symlinkSync(outside, join(cwd, 'key'))
  const code = `${SERVER}; console.log(process.env.SECRET)
    require('http').createServer((_, answer) => answer.end())
      .listen(require('fs').readFileSync('config/port', 'utf8'), '127.0.0.1')`
  const spec = script('files', code, {
    cwd,
    env: { PORT: '{port}', SECRET: 'a{port}' },
    verbatimEnv: ['SECRET'],
    ports: ['admin'],
    healthPort: 'admin',
    health: '/up',
    files: [
      { path: 'config/port', text: '{port:admin}', isVerbatim: false },
      { path: 'key', base64: '/wA=' },
    ],
  })
  node.runner.run([spec])
  await node.until('files', { state: 'healthy', ports: { admin: expect.any(Number) } })
  await expect.poll(() => node.output('files')).toBe('a{port}')
  expect([...readFileSync(join(cwd, 'key'))]).toEqual([255, 0])
  expect(statSync(join(cwd, 'key')).mode & 0o777).toBe(0o600)
  expect(readFileSync(outside, 'utf8')).toBe('untouched')
  node.runner.run([])
  await node.until('files', undefined)
  expect(existsSync(join(cwd, 'key'))).toBe(false)
})
