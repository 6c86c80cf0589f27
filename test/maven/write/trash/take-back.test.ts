import { describe, expect, test } from 'vitest'
import { ok } from '../../../../src/base/result.ts'
import { parseLayout } from '../../../../src/maven/model/layout.ts'
import { DEPLOYER } from '../../fixture.ts'
import { DAY_MINUTES, openLifecycle, pathsOf, unwrap } from '../../lifecycle-fixture.ts'

const API = 'g:api:1'
const CORE = 'g:core:1'
const JAR = `${pathsOf(CORE).stem}.jar`
const DEPLOY = [{ action: 'deploy' }]

/** Two nodes, of which the first has accepted alice's release of two modules. */
async function open() {
  const opened = await openLifecycle()
  const nodes = [opened, opened.startCore()]
  const cluster = Object.assign(opened.context.cluster, {
    supports: async () => true,
    recentFilesReports: async (query) => {
      const reports = nodes.map(({ recentFiles }) => recentFiles.report(query))
      return { reports, hasSilentNodes: false }
    },
  })
  opened.pass(1)
  await opened.deployProjects({
    [API]: { by: 'alice' },
    [CORE]: { by: 'alice', dependencies: [API] },
  })
  opened.pass(1)
  const takeBack = (more = {}) =>
    opened.admin('delete', { target: API, modules: true, ...more }, DEPLOY)
  async function download(node = nodes[1], use = { principal: DEPLOYER, isDownload: true }) {
    const found = await node.reader.file(opened.repository, parseLayout(JAR), use)
    return found.ok ? 'served' : found.error.kind
  }
  /** Runs `work` just before or after the nodes are asked about the held files. */
  function whileHeld(when: 'before' | 'after', work) {
    const ask = cluster.recentFilesReports
    cluster.recentFilesReports = async (query) => {
      if (query.areHeld && when === 'before') await work()
      const answers = await ask(query)
      if (query.areHeld && when === 'after') await work()
      return answers
    }
  }
  const readRecord = async () =>
    unwrap(await opened.reader.file(opened.repository, parseLayout(JAR)))
  return { ...opened, nodes, cluster, takeBack, download, whileHeld, readRecord }
}

test('a publisher takes back its release through the trash, and deploys it again', async () => {
  const { takeBack, download, deploy, admin, events, pass } = await open()
  expect(await download(undefined, { principal: DEPLOYER, isDownload: false })).toBe('served')
  expect(await takeBack({ dryRun: true })).toMatchObject({ isTakeBack: true, files: 4 })
  expect(await takeBack()).toMatchObject({ artifacts: [API, CORE], files: 4, purgedFiles: 0 })
  expect((await admin('trash', {})).total.items).toBe(2)
  expect(events.at(-1).detail).toContain('taken back by its publisher')
  await deploy(API, { by: 'alice', jar: 'rebuilt' })
  pass(1)
  expect(await takeBack({ modules: false })).toMatchObject({ files: 2 })
})

