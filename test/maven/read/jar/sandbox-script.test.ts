import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { SANDBOX_SCRIPT, withSandboxScript } from '../../../../src/maven/read/jar/sandbox-script.ts'

async function inserted(page: Buffer, pieceBytes: number): Promise<string> {
  const count = Math.ceil(page.length / pieceBytes)
  const pieces = Array.from({ length: count }, (_, at) =>
    page.subarray(at * pieceBytes).subarray(0, pieceBytes),
  )
  const sent = Buffer.concat(await Array.fromAsync(withSandboxScript(pieces)))
  return sent.toString().replace(`${Buffer.from(SANDBOX_SCRIPT)}`, '|')
}

test.each([
  '\ufeff<!DOCTYPE html><head><meta charset="utf-8"><title>€</title>|<SCRIPT></script></head>',
  '<html><head><title>ä</title>|</head><frameset>',
  '<h1>No head</h1>|',
])('puts the script into %s, however the page is cut', async (expected) => {
  const page = Buffer.from(expected.replace('|', ''))
  await fc.assert(
    fc.property(fc.integer({ min: 1, max: page.length }), async (pieceBytes) => {
      expect(await inserted(page, pieceBytes)).toBe(expected)
    }),
  )
})

test('puts the script last when the beginning of a long page has no place for it', async () => {
  const page = `${'a'.repeat(200_000)}<body>`
  expect(await inserted(Buffer.from(page), 16_384)).toBe(`${page}|`)
})
