import { afterAll, beforeAll, expect, test } from 'vitest'
import { startCompany } from '../../../node/access/fixture.ts'
import { aether } from '../../fixture.ts'

let company: Awaited<ReturnType<typeof startCompany>>

beforeAll(async () => {
  company = await startCompany()
})
afterAll(() => company.server.stop())

const status = (token?: string, ...more: string[]) =>
  aether(['status', '--server', company.server.url, ...more], { env: { AETHER_TOKEN: token } })

test('an administrator sees the server, their rights and the problems on one screen', async () => {
  const { exitCode, stdout } = await status(company.admin.token)
  expect(stdout).toMatch(
    /^Server: http.* \(Aether \d.*, ready\)\nYou are admin, and may do the following:\n/,
  )
  expect(stdout).toContain('  problem (backup): no backup has been created')
  expect(stdout.split('\n').length).toBeLessThanOrEqual(24)
  expect(exitCode).toBe(1)
})

test('a reader is told that nothing was checked', async () => {
  const { token } = await company.admin.createToken('ann --role read')
  const { exitCode, stdout } = await status(token)
  expect(stdout).toContain('Only administrators can see problems and warnings.')
  expect(exitCode).toBe(0)
  const data = JSON.parse((await status(token, '--json')).stdout)
  expect(data).toMatchObject({ ready: true, user: { name: 'ann' } })
  expect(data).not.toHaveProperty('findings')
})

test('somebody without a token is told how to sign in', async () => {
  const { exitCode, stdout } = await status()
  expect(stdout).toContain(`Sign in: aether login --server ${company.server.url}`)
  expect(exitCode).toBe(1)
})

test('add and remove do what the older spellings do', async () => {
  const { admin } = company
  await admin.ok('token add ci --role read')
  await admin.ok('access add token:ci deploy --repository releases')
  expect(await admin.ok('access list token:ci')).toContain('deploy')
  await admin.ok('access remove token:ci deploy --repository releases')
  expect(await admin.ok('access list token:ci')).not.toContain('deploy')
  await admin.ok('token remove ci')
  await admin.ok('block add org.lib:lib:1.0 --reason CVE-2030-1')
  expect(await admin.ok('block list')).toContain('CVE-2030-1')
  await admin.ok('block remove org.lib:lib:1.0')
  expect(await admin.ok('block list')).not.toContain('CVE-2030-1')
  expect(await admin.ok('repo status')).toBe(await admin.ok('mirror status'))
})
