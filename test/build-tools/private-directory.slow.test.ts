import { execFileSync } from 'node:child_process'
import { existsSync, mkdirSync, renameSync } from 'node:fs'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { inPrivateDirectory, writeSecret } from '../../src/build-tools/run-build.ts'

test('a directory that cannot be removed loses its secrets, and causes only a warning', async () => {
  const warnings: string[] = []
  const warn = (text: string) => warnings.push(text)
  const directory = await inPrivateDirectory('aether-test-', warn, async (directory) => {
    onTestFinished(() => void execFileSync('rm', ['-rf', directory]))
    // A tree that is deeper than the longest path stops Node's removal even for root.
    const deep = Array(12).fill('d'.repeat(250)).join('/')
    for (const name of ['a', 'b']) mkdirSync(join(directory, name, deep), { recursive: true })
    renameSync(join(directory, 'b'), join(directory, 'a', deep, 'b'))
    await writeSecret(join(directory, 'z', 'token'), 'secret')
    return directory
  })
  expect(existsSync(join(directory, 'z', 'token'))).toBe(false)
  expect(warnings).toEqual([expect.stringContaining(`${directory} was not removed`)])
})
