/** A node resolves the trees of published libraries, and Maven says what is right. */
import { copyFileSync, globSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { concurrently } from '../../../src/base/concurrently.ts'
import { stemOf } from '../../console/sample.ts'
import { startCompany } from '../../node/access/fixture.ts'
import { rounds } from '../../support/fixture/seed.ts'
import { temporaryDirectory } from '../../support/fixture/server.ts'
import { Upstream } from '../../support/fixture/upstream.ts'
import { missingMaven, run } from '../../system/clients/maven.ts'
import { pomOf } from './poms.ts'

const FEW_LIBRARIES = [
  'org.springframework.boot:spring-boot-starter-data-jpa:3.5.0',
  'io.grpc:grpc-services:1.68.1',
  'io.dropwizard:dropwizard-core:4.0.10',
  'org.apache.maven:maven-core:3.9.9',
  'org.apache.hadoop:hadoop-common:3.4.1',
]

const LIBRARIES = rounds(FEW_LIBRARIES, [
  ...FEW_LIBRARIES,
  'org.apache.poi:poi-ooxml:5.4.0',
  'org.apache.kafka:kafka_2.13:3.9.0',
  'com.squareup.okhttp3:mockwebserver:4.12.0',
  'org.apache.httpcomponents.client5:httpclient5:5.4.1',
  'org.apache.calcite:calcite-core:1.38.0',
])

/** Kept from run to run. */
const LOCAL_REPOSITORY = join(tmpdir(), 'aether-test-maven-trees')

test.skipIf(missingMaven() !== undefined)(
  'published libraries have the tree that Maven prints for their POMs',
  { timeout: 20 * 60_000 },
  async () => {
    const expected = await treesOfMaven()
    const [{ admin }, upstream] = await Promise.all([startCompany(), Upstream.start()])
    onTestFinished(() => upstream.close())
    upstream.serve(LOCAL_REPOSITORY)
    await admin.ok(`repo add upstream --url ${upstream.url}`)
    await concurrently(globSync('**/*.pom', { cwd: LOCAL_REPOSITORY }), 8, async (path) => {
      await admin.get(`upstream/${path}`)
    })
    for (const [at, name] of LIBRARIES.entries()) {
      const query = name.replace(/(.+):/, 'artifact=$1&version=')
      const { text } = await admin.get(`/api/v1/services/artifact-repo/dependency-tree?${query}`)
      expect(expected[at].length).toBeGreaterThan(10)
      expect.soft(JSON.parse(text).entries.map(lineOf), name).toEqual(expected[at])
    }
  },
)

function lineOf({ depth, groupId, artifactId, version, scope, managedFrom, omittedFor }) {
  return `${depth} ${groupId}:${artifactId}:${version}:${scope} from ${managedFrom} for ${omittedFor}`
}

async function treesOfMaven(): Promise<string[][]> {
  const cwd = temporaryDirectory()
  // Keep Maven away from the repositories that the POMs name.
  const mirror = '<id>none</id><mirrorOf>*,!central</mirrorOf><url>file:/none</url>'
  writeFileSync(
    join(cwd, 'settings.xml'),
    `<settings><mirrors><mirror>${mirror}</mirror></mirrors></settings>`,
  )
  const printTrees = async (project) => {
    writeFileSync(
      join(cwd, 'pom.xml'),
      pomOf('com.example:all:1', { packaging: 'pom', ...project }),
    )
    const goal = 'org.apache.maven.plugins:maven-dependency-plugin:3.8.1:tree'
    const flags = [
      '-B',
      '-q',
      '--settings=settings.xml',
      '-Dverbose',
      '-DoutputFile=tree.txt',
      `-Dmaven.repo.local=${LOCAL_REPOSITORY}`,
    ]
    const { output } = await run('mvn', [...flags, goal], { cwd })
    expect(output).not.toContain('[ERROR]')
  }
  // The first run downloads the POMs that are the projects of the second.
  await printTrees({ dependencies: LIBRARIES.map((name) => `${name} -*:*`) })
  for (const [at, name] of LIBRARIES.entries()) {
    mkdirSync(join(cwd, `${at}`))
    copyFileSync(join(LOCAL_REPOSITORY, `${stemOf(name)}.pom`), join(cwd, `${at}/pom.xml`))
  }
  await printTrees({
    xml: `<modules>${LIBRARIES.map((_, at) => `<module>${at}</module>`).join('')}</modules>`,
  })
  return LIBRARIES.map((_, at) =>
    readFileSync(join(cwd, `${at}/tree.txt`), 'utf8')
      .trim()
      .split('\n')
      .slice(1)
      .map(parseLine),
  )
}

function parseLine(line: string): string {
  const [, indent, coordinates] = /^(.*?)[+\\]- \(?(\S+)/.exec(line)
  const [groupId, artifactId, ...rest] = coordinates.split(':')
  const [version, scope] = rest.slice(-2)
  const declared = /version managed from ([^;)]+)/.exec(line)?.[1]
  const winner = /omitted for conflict with ([^;)]+)/.exec(line)?.[1]
  return lineOf({
    depth: indent.length / 3,
    groupId,
    artifactId,
    version,
    scope,
    // Maven also reports management that changes nothing.
    managedFrom: declared === version ? undefined : declared,
    omittedFor: line.includes('omitted for duplicate') ? version : winner,
  })
}
