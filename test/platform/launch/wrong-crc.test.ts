/** Java runs a jar whose entries have wrong checksums, so looking into one must work too. */
import { readFileSync, writeFileSync } from 'node:fs'
import { expect, test } from 'vitest'
import { readSliceManifest } from '../../../src/cli/commands/slice/manifest.ts'
import { inspectJar, readEmbeddedPom } from '../../../src/platform/launch/jar.disk.ts'
import { missingMethods } from '../../../src/platform/launch/module-methods.disk.ts'
import { classFor, moduleJar, writeJar } from './jars.ts'

/** The position of the CRC-32 in a record of the central directory. */
const CRC_OFFSET = 16

function withWrongChecksums(jar: string): string {
  const bytes = readFileSync(jar)
  const nextRecord = (from: number) => bytes.indexOf('PK\x01\x02', from)
  for (let at = nextRecord(0); at !== -1; at = nextRecord(at + 1)) bytes[at + CRC_OFFSET] ^= 1
  writeFileSync(jar, bytes)
  return jar
}

test('a Java program is recognized', async () => {
  const jar = await writeJar(['Main-Class: Main'], [['Main.class', classFor(8)]])
  expect(await inspectJar(withWrongChecksums(jar))).toMatchObject({ value: { mainClass: 'Main' } })
})

test('an embedded POM is found', async () => {
  const jar = await writeJar([], [['META-INF/maven/g/a/pom.xml', '<project/>']])
  expect(`${await readEmbeddedPom(withWrongChecksums(jar))}`).toBe('<project/>')
})

test("a slice's coordinates are found", async () => {
  const jar = withWrongChecksums(await moduleJar(''))
  expect(await readSliceManifest(jar)).toMatchObject({ artifactId: 'hello' })
})

test("a module's methods are checked", async () => {
  const jar = withWrongChecksums(await moduleJar('export function place() {}'))
  expect(await missingMethods(jar, ['place', 'cancel'])).toEqual(['cancel'])
})
