/** Spring Boot services with real libraries, which Maven fetches once. */
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { basename, delimiter, join } from 'node:path'
import { compile, run } from '../../maven/compare/fixture.ts'
import { jarOf } from '../../support/fixture/jar.ts'

const DOWNLOADS = join(tmpdir(), 'aether-spring-services')

/** Maven's local repository, which has the layout of an upstream. */
export const LIBRARIES = join(DOWNLOADS, 'repository')

const PLUGIN = 'org.apache.maven.plugins:maven-dependency-plugin:3.6.1'
const STARTERS = ['web', 'actuator', 'validation', 'jdbc']
const CLASSES_PER_SERVICE = 100

function maven(...args: string[]) {
  return run('mvn', ['-q', '-B', `-Dmaven.repo.local=${LIBRARIES}`, ...args], { cwd: DOWNLOADS })
}

function pomOf(name: string, boot: string): string {
  const group = '<groupId>org.springframework.boot</groupId>'
  const starters = STARTERS.map(
    (it) => `<dependency>${group}<artifactId>spring-boot-starter-${it}</artifactId></dependency>`,
  )
  return `<project><modelVersion>4.0.0</modelVersion>
    <parent>${group}<artifactId>spring-boot-starter-parent</artifactId>
      <version>${boot}</version><relativePath/></parent>
    <groupId>com.acme</groupId><artifactId>${name}</artifactId><version>1.0</version>
    <dependencies>${starters.join('')}</dependencies></project>`
}

export async function fetchLibrary(name: string): Promise<void> {
  const [groupId, ...rest] = name.split(':')
  if (existsSync(join(LIBRARIES, ...groupId.split('.'), ...rest, `${rest.join('-')}.jar`))) return
  mkdirSync(DOWNLOADS, { recursive: true })
  await maven(`${PLUGIN}:get`, `-Dartifact=${name}`)
}

/** Returns the paths of the jars that a service on this version of Spring Boot has. */
export async function fetchClassPath(boot: string): Promise<string[]> {
  const list = join(DOWNLOADS, `${boot}.txt`)
  if (!existsSync(list)) {
    mkdirSync(DOWNLOADS, { recursive: true })
    writeFileSync(join(DOWNLOADS, `${boot}.xml`), pomOf('service', boot))
    await maven('-f', `${boot}.xml`, `${PLUGIN}:build-classpath`, `-Dmdep.outputFile=${list}`)
  }
  return readFileSync(list, 'utf8').split(delimiter)
}

/** Compiles a service's classes. The first one calls a constructor that SnakeYAML 2.0 removed. */
export function compileService(directory: string, classPath: readonly string[]) {
  const controllers = Array.from({ length: CLASSES_PER_SERVICE }, (_, index) => [
    `com/acme/Orders${index}.java`,
    `package com.acme;
     @org.springframework.web.bind.annotation.RestController
     public class Orders${index} {
       public Object read(String text) {
         return org.springframework.http.ResponseEntity.ok(new org.yaml.snakeyaml.Yaml().dump(text));
       }
     }`,
  ])
  const sources = Object.fromEntries(controllers)
  sources['com/acme/Config.java'] = `package com.acme;
    class Config { Object reader = new org.yaml.snakeyaml.constructor.SafeConstructor(); }`
  return compile(directory, sources, classPath.join(delimiter))
}

/** Returns the files of a service's release. Without `nested` jars, it is a thin jar. */
export async function serviceOf(name: string, boot: string, classes, nested: readonly string[]) {
  const root = nested.length > 0 ? 'BOOT-INF/classes/' : ''
  const own = classes.map(([path, bytes]) => [root + path, bytes])
  const libraries = nested.map((path) => [`BOOT-INF/lib/${basename(path)}`, readFileSync(path)])
  const jar = await jarOf([`Implementation-Title: ${name}`], own.concat(libraries))
  return { '.jar': jar, '.pom': pomOf(name, boot) }
}
