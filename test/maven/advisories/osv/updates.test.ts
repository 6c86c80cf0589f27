import { hash } from 'node:crypto'
import { expect, onTestFinished, test } from 'vitest'
import { sleep, systemJobs } from '../../../../src/base/system-clock.driver.ts'
import { AdvisoryPolicy } from '../../../../src/maven/advisories/osv/advisory-policy.ts'
import { AdvisoryStore } from '../../../../src/maven/advisories/osv/advisory-store.ts'
import { SetDownload } from '../../../../src/maven/advisories/osv/set-download.ts'
import { SetUpdate } from '../../../../src/maven/advisories/osv/set-update.ts'
import { BundledAdvisories } from '../../../../src/maven/bundles/bundled-advisories.ts'
import { SiteAnswers } from '../../../../src/maven/bundles/site-answers.ts'
import { parseLayout } from '../../../../src/maven/model/layout.ts'
import { proxySettings, Repositories } from '../../../../src/maven/repositories/repository.ts'
import { HttpRemotes } from '../../../../src/outbound/remotes/remotes.ts'
import { Upstream } from '../../../support/fixture/upstream.ts'
import { openRepository } from '../../fixture.ts'
import { affected, exportOf, record } from './osv.ts'

const HOUR_MINUTES = 60

const exportWith = (id) => exportOf([record(id, 'HIGH', [affected('g:a', 'introduced 0')])])

/** Nodes that share their storage and a clock, and a server with an export. */
async function open() {
  const { store, control, pass, close } = await openRepository('any')
  const source = await Upstream.start()
  const jobs = systemJobs(() => {})
  onTestFinished(() => jobs.close().then(() => Promise.all([close(), source.close()])))
  function newNode() {
    const advisories = new AdvisoryStore({ control, store, jobs, sleep })
    const update = new SetUpdate({ advisories, store, sleep })
    const remotes = new HttpRemotes('test')
    const download = new SetDownload({ advisories, update, remotes, nowMs: () => store.nowMs() })
    return { advisories, update, download }
  }
  source.answer('all.zip', { body: await exportWith('X-1') })
  return { store, pass, source, newNode, url: `${source.url}/all.zip` }
}

test("the status and a bundle name only the source's host, since its path may have a key", async () => {
  const { store, newNode, url } = await open()
  const node = newNode()
  const updated = await node.download.download({ url }, {})
  expect(updated.value.advisories.source).toBe(`${new URL(url).origin}/...`)
  const bundled = new BundledAdvisories({ ...node, store, answers: new SiteAnswers(store) })
  const { notice } = (await bundled.unsent('plant', 1)).value
  expect(notice).toContain(`unchanged from ${new URL(url).origin}/...`)
})

test('one node downloads each day once that is switched on, and hourly after a failure', async () => {
  const { pass, source, newNode, url } = await open()
  const nodes = [newNode(), newNode(), newNode()]
  const requestsAfter = async (hours) => {
    const before = source.requests.length
    pass(hours * HOUR_MINUTES)
    await Promise.all(nodes.map(({ download }) => download.downloadIfDue(undefined)))
    return source.requests.length - before
  }
  expect(await requestsAfter(48)).toBe(0)
  await nodes[0].download.download({ url }, {})
  expect(await requestsAfter(48)).toBe(0)
  await nodes[0].download.download({ url, daily: true }, {})
  expect([await requestsAfter(23), await requestsAfter(1), await requestsAfter(2)]).toEqual([
    0, 1, 0,
  ])

  source.answer('all.zip', { status: 500 })
  expect([await requestsAfter(24), await requestsAfter(0), await requestsAfter(1)]).toEqual([
    1, 0, 1,
  ])
  const { status } = (await nodes[1].advisories.current()).value
  expect(status).toMatchObject({
    records: 1,
    failure: { detail: 'The server responded with status 500.' },
  })
  await nodes[2].download.stopDaily()
  expect(await requestsAfter(48)).toBe(0)
})

test('a URL that fails does not replace the one that is downloaded daily', async () => {
  const { newNode, url } = await open()
  const { advisories, download } = newNode()
  await download.download({ url, daily: true }, {})
  expect((await download.download({ url: `${url}x`, daily: true }, {})).ok).toBe(false)
  expect(advisories.records.download.value).toEqual({
    url,
    isDaily: true,
    attemptMs: expect.any(Number),
  })
})

test('replaced and refused exports leave no blobs behind', async () => {
  const { store, newNode } = await open()
  const { update } = newNode()
  const exports = [await exportWith('X-1'), await exportWith('X-2'), await exportOf([])]
  for (const bytes of exports)
    await update.replace({ bytes: ReadableStream.from([bytes]), source: 'f' }, {})
  const stats = await Promise.all(exports.map((bytes) => store.blobs.stat(hash('sha256', bytes))))
  expect(stats.map(({ ok }) => ok)).toEqual([false, true, false])
})

test('a node that cannot load the set serves no jar of a repository that refuses', async () => {
  const { newNode, url } = await open()
  const first = newNode()
  await first.download.download({ url }, {})
  await first.update.release([first.advisories.records.set.value.index])
  const { advisories, download } = newNode()
  expect((await advisories.current()).error.detail).toMatch(/damaged.*aether advisories update/)

  const central = proxySettings({ url, refuse: ['critical'] })
  const refusals = new AdvisoryPolicy(
    new Repositories({ central, other: proxySettings({ url }) }),
    advisories,
  )
  const outcome = (repository, file) =>
    refusals.check(repository, parseLayout(`g/a/1/${file}`))?.kind
  expect(outcome('central', 'a-1.jar')).toBe('unavailable')
  expect([outcome('central', 'a-1.pom'), outcome('other', 'a-1.jar')]).toEqual([
    undefined,
    undefined,
  ])
  await download.download({ url }, {})
  expect(outcome('central', 'a-1.jar')).toBeUndefined()
})
