import { expect, test } from 'vitest'
import { CATALOGS, parseCatalogItems } from '../../../../src/migration/import/catalog.ts'

function read(document: unknown) {
  return CATALOGS.map(({ read }) =>
    read(parseCatalogItems(Buffer.from(JSON.stringify(document)))),
  ).find((found) => found.length > 0)
}

test('reads which repositories Nexus has', () => {
  const attributes = { proxy: { remoteUrl: 'https://upstream.example/' } }
  const listed = [
    { name: 'maven-releases', format: 'maven2', type: 'hosted', attributes: {} },
    { name: 'maven-central', format: 'maven2', type: 'proxy', attributes },
    { name: 'maven-public', format: 'maven2', type: 'group' },
    { name: 'npm', format: 'npm', type: 'hosted' },
  ]
  expect(read(listed)).toEqual([
    { name: 'maven-releases', path: 'repository/maven-releases/', origin: 'deployed' },
    {
      name: 'maven-central',
      path: 'repository/maven-central/',
      origin: { remote: 'maven-central', url: 'https://upstream.example/' },
    },
  ])
})

test('reads which repositories Artifactory has, with the caches of remote ones', () => {
  const listed = [
    { key: 'libs-release-local', type: 'LOCAL', packageType: 'Maven' },
    { key: 'central', type: 'REMOTE', url: 'https://upstream.example', packageType: 'Maven' },
    { key: 'libs-release', type: 'VIRTUAL', packageType: 'Maven' },
    { key: 'images', type: 'LOCAL', packageType: 'Docker' },
  ]
  expect(read(listed)).toEqual([
    { name: 'libs-release-local', path: 'libs-release-local/', origin: 'deployed' },
    {
      name: 'central',
      path: 'central-cache/',
      origin: { remote: 'central', url: 'https://upstream.example' },
    },
  ])
})

test('reads which repositories Reposilite has', () => {
  const files = [{ name: 'releases', type: 'DIRECTORY' }]
  expect(read({ name: '/', type: 'DIRECTORY', files })).toEqual([
    {
      name: 'releases',
      path: 'releases/',
      origin: 'deployed',
      details: 'api/maven/details/releases',
    },
  ])
})

test.each([[null], ['text'], [{}], [[1, null]]])('%j is no catalog', (document) => {
  expect(read(document)).toBeUndefined()
})
