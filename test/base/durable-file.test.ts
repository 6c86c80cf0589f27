import { readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, test } from 'vitest'
import { writeDurably, writeDurablySync } from '../../src/base/durable-file.disk.ts'
import { temporaryDirectory } from '../support/fixture/server.ts'

describe.each([
  ['writeDurably', writeDurably],
  ['writeDurablySync', async (...args) => writeDurablySync(...args)],
])('%s', (_, write) => {
  test('replaces a file, sets its mode whatever the umask, and leaves no other file', async () => {
    const directory = temporaryDirectory()
    const path = join(directory, 'file')
    writeFileSync(path, 'old and longer')
    await write(path, 'new', { mode: 0o666 })
    expect(readFileSync(path, 'utf8')).toBe('new')
    expect(statSync(path).mode & 0o777).toBe(0o666)
    expect(readdirSync(directory)).toEqual(['file'])
  })

  test('names the final file in an error', async () => {
    const path = join(temporaryDirectory(), 'missing', 'file')
    await expect(write(path, '')).rejects.toMatchObject({
      code: 'ENOENT',
      path,
      message: expect.not.stringContaining('.part'),
    })
  })
})

test('a failing source leaves the old content, and no other file', async () => {
  const directory = temporaryDirectory()
  const path = join(directory, 'file')
  writeFileSync(path, 'old')
  async function* failing() {
    yield Buffer.from('half')
    throw new Error('cut off')
  }
  await expect(writeDurably(path, failing())).rejects.toThrow('cut off')
  expect(readFileSync(path, 'utf8')).toBe('old')
  expect(readdirSync(directory)).toEqual(['file'])
})

test('concurrent writers leave the complete content of one of them', async () => {
  const path = join(temporaryDirectory(), 'file')
  const contents = ['a', 'b', 'c'].map((letter, at) => letter.repeat(1_000_000 - at))
  await Promise.all(contents.map((content) => writeDurably(path, content)))
  expect(contents.includes(readFileSync(path, 'utf8'))).toBe(true)
})
