import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import {
  FRAME,
  type Frame,
  FrameReader,
  FrameWriter,
} from '../../../src/slice/calls/frames.driver.ts'
import { CALL_BYTES_MAX } from '../../../src/slice/calls/index.ts'

const PAGE = readFileSync(
  join(import.meta.dirname, '../../../docs/reference/details/slice-protocol.md'),
  'utf8',
)

function written(frames: readonly Parameters<FrameWriter['add']>[]): Buffer {
  const writer = new FrameWriter()
  for (const frame of frames) writer.add(...frame)
  return Buffer.concat([...writer.take()])
}

test('the examples in the manual are what is sent', () => {
  const [call = '', result = ''] = PAGE.match(/^0000.*$/gm) ?? []
  const hex = (text: string) => text.replaceAll(' ', '')
  const sent = written([[FRAME.call, 1, 10_000, 'reserve', '{"item":"book"}']])
  expect(sent.toString('hex')).toBe(hex(call))
  expect(written([[FRAME.result, 1, 0, '', '{"left":9}']]).toString('hex')).toBe(hex(result))
})

test('frames arrive whole, however they are cut on their way', async () => {
  const body = fc.oneof(fc.string({ unit: 'grapheme' }), fc.constant('ü'.repeat(40_000)))
  const name = fc.stringMatching(/^[a-z/]{0,40}$/)
  const frame = fc.tuple(fc.constantFrom(1, 2), fc.maxSafeNat(), fc.nat(), name, body)
  await fc.assert(
    fc.property(fc.array(frame), fc.array(fc.integer({ min: 1, max: 9_000 })), (given, cuts) => {
      const frames = given.map(
        ([kind, number, ...rest]) => [kind, number % 2 ** 48, ...rest] as const,
      )
      const bytes = written(frames.map((each) => [...each]))
      const read: unknown[] = []
      const reader = new FrameReader((it: Frame) =>
        read.push([it.kind, it.number, it.detail, it.name, it.body.toString()]),
      )
      let at = 0
      for (const cut of [...cuts, bytes.length]) {
        expect(reader.push(Buffer.from(bytes.subarray(at, at + cut)))).toBe(true)
        at += cut
      }
      expect(read).toEqual(frames)
    }),
    { numRuns: 60 },
  )
})

test('what is no frame, or too large for one, is refused before it has arrived', () => {
  const reader = () => new FrameReader(() => {})
  const head = written([[FRAME.call, 1, 0, 'reserve', '']])
  head.writeUInt32BE(CALL_BYTES_MAX + 1_000)
  expect(reader().push(head)).toBe(false)
  expect(reader().push(Buffer.from('GET / HTTP/1.1\r\nHost: here\r\n\r\n'))).toBe(false)
})
