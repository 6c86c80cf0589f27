import { hash } from 'node:crypto'
import { describe, expect, test } from 'vitest'
import { parseLayout } from '../../../src/maven/model/layout.ts'
import { ComponentUpload } from '../../../src/maven/write/deploy/component-upload.ts'
import { clientActor } from '../../../src/maven/write/entry-points.ts'
import { buildLimitOf } from '../build-limit-fixture.ts'
import { DEPLOYER } from '../fixture.ts'
import { large, openLifecycle, unwrap } from '../lifecycle-fixture.ts'
import { openProxy } from '../proxy/proxy-fixture.ts'

async function* once(body: string) {
  yield Buffer.from(body)
}

/** Sends `g:a:1` as a form, with these bodies by their extensions. */
async function sendForm(opened, files: Record<string, string>) {
  const form = new ComponentUpload(opened, { repository: opened.repository }, DEPLOYER)
  const project = { groupId: 'g', artifactId: 'a', version: '1' }
  for (const [name, value] of Object.entries(project)) form.field(`maven2.${name}`, value)
  for (const [at, [extension, body]] of Object.entries(files).entries()) {
    form.field(`maven2.asset${at}.extension`, extension)
    await form.file(`maven2.asset${at}`, once(body))
  }
  const stored = await form.store()
  await form.releaseUnstored()
  return stored.ok ? 'stored' : stored.error.kind
}

describe.each([0, 27])('a form with %i more files', (count) => {
  const more = Object.fromEntries(Array.from({ length: count }, (_, at) => [`x${at}`, 'x']))

  test.each([
    ['quota', { zip: large('z') }],
    ['blocked', { zip: 'malware' }],
    ['mismatch', { zip: 'zip', 'zip.sha1': hash('sha1', 'other') }],
  ])('leaves nothing behind when its last one is refused: %s', async (kind, last) => {
    const opened = await openLifecycle({ quota: 100_000 })
    const { facts, quotas, repository, events, block, hasBlob } = opened
    block(hash('sha256', 'malware'))
    expect(await sendForm(opened, { jar: large('j'), ...more, ...last })).toBe(kind)
    expect([unwrap(await facts.of('r', 'g/a')).files, events]).toEqual([[], []])
    expect([unwrap(await quotas.usedBytes(repository)), await hasBlob(large('j'))]).toEqual([
      0,
      false,
    ])
    expect(await sendForm(opened, { jar: large('j'), ...more })).toBe('stored')
    expect(events).toHaveLength(1 + count)
  })
})

test('a repeated upload is refused once its checksum is blocked', async () => {
  const opened = await openLifecycle()
  const { put, block } = opened
  expect(await sendForm(opened, { jar: 'malware' })).toBe('stored')
  expect(await put('g/b/1/b-1.jar', 'malware')).toBe('created')
  block(hash('sha256', 'malware'))
  expect(await sendForm(opened, { jar: 'malware' })).toBe('blocked')
  expect(await put('g/a/1/a-1.jar', 'malware')).toBe('blocked')
  expect(await put('g/b/1/b-1.jar', 'malware')).toBe('blocked')
})

test('a restore obeys blocks, the version policy and the type of the repository', async () => {
  const { deploy, admin, block, jar, repositories } = await openLifecycle()
  const takeOnly = (versions) =>
    repositories.use([{ name: 'staging', settings: { type: 'hosted', versions } }])
  const restore = () => admin('restore', { target: 'g:a:1' })
  await deploy('g:a:1', { to: 'staging' })
  await admin('delete', { target: 'g:a:1' })
  block('g:a:1')
  expect((await restore()).detail).toMatch(/^Blocked/)
  block()
  takeOnly('snapshot')
  expect((await restore()).detail).toMatch(/accepts SNAPSHOT versions only/)
  repositories.use([{ name: 'staging', settings: { type: 'proxy' } }])
  expect((await restore()).detail).toMatch(/is a deployed file, but 'staging' is a proxy/)
  takeOnly('release')
  await restore()
  expect(await jar('g:a:1', 'staging')).toBe('jar of g:a:1')
})

test('an import into a proxy obeys blocks, and is audited without a webhook', async () => {
  const { startCore, events, close } = await openProxy()
  const repositories = { central: { type: 'proxy', url: 'https://upstream.example' } }
  const { cacheImport, blocks } = startCore({ configuration: { repositories } })
  const actor = clientActor('copy', DEPLOYER, '::1')
  const file = { actor, repository: 'central', path: 'g/a/1/a-1.txt', sums: {} }
  for (const target of ['g:a:1', hash('sha1', 'text')]) {
    blocks.use([{ target, reason: 'CVE-1' }])
    expect((await cacheImport.take(file, () => once('text'))).error.kind).toBe('blocked')
  }
  blocks.use([])
  await cacheImport.take(file, () => once('text'))
  expect(events).toMatchObject([{ action: 'import', from: '::1', artifact: undefined }])
  blocks.use([{ target: hash('sha1', 'text'), reason: 'CVE-1' }])
  for (const sums of [{}, { sha1: hash('sha1', 'text') }]) {
    expect((await cacheImport.take({ ...file, sums }, () => once('text'))).error.kind).toBe(
      'blocked',
    )
  }
  await close()
})

test('a promotion takes the folders inside a version along', async () => {
  const { deploy, put, admin, get } = await openLifecycle()
  await deploy('g:a:1', { to: 'staging' })
  await put('g/a/1/docs/api/index.txt', 'docs', 'staging')
  await admin('promote', { artifact: 'g:a:1', from: 'staging', to: 'r' })
  expect(await get('g/a/1/docs/api/index.txt')).toBe('docs')
})

describe('without metadata', () => {
  const JAR = 'g/a/1/a-1.jar'

  test.each([
    ['is complete once somebody else has downloaded it', 'ann', true, true, 'exists'],
    ['is complete once its publisher has downloaded it', 'ci', true, true, 'exists'],
    ['stays open after a HEAD', 'ann', false, true, 'replaced'],
    ['keeps a downloaded jar although it lacks its POM', 'ann', true, false, 'exists'],
  ])('a release %s', async (_, name, isDownload, hasPom, outcome) => {
    const { put, reader, repository } = await openLifecycle()
    await put(JAR, 'first')
    if (hasPom) await put('g/a/1/a-1.pom', '<project/>')
    await reader.file(repository, parseLayout(JAR), { principal: { name }, isDownload })
    // A wrong checksum would hide the file, and so let its publisher replace it.
    if (outcome === 'exists') await put(`${JAR}.sha1`, hash('sha1', 'second'))
    expect(await put(JAR, 'second')).toBe(outcome)
    expect(await put('g/a/1/a-1-sources.jar', 'late')).toBe('created')
  })

  test.each([1, 3])(
    'a limit of %i builds keeps as many publications',
    async (snapshotBuildsMax) => {
      const core = await openLifecycle({ snapshotBuildsMax })
      const { put, get, facts } = core
      const publications = [1, 2, 3, 4, 5].map((n) =>
        ['.pom', '.jar', '-sources.jar'].map((end) => n + end),
      )
      for (const body of publications.flat())
        await put(`g/a/1-SNAPSHOT/a-1-SNAPSHOT${body.slice(1)}`, body)
      await buildLimitOf(core).run()
      const { files } = unwrap(await facts.of('r', 'g/a'))
      const kept = await Promise.all(files.map(({ path }) => get(path)))
      expect(kept.sort()).toEqual(publications.slice(-snapshotBuildsMax).flat().sort())
    },
  )
})
