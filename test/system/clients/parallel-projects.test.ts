/** Compares the class paths of Spring Boot and gRPC with and without `setup maven --parallel`. */
import { globSync, readFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { describe, expect, onTestFinished, test } from 'vitest'
import { pomOf } from '../../maven/dependencies/poms.ts'
import { type Actor, startCompany } from '../../node/access/fixture.ts'
import { temporaryDirectory } from '../../support/fixture/server.ts'
import type { Upstream } from '../../support/fixture/upstream.ts'
import { Developer } from './developer.ts'
import { Maven, TESTED_NEWER_MAVENS } from './maven.ts'
import {
  AETHER,
  installMaven,
  isSkipped,
  maven,
  startEmptyProxy,
  unrequestedFiles,
} from './parallel-fixture.ts'

/** What Maven has downloaded with this machine's settings; kept from run to run. */
const CACHE = join(tmpdir(), 'aether-test-maven-projects')

const STARTER = 'org.springframework.boot:spring-boot-starter'

/** These releases pin each other with ranges such as `[1.53.0]`. */
const GRPC = [
  'io.grpc:grpc-netty:1.53.0',
  'io.grpc:grpc-services:1.53.0',
  'io.grpc:grpc-stub:[1.52.1,1.53.0]',
]

const GRPC_CONTEXT = 'LOCAL/io/grpc/grpc-context/1.53.0/grpc-context-1.53.0.jar'

const FILES = {
  'pom.xml': pomOf('com.acme:all:1', {
    packaging: 'pom',
    xml: '<modules><module>spring</module><module>grpc</module><module>conflict</module></modules>',
  }),
  'spring/pom.xml': pomOf('com.acme:spring:1', {
    parent: `${STARTER}-parent:3.5.16`,
    dependencies: ['web', 'data-jpa', 'actuator', 'test scope=test'].map(
      (name) => `${STARTER}-${name}`,
    ),
  }),
  'spring/src/main/java/App.java': 'class App { org.springframework.boot.SpringApplication app; }',
  'grpc/pom.xml': pomOf('com.acme:grpc:1', { dependencies: GRPC }),
  'grpc/src/main/java/App.java': 'class App { io.grpc.Server server; }',
  // The ranges override the nearer version of grpc-api.
  'conflict/pom.xml': pomOf('com.acme:conflict:1', {
    dependencies: ['io.grpc:grpc-api:1.51.0', ...GRPC],
  }),
}

const GOALS = [
  'compile',
  'org.apache.maven.plugins:maven-dependency-plugin:3.8.1:build-classpath',
  '-Dmdep.outputFile=target/classpath',
  '-Dmdep.localRepoProperty=LOCAL',
  // `mirror record` also resolves these plugins, and would not log their downloads.
  ...['clean', 'install', 'deploy'].map(
    (name) => `org.apache.maven.plugins:maven-${name}-plugin:help`,
  ),
]

function classPathsIn(project: string) {
  const read = (name: string) =>
    readFileSync(join(project, name, 'target/classpath'), 'utf8').split(':')
  return { spring: read('spring'), grpc: read('grpc'), conflict: read('conflict') }
}

async function buildWithoutAether(mvn: string, flags: string[]) {
  const project = maven.project(FILES)
  const { code, output } = await new Maven(project, '', mvn).mvn(
    project,
    [...GOALS, ...flags],
    CACHE,
  )
  expect(code, output.slice(-4_000)).toBe(0)
  return classPathsIn(project)
}

function serveCache(upstream: Upstream): void {
  upstream.serve(CACHE)
  // A local repository adds the remote repository's ID to the name of a version list.
  for (const path of globSync('**/maven-metadata-*.xml', { cwd: CACHE })) {
    const body = readFileSync(join(CACHE, path))
    upstream.answer(path.replace(/maven-metadata-[^/]*$/, 'maven-metadata.xml'), { body })
  }
}

async function build(actor: Actor, setup: string, command: string) {
  const user = await new Developer(actor).setUp(`${setup} --mirror-of external:*`)
  const project = maven.project(FILES)
  const log = await user.succeed(project, `${command} -B ${GOALS.join(' ')}`)
  // A missing POM is only a warning.
  expect(log.match(/The POM for \S+ is (?:missing|invalid).*\n.*/g)).toBeNull()
  return { log, classPaths: classPathsIn(project) }
}

describe.skipIf(isSkipped).each(TESTED_NEWER_MAVENS)('Maven %s', (version) => {
  test('--parallel resolves as the sequential collector does, and its bundle builds without it', async () => {
    const mvn = await installMaven(version)
    const expected = await buildWithoutAether(mvn, ['-Daether.dependencyCollector.impl=df'])
    expect(expected.spring.length).toBeGreaterThan(80)
    expect(expected.conflict).toContain(GRPC_CONTEXT)

    const { upstream, admin } = await startEmptyProxy()
    serveCache(upstream)
    const recorded = await build(
      admin,
      'maven --parallel',
      `${AETHER} mirror record site -- ${mvn}`,
    )
    expect(recorded.classPaths).toEqual(expected)
    expect(upstream.requests.length).toBeGreaterThan(400)
    expect(unrequestedFiles(upstream, recorded.log)).toEqual([])

    const { parts } = await admin.json(`mirror export --for site -o ${temporaryDirectory()}`)
    const airGapped = await startCompany()
    onTestFinished(() => airGapped.server.stop())
    const paths = parts.map(({ path }) => path)
    await airGapped.admin.ok(`mirror import --allow-untrusted ${paths.join(' ')}`)
    const plain = await build(airGapped.admin, 'maven', mvn)
    // Since 3.10, Maven enables the skipper by default, which can lose a dependency of grpc-api.
    const mayLose = version.startsWith('3.9.') ? [] : [GRPC_CONTEXT]
    const lost = mayLose.filter((jar) => !plain.classPaths.conflict.includes(jar))
    const conflict = expected.conflict.filter((jar) => !lost.includes(jar))
    expect(plain.classPaths).toEqual({ ...expected, conflict })
    expect(await airGapped.admin.json('mirror missing')).toMatchObject({ sites: [{ missing: [] }] })
  })
})
