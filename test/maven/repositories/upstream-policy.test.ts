import { expect, test } from 'vitest'
import { parseLayout } from '../../../src/maven/model/layout.ts'
import { proxySettings } from '../../../src/maven/repositories/repository.ts'
import { reasonNotToRequest } from '../../../src/maven/repositories/upstream-policy.ts'

const POM = 'com/acme/app/1.0/app-1.0.pom'
const BUILD = 'com/acme/app/1.0-SNAPSHOT/app-1.0-20240102.030405-6.jar'
const LISTED = 'com/acme/app/maven-metadata.xml'
const BUILDS = 'com/acme/app/1.0-SNAPSHOT/maven-metadata.xml'

test.each([
  [{}, POM, true],
  [{}, BUILD, false],
  [{}, BUILDS, false],
  [{}, LISTED, true],
  [{ versions: 'snapshot' }, POM, false],
  [{ versions: 'snapshot' }, BUILD, true],
  [{ versions: 'snapshot' }, BUILDS, true],
  [{ versions: 'snapshot' }, LISTED, true],
  [{ versions: 'any' }, POM, true],
  [{ versions: 'any' }, BUILD, true],
  [{ allow: ['com.acme'] }, POM, true],
  [{ allow: ['com.acme'] }, 'com/acme/deep/app/1.0/app-1.0.pom', true],
  [{ allow: ['com.acme'] }, 'com/acmeevil/app/1.0/app-1.0.pom', false],
  [{ allow: ['com.acme'] }, 'archetype-catalog.xml', false],
  [{ deny: ['com.acme'] }, POM, false],
  [{ deny: ['com.acme'] }, LISTED, false],
  [{ deny: ['com.acme'] }, 'com/acmeevil/app/1.0/app-1.0.pom', true],
  [{ allow: ['com.acme'], deny: ['com'] }, POM, false],
] as const)('%j, %s: %s', (given, path, isAsked) => {
  const remote = proxySettings({ url: 'https://upstream.example', ...given })
  const layout = parseLayout(path)
  if (layout.kind === 'checksum') throw new Error(path)
  expect(reasonNotToRequest(remote, layout) === undefined).toBe(isAsked)
})
