/** @module-tag ci */
/** Every release's samples open. The other `released-*` tests check each feature in them. */
import { gte } from 'semver'
import { expect, test } from 'vitest'
import { RELEASES, type Release } from '../support/fixture/released.ts'
import type { Actor } from './access/fixture.ts'
import { expectWhole } from './released-contents.ts'
import { digestOf, openReleasedData, restoreReleasedBackup } from './released-samples.ts'

const WITH_BACKUPS = RELEASES.filter(({ version }) => gte(version, '0.3.0'))

test.each(RELEASES)('the data directory of $version opens intact', async (release) => {
  const { admin } = await openReleasedData(release.version)
  await expectIntact(admin, release)
})

test.each(WITH_BACKUPS)('the backup of $version restores intact', async (release) => {
  const admin = await restoreReleasedBackup(release.version)
  if (gte(release.version, '0.6.0')) await expectWhole(admin, release.version)
  else await expectIntact(admin, release)
})

async function expectIntact(admin: Actor, { file, sha256 }: Release) {
  await expect.poll(() => digestOf(admin, file)).toBe(sha256)
  expect((await admin.json('verify')).isIntact).toBe(true)
}
