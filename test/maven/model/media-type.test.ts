import { describe, expect, it } from 'vitest'
import { parseLayout } from '../../../src/maven/model/layout.ts'
import { isImmutable, isPage, mediaTypeOf } from '../../../src/maven/model/media-type.ts'

describe('mediaTypeOf', () => {
  it.each([
    ['g/a/1/a-1.pom', 'application/xml'],
    ['g/a/maven-metadata.xml', 'application/xml'],
    ['g/a/1/a-1.module', 'application/json'],
    ['g/a/1/a-1.jar.sigstore.json', 'application/json'],
    ['g/a/1/a-1.jar.asc', 'text/plain; charset=utf-8'],
    ['g/a/1/a-1.jar.SHA1', 'text/plain; charset=utf-8'],
    ['g/a/1/a-1.jar', 'application/java-archive'],
    ['g/a/1/a-1-bin.tar.gz', 'application/gzip'],
    ['g/a/1/a-1', 'application/octet-stream'],
    ['g/a/1/a-1.constructor', 'application/octet-stream'],
  ])('%s is %s', (path, mediaType) => {
    expect(mediaTypeOf(path)).toBe(mediaType)
  })

  it.each(['html', 'HTM', 'svg', 'xhtml'])('gives .%s a type that is known as a page', (name) => {
    expect(isPage(mediaTypeOf(`g/a/1/a-1.${name}`))).toBe(true)
  })

  it.each(['shtml', 'swf', 'pdf', 'mht'])('has .%s offered for saving', (extension) => {
    expect(mediaTypeOf(`g/a/1/a-1.${extension}`)).toBe('application/octet-stream')
  })
})

describe('isImmutable', () => {
  it.each([
    ['g/a/1/a-1.jar', true],
    ['g/a/1/a-1.jar.sha1', true],
    ['g/a/1/a-1.jar.asc', true],
    ['g/a/1-SNAPSHOT/a-1-20240102.030405-6.jar', true],
    ['g/a/1-SNAPSHOT/a-1-20240102.030405-6.jar.md5', true],
    ['g/a/1-SNAPSHOT/a-1-SNAPSHOT.jar', false],
    ['g/a/1-SNAPSHOT/a-1-SNAPSHOT.jar.sha1', false],
    ['g/a/maven-metadata.xml', false],
    ['g/a/maven-metadata.xml.sha1', false],
    ['archetype-catalog.xml', false],
  ])('%s: %s', (path, expected) => {
    expect(isImmutable(parseLayout(path))).toBe(expected)
  })
})
