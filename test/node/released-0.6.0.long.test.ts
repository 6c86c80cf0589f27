/** What the release 0.6.0 stored, as `fixture/released-0.6.0/README.md` lists it. */
import { expect, test } from 'vitest'
import { findRelease, releasedFile, releasedToken } from '../support/fixture/released.ts'
import { Actor, pomPath } from './access/fixture.ts'
import { digestOf, openReleasedData, restoreReleasedBackup } from './released-samples.ts'

test('the data directory of 0.6.0 opens whole with its settings', async () => {
  const { admin, router } = await openReleasedData('0.6.0')
  await expectWhole(admin)
  const shop = async () => (await fetch(`${router}/`)).json()
  await expect.poll(shop, { timeout: 120_000 }).toEqual({ files: ['orders.db'], password: 'first' })
  await admin.ok('infra upgrade artifact-repo')
  await expectWhole(admin)
})

test('the backup of 0.6.0 restores whole', async () => {
  await expectWhole(await restoreReleasedBackup('0.6.0'))
})

async function expectWhole(admin: Actor) {
  await expect.poll(() => admin.status(`public/${pomPath('org.lib:lib:1.0')}`)).toBe(200)
  const { file, sha256 } = findRelease('0.6.0')
  const ci = new Actor(admin.url, releasedToken('0.6.0', 'ci'))
  expect(await digestOf(ci, file)).toBe(sha256)
  expect((await admin.get('public/com/acme/lib/maven-metadata.xml')).text).toContain('1.1-SNAPSHOT')
  expect(await admin.status('public/com/acme/lib/1.1-SNAPSHOT/maven-metadata.xml')).toBe(200)
  const plan = await admin.json(`config plan ${releasedFile('0.6.0', 'company.toml')} --prune`)
  expect(plan).toEqual({ changes: [] })
  expect((await admin.json('verify')).isIntact).toBe(true)
}
