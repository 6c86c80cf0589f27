import { hash } from 'node:crypto'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { Readable } from 'node:stream'
import { buffer } from 'node:stream/consumers'
import { gzipSync, zstdCompressSync } from 'node:zlib'
import * as fc from 'fast-check'
import { Header } from 'tar/core/raw'
import { expect, test } from 'vitest'
import { ZipFile } from 'yazl'
import { readLocalJar } from '../../../../src/cli/input/local-jar.ts'
import { jarOf } from '../../../support/fixture/jar.ts'
import { rounds } from '../../../support/fixture/seed.ts'
import { temporaryDirectory } from '../../../support/fixture/server.ts'
import { pomOf, zipOf } from '../../search/on-nodes/fixture.ts'
import { libraryOf, propertiesOf } from '../contents/fixture.ts'
import { classOf, inventoryOf, packTar, packZip } from './fixture.ts'

test('finds a jar in a war in an ear, with its checksum and what is shaded into it', async () => {
  const jar = await libraryOf('org.sdk:sdk:1', propertiesOf('org.log:core:2.14'))
  const war = await jarOf(undefined, [['WEB-INF/lib/sdk-1.jar', jar]])
  const { archives, gaps } = await inventoryOf(await zipOf({ 'web.war': war }), 'app.ear')
  expect(archives.at(-1)).toEqual({
    path: ['web.war', 'WEB-INF/lib/sdk-1.jar'],
    sha1: hash('sha1', jar),
    declared: ['org.sdk:sdk:1', 'org.log:core:2.14'],
    packages: [],
  })
  expect(gaps).toEqual([])
})

test('reads a nested jar that is too large to be held in memory', async () => {
  const files = Object.entries({ large: Buffer.alloc(9_000_000), ...propertiesOf('a:large:1') })
  const large = await jarOf(undefined, files)
  const { archives } = await inventoryOf(await zipOf({ 'large.jar': large }))
  expect(archives[1]).toMatchObject({ sha1: hash('sha1', large), declared: ['a:large:1'] })
})

test("takes the jar's own POM, the packages of its classes and its SBOM", async () => {
  const jar = await libraryOf('com.acme:app:1', {
    ...propertiesOf('org.log:core:2'),
    'META-INF/maven/org.log/core/pom.xml': pomOf('org.log:core:2'),
    'META-INF/maven/com.acme/app/pom.xml': Buffer.from(
      `\ufeff${pomOf('com.acme:app:1')}`,
      'utf16le',
    ),
    'META-INF/sbom/application.cdx.json': '{"components":[{"purl":"pkg:maven/org.x/y@3"}]}',
    'BOOT-INF/classes/my/own/App.class': '',
    'META-INF/versions/17/com/acme/App.class': '',
    'org/springframework/boot/loader/JarLauncher.class': '',
    'com/acme/shaded/okio/Buffer.class': '',
    'module-info.class': '',
  })
  expect(await inventoryOf(jar)).toMatchObject({
    pom: { artifact: 'com.acme:app:1', text: pomOf('com.acme:app:1') },
    packages: ['com.acme', 'my.own', 'okio', 'org.springframework'],
    archives: [{ listed: ['org.x:y:3'] }],
  })
})

test('names a pom.properties that is too large to parse', async () => {
  const jar = await zipOf({ 'META-INF/maven/a/b/pom.properties': 'a=1\n'.repeat(20_000) })
  const { gaps } = await inventoryOf(jar)
  expect(gaps).toEqual(['app.jar → META-INF/maven/a/b/pom.properties is too large'])
})

test('names what it cannot read, and reads the rest', async () => {
  let deep = await libraryOf('a:deepest:1')
  for (let level = 0; level < 8; level++) deep = await zipOf({ 'a.jar': deep })
  const jar = await zipOf({
    'deep.jar': deep,
    'text.jar': 'no jar',
    'empty.jar': '',
    'META-INF/maven/a/b/pom.properties': 'groupId=a\nartifactId=b\nversion=',
    'good.jar': await libraryOf('a:good:1'),
  })
  const { archives, gaps } = await inventoryOf(jar)
  expect(gaps).toEqual([
    `app.jar → deep.jar${' → a.jar'.repeat(8)} is nested more than 8 levels deep`,
    'app.jar → text.jar is not a zip or tar file',
    'app.jar → empty.jar is not a zip or tar file',
    'app.jar → META-INF/maven/a/b/pom.properties does not specify a library version',
  ])
  expect(archives.flatMap(({ declared }) => declared)).toEqual(['a:good:1'])
})

test('a jar with any bytes changed has all its libraries, or a gap', async () => {
  const jar = await libraryOf('a:b:1', { 'lib/c.jar': await libraryOf('a:c:1') })
  const name = 'META-INF/maven/a/b/pom.properties'
  const nameOffsets = [jar.indexOf(name), jar.lastIndexOf(name)]
  const changes = fc.array(fc.tuple(fc.nat(jar.length - 1), fc.nat(255)), { maxLength: 6 })
  const check = async (changed) => {
    const bytes = Buffer.from(jar)
    for (const [at, byte] of changed) bytes[at] = byte
    // The same change to both copies of a name gives an intact jar with a renamed entry.
    const [inHeader, inDirectory] = nameOffsets.map((at) =>
      bytes.toString('utf8', at, at + name.length),
    )
    fc.pre(inHeader === name || inHeader !== inDirectory)
    const { archives, gaps } = await inventoryOf(bytes)
    if (gaps.length === 0) expect(archives.flatMap((it) => it.declared)).toEqual(['a:b:1', 'a:c:1'])
  }
  await fc.assert(fc.property(changes, check), { numRuns: rounds(100, 1_500) })
})

