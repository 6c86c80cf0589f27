/** What 0.7.0 stored and later releases added, as the READMEs in `fixture/released-*` list it. */

import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { get } from 'node:https'
import { text } from 'node:stream/consumers'
import { gte } from 'semver'
import { expect, test } from 'vitest'
import { findRelease, releasedFile, releasedToken } from '../support/fixture/released.ts'
import { Actor, pomPath } from './access/fixture.ts'
import { digestOf, openReleasedData, restoreReleasedBackup } from './released-samples.ts'

const VERSIONS = ['0.7.0', '0.8.0', '0.9.0', '0.10.0', '0.11.0', '0.12.0']

/** The entry in the wanted list of 0.9.0. */
const WANTED = 'org.other:lib:2.1'

test.each(VERSIONS)('the data directory of %s opens whole with its settings', async (version) => {
  const { admin, router, httpsPort } = await openReleasedData(version)
  await expectWhole(admin, version)
  if (gte(version, '0.10.0')) await expectSite(httpsPort, version)
  const wanted = async () => JSON.stringify(await admin.json('mirror wanted'))
  if (version === '0.9.0') await expect.poll(wanted).toContain(WANTED)
  const shop = async () => (await fetch(`${router}/shop/via`)).text()
  await expect.poll(shop, { timeout: 120_000 }).toContain('java 17')
  expect((await fetch(`${router}/stock/`)).status).toBe(404)
  await admin.ok('infra upgrade artifact-repo')
  await expectWhole(admin, version)
  if (version === '0.9.0') expect(await wanted()).toContain(WANTED)
})

test.each(VERSIONS)('the backup of %s restores whole', async (version) => {
  await expectWhole(await restoreReleasedBackup(version), version)
})

/** Checks that the site is served with its stored certificate. */
async function expectSite(port: number, version: string) {
  const headers = { host: 'site.corp.example' }
  const visit = async () => {
    const request = get({
      host: '127.0.0.1',
      port,
      headers,
      rejectUnauthorized: false,
      agent: false,
    })
    const [response] = await once(request, 'response')
    return [response.socket.getPeerCertificate().fingerprint256, await text(response)]
  }
  const fingerprint = readFileSync(releasedFile(version, 'site.fingerprint'), 'utf8')
  await expect.poll(visit, { timeout: 120_000 }).toEqual([/=(\S+)/.exec(fingerprint)[1], 'site'])
}

async function expectWhole(admin: Actor, version: string) {
  await expect.poll(() => admin.status(`public/${pomPath('com.partner:sdk:1.0')}`)).toBe(200)
  const { file, sha256 } = findRelease(version)
  expect(await digestOf(admin, file)).toBe(sha256)
  expect((await admin.get('public/com/acme/lib/maven-metadata.xml')).text).toContain('1.1-SNAPSHOT')
  const snapshot = await admin.get('public/com/acme/lib/1.1-SNAPSHOT/lib-1.1-SNAPSHOT.jar')
  expect(snapshot.text).toContain('build 120')
  expect(await admin.status('public/com/acme/lib/0.9/lib-0.9.jar')).toBe(404)
  const plan = await admin.json(`config plan ${releasedFile(version, 'company.toml')} --prune`)
  expect(plan).toEqual({ changes: [] })
  expect((await admin.json('verify')).isIntact).toBe(true)
  if (version !== '0.7.0') await expectRawFileAndViewer(admin, version)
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
