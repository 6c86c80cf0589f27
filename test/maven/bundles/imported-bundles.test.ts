import { expect, onTestFinished, test } from 'vitest'
import { streamOf, utf8 } from '../../../src/base/bytes.ts'
import { sha256Hex } from '../../../src/base/hash.ts'
import { ImportedBundles } from '../../../src/maven/bundles/imported-bundles.ts'
import { readContent } from '../../../src/maven/store/content.ts'
import { openEngineTwin } from '../../support/twin/engine.ts'
import { EngineMapSpace } from '../../support/twin/map-space.ts'
import { openBlobs } from '../fixture.ts'

test.each([
  ['releases', 'unavailable'],
  ['keeps', 'outcome-unknown'],
])("%s a file list's blob when the write fails with %s", async (action, kind) => {
  const { store: blobs, close } = await openBlobs()
  onTestFinished(close)
  const { engine } = await openEngineTwin()
  onTestFinished(() => engine.close())
  const space = new EngineMapSpace(engine)
  space.refuseWrites = { kind, reason: 'too few replicas' }
  const bundles = new ImportedBundles({
    map: { space: () => space },
    blobs,
    newRequestId: () => '1',
  })
  const list = utf8('a'.repeat(300_000))
  const set = { sha256: sha256Hex(list), sizeBytes: list.length }
  const kept = await bundles.keepSet({ site: 'site', createdMs: 1, set }, streamOf([list]))
  expect(kept).toMatchObject({ error: { kind } })
  const content = await readContent(blobs, { kind: 'blob', digest: set.sha256 })
  expect(content.ok).toBe(action === 'keeps')
})
