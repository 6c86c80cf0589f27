import { join } from 'node:path'
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { callsIn } from '../../src/build-tools/gradle-calls.ts'
import { readGradleBuild } from '../../src/build-tools/gradle-project.ts'
import { formatGav } from '../../src/maven/model/coordinates.ts'
import { createProject } from '../system/clients/air-gap-projects.ts'

async function read(script: string, others = {}) {
  const files = {
    'settings.gradle': '',
    'gradle.properties': 'v=2\nbase=com.acme',
    'app/build.gradle': script,
    ...others,
  }
  const { value } = await readGradleBuild(join(createProject({ files }), 'app'))
  return { ...value, names: value.artifacts.map(formatGav).sort().join(' ') }
}

test.each([
  ["generator 'mysql:driver:8.0'", 'mysql:driver:8.0'],
  ["api 'g:a',\n 'g:b'", 'g:a: g:b:'],
  ["api 'g:a:' + v", 'g:a:2'],
  ["api name: 'a', group: 'g', version: v", 'g:a:2'],
  ['tool "org.g:a:${unknown}"', 'org.g:a:${unknown}'],
  [
    'classpath(kotlin("gradle-plugin", version = v))',
    'org.jetbrains.kotlin:kotlin-gradle-plugin:2',
  ],
  ['testImplementation(kotlin("test"))', 'org.jetbrains.kotlin:kotlin-test:'],
  ['version("x", "3"); library("a", "g", "a").versionRef("x")', 'g:a:3'],
  ["password = 'svc.deploy:Winter:2024'; exclude group: 'g', module: 'a'", ''],
  ['def a = """\n lib/*.jar\n"""\napi "g:a:1"', 'g:a:1'],
  ["def a = '''it's /* '''; api 'g:a:1' /* api 'g:b:1' */", 'g:a:1'],
  ['def a = ~/it\'s "\\/*/; def b = 4 / 2; api "g:a:1" // b / 2', 'g:a:1'],
  ['def a = $/ /* /$\napi "g:a:1"', 'g:a:1'],
  ['println "${a ? "/*" : \'"\'}"\r\napi "g:a:${property("v")}"', 'g:a:2'],
  ['def help = """api "org.g:a:1.0" """', ''],
  ['def imageLib = "org.g:a:3.10.1"', 'org.g:a:3.10.1'],
  ['def urlRewrite = "g:a:$v"\napi urlRewrite', 'g:a:2'],
  ["ext.libs = [a: 'g:a:1.0', all: ['g:b:1.0', 'g:c:1.0']]", 'g:a:1.0 g:b:1.0 g:c:1.0'],
  ["baseImage = 'acme.io:app:1.0'; dbhost = 'db.acme:sid:1521'; secretApi = 'jo:pw'", ''],
  ["token.set('a.b:c:1'); environment 'TOKEN', 'a.b:c:1'; x = ['password': 'a.b:c:1']", ''],
  ["def password = 'a.b:c:1'; login password; x = password", ''],
  [
    "['g:a:1.0', 'g:b:1.0'].each { api it }\napi(v ? 'g:c:1.0' : 'g:d:1.0')",
    'g:a:1.0 g:b:1.0 g:c:1.0 g:d:1.0',
  ],
  ["password = v ? 'a.b:c:1' : ''\nhosts = List.of('a.b:c:1')", ''],
  ['if (a) { w = v.take(1) } else { w = v }\napi "g:a:$w"', 'g:a:${w}'],
  ['def w = System.getenv("W")\ndef x = v\napi "g:a:$w", "g:b:$x"', 'g:a:${w} g:b:2'],
  ["token = v ? '' : 'a.b:c:1'\nsecret = findProperty('a') ?: 'a.b:c:1'", ''],
  ["api([group: 'g', name: 'a', version: v],\n [group: 'g', name: 'b'])", 'g:a:2 g:b:'],
  ["plugins {\n id 'p' version v\n id 'ours'\n}\nversion '1.0'", 'p:p.gradle.plugin:2'],
  ['versions = [a: "1.9"]\napi "g:a:$versions.a"', 'g:a:1.9'],
  ['ext["a.version"] = "3"; ext["b.version"] = "4"; api "g:a:${property("a.version")}"', 'g:a:3'],
  ["api 'g:a:1.0!!', 'g:b:[1,2)!!1.5'", 'g:a:1.0 g:b:1.5'],
  ["jacoco { toolVersion = '0.8' }", 'org.jacoco:org.jacoco.agent:0.8'],
  ['codenarc { toolVersion = 1.10 }', 'org.codenarc:CodeNarc:1.10'],
  ['checkstyle.toolVersion = v', 'com.puppycrawl.tools:checkstyle:2'],
  ['configure<PmdExtension> {\n  toolVersion.set("7")\n}', 'net.sourceforge.pmd:pmd-java:7'],
])('finds in %j: %s', async (script, names) => {
  expect(await read(script)).toMatchObject({ names, hasGroup: false })
})

