import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { deployerNamed, openRepository } from '../../fixture.ts'

const JAR = 'com/acme/app/1.0/app-1.0.jar'
const POM = 'com/acme/app/1.0/app-1.0.pom'
/** Its directory is no version in the layout, and no metadata name it. */
const SBT_PLUGIN = 'com/acme/tool_2.12_1.0/1.3/tool-1.3.jar'

let opened: Awaited<ReturnType<typeof openRepository>>

beforeEach(async () => {
  opened = await openRepository('any')
})
afterEach(() => opened.close())

/** What becomes of the file when someone else sends it, or the same publisher. */
const putAs = (publisher: string, path: string, body: string) =>
  opened.put(path, body, undefined, publisher)

describe('a file of a release', () => {
  it.each([JAR, SBT_PLUGIN])(
    'gives way to a rebuilt one until an hour has passed: %s',
    async (path) => {
      expect(await opened.put(path, 'first')).toBe('created')
      expect(await opened.put(path, 'first')).toBe('unchanged')
      opened.pass(58)
      expect(await opened.put(path, 'rebuilt')).toBe('replaced')
      opened.pass(61)
      expect(await opened.put(path, 'late')).toBe('exists')
      expect(await opened.put(path, 'rebuilt')).toBe('unchanged')
    },
  )

  it('gives way for as long as others of its version come, but for no longer than a build runs', async () => {
    await opened.put(JAR, 'first')
    opened.pass(50)
    await opened.put(POM, 'first')
    opened.pass(50)
    expect(await opened.put(JAR, 'rebuilt')).toBe('replaced')
    for (let part = 0; part < 8; part++) {
      opened.pass(50)
      expect(await opened.put(JAR.replace('.jar', `-${part}.jar`), 'part')).toBe('created')
    }
    expect(await opened.put(JAR, 'late')).toBe('exists')
  })

  it('never changes once a client has named its version', async () => {
    await opened.put(JAR, 'first')
    await opened.nameVersion('1.0')
    expect(await opened.put(JAR, 'other')).toBe('exists')
    await opened.put(POM, 'first')
    expect(await opened.put(POM, 'other')).toBe('exists')
  })

  it('never changes when the version is named while the other bytes are on their way', async () => {
    await opened.put(JAR, 'first')
    async function* slow(): AsyncGenerator<Uint8Array> {
      expect(await opened.nameVersion('1.0')).toBe('replaced')
      yield new Uint8Array(5)
    }
    expect(await opened.put(JAR, slow())).toBe('exists')
  })

  it('gives way to its publisher only', async () => {
    await opened.put(JAR, 'first')
    expect(await putAs('another', JAR, 'other')).toBe('exists')
    expect(await putAs('another', JAR, 'first')).toBe('unchanged')
  })

  it('gives way to none that is sent at the same time', async () => {
    const uploads = ['one', 'two', 'six'].map((body) => opened.put(JAR, body))
    expect((await Promise.all(uploads)).sort()).toEqual(['created', 'exists', 'exists'])
  })

  it('is held to the checksum of its new bytes', async () => {
    await opened.put(JAR, 'first')
    await opened.put(JAR, 'rebuilt')
    expect(await opened.put(`${JAR}.sha1`, '0'.repeat(40))).toBe('mismatch')
    expect(await opened.nameVersion('1.0')).toBe('mismatch')
  })
})

it('says how a release can be replaced after all', async () => {
  await opened.put(JAR, 'first')
  await opened.nameVersion('1.0')
  const request = {
    repository: opened.repository,
    path: JAR,
    sizeBytes: 1,
    actor: deployerNamed('someone'),
  }
  const begun = await opened.deployer.begin(request)
  expect(begun.ok ? '' : begun.error.detail).toBe(
    `'r' already has ${JAR} with different content, and releases are immutable. Deploy a new version. ` +
      'If nobody uses this version, an administrator can delete it, and so can its publisher within 24 hours, unless it was downloaded: aether delete com.acme:app:1.0 --modules --repository r',
  )
})
