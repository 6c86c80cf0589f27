import { buffer } from 'node:stream/consumers'
import { expect, test } from 'vitest'
import { err, ok } from '../../../src/base/result.ts'
import { resumedBody } from '../../../src/maven/proxy/resumed-body.ts'
import type { RemoteResponse } from '../../../src/slice/index.ts'

const WHOLE = Buffer.from('0123456789')

function answerOf(start: number, end: number, status: number, headers = {}): RemoteResponse {
  async function* body() {
    yield WHOLE.subarray(start, end)
    if (end < WHOLE.length) throw new Error('cut')
  }
  const range = { 'content-range': `bytes ${start}-9/10` }
  return { status, headers: { ...range, ...headers }, body: body(), discard: () => {} }
}

test('a body that breaks twice is whole in the end', async () => {
  const asked: object[] = []
  const answers = [answerOf(4, 7, 206), answerOf(7, 10, 206)]
  const body = resumedBody(answerOf(0, 4, 200, { etag: '"a"' }), async (headers) => {
    asked.push(headers)
    const next = answers.shift()
    return next ? ok(next) : err({ kind: 'no-answer', reason: 'gone' })
  })
  expect((await buffer(body)).equals(WHOLE)).toBe(true)
  expect(asked).toEqual([
    { range: 'bytes=4-', 'if-range': '"a"' },
    { range: 'bytes=7-', 'if-range': '"a"' },
  ])
})

test.each([
  ['there is nothing that proves the file to be the same', {}, answerOf(4, 10, 206)],
  ['there is only a weak ETag', { etag: 'W/"a"' }, answerOf(4, 10, 206)],
  ['the file has changed', { etag: '"a"' }, answerOf(0, 10, 200)],
  ['another part comes', { etag: '"a"' }, answerOf(5, 10, 206)],
])('a broken body stays so when %s', async (_, headers, answer) => {
  const body = resumedBody(answerOf(0, 4, 200, headers), async () => ok(answer))
  await expect(buffer(body)).rejects.toThrow('cut')
})
