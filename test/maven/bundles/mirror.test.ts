import { expect, onTestFinished, test } from 'vitest'
import { err } from '../../../src/base/result.ts'
import { Mirror } from '../../../src/maven/bundles/mirror.ts'
import { parseLayout } from '../../../src/maven/model/layout.ts'
import { openRepository } from '../fixture.ts'

const METADATA = parseLayout('com/acme/app/maven-metadata.xml')

test('recording a version list fails if it is unavailable, but not if it is missing', async () => {
  const { startCore, close } = await openRepository('release')
  onTestFinished(close)
  expect(await new Mirror(startCore()).noteVersions('site', 'r', METADATA)).toMatchObject({
    ok: true,
  })
  const fail = async () => err({ kind: 'unavailable', reason: 'too few replicas' })
  const unavailableSpace = { get: fail, scan: fail, version: fail, peek: () => undefined }
  const mirror = new Mirror(startCore({ map: { space: () => unavailableSpace } }))
  const noted = await mirror.noteVersions('site', 'r', METADATA)
  expect(noted).toMatchObject({ error: { kind: 'unavailable' } })
})
