import { expect, test } from 'vitest'
import { dependencyTerms, parsePlaces } from '../../../src/maven/search/version-terms.ts'

test("many public BOMs do not widen the grant that is needed for the company's BOM", () => {
  const own = { repository: 'releases', groupId: 'com.acme.platform' }
  const boms = Array.from({ length: 30 }, (_, n) => ({
    repository: 'central',
    groupId: `org.g${n}`,
  }))
  const parent = { groupId: 'g', artifactId: 'a', version: '1' }
  const pom = { parent, dependencies: [], imports: [], places: [own, ...boms] }
  const key = { repository: 'releases', artifactDirectory: 'com/acme/shop/shop' }
  const [[, value]] = dependencyTerms(key, pom)
  expect(parsePlaces(value)).toEqual([{ repository: 'central' }, own])
})