test('reads a local file behind a launch script, and refuses one that is no jar', async () => {
  const [jar, text, missing] = ['a.jar', 'b.jar', 'c.jar'].map((it) =>
    join(temporaryDirectory(), it),
  )
  const bytes = await zipOf({ 'lib/c.jar': await libraryOf('a:c:1') })
  writeFileSync(jar, Buffer.concat([Buffer.from('#!/bin/sh\nexec java -jar "$0"\n'), bytes]))
  writeFileSync(text, 'text')
  expect((await readLocalJar(jar)).value.archives[1].declared).toEqual(['a:c:1'])
  expect((await readLocalJar(text)).error.message).toMatch(
    /is not a jar, war, ear, zip, tar or tar.gz/,
  )
  expect((await readLocalJar(missing)).error.message).toMatch(/no such file/)
})

test('the bytes tell what an entry is, and the package of a class', async () => {
  const jar = await libraryOf('a:c:1')
  const long = `${'long/'.repeat(60)}x`
  const { archives, gaps } = await inventoryOf(
    packZip({
      'Logo.class': jar,
      'notes.txt': gzipSync(packTar({ [long]: jar })),
      'agent/x.bin': classOf('org/log/Logger'),
      data: zstdCompressSync(jar),
      setup: Buffer.concat([Buffer.from('#!/bin/sh\n'), gzipSync(jar.toString('hex'))]),
    }),
  )
  expect(archives.map(({ path }) => path)).toEqual([
    [],
    ['Logo.class'],
    ['notes.txt'],
    ['notes.txt', long],
  ])
  expect(archives[0].packages).toEqual(['org.log'])
  expect(gaps).toEqual([
    'app.jar → data was not scanned: its format is zstd',
    'app.jar → setup was not scanned: it is a script with binary data',
  ])
})

test('reads zip64, with sizes behind the data', async () => {
  const zip = new ZipFile()
  const jar = await libraryOf('a:c:1')
  for (const name of ['a', 'b'])
    zip.addReadStream(Readable.from([jar]), name, { forceZip64Format: true })
  zip.end({ forceZip64Format: true })
  expect(await inventoryOf(await buffer(zip.outputStream))).toMatchObject({
    gaps: [],
    archives: { length: 3 },
  })
})

test('a file that breaks off aborts its scan, and a nested one only leaves a gap', async () => {
  const jar = await libraryOf('a:c:1')
  for (const cut of [
    jar.subarray(0, -30),
    packTar({ jar }).subarray(0, -1_024),
    gzipSync(jar).subarray(0, -4),
  ]) {
    expect((await inventoryOf(cut)).isAborted).toBe(true)
    const nested = await inventoryOf(packZip({ cut, jar }))
    expect(nested).toMatchObject({
      isAborted: undefined,
      gaps: ['app.jar → cut is truncated or damaged'],
    })
    expect(nested.archives.at(-1).path).toEqual(['jar'])
  }
})

test('a zip file does not stand for what lies before or behind it', async () => {
  const [plain, hidden] = [packZip({ a: '' }), gzipSync(await libraryOf('a:c:1'))]
  const read = (...parts) => inventoryOf(Buffer.concat(parts.map((part) => Buffer.from(part))))
  expect((await read(plain, hidden)).archives[1].declared).toEqual(['a:c:1'])
  expect((await read('#!/bin/sh\n', hidden, plain)).gaps[0]).toContain('was only partly read')
  expect((await read('JM\x01\0', plain)).gaps).toEqual([])
  expect((await read(packZip({}))).gaps).toEqual([])
})

/** A tar file whose only entry has an extended header with `value`, of six bytes, as an attribute. */
function tarWithAttribute(value: Buffer, lengthField = '25'): Buffer {
  const record = Buffer.concat([
    Buffer.from(`${lengthField} SCHILY.xattr.a=`),
    value,
    Buffer.of(10),
  ])
  const header = new Header({ path: 'PaxHeader', type: 'ExtendedHeader', size: record.length })
  header.encode()
  const entry = packTar({ 'lib.jar': packZip(propertiesOf('org.log:core:2.14')) })
  return Buffer.concat([header.block, record, Buffer.alloc(512 - record.length), entry])
}

test('reads a tar file with a binary attribute, as macOS writes them', async () => {
  const tar = tarWithAttribute(Buffer.from('0102fffe80c3', 'hex'))
  const { archives, gaps } = await inventoryOf(tar, 'app.tar')
  expect(gaps).toEqual([])
  expect(archives.at(-1).path).toEqual(['lib.jar'])
})

test('a damaged extended header of a tar file is a gap', async () => {
  const { gaps } = await inventoryOf(tarWithAttribute(Buffer.from('binary'), '99'), 'app.tar')
  expect(JSON.stringify(gaps)).toContain('is truncated or damaged')
})
