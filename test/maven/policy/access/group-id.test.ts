import { expect, test } from 'vitest'
import { groupIdOfDirectory, groupIdOfFile, parseLayout } from '../../../../src/maven/index.ts'

test.each([
  ['com/acme/shop/1.0/shop-1.0.jar', 'com.acme'],
  ['com/acme/shop/one/shop-one.jar.sha1', 'com.acme'],
  ['com/acme/shop/1.0-SNAPSHOT/maven-metadata.xml', 'com.acme'],
  ['com/acme/shop/maven-metadata.xml', 'com.acme.shop'],
  ['com/acme/shop.web/maven-metadata.xml', 'com.acme'],
  ['com/acme/shop/3d.core/maven-metadata.xml', 'com.acme.shop'],
  ['com/acme/shop/1.0/notes.txt', 'com.acme'],
  ['com/acme/shop/site/index.html', 'com.acme.shop.site'],
  ['com/acme/tool_2.12_1.0/1.3/tool-1.3.jar', 'com.acme'],
  ['com.acme/shop/1.0/ivys/ivy.xml', 'com.acme'],
  ['archetype-catalog.xml', undefined],
])('the file %s is decided by the group %s', (path, groupId) => {
  expect(groupIdOfFile(parseLayout(path))).toBe(groupId)
})

test.each([
  ['', undefined],
  ['com/acme', 'com.acme'],
  ['com/acme.shop', 'com'],
  ['com/1.0', undefined],
])('the directory "%s" lies in the group %s at most', (directory, groupId) => {
  expect(groupIdOfDirectory(directory)).toBe(groupId)
})
