import { expect, test } from 'vitest'
import { utf8 } from '../../src/base/bytes.ts'
import { SnapshotBuilds } from '../../src/maven/model/metadata/snapshot-builds.ts'
import { Repositories } from '../../src/maven/repositories/repository.ts'
import { ArtifactService } from '../../src/maven/service.ts'
import { deployerNamed, openRepository } from './fixture.ts'

test('calls the file of a SNAPSHOT what its coordinates do', async () => {
  const { close, facts, ...parts } = await openRepository('snapshot')
  const repositories = new Repositories({ r: parts.repository })
  const service = new ArtifactService({ ...parts, repositories })
  async function* image(): AsyncGenerator<Uint8Array> {
    yield utf8('image')
  }
  const coordinates = 'com.acme:app:img.gz:disk:1.0-SNAPSHOT'
  expect(await service.deploy('r', coordinates, image(), deployerNamed('someone'))).toMatchObject({
    ok: true,
  })
  expect(await service.exists('r', coordinates)).toEqual({ ok: true, value: true })
  const known = await facts.of('r', 'com/acme/app')
  if (!known.ok) throw new Error(known.error.detail)
  const version = { groupId: 'com.acme', artifactId: 'app', baseVersion: '1.0-SNAPSHOT' }
  const { metadata } = new SnapshotBuilds(known.value, version)
  expect(metadata?.snapshotVersions).toMatchObject([{ classifier: 'disk', extension: 'img.gz' }])
  await close()
})

test('says how to store an artifact that no repository has', async () => {
  const { close, ...parts } = await openRepository('release')
  const repositories = new Repositories({ r: parts.repository })
  const service = new ArtifactService({ ...parts, repositories })
  expect(await service.resolve(undefined, 'com.acme:app:1.0')).toMatchObject({
    error: { kind: 'not-found', detail: expect.stringMatching(/com\.acme:app:1\.0; .*deploy/) },
  })
  await close()
})
