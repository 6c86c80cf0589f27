import { cpSync, mkdirSync, symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { readServiceJar } from '../../../../src/slice/jar.disk.ts'
import { aether, temporaryDirectory } from '../../fixture.ts'

const ROOT = join(import.meta.dirname, '../../../..')

/** Builds the example service, with these files replaced. */
async function build(files = {}) {
  const cwd = temporaryDirectory()
  cpSync(join(ROOT, 'examples/feature-flags/service'), cwd, { recursive: true })
  mkdirSync(join(cwd, 'node_modules'))
  symlinkSync(join(ROOT, 'node_modules/zod'), join(cwd, 'node_modules/zod'))
  for (const [path, text] of Object.entries(files)) writeFileSync(join(cwd, path), text)
  const ran = await aether(['slice', 'build'], { cwd })
  return { ...ran, jar: await readServiceJar(join(cwd, 'feature-flags-1.0.0.jar')) }
}

test('the jar of a service has its service.toml and the admin methods of its module', async () => {
  const { stderr, jar } = await build()
  expect(stderr).toBe('')
  const { settings, admin } = jar.value.descriptor
  expect(settings.maxFlags).toMatchObject({ default: 100 })
  expect(admin).toMatchObject([
    { name: 'list', readOnly: true, right: 'administer' },
    { name: 'set', input: { required: ['blueprint', 'flag', 'on'] } },
    { name: 'clear', audit: { action: 'clear' } },
  ])
})

test('keeps the names and the nulls in the schema of an input', async () => {
  const { stderr, jar } = await build({
    'service.toml': '',
    'src/slice.ts': `import { defineAdminMethod } from 'aether/slice'
      import * as z from 'zod'
      console.log('noise')
      setInterval(() => {}, 1000)
      const input = z.object({ max_age: z.int().nullable(), dryRun: z.boolean() })
      export const slice = { admin: [defineAdminMethod({ name: 'a', description: '', input }, () => {})] }`,
  })
  expect(stderr).toBe('')
  const [{ input, audit }] = jar.value.descriptor.admin
  expect(Object.keys(input.properties)).toEqual(['max_age', 'dryRun'])
  expect(JSON.stringify(input.properties.max_age)).toContain('null')
  expect(audit).toEqual({ action: 'call', subject: 'admin method a' })
})

test('aether slice dev says how a service is run instead', async () => {
  const cwd = join(ROOT, 'examples/feature-flags/service')
  const { exitCode, stderr } = await aether(['slice', 'dev'], { cwd })
  expect([exitCode, stderr]).toEqual([1, expect.stringContaining('infra install feature-flags-')])
})

test.each([
  [{ 'service.toml': '\nmemory = "lots"' }, /not valid:\n.*service.toml:2: memory/],
  [
    { 'src/slice.ts': 'throw new Error("no database")' },
    /cannot be read: Error: no database\n.*start/,
  ],
  [
    { 'package.json': '{"name":"@acme/flags","version":"1"}' },
    /describes a service, but the project's group is acme instead of dev.aether.infra\n.*dev.aether.infra/,
  ],
])('says what is wrong with %j', async (files, message) => {
  const { exitCode, stderr } = await build(files)
  expect([exitCode, stderr]).toEqual([1, expect.stringMatching(message)])
})
