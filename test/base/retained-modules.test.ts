import { execFileSync } from 'node:child_process'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { packModules, RETAINED_MODULES } from '../../src/base/retained-modules.disk.ts'
import { temporaryDirectory } from '../support/fixture/server.ts'

const MODULES = {
  'part-AAAA.js': "export { word } from './chunk-BBBB.js'",
  'chunk-BBBB.js': "export const word = 'größer'",
}

/** Runs a program that deletes its own folder, and then runs `rest`. */
function runAfterDeletion(rest: string): string {
  const folder = temporaryDirectory()
  const main = `import { rmSync } from 'node:fs'
    import { retainModules } from '${import.meta.resolve('../../src/base/retained-modules.disk.ts')}'
    retainModules(import.meta.url)
    rmSync(import.meta.dirname, { recursive: true })
    ${rest}`
  const files = { ...MODULES, 'main.mjs': main, [RETAINED_MODULES]: packModules(MODULES) }
  for (const [name, content] of Object.entries(files)) writeFileSync(join(folder, name), content)
  return execFileSync(process.execPath, [join(folder, 'main.mjs')], { encoding: 'utf8' }).trim()
}

test('a deleted module and its imports can still be loaded', () => {
  expect(runAfterDeletion("console.log((await import('./part-AAAA.js')).word)")).toBe('größer')
})

test('a module that was never part of the program is an error', () => {
  const load = "await import('./other.js').catch(({ code }) => console.log(code))"
  expect(runAfterDeletion(load)).toBe('ENOENT')
})
