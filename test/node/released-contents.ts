/** What the samples of 0.6.0 and later contain, as the READMEs in `fixture/released-*` list it. */
import { gte } from 'semver'
import { expect } from 'vitest'
import { findRelease, releasedFile, releasedToken } from '../support/fixture/released.ts'
import { Actor, pomPath } from './access/fixture.ts'
import { digestOf } from './released-samples.ts'

export async function expectWhole(admin: Actor, version: string) {
  const fetched = version === '0.6.0' ? 'org.lib:lib:1.0' : 'com.partner:sdk:1.0'
  await expect.poll(() => admin.status(`public/${pomPath(fetched)}`)).toBe(200)
  const { file, sha256 } = findRelease(version)
  expect(await digestOf(admin, file)).toBe(sha256)
  expect((await admin.get('public/com/acme/lib/maven-metadata.xml')).text).toContain('1.1-SNAPSHOT')
  if (version === '0.6.0') {
    expect(await digestOf(new Actor(admin.url, releasedToken(version, 'ci')), file)).toBe(sha256)
    expect(await admin.status('public/com/acme/lib/1.1-SNAPSHOT/maven-metadata.xml')).toBe(200)
  } else {
    const snapshot = await admin.get('public/com/acme/lib/1.1-SNAPSHOT/lib-1.1-SNAPSHOT.jar')
    expect(snapshot.text).toContain('build 120')
    expect(await admin.status('public/com/acme/lib/0.9/lib-0.9.jar')).toBe(404)
  }
  const plan = await admin.json(`config plan ${releasedFile(version, 'company.toml')} --prune`)
  expect(plan).toEqual({ changes: [] })
  expect((await admin.json('verify')).isIntact).toBe(true)
  if (gte(version, '0.8.0')) await expectRawFileAndViewer(admin, version)
  if (gte(version, '0.9.0')) {
    await new Actor(admin.url, releasedToken(version, 'release')).ok('blueprint history shop')
  }
}

async function expectRawFileAndViewer(admin: Actor, version: string) {
  expect((await admin.get('tools/scripts/setup.txt')).text).toContain('tool 1')
  const components = await admin.get('/service/rest/v1/components?repository=tools')
  expect(components.text).toContain('scripts/setup.txt')
  const viewer = new Actor(admin.url, releasedToken(version, 'viewer'))
  expect(await viewer.status('/api/v1/blueprints/shop')).toBe(200)
  const former = new Actor(admin.url, releasedToken(version, 'viewer-before-rotation'))
  expect(await former.status('/api/v1/blueprints/shop')).toBe(401)
}
