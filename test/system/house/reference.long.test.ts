import { execFile } from 'node:child_process'
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { expect, test } from 'vitest'
import { freePort } from '../../support/fixture/port.ts'
import { temporaryDirectory } from '../../support/fixture/server.ts'

const ROOT = join(import.meta.dirname, '../../..')

function pagesIn(directory: string) {
  const names = readdirSync(directory).filter((name) => name.endsWith('.md'))
  return Object.fromEntries(
    names.map((name) => [name, readFileSync(join(directory, name), 'utf8')]),
  )
}

test('the reference is what the code says', async () => {
  const fresh = temporaryDirectory()
  const args = [join(ROOT, 'scripts/reference/main.ts'), fresh, String(await freePort())]
  await promisify(execFile)(process.execPath, args)
  const advice = 'docs/reference is stale: npm run reference'
  expect(pagesIn(join(ROOT, 'docs/reference')), advice).toEqual(pagesIn(fresh))
})
