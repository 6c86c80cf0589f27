/** A Maven, a Gradle and an Ivy build of the untidy Nexus, which differ only in their server. */
import { hash } from 'node:crypto'
import { globSync, readFileSync } from 'node:fs'
import { basename, join } from 'node:path'
import { expect } from 'vitest'
import { gradle } from '../../../system/clients/gradle.ts'
import { type Maven, type Run, run } from '../../../system/clients/maven.ts'
import { CI } from './untidy-nexus.ts'

/** Each tool writes a range in its own way. */
const needs = (anyVersion: string, below: (series: string, next: string) => string) =>
  [
    `org.commons:commons-x:${anyVersion}`,
    `org.orm:orm:${below('5.0', '5.1')}`,
    `com.acme:core:${below('1', '2')}`,
    'com.acme:twin:1',
    'com.acme:next:2-SNAPSHOT',
    'org.database:driver6:6.0',
    'org.database:driver8:8.0',
    'org.vendor:sdk:3.0',
  ].map((each) => each.split(':'))

/** By tool, the names of the jars that it resolves, each with its SHA-1. `ivy` is a class path. */
export async function buildAll(maven: Maven, ivy: string, url: string) {
  const repositories = `${url}/repository`
  return {
    maven: await buildWithMaven(maven, repositories),
    gradle: await buildWithGradle(maven, repositories),
    ivy: await buildWithIvy(maven, ivy, repositories),
  }
}

function jarsOf({ code, output }: Run, pattern: string): Record<string, string> {
  expect(code, output.replace(/^\s+at .*\n/gm, '')).toBe(0)
  const entries = globSync(pattern).map((it) => [basename(it), hash('sha1', readFileSync(it))])
  return Object.fromEntries(entries)
}

async function buildWithMaven(maven: Maven, repositories: string) {
  const dependencies = needs('[1,)', (series, next) => `[${series},${next})`).map(
    ([group, name, version]) =>
      `<dependency><groupId>${group}</groupId><artifactId>${name}</artifactId><version>${version}</version></dependency>`,
  )
  const project = maven.project({
    'pom.xml': `<project><modelVersion>4.0.0</modelVersion>
      <groupId>com.acme</groupId><artifactId>app</artifactId><version>1</version>
      <dependencies>${dependencies.join('')}</dependencies></project>`,
    // The profile replaces the repository that each POM inherits, which would be asked for the ranges.
    'settings.xml': `<settings><servers><server>
      <id>central</id><username>${CI.name}</username><password>${CI.password}</password>
      </server></servers><profiles><profile><id>nexus</id>
      <repositories><repository><id>central</id><url>${repositories}/maven-public</url></repository></repositories>
      </profile></profiles><activeProfiles><activeProfile>nexus</activeProfile></activeProfiles></settings>`,
  })
  const local = maven.localRepository()
  const ran = await maven.mvn(project, ['-C', '-s', 'settings.xml', 'compile'], local)
  return jarsOf(ran, join(local, '{com/acme,org/{commons,orm,database,vendor}}/**/*.jar'))
}

/** Gradle sends its password only after a challenge. */
async function buildWithGradle(maven: Maven, repositories: string) {
  const dependencies = needs('+', (series) => `${series}.+`).map((it) => `jars '${it.join(':')}'`)
  const project = maven.project({
    'settings.gradle': '',
    'build.gradle': `repositories { maven {
        url = '${repositories}/maven-public'
        credentials { username = '${CI.name}'; password = '${CI.password}' }
      } }
      configurations { jars }
      dependencies { ${dependencies.join('\n')} }
      task collect(type: Copy) { from configurations.jars; into 'jars' }`,
  })
  const ran = await gradle(project, 'collect', join(project, 'home'), 'gradle-current')
  return jarsOf(ran, join(project, 'jars/*.jar'))
}

async function buildWithIvy(maven: Maven, classPath: string, repositories: string) {
  const all = [...needs('latest.release', (series) => `${series}.+`), ['acme', 'tool', '4']]
  const dependencies = all.map(
    ([org, name, rev]) =>
      `<dependency org="${org}" name="${name}" rev="${rev}" conf="*->default"/>`,
  )
  const own = `${repositories}/ivy-local/[organisation]/[module]/[revision]/[type]s/[artifact].[ext]`
  const project = maven.project({
    'ivy.xml': `<ivy-module version="2.0"><info organisation="acme" module="app"/>
      <dependencies>${dependencies.join('')}</dependencies></ivy-module>`,
    'settings.xml': `<ivysettings><settings defaultResolver="public"/>
      <credentials host="127.0.0.1" realm="Sonatype Nexus Repository Manager" username="${CI.name}" passwd="${CI.password}"/>
      <resolvers>
        <ibiblio name="public" m2compatible="true" root="${repositories}/maven-public/"/>
        <url name="own"><ivy pattern="${own}"/><artifact pattern="${own}"/></url>
      </resolvers>
      <modules><module organisation="acme" resolver="own"/></modules></ivysettings>`,
  })
  const flags = '-settings settings.xml -cache cache -retrieve jars/[artifact]-[revision].[ext]'
  const args = [
    '-XX:TieredStopAtLevel=1',
    '-cp',
    classPath,
    'org.apache.ivy.Main',
    ...flags.split(' '),
  ]
  return jarsOf(await run('java', args, { cwd: project }), join(project, 'jars/*.jar'))
}
