import { expect, test } from 'vitest'
import { fileOf, includesDependencies } from '../../../src/maven/dependencies/dependency.ts'

test.each([
  ['test-java-source', 'test-sources', false],
  ['fatjar', undefined, true],
])("Maven 4's type %s is a jar with the classifier %s", (type, classifier, isBundled) => {
  const gav = { groupId: 'g', artifactId: 'a', version: '1' }
  expect(fileOf({ ...gav, type })).toEqual({ ...gav, extension: 'jar', classifier })
  expect(includesDependencies({ ...gav, type })).toBe(isBundled)
})
