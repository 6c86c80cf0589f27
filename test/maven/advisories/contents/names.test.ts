import { expect, test } from 'vitest'
import { isFileOf, parseFileName } from '../../../../src/maven/advisories/contents/names.ts'
import { isNamedAfter, ownPackages } from '../../../../src/maven/advisories/contents/packages.ts'
import { parseGav } from '../../../../src/maven/model/coordinates.ts'
import { spdxOf } from '../../../../src/maven/model/spdx.ts'

test.each([
  ['lib/guava-33.0-jre.jar', 'guava', '33.0-jre'],
  ['log4j-1.2-api-2.17.1.jar', 'log4j-1.2-api', '2.17.1'],
  ['kafka_2.13-3.6.0.jar', 'kafka_2.13', '3.6.0'],
  ['javax.inject-1.jar', 'javax.inject', '1'],
  ['kotlin-stdlib-jdk8-1.9.0.jar', 'kotlin-stdlib-jdk8', '1.9.0'],
  ['lib-1.0-beta-2.jar', 'lib', '1.0-beta-2'],
  ['ojdbc.jar', undefined, undefined],
])('%s suggests %s %s', (path, artifactId, version) => {
  expect(parseFileName(path)).toEqual(artifactId && { artifactId, version })
})

test('a classifier does not make another version of a file, but a qualifier does', () => {
  const names = ['a-1.2.jar', 'a-1.2-linux.jar', 'a-1.2.1.jar', 'a-1.2-rc1.jar', 'ba-1.2.jar']
  expect(names.filter((name) => isFileOf(parseGav('g:a:1.2'), name))).toEqual(names.slice(0, 2))
})

test.each([
  ['com.acme:app', 'com.acme.billing', true],
  ['com.squareup.okio:okio', 'okio', true],
  ['net.sf:jopt-simple', 'joptsimple', true],
  ['org.apache.httpcomponents:httpcore', 'org.apache.http.io', true],
  ['commons-io:commons-io', 'org.apache.commons.io', true],
  ['com.acme:audit-logging', 'org.apache.logging.log4j', false],
  ['com.acme.logging:logging', 'org.apache.logging.log4j', false],
  ['com.acme.yaml:yaml', 'org.yaml.snakeyaml', false],
  ['com.acme:app', 'mylib', false],
])('the jar of %s owns %s: %s', (library, name, isOwn) => {
  expect(ownPackages(parseGav(library), [name], false).length > 0).toBe(isOwn)
})

test('a shaded library does not answer for the classes of its sibling', () => {
  const answers = (id) =>
    isNamedAfter(parseGav(`org.apache.logging.log4j:${id}`), 'org.apache.logging.log4j.core')
  expect(['log4j-api', 'log4j-core'].map(answers)).toEqual([false, true])
})

test.each([
  ['The Apache Software License, Version 2.0', '', 'Apache-2.0'],
  ['ASL 2.0', '', 'Apache-2.0'],
  ['Apache License', 'https://www.apache.org/licenses/LICENSE-2.0.txt', 'Apache-2.0'],
  ['The MIT License (MIT)', '', 'MIT'],
  ['Eclipse Public License - v 1.0', '', 'EPL-1.0'],
  ['Eclipse Public License v. 2.0', '', 'EPL-2.0'],
  ['Eclipse Distribution License - v 1.0', '', 'BSD-3-Clause'],
  ['GPL2 w/ CPE', '', 'GPL-2.0-only WITH Classpath-exception-2.0'],
  ['GNU Library General Public License v2.1 or later', '', 'LGPL-2.1-or-later'],
  ['GNU Affero General Public License, Version 3', '', 'AGPL-3.0-only'],
  ['GPLv3+', '', 'GPL-3.0-or-later'],
  ['LGPL-2.1-only', '', 'LGPL-2.1-only'],
  ['BSD 3-clause New License', '', 'BSD-3-Clause'],
  ['BSD License', '', undefined],
  ['LGPL', 'http://www.gnu.org/licenses/lgpl.html', undefined],
  ['Apache 2.0 with Commons Clause', 'https://www.apache.org/licenses/LICENSE-2.0', undefined],
])('the licence "%s" at "%s" is %s', (name, url, spdx) => {
  expect(spdxOf(name, url)).toBe(spdx)
})
