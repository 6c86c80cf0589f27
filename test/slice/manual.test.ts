import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { expect, onTestFinished, test, vi } from 'vitest'

const ROOT = join(import.meta.dirname, '../..')

test('the examples in the manual work as they stand there', async () => {
  // Inside the checkout, where `aether/slice` is found as in a project that depends on it.
  mkdirSync(join(ROOT, '.aether'), { recursive: true })
  const directory = mkdtempSync(join(ROOT, '.aether/manual-'))
  onTestFinished(() => rmSync(directory, { recursive: true }))
  const page = readFileSync(join(ROOT, 'docs/platform/typescript.md'), 'utf8')
  const files = [...page.matchAll(/^```ts\n\/\/ (\S+)\n([\s\S]*?)^```/gm)]
  expect(files).toHaveLength(4)
  for (const [, name = '', text = ''] of files) writeFileSync(join(directory, name), text)
  const printed = vi.spyOn(console, 'log').mockImplementation(() => {})
  await import(pathToFileURL(join(directory, 'place-order.test.ts')).href)
  expect(printed).toHaveBeenCalledWith({ item: 'book', count: 1 })
  await import(pathToFileURL(join(directory, 'orders.test.ts')).href)
  const detail = 'body.item: Invalid input: expected string, received number'
  expect(printed).toHaveBeenCalledWith(expect.objectContaining({ status: 400, detail }))
})
