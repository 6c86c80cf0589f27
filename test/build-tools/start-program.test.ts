import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, expect, test } from 'vitest'
import { captureProgram, PROGRAM_NOT_FOUND } from '../../src/build-tools/start-program.ts'

const cwd = mkdtempSync(join(tmpdir(), 'aether-start-'))
afterAll(() => rmSync(cwd, { recursive: true }))
writeFileSync(join(cwd, 'not-executable'), '#!/bin/sh\n')
writeFileSync(join(cwd, 'crlf'), '#!/bin/sh\r\n', { mode: 0o755 })

test("a program's exit code and output are collected", async () => {
  const ran = await captureProgram('sh', ['-c', 'echo out; echo error >&2; exit 3'], { cwd })
  expect(ran.value).toEqual({ exitCode: 3, stdout: 'out\n', stderr: 'error\n' })
})

test.each([
  ['no-such-program', 'it is not on the PATH', PROGRAM_NOT_FOUND],
  ['./mvnw', 'there is no such file', PROGRAM_NOT_FOUND],
  ['./not-executable', 'it is not an executable file', undefined],
  ['./crlf', 'the interpreter in its first line was not found', undefined],
  // For these two `spawn` throws, as it does on Windows for a path with `%`.
  ['./crlf/mvn', 'a part of the path is not a directory', undefined],
  ['', 'cannot be empty', undefined],
])('"%s" cannot be started: %s', async (program, reason, cause) => {
  const { error } = await captureProgram(program, [], { cwd })
  expect(error.message).toContain(`${program} cannot be started: `)
  expect(error.message).toContain(reason)
  expect([error.kind, error.cause]).toEqual(['refused', cause])
})

test('a missing directory is not reported as a missing program', async () => {
  const { error } = await captureProgram('sh', [], { cwd: join(cwd, 'gone') })
  expect([error.message, error.cause]).toEqual([expect.stringContaining('gone'), undefined])
})

test('an abort ends the wait, also if a child of the program keeps its output open', async () => {
  const signal = AbortSignal.timeout(50)
  const ran = await captureProgram('sh', ['-c', 'while echo; do sleep 0.1; done & wait'], {
    signal,
  })
  expect(ran.value.exitCode).toBeUndefined()
})
