import { truncateSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { inspectJar } from '../../../src/platform/launch/jar.disk.ts'
import type { Files } from '../../support/fixture/jar.ts'
import { temporaryDirectory } from '../../support/fixture/server.ts'
import { classFor, moduleJar, writeJar } from './jars.ts'

const MAIN = ['Main-Class: com.example.Main']

it('tells the main class and the least Java of an executable jar', async () => {
  const jar = await writeJar(MAIN, [['com/example/Main.class', classFor(11)]])
  expect(await inspectJar(jar)).toMatchObject({
    ok: true,
    value: { kind: 'java', mainClass: 'com.example.Main', javaLeast: 11, nested: undefined },
  })
})

it('reads a name that its manifest breaks in the middle of a character', async () => {
  const name = `${'paket/'.repeat(9)}Größe`
  const line = Buffer.from(`Main-Class: ${name.replaceAll('/', '.')}`)
  // The ö begins with byte 69: one more, and the line ends within it.
  const manifest = Buffer.concat([line.subarray(0, 69), Buffer.from('\r\n '), line.subarray(69)])
  const jar = await writeJar(undefined, [
    ['META-INF/MANIFEST.MF', Buffer.concat([manifest, Buffer.from('\r\n\r\n')])],
    [`${name}.class`, classFor(17)],
  ])
  expect(await inspectJar(jar)).toMatchObject({ value: { mainClass: name.replaceAll('/', '.') } })
})

it.each<[string, Files, number]>([
  ['for every Java', [['com/example/Main.class', classFor(8)]], 8],
  [
    'for several versions',
    [
      ['META-INF/versions/21/com/example/Main.class', classFor(21)],
      ['com/example/Main.class', classFor(11)],
    ],
    11,
  ],
  [
    'for new ones only',
    [
      ['META-INF/versions/21/com/example/Main.class', classFor(21)],
      ['META-INF/versions/17/com/example/Main.class', classFor(17)],
    ],
    17,
  ],
])('finds the least Java of a jar %s', async (_, files, javaLeast) => {
  const jar = await writeJar([...MAIN, 'Multi-Release: true'], files)
  expect(await inspectJar(jar)).toMatchObject({ value: { javaLeast } })
})

it('looks at the application of a Spring Boot jar as well as at its launcher', async () => {
  const launcher = 'org.springframework.boot.loader.launch.JarLauncher'
  const jar = await writeJar(
    [`Main-Class: ${launcher}`, 'Start-Class: com.example.Main'],
    [
      [`${launcher.replaceAll('.', '/')}.class`, classFor(17)],
      ['BOOT-INF/classes/com/example/Main.class', classFor(21)],
    ],
  )
  const nested = {
    mainClass: 'com.example.Main',
    classes: 'BOOT-INF/classes/',
    libraries: 'BOOT-INF/lib/',
  }
  expect(await inspectJar(jar)).toMatchObject({ value: { javaLeast: 21, nested } })
})

it('knows a JavaScript slice by its manifest', async () => {
  expect(await inspectJar(await moduleJar(''))).toEqual({
    ok: true,
    value: { kind: 'module', main: 'hello.mjs', artifact: 'com.example:hello:1.0' },
  })
})

it.each<[string, readonly string[] | undefined, Files, string]>([
  ['a library', [], [['com/example/Main.class', classFor(8)]], 'build an executable jar'],
  ['a sources jar', undefined, [['com/example/Main.java', '']], 'has no -sources suffix'],
  [
    'a javadoc jar',
    undefined,
    [
      ['index.html', ''],
      ['com/example/Main.html', ''],
    ],
    'has no -javadoc suffix',
  ],
  ['a war', [], [['WEB-INF/classes/com/example/Main.class', classFor(8)]], 'it is a war'],
  ['a jar of nothing', [], [], 'nothing in it to run'],
  ['a jar without its main class', MAIN, [], 'rebuild the jar'],
  [
    'the launcher of a Quarkus folder',
    [...MAIN, 'Class-Path: lib/boot/a.jar lib/b.jar'],
    [],
    'uber-jar',
  ],
  [
    'a slice without its module',
    ['Slice-Artifact: g:a:1', 'Slice-Main: a.mjs'],
    [],
    'a.mjs, which is not in the jar',
  ],
  ['a slice without a name', ['Slice-Main: a.mjs'], [['a.mjs', '']], 'groupId:artifactId:version'],
])('refuses %s and says what to do', async (_, lines, files, advice) => {
  const inspected = await inspectJar(await writeJar(lines, files))
  expect(inspected).toEqual({
    ok: false,
    error: expect.objectContaining({ detail: expect.stringContaining(advice) }),
  })
})

it('refuses an empty, a damaged and a wrong file', async () => {
  const damaged = await writeJar(MAIN, [['com/example/Main.class', classFor(8)]])
  truncateSync(damaged, 100)
  const [empty, text] = ['empty.jar', 'text.jar'].map((name) => join(temporaryDirectory(), name))
  writeFileSync(empty ?? '', '')
  writeFileSync(text ?? '', '<html>404 Not Found</html>')
  const details = await Promise.all([empty, damaged, text].map((path) => inspectJar(path ?? '')))
  expect(details).toEqual([
    { ok: false, error: { detail: 'it is empty: build it again' } },
    { ok: false, error: { detail: expect.stringMatching(/^the file is damaged or is not a jar/) } },
    { ok: false, error: { detail: expect.stringMatching(/^the file is damaged or is not a jar/) } },
  ])
})
