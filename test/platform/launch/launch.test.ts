import {
  mkdirSync,
  readdirSync,
  readFileSync,
  realpathSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { fromBufferPromise } from 'yauzl'
import {
  extractAll,
  extractNested,
  linkClassPath,
  linkJar,
} from '../../../src/platform/launch/extraction.disk.ts'
import { inspectJar } from '../../../src/platform/launch/jar.disk.ts'
import { findJavas } from '../../../src/platform/launch/javas.process.ts'
import { prepareLaunch } from '../../../src/platform/launch/launch.driver.ts'
import { type Files, jarOf } from '../../support/fixture/jar.ts'
import { temporaryDirectory } from '../../support/fixture/server.ts'
import { classFor, moduleJar, optionsFor, prepared, writeJar } from './jars.ts'

const NESTED = {
  mainClass: 'com.example.Main',
  classes: 'BOOT-INF/classes/',
  libraries: 'BOOT-INF/lib/',
}
const LAUNCHER = 'org/springframework/boot/loader/launch/JarLauncher.class'

async function springJar(more: Files = []): Promise<string> {
  const lines = [
    'Main-Class: org.springframework.boot.loader.launch.JarLauncher',
    'Start-Class: com.example.Main',
    'Implementation-Title: Schöner Laden',
  ]
  return writeJar(lines, [
    [LAUNCHER, classFor(17)],
    ['META-INF/services/java.nio.file.spi.FileSystemProvider', 'org.springframework.boot.Nested'],
    ['META-INF/build.txt', 'of the launcher'],
    ['BOOT-INF/classes/com/example/Main.class', classFor(17)],
    ['BOOT-INF/classes/META-INF/build.txt', 'of the application'],
    ['BOOT-INF/lib/z-first.jar', 'z'],
    ['BOOT-INF/lib/a second.jar', 'a'],
    ...more,
  ])
}

async function readJar(path: string): Promise<Record<string, string>> {
  const zip = await fromBufferPromise(readFileSync(path))
  const files: Record<string, string> = {}
  for await (const entry of zip.eachEntry()) {
    const parts: Buffer[] = []
    for await (const part of await zip.openReadStreamPromise(entry)) parts.push(part as Buffer)
    files[entry.fileName] = Buffer.concat(parts).toString()
  }
  return files
}

it('takes a Spring Boot jar apart, and keeps the order of its class path', async () => {
  const directory = join(temporaryDirectory(), 'files')
  const application = await readJar(await extractNested(await springJar(), NESTED, directory))
  const { 'META-INF/MANIFEST.MF': manifest, ...files } = application
  // With the folders, in which libraries look for classes and migrations.
  expect(Object.keys(files).sort()).toEqual([
    'META-INF/',
    'META-INF/build.txt',
    'com/',
    'com/example/',
    'com/example/Main.class',
  ])
  expect(files['META-INF/build.txt']).toBe('of the application')
  expect(manifest?.replaceAll('\r\n ', '').split('\r\n')).toEqual([
    'Manifest-Version: 1.0',
    'Main-Class: com.example.Main',
    'Class-Path: lib/z-first.jar lib/a%20second.jar',
    'implementation-title: Schöner Laden',
    '',
    '',
  ])
  expect(readFileSync(join(directory, 'lib/a second.jar'), 'utf8')).toBe('a')
})

it('renews the links to a damaged jar that was fetched again, and keeps intact links', async () => {
  const root = temporaryDirectory()
  const [library, war, files] = ['library.jar', 'a.war', 'files'].map((name) => join(root, name))
  const jar = await writeJar(['Main-Class: com.example.Main'], [])
  const classPath = { name: 'app', libraries: [{ artifact: 'com.acme:lib:1', path: library }] }
  const link = async () => {
    await linkJar(library, war)
    return statSync(await linkClassPath(jar, 'com.example.Main', classPath, files)).ctimeMs
  }
  writeFileSync(library, '\0\0\0\0\0')
  await link()
  rmSync(library)
  writeFileSync(library, 'whole')
  const renewedMs = await link()
  expect(readFileSync(join(files, '1/lib-1.jar'), 'utf8')).toBe('whole')
  expect(readFileSync(war, 'utf8')).toBe('whole')
  expect(await link()).toBe(renewedMs)
})

it('extracts once for all who ask at once, readable for everybody, and after a crash', async () => {
  const root = temporaryDirectory()
  const directory = join(root, 'files')
  mkdirSync(`${directory}.part/lib`, { recursive: true })
  writeFileSync(`${directory}.part/lib/z-first.jar`, 'half')
  const before = process.umask(0o077)
  try {
    const jar = await springJar()
    const paths = await Promise.all([1, 2, 3].map(() => extractNested(jar, NESTED, directory)))
    expect(new Set(paths).size).toBe(1)
  } finally {
    process.umask(before)
  }
  expect(readdirSync(root)).toEqual(['files'])
  const modes = ['', 'lib', 'lib/z-first.jar'].map(
    (name) => statSync(join(directory, name)).mode & 0o777,
  )
  expect(modes).toEqual([0o755, 0o755, 0o644])
})

it.each<[string, Files, (jar: Buffer) => Buffer, string]>([
  ['leads out of it', [['../escaped', 'x']], (jar) => jar, 'invalid relative path'],
  [
    'has two files of one name',
    [
      ['twice', '1'],
      ['twicf', '2'],
    ],
    (jar) => rename(jar, 'twicf', 'twice'),
    'two entries',
  ],
  [
    'is damaged',
    [['text', 'abcdefgh'.repeat(9)]],
    (jar) => rename(jar, 'abcdefghabc', 'abcdefghabd'),
    'is damaged',
  ],
])('extracts nothing of a jar that %s', async (_, files, change, reason) => {
  const root = temporaryDirectory()
  const jar = join(root, 'bad.jar')
  // yazl writes no such names itself.
  const harmless = files.map(([name, text]) => [name.replace('../', 'up/'), text] as const)
  writeFileSync(jar, rename(change(await jarOf([], harmless)), 'up/', '../'))
  await expect(extractAll(jar, join(root, 'files'))).rejects.toThrow(reason)
  expect(readdirSync(root)).toEqual(['bad.jar'])
})

/** The same bytes with other names of equal length. */
function rename(jar: Buffer, from: string, to: string): Buffer {
  return Buffer.from(jar.toString('latin1').replaceAll(from, to), 'latin1')
}

it('says where to listen, and lets the user decide otherwise', async () => {
  const launch = await prepared(await moduleJar(''), { env: { SERVER_PORT: '8080' } })
  expect(launch.env).toMatchObject({
    ...{ PORT: '{port}', SERVER_PORT: '8080', QUARKUS_HTTP_PORT: '{port}' },
    ...{ SERVER_ADDRESS: '127.0.0.1', MICRONAUT_SERVER_HOST: '127.0.0.1' },
    AETHER_TOKEN: 'token',
  })
})

it('finds a Java by its release file, of each version the one of JAVA_HOME first', async () => {
  const home = (name: string, version: string) => {
    const directory = join(temporaryDirectory(), name)
    mkdirSync(join(directory, 'bin'), { recursive: true })
    writeFileSync(join(directory, 'bin/java'), '')
    writeFileSync(join(directory, 'release'), `IMPLEMENTOR="x"\nJAVA_VERSION="${version}"\n`)
    return directory
  }
  const [mine, other, old] = [home('a', '99.0.1'), home('b', '99.0.2'), home('c', '1.8.0_402')]
  const PATH = [other, old].map((directory) => join(directory, 'bin')).join(':')
  const javas = await findJavas({ JAVA_HOME: mine, PATH })
  expect(javas[0]).toEqual({ version: 99, path: join(mine, 'bin/java') })
  expect(javas.filter(({ version }) => version === 99)).toHaveLength(1)
  expect(javas.at(-1)).toEqual({ version: 8, path: join(old, 'bin/java') })
  // Directories for tests are open to their user alone.
  const forOthers = await findJavas({ JAVA_HOME: mine, PATH }, true)
  expect(forOthers.map(({ version }) => version)).not.toContain(99)
})

it('finds a JDK that Homebrew has installed', async () => {
  const prefix = realpathSync(temporaryDirectory())
  const keg = join(prefix, 'Cellar/openjdk/99.0.1')
  const home = join(keg, 'libexec/openjdk.jdk/Contents/Home')
  for (const folder of [join(home, 'bin'), join(keg, 'bin'), join(prefix, 'opt')]) {
    mkdirSync(folder, { recursive: true })
  }
  writeFileSync(join(home, 'bin/java'), '')
  writeFileSync(join(home, 'release'), 'JAVA_VERSION="99.0.1"\n')
  symlinkSync(join(home, 'bin/java'), join(keg, 'bin/java'))
  symlinkSync(keg, join(prefix, 'opt/openjdk'))
  const [newest] = await findJavas({ HOMEBREW_PREFIX: prefix })
  expect(newest).toEqual({ version: 99, path: join(home, 'bin/java') })
})

it('says how to install a Java that has disappeared from the node', async () => {
  const jar = await writeJar(['Main-Class: Main'], [['Main.class', classFor(98)]])
  const launch = await prepareLaunch(optionsFor(jar))
  expect(launch.error.detail).toContain('openjdk-98-jre-headless; macOS: brew install openjdk)')
})

it.each([
  ['devtools, which would switch on', 'BOOT-INF/lib/spring-boot-devtools-3.5.6.jar'],
  ['libraries in folders', 'BOOT-INF/lib/extra/driver.jar'],
])('does not unpack a Spring Boot jar with %s', async (_, library) => {
  const plain = await inspectJar(await springJar())
  expect(plain).toMatchObject({ value: { nested: NESTED } })
  const other = await inspectJar(await springJar([[library, 'x']]))
  expect(other).toMatchObject({ value: { nested: undefined } })
})

it('reads a jar with a launch script in front of it', async () => {
  const jar = await springJar()
  writeFileSync(jar, Buffer.concat([Buffer.from('#!/bin/sh\nexit 0\n'), readFileSync(jar)]))
  expect(await inspectJar(jar)).toMatchObject({ value: { javaLeast: 17, nested: NESTED } })
  const directory = join(temporaryDirectory(), 'files')
  await extractNested(jar, NESTED, directory)
  expect(readFileSync(join(directory, 'lib/z-first.jar'), 'utf8')).toBe('z')
})
