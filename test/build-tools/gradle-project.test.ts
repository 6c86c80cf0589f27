import { join } from 'node:path'
import { expect, test } from 'vitest'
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
])('finds in %j: %s', async (script, names) => {
  expect(await read(script)).toMatchObject({ names, hasGroup: false })
})

test.each([
  ["group = 'initech'", 'initech'],
  ["allprojects {\n  group 'initech'\n}", 'initech'],
  ['group = "$base.pay"', 'com.acme.pay'],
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
