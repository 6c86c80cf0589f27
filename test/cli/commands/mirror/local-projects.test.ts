import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { readLocalProjects } from '../../../../src/mirror/local-projects.ts'
import { temporaryDirectory } from '../../fixture.ts'

const ROOT = `<modelVersion>4.1.0</modelVersion><packaging>pom</packaging>
<groupId>com.acme</groupId><artifactId>all</artifactId><version>1</version>`

test.each([
  ['as a module', '<modules><module>a</module></modules>'],
  ['as a subproject', '<subprojects><subproject>a</subproject></subprojects>'],
  [
    'in a profile',
    '<modules/><profiles><profile><modules><module>a</module></modules></profile></profiles>',
  ],
  ['nowhere, as Maven 4 allows', ''],
])('finds a project with its own version that is listed %s', async (_, list) => {
  const root = temporaryDirectory()
  mkdirSync(join(root, 'a'))
  writeFileSync(join(root, 'pom.xml'), `<project>${ROOT}${list}</project>`)
  writeFileSync(
    join(root, 'a', 'pom.xml'),
    '<project><parent/><artifactId>a</artifactId><version>2</version></project>',
  )
  expect(await readLocalProjects([root])).toEqual([
    { groupId: 'com.acme', version: '1' },
    { groupId: 'com.acme', version: '2' },
  ])
})
