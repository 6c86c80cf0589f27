import { existsSync } from 'node:fs'
import { expect, onTestFinished, test, vi } from 'vitest'
import { sha256Hex } from '../../../src/base/hash.ts'
import { err, ok } from '../../../src/base/result.ts'
import { JarFiles } from '../../../src/platform/agent/jars.disk.ts'
import { artifactsInUse } from '../../../src/platform/deployments/artifacts-in-use.ts'
import { KeptJars } from '../../../src/platform/deployments/kept-jars.driver.ts'
import { BLUEPRINTS, encodeBlueprintRecord } from '../../../src/platform/state/records.ts'
import { openBlobs } from '../../maven/fixture.ts'
import { temporaryDirectory } from '../../support/fixture/server.ts'

const DEPENDENCIES = ['g:a:1', 'g:b:1']

/** Each jar has its coordinates as its content. */
async function open(artifact: string) {
  async function* bytes() {
    yield Buffer.from(artifact)
  }
  if (artifact.includes('absent')) return err({ detail: `no repository has ${artifact}` })
  return ok({ sha256: sha256Hex(artifact), bytes: bytes() })
}

async function openKeptJars() {
  const { store: blobs, close } = await openBlobs()
  onTestFinished(close)
  const kept = new KeptJars(blobs, { open })
  const keepClassPath = (names: string[]) =>
    kept.keepClassPath(names.map((artifact) => ({ artifact, open: () => open(artifact) })))
  const keepSlice = async () => ({
    jar: (await kept.keep('g:app:1')).value.jar,
    dependencies: (await keepClassPath(DEPENDENCIES)).value,
  })
  const isStored = async (artifact: string) => (await blobs.stat(sha256Hex(artifact))).ok
  return { blobs, kept, keepClassPath, keepSlice, isStored }
}

test('dependencies stay until the last version that has them is released', async () => {
  const { blobs, kept, keepSlice, isStored } = await openKeptJars()
  const [first, second] = [await keepSlice(), await keepSlice()]
  const restored = (await kept.keepAgain(first)).value
  expect(restored.dependencies.fingerprint).toBe(second.dependencies.fingerprint)
  await kept.release([first, second])
  expect(await Promise.all(DEPENDENCIES.map(isStored))).toEqual([true, true])
  await kept.release([restored])
  expect(await Promise.all(['g:app:1', ...DEPENDENCIES].map(isStored))).not.toContain(true)
  expect((await blobs.stat(restored.dependencies.list.digest)).ok).toBe(false)
})

test.each([
  ['the jar is missing', { 'g:app:1': 'not-found', 'g:app:war:1': 'unavailable' }],
  ['a war exists', { 'g:app:1': 'unavailable' }],
])('a file that cannot be read is not taken for missing if %s', async (_, errorKinds) => {
  const { blobs } = await openKeptJars()
  const kept = new KeptJars(blobs, {
    open: async (artifact) => {
      const kind = errorKinds[artifact]
      return kind === undefined ? open(artifact) : err({ kind, detail: kind })
    },
    classifiers: async () => [],
  })
  expect(await kept.keep('g:app:1')).toEqual(err({ detail: 'unavailable' }))
})

test('another order is another class path', async () => {
  const { keepClassPath } = await openKeptJars()
  const kept = await Promise.all([DEPENDENCIES, DEPENDENCIES.toReversed()].map(keepClassPath))
  expect(kept[0].value.fingerprint).not.toBe(kept[1].value.fingerprint)
})

test('nothing stays of a class path that lacks a jar', async () => {
  const { keepClassPath, isStored } = await openKeptJars()
  expect(await keepClassPath(['g:a:1', 'g:absent:1'])).toEqual(err('no repository has g:absent:1'))
  expect(await isStored('g:a:1')).toBe(false)
})

test('clean-ups are told of the dependencies', async () => {
  const { blobs, keepSlice } = await openKeptJars()
  const value = encodeBlueprintRecord({ desired: { slices: [await keepSlice()] } })
  const control = { list: async (prefix) => ok(prefix === BLUEPRINTS ? [{ value }] : []) }
  expect(await artifactsInUse(control, blobs)).toEqual(ok(['g:app:1', ...DEPENDENCIES]))
})

test('a node keeps the files of dependencies for as long as their list is in use', async () => {
  const { blobs, keepSlice } = await openKeptJars()
  const { digest } = (await keepSlice()).dependencies.list
  const files = new JarFiles(blobs, temporaryDirectory())
  const paths = (await files.classPath(digest)).value.map(({ path }) => path)
  vi.useFakeTimers({ toFake: ['performance'] })
  onTestFinished(() => void vi.useRealTimers())
  const HOUR_MS = 3_600_000
  vi.advanceTimersByTime(HOUR_MS)
  await files.keep(new Set(), [digest])
  expect(paths.map(existsSync)).toEqual([true, true])
  vi.advanceTimersByTime(HOUR_MS)
  await files.keep(new Set(), [])
  expect(paths.map(existsSync)).toEqual([false, false])
})