test.each([
  ["group = 'initech'", 'initech'],
  ["allprojects {\n  group 'initech'\n}", 'initech'],
  ['group = "$base.pay"', 'com.acme.pay'],
  ["group = 'com.acme.' + project.name", 'com.acme'],
  ['group = base', 'com.acme'],
])('finds the group in %j', async (script, group) => {
  expect((await read(script)).modules).toContain(`${group}:app`)
})

test("reads imported catalogs and build logic, whose group is not the project's", async () => {
  const build = await read("task a {\n  group = 'help'\n}", {
    'settings.gradle': 'from(files("more.toml"))',
    'more.toml': 'libraries.a = "g:a:1"',
    'buildSrc/build.gradle': "group = 'build.logic'",
    'buildSrc/src/main/kotlin/Libs.kt': 'const val b = "g:b:1.0"',
  })
  expect(build).toMatchObject({ names: 'g:a:1 g:b:1.0', hasGroup: false })
})

test.each([
  ['/* a /* b */ api("g:b:1") */ api("g:a:1")', 'g:a:1'],
  ['val a = """c:\\"""; val b = \'"\'; api("g:a:1")', 'g:a:1'],
  ['val w: String = "3"\nval v: String by project\napi("g:a:$v.$w")', 'g:a:2.3'],
  ['val w by extra("3"); extra["x"] = "4"; api("g:a:$w.${extra["x"]}")', 'g:a:3.4'],
  [
    'val v = providers.gradleProperty("v").get()\napi(group = "g", name = "a", version = v)',
    'g:a:2',
  ],
  ['val password: String = "a.b:c:1"', ''],
  ['val password by extra("a.b:c:1")\nval token: String? by rootProject.extra { "a.b:c:2" }', ''],
  ['val w: String by extra { "3" }\nval lib by extra("x.g:a:$w")', 'x.g:a:3'],
  ['plugins {\n  `java-library`\n  id("p") version "1"\n  id("q")\n}', 'p:p.gradle.plugin:1'],
])('finds in the Kotlin script %j: %s', async (script, names) => {
  expect(await read('', { 'app/build.gradle.kts': script })).toMatchObject({ names })
})

test("a module's properties beat the root's, for that module and those below it", async () => {
  const { names } = await read('api "g:app:$v"', {
    'build.gradle': 'api "g:root:$v"',
    'app/gradle.properties': 'v=3',
    'app/core/build.gradle': 'api "g:core:$v"',
    'web/build.gradle': 'api "g:web:$v"',
    'all.gradle': 'api "g:all:$v"',
  })
  expect(names).toBe('g:all:2 g:all:3 g:app:3 g:core:3 g:root:2 g:web:2')
})

test("follows a catalog's references, strict versions and accessors", async () => {
  const script = `api platform(libs.the.stack)
    api testFixtures(libs.a)
    api "g:d:\${libs.versions.spring.boot.get()}"`
  const { names, artifacts } = await read(script, {
    'gradle/libs.versions.toml': `versions.spring-boot = "3"
      [libraries]
      the-stack = "g:stack:4"
      a = { module = "g:a", version.ref = "spring.boot" }
      b = { module = "g:b", version = { strictly = "1", prefer = "2" } }
      c = { module = "g:c", version = { require = "[1,3)", prefer = "2" } }`,
  })
  expect(names).toBe('g:a:3 g:a:3 g:b:1 g:c:2 g:d:3 g:stack:4 g:stack:4')
  expect(artifacts.filter(({ scope }) => scope === 'import').map(formatGav)).toEqual(['g:stack:4'])
  expect(artifacts).toContainEqual(expect.objectContaining({ classifier: 'test-fixtures' }))
})

test('any text is read without an error', async () => {
  const pieces = [
    '"',
    "'",
    '"""',
    '${',
    '$/',
    '/*',
    '*/',
    '/',
    '\\',
    '\n',
    'a',
    ' ',
    ...'(){}[]=:,+.',
  ]
  const scripts = fc.array(fc.constantFrom(...pieces), { size: 'medium' })
  const isRead = (parts, language) => Array.isArray(callsIn(parts.join(''), language))
  await fc.assert(fc.property(scripts, fc.constantFrom('groovy', 'kotlin'), isRead))
  expect(callsIn('"${'.repeat(10_000), 'groovy').length).toBe(1)
})
