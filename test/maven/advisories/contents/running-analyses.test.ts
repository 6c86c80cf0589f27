import { expect, onTestFinished, test } from 'vitest'
import { UNPACKERS } from '../../../../src/maven/advisories/archive/unpackers.driver.ts'
import { ContentsStore } from '../../../../src/maven/advisories/contents/contents-store.ts'
import { Inventories } from '../../../../src/maven/advisories/contents/inventories.ts'
import { RunningAnalyses } from '../../../../src/maven/advisories/contents/running-analyses.ts'
import { StoredLibraries } from '../../../../src/maven/advisories/contents/stored-libraries.ts'
import { formatGav } from '../../../../src/maven/model/coordinates.ts'
import { ChecksumPostings } from '../../../../src/maven/search/checksum-postings.ts'
import { openRepository } from '../../fixture.ts'
import { pomOf, stemOf } from '../../search/on-nodes/fixture.ts'
import { libraryOf } from './fixture.ts'

const SHOP = 'com.acme:shop:1.0'

test.each([
  ['com.acme:shop:1.0', '.jar'],
  ['com.acme:shop:1.0:runner', '-runner.jar'],
  ['com.acme:shop:1.0@war', '.war'],
  ['com.acme:shop:1.0:exec@war', '-exec.war'],
  ['com.acme:shop:war:1.0', '.war'],
  ['com.acme:shop:jar:runner:1.0', '-runner.jar'],
])('the slice %s is analysed with the POM of its version', async (artifact, ending) => {
  const repository = await openRepository('any')
  onTestFinished(repository.close)
  const { store, map, put } = repository
  const bytes = await libraryOf(SHOP)
  await put(stemOf(SHOP) + ending, ReadableStream.from([bytes]))
  await put(`${stemOf(SHOP)}.pom`, pomOf(SHOP, { needs: ['x:lib:1'] }))
  await put(`${stemOf('x:lib:1')}.pom`, pomOf('x:lib:1'))
  const { digest, sizeBytes } = (await store.blobs.put(ReadableStream.from([bytes]))).value

  const space = map.space('index')
  const inventories = new Inventories(store, { ...UNPACKERS, pause: async () => {} })
  const analyses = new RunningAnalyses({ store, inventories, index: new ContentsStore(space) })
  const { components } = await analyses.of(
    { jar: { artifact, digest, sizeBytes } },
    new StoredLibraries({ ...repository, space, checksums: new ChecksumPostings(space) }),
  )

  const found = components.map((it) => `${it.evidence} ${formatGav(it)}`)
  expect(found).toEqual([`itself ${SHOP}`, 'dependency x:lib:1'])
})
