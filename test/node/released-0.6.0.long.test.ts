/** The data directories of 0.6.0 and later, with their applications. */
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { get } from 'node:https'
import { text } from 'node:stream/consumers'
import { gte } from 'semver'
import { expect, test } from 'vitest'
import { releasedFile } from '../support/fixture/released.ts'
import { expectWhole } from './released-contents.ts'
import { openReleasedData } from './released-samples.ts'

const VERSIONS = ['0.7.0', '0.8.0', '0.9.0', '0.10.0', '0.11.0', '0.12.0']

/** The entry in the wanted list of 0.9.0. */
const WANTED = 'org.other:lib:2.1'

test('the data directory of 0.6.0 opens whole with its settings', async () => {
  const { admin, router } = await openReleasedData('0.6.0')
  await expectWhole(admin, '0.6.0')
  const shop = async () => (await fetch(`${router}/`)).json()
  await expect.poll(shop, { timeout: 120_000 }).toEqual({ files: ['orders.db'], password: 'first' })
  await admin.ok('infra upgrade artifact-repo')
  await expectWhole(admin, '0.6.0')
})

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
