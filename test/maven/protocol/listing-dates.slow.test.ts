import { expect, onTestFinished, test } from 'vitest'
import { pomPath, startCompany } from '../../node/access/fixture.ts'
import { Upstream } from '../../support/fixture/upstream.ts'
import { pomOf } from '../dependencies/poms.ts'

/** The pattern with which Dependabot reads the text after a version's link. */
const DATED = /<a href="([^"]+)\/">[^<]*<\/a>[^<]*\b(\d{4}-\d{2}-\d{2} \d{2}:\d{2})\b/g

test("a listing dates each stored version as Central does, and requests no upstream's", async () => {
  const [{ server, admin }, upstream] = await Promise.all([startCompany(), Upstream.start()])
  onTestFinished(() => Promise.all([server.stop(), upstream.close()]))
  const datesIn = async (directory: string) => {
    const { text } = await admin.get(`public/${directory}/`)
    return [...text.matchAll(DATED)].map(([, version, date]) => `${version} ${date}`)
  }
  const deploy = (path: string, time: string) =>
    admin.send('PUT', path, 'jar', { 'Aether-Deployed': `${time}.000Z` })
  await deploy('releases/com/acme/a/1/a-1.jar', '2020-01-02T03:04:59')
  await deploy('releases/com/acme/a/1/a-1-sources.jar', '2021-01-01T00:00:00')
  await deploy('snapshots/com/acme/a/2-SNAPSHOT/a-2-20220101.000000-1.jar', '2022-01-01T00:00:00')
  await deploy('snapshots/com/acme/a/2-SNAPSHOT/a-2-20220202.000000-2.jar', '2022-02-02T00:00:00')
  expect(await datesIn('com/acme/a')).toEqual(['1 2020-01-02 03:04', '2-SNAPSHOT 2022-02-02 00:00'])

  await admin.ok(`repo add central --url ${upstream.url}`)
  const headers = { 'Last-Modified': 'Fri, 01 Mar 2019 10:00:00 GMT' }
  upstream.answer(pomPath('org.lib:b:1'), { body: pomOf('org.lib:b:1'), headers })
  expect(await admin.status(`public/${pomPath('org.lib:b:1')}`)).toBe(200)
  await expect.poll(() => datesIn('org/lib/b')).not.toEqual([])
  const requests = upstream.requests.length
  expect(await datesIn('org/lib/b')).toEqual(['1 2019-03-01 10:00'])
  expect(await datesIn('org/lib/unknown')).toEqual([])
  expect(upstream.requests).toHaveLength(requests)
})
