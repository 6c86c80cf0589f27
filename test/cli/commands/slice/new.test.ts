import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { newProject } from '../../../../src/cli/commands/slice/new.ts'
import { temporaryDirectory } from '../../fixture.ts'

test('a new project extends the .gitignore of a fresh clone', async () => {
  const folder = join(temporaryDirectory(), 'shop')
  mkdirSync(folder)
  writeFileSync(join(folder, '.gitignore'), '.env')
  const project = { files: { '.gitignore': '.aether/\n' }, testCommand: 'npm test' }
  expect(await newProject('.', folder, async () => project)).toMatchObject({ ok: true })
  expect(readFileSync(join(folder, '.gitignore'), 'utf8')).toBe('.env\n.aether/\n')
})