test.each([
  ['downloaded', ({ download }) => download()],
  [
    'downloaded',
    ({ download }) => download(undefined, { principal: DEPLOYER, isConditional: true }),
  ],
  ['downloaded', ({ download }) => download(undefined, 'uncounted')],
  ['promoted', ({ admin }) => admin('promote', { artifact: API, from: 'r', to: 'staging' })],
  ['another publisher', ({ put }) => put(JAR.replace('.jar', '-native.jar'), 'bytes', 'r', 'bob')],
  ['older than 24 hours', ({ pass }) => pass(DAY_MINUTES)],
  [
    'others need it',
    ({ deployProjects }) => deployProjects({ 'h:user:2': { dependencies: [CORE] } }),
  ],
  ['restarted', ({ nodes, startCore }) => nodes.splice(0, 1, startCore())],
  ['restarted', ({ nodes, startCore }) => nodes.splice(1, 1, startCore())],
  ['members have changed', ({ cluster }) => Object.assign(cluster, { membershipEpoch: () => 2 })],
  ['older release', ({ cluster }) => Object.assign(cluster, { supports: async () => false })],
  [
    'restored',
    async ({ admin }) => {
      await admin('delete', { target: CORE })
      await admin('restore', { target: 'g:core' })
    },
  ],
  [
    'no longer knows',
    async ({ nodes, readRecord }) => {
      const { place, stored } = await readRecord()
      for (let at = 0; at <= 20_000; at++) {
        nodes[1].recentFiles.tryHandOut({ ...place, path: `other/${at}` }, stored.record)
      }
    },
  ],
  ['need the right to delete', () => {}, { force: true }],
  ['need the right to delete', () => {}, { purge: true }],
  ['more modules', () => {}, { modules: false }],
])('a refusal says "%s", and leaves the release usable (%#)', async (reason, spoil, more = {}) => {
  const opened = await open()
  await spoil(opened)
  const detail = expect.stringContaining(reason)
  expect(await opened.takeBack({ repository: 'r', ...more })).toMatchObject({ status: 403, detail })
  expect(await opened.download()).toBe('served')
})

test('a promoted copy is not an upload', async () => {
  const { admin, takeBack } = await open()
  await admin('promote', { artifact: API, from: 'r', to: 'staging' })
  expect(await takeBack({ repository: 'staging' })).toMatchObject({ status: 403 })
})

test('a node that falls silent stops it, and the files are served again', async () => {
  const { cluster, takeBack, download } = await open()
  const ask = cluster.recentFilesReports
  cluster.recentFilesReports = async (query) => ({
    ...(await ask(query)),
    hasSilentNodes: query.areHeld,
  })
  expect(await takeBack()).toMatchObject({ kind: 'unavailable' })
  expect(await download()).toBe('served')
})

describe('in a race', () => {
  test.each(['before', 'after'])('a download %s the nodes answer gets 503', async (when) => {
    const { takeBack, download, whileHeld } = await open()
    whileHeld(when, async () => expect(await download()).toBe('unavailable'))
    expect(await takeBack()).toMatchObject({ files: 4 })
  })

  test.each([
    ['before', undefined, { status: 403 }],
    ['after', 'unavailable', { files: 4 }],
  ])(
    'a download that has read the record earlier wins only if it goes on first (%s)',
    async (when, refusal, outcome) => {
      const { takeBack, whileHeld, readRecord, nodes } = await open()
      const found = await readRecord()
      whileHeld(when, async () =>
        expect((await nodes[1].policy.handOut(found))?.kind).toBe(refusal),
      )
      expect(await takeBack()).toMatchObject(outcome)
    },
  )

  test('a download that goes on after the removal is refused too', async () => {
    const { takeBack, readRecord, nodes } = await open()
    const found = await readRecord()
    await takeBack()
    expect(await nodes[1].policy.handOut(found)).toMatchObject({ kind: 'unavailable' })
  })

  test('a download ends a hold that has expired by its clock, and the removal fails', async () => {
    const { takeBack, download, whileHeld, startCore, store, jar } = await open()
    const ahead = startCore({ clock: { nowMs: () => store.nowMs() + 3 * 60_000 } })
    whileHeld('after', async () => expect(await download(ahead)).toBe('served'))
    expect(await takeBack()).toMatchObject({ kind: 'unavailable' })
    expect([await jar(API), await jar(CORE)]).toEqual([`jar of ${API}`, `jar of ${CORE}`])
  })

  test('the nodes are asked only after the read leases have the hold', async () => {
    const { takeBack, whileHeld, cluster, readRecord } = await open()
    const holds = []
    cluster.withdraw = async () =>
      ok(void holds.push((await readRecord().catch(() => {}))?.stored.record.hold))
    whileHeld('before', () =>
      expect(holds).toEqual([expect.objectContaining({ id: expect.any(String) })]),
    )
    expect(await takeBack()).toMatchObject({ files: 4 })
  })
})
