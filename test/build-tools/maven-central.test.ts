/** The address of central, with Maven and Gradle as people install them. */
import { mkdirSync, symlinkSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { beforeEach, describe, expect, test } from 'vitest'
import { findCentral } from '../../src/build-tools/maven-central.ts'
import { temporaryDirectory, writeJar } from '../cli/fixture.ts'

const NODE = 'http://127.0.0.1:8080'
const USUAL = 'https://usual.example/maven2'
const OWN = 'https://own.example/maven'

let home: string
beforeEach(() => {
  home = temporaryDirectory()
})

/** The address, or what the user is told. */
async function found(env = {}): Promise<string> {
  const result = await findCentral({ HOME: home, PATH: join(home, 'bin'), ...env }, NODE)
  return result.ok ? result.value.url : `${result.error.message}. ${result.error.next}`
}

function write(path: string, text: string): void {
  mkdirSync(dirname(join(home, path)), { recursive: true })
  writeFileSync(join(home, path), text)
}

function link(path: string, target: string): void {
  mkdirSync(dirname(join(home, path)), { recursive: true })
  symlinkSync(join(home, target), join(home, path))
}

function central(url: string): string {
  return `<repositories><repository><id>central</id><url>${url}</url></repository></repositories>`
}

/** A reference to a property of Maven. */
function property(name: string): string {
  return `\${${name}}`
}

async function installMaven3(directory: string, url = USUAL): Promise<void> {
  write(`${directory}/bin/mvn`, '#!/bin/sh\n')
  mkdirSync(join(home, directory, 'lib'))
  await writeJar(join(home, directory, 'lib'), 'maven-model-builder-3.9.9.jar', {
    'org/apache/maven/model/pom-4.0.0.xml': `<project>${central(url)}</project>`,
  })
}

function installMaven4(properties = 'maven-system.properties'): void {
  write('maven/bin/mvn', '#!/bin/sh\n')
  link('bin/mvn', 'maven/bin/mvn')
  write(
    'maven/conf/settings.xml',
    `<settings>${central(property('maven.repo.central'))}</settings>`,
  )
  const url = property(`env.MAVEN_REPO_CENTRAL:-${USUAL}`)
  write(`maven/conf/${properties}`, `maven.repo.central = ${url}\r\n`)
}

describe('Maven 3 is found', () => {
  test("behind Homebrew's script", async () => {
    await installMaven3('Cellar/maven/3.9.9/libexec')
    write('Cellar/maven/3.9.9/bin/mvn', '#!/bin/bash\nexec "$(dirname "$0")/../libexec/bin/mvn"\n')
    link('bin/mvn', 'Cellar/maven/3.9.9/bin/mvn')
    expect(await found()).toBe(USUAL)
    expect(await found({ PATH: '', MAVEN_HOME: join(home, 'Cellar/maven/3.9.9') })).toBe(USUAL)
  })

  test.each([
    ['opt/my maven', '"'],
    ['opt/maven', ''],
  ])('behind a script that starts %s', async (directory, quote) => {
    await installMaven3(directory)
    write('bin/mvn', `#!/bin/sh\nexec ${quote}${join(home, directory)}/bin/mvn${quote} "$@"\n`)
    expect(await found()).toBe(USUAL)
  })

  test('on the PATH, when MAVEN_HOME names one that was removed', async () => {
    await installMaven3('maven')
    link('bin/mvn', 'maven/bin/mvn')
    expect(await found({ MAVEN_HOME: join(home, 'removed') })).toBe(USUAL)
  })

  test("as SDKMAN's current one, with or without the PATH", async () => {
    await installMaven3('.sdkman/candidates/maven/3.9.9')
    link('.sdkman/candidates/maven/current', '.sdkman/candidates/maven/3.9.9')
    expect(await found()).toBe(USUAL)
    expect(await found({ PATH: join(home, '.sdkman/candidates/maven/current/bin') })).toBe(USUAL)
  })

  test.each([
    '.asdf/installs/maven/VERSION',
    '.local/share/mise/installs/maven/VERSION/apache-maven-VERSION',
    '.m2/wrapper/dists/apache-maven-VERSION/1a2b',
    '.m2/wrapper/dists/apache-maven-VERSION-bin/1a2b/apache-maven-VERSION',
  ])('in %s, the newest', async (directory) => {
    write('bin/mvn', '#!/bin/sh\nexec shim mvn "$@"\n')
    await installMaven3(directory.replaceAll('VERSION', '3.9.9'), OWN)
    await installMaven3(directory.replaceAll('VERSION', '3.9.10'))
    expect(await found()).toBe(USUAL)
  })
})

test.each(['maven.properties', 'maven-system.properties'])(
  'Maven 4 has the address in %s, unless the user has another',
  async (properties) => {
    installMaven4(properties)
    const publishing = '<servers><server><id>central</id><username>me</username></server></servers>'
    write('.m2/settings.xml', `<settings>${publishing}</settings>`)
    expect(await found()).toBe(USUAL)
    expect(await found({ MAVEN_REPO_CENTRAL: OWN })).toBe(OWN)
    write('maven/conf/settings.xml', '<settings/>')
    expect(await found()).toBe(USUAL)
    write('.m2/maven-user.properties', `maven.repo.central=${OWN.replace(':', '\\:')}`)
    expect(await found()).toBe(OWN)
  },
)

test('the server is not its own upstream when Maven 4 uses it as central', async () => {
  installMaven4()
  const answer = await found({ MAVEN_REPO_CENTRAL: `${NODE}/maven` })
  expect(answer).toMatch(/points to this server. Specify the URL/)
})

describe('in the settings', () => {
  beforeEach(() => installMaven4())
  const settings = (body: string) => write('.m2/settings.xml', `<settings>${body}</settings>`)
  const profile = (url: string) =>
    `<profiles><profile><id>p</id>${central(url)}</profile></profiles>`
  const active = '<activeProfiles><activeProfile>p</activeProfile></activeProfiles>'

  test('a profile counts while it is active, unless it names this node or no server', async () => {
    settings(profile(OWN) + active)
    expect(await found()).toBe(OWN)
    for (const body of [profile(OWN), profile(NODE) + active, profile('http://central') + active]) {
      settings(body)
      expect(await found()).toBe(USUAL)
    }
  })

  test('a mirror with a token leads to the flag for it', async () => {
    const header = '<property><name>Private-Token</name><value>secret</value></property>'
    settings(`<mirrors><mirror><id>m</id><mirrorOf>*</mirrorOf><url>${OWN}</url></mirror></mirrors>
      <servers><server><id>m</id>
        <configuration><httpHeaders>${header}</httpHeaders></configuration>
      </server></servers>`)
    expect(await found()).toMatch(new RegExp(`--url ${OWN} --header Private-Token$`))
  })

  test('damage is named, since a mirror may be hidden in it', async () => {
    settings('<mirrors><mirror></mirrors>')
    expect(await found()).toContain('settings.xml cannot be read')
  })

  test('an unreadable file is reported, since it may configure a mirror', async () => {
    mkdirSync(join(home, '.m2/settings.xml'), { recursive: true })
    expect(await found()).toContain('settings.xml cannot be read: it is a directory')
  })
})

test('with Gradle alone the whole command is printed', async () => {
  expect(await found()).toMatch(/aether repo add central --url <.*mavenCentral\(\)/)
  const lib = join(home, '.gradle/wrapper/dists/gradle-8.5-bin/1a2b/gradle-8.5/lib')
  mkdirSync(lib, { recursive: true })
  await writeJar(lib, 'gradle-core-api-8.5.jar', {
    'org/gradle/api/artifacts/ArtifactRepositoryContainer.class': `\0(https://other.example/android/maven2/\u0001\0%${USUAL}/\u0001`,
  })
  expect(await found()).toMatch(new RegExp(`: aether repo add central --url ${USUAL}$`))
})

test('Maven 3.10 keeps the address in a class, and the environment may replace it', async () => {
  write('maven/bin/mvn', '#!/bin/sh\n')
  link('bin/mvn', 'maven/bin/mvn')
  mkdirSync(join(home, 'maven/lib'))
  await writeJar(join(home, 'maven/lib'), 'maven-model-builder-3.10.3.jar', {
    'org/apache/maven/model/pom-4.0.0.xml': `<project>${central(property('maven.repo.central'))}</project>`,
    'org/apache/maven/model/interpolation/ModelInterpolator.class': `\x01\x00$${USUAL}\x01`,
  })
  expect(await found()).toBe(USUAL)
  expect(await found({ MAVEN_REPO_CENTRAL: OWN })).toBe(OWN)
  expect(await found({ MAVEN_REPO_CENTRAL: `${NODE}/maven` })).toBe(USUAL)
})
