import { hash } from 'node:crypto'
import { existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { type Actor, pomPath, startCompany } from '../../../node/access/fixture.ts'

const JAR = 'releases/com/acme/app/1.0/app-1.0.jar'
const BYTES = 'a'.repeat(4 * 1_024 * 1_024) + 'b'.repeat(100_000)

let company: Awaited<ReturnType<typeof startCompany>>
let admin: Actor
let backups: string
let first: string

const extract = (words: string) => admin.run(`backup extract ${backups} ${words}`)
const folder = (name: string) => join(admin.home, name)

beforeAll(async () => {
  company = await startCompany()
  admin = company.admin
  backups = folder('backups')
  await admin.send('PUT', JAR, BYTES)
  for (const name of ['com.acme:app:1.0', 'com.acme:app:1.0.1', 'com.acme.app:nested:1.0']) {
    await admin.deploy(name)
  }
  await admin.send('PUT', 'releases/com/acme/app/1.0/site/index.html', 'site')
  first = (await admin.json(`backup create ${backups}`)).id
  await admin.ok('delete com.acme:app:1.0')
  await admin.ok(`backup create ${backups}`)
})
afterAll(() => company.server.stop())

test('finds the newest backup with a deleted version, and the printed import puts it back', async () => {
  const { stdout } = await extract(`com.acme:app:1.0 --to ${folder('one')}`)
  expect(stdout).toContain(`Extracted 3 files (4.1 MB) from the backup ${first}`)
  expect(await admin.status(JAR)).toBe(404)
  await admin.ok(/aether (import .*)/.exec(stdout)[1])
  expect((await admin.get(JAR)).text === BYTES).toBe(true)
  expect((await admin.get('releases/com/acme/app/1.0/site/index.html')).text).toBe('site')
})

test('the printed import also puts back what had been imported before it was deleted', async () => {
  const name = 'com.acme.app:nested:1.0'
  const { stdout } = await extract(`${name} --to ${folder('twice')}`)
  for (const _ of [1, 2]) {
    await admin.ok(`delete ${name}`)
    await admin.ok(/aether (import .*)/.exec(stdout)[1])
    expect(await admin.status(`releases/${pomPath(name)}`)).toBe(200)
  }
})

test('an artifact does not include the group of the same name', async () => {
  const { stdout } = await extract(`com.acme:app --to ${folder('artifact')} --json`)
  expect(JSON.parse(stdout).files).toEqual([`releases/${pomPath('com.acme:app:1.0.1')}`])
})

test('writes nothing for an unknown target, or into a folder with files', async () => {
  const unknown = await extract(`com.acme:app:1.0 --repository snapshots --to ${folder('none')}`)
  expect([unknown.exitCode, existsSync(folder('none'))]).toEqual([1, false])
  expect((await extract(`com.acme:app:1.0 --to ${backups}`)).stderr).toContain('is not empty')
})

test('fails for a damaged file, and leaves no part of it', async () => {
  const digest = hash('sha256', 'b'.repeat(100_000))
  const chunk = join(backups, 'objects', digest.slice(0, 2), digest)
  const intact = readFileSync(chunk)
  rmSync(chunk)
  const { exitCode, stderr } = await extract(`com.acme:app:1.0 --to ${folder('damaged')}`)
  writeFileSync(chunk, intact)
  expect([exitCode, stderr]).toEqual([1, expect.stringContaining(`${JAR} is unreadable`)])
  expect(existsSync(join(folder('damaged'), JAR))).toBe(false)
})
