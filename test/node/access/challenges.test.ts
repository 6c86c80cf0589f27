import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest'
import { readConfig } from '../../../src/node/config/config.ts'
import { pomPath, startCompany } from './fixture.ts'

const REALM = 'Sonatype Nexus Repository Manager'
let company: Awaited<ReturnType<typeof startCompany>>

beforeAll(async () => {
  company = await startCompany(`realm = "${REALM}"`)
})

afterAll(() => company.server.stop())

test('every challenge names the realm of the settings, which anybody can ask for', async () => {
  const { anonymous } = company
  const paths = ['releases/', '/nexus/repository/releases/', '/metrics', '/api/v1/tokens']
  for (const path of paths) {
    for (const headers of [{}, { Authorization: 'Bearer wrong' }]) {
      const answer = await anonymous.get(path, headers)
      expect(answer.headers.get('www-authenticate')).toBe(`Basic realm="${REALM}", charset="UTF-8"`)
    }
  }
  expect(JSON.parse((await anonymous.get('/api/v1/sign-in')).text).realm).toBe(REALM)
})

test.each(['a"b', 'a\\b', 'a\r\nb', 'ä'])('the realm %j is refused', (realm) => {
  expect(readConfig({}, { AETHER_REALM: realm }).ok).toBe(false)
})

test('a group that challenges gives nothing without a token, also after members come and go', async () => {
  const { admin, anonymous } = company
  await admin.deploy('com.acme:lib:1.0')
  await admin.ok('grant anonymous read')
  onTestFinished(() => admin.ok('access revoke anonymous read'))
  const pom = pomPath('com.acme:lib:1.0')
  const paths = [pom, `${pom}.sha1`, 'com/acme/lib/maven-metadata.xml', 'com/acme/']
  const statuses = async (actor, repository) => [
    ...new Set(await Promise.all(paths.map((path) => actor.status(`${repository}/${path}`)))),
  ]
  expect(await statuses(anonymous, 'public')).toEqual([200])
  await admin.ok('repo set public --challenge-anonymous')
  await admin.ok('repo add later --type hosted')
  await admin.ok('repo remove later')
  expect(await statuses(anonymous, 'public')).toEqual([401])
  expect(await statuses(anonymous, 'releases')).toEqual([200])
  expect(await statuses(admin, 'public')).toEqual([200])
  await admin.ok('repo set public --no-challenge-anonymous')
  expect(await statuses(anonymous, 'public')).toEqual([200])
})

test('only an administrator can read without counting a use', async () => {
  const { admin } = company
  await admin.deploy('com.acme:counted:1.0')
  const ci = await admin.createToken('ci --role read')
  for (const actor of [admin, admin, ci]) {
    const path = `public/${pomPath('com.acme:counted:1.0')}`
    expect((await actor.get(path, { 'Aether-Uncounted': '1' })).status).toBe(200)
  }
  const { entries } = await admin.json('usage com.acme:counted')
  expect(entries).toMatchObject([{ pomDownloads: 1, users: [{ name: 'ci' }] }])
})
