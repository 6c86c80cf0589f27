import { mkdirSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { temporaryDirectory } from '../../fixture.ts'
import { Publisher, Side } from './sides.ts'

let central: Publisher
let services: Publisher
let outside: Side

beforeAll(async () => {
  ;[central, services] = [await Publisher.start(), await Publisher.start()]
  outside = await Side.start()
  await outside.json('repo', 'add', 'central', '--url', central.upstream.url)
})

afterAll(() => Promise.all([outside.stop(), central.upstream.close(), services.upstream.close()]))

/** Records a script that asks for nothing, in a project with this file. */
async function record(site: string, path: string, properties: string, script = 'true') {
  const cwd = temporaryDirectory()
  mkdirSync(dirname(join(cwd, path)), { recursive: true })
  writeFileSync(join(cwd, path), properties)
  const args = ['mirror', 'record', '--json', site, '--', '/bin/sh', '-c', script]
  return JSON.parse((await outside.run(args, { cwd, env: { HOME: cwd } })).stdout)
}

test('notes what mvnw downloads, and has it download from the server', async () => {
  const stem = 'org/apache/maven/apache-maven/3.9.9/apache-maven-3.9.9-bin'
  const zip = central.file(`${stem}.zip`, 'zip')
  central.file(`${stem}.tar.gz`, 'tar')
  const { jar } = central.artifact('org.apache.maven.wrapper:maven-wrapper:3.3.2')
  const { url } = services.upstream
  const properties = `\uFEFFdistributionUrl=${url}/${zip}\r\nwrapperUrl=${url}/${jar}\r\n`
  const script = `test "$MVNW_REPOURL" = ${outside.server.url}/repository/public`
  expect(
    await record('maven', '.mvn/wrapper/maven-wrapper.properties', properties, script),
  ).toEqual({
    site: 'maven',
    recorded: 3,
    files: 3,
    exitCode: 0,
    notes: [expect.stringContaining('MVNW_REPOURL=')],
  })
})

test('notes what gradlew downloads, after the command that it has named', async () => {
  services.file('distributions/gradle-8.5-bin.zip', 'gradle')
  const url = `${services.upstream.url}/distributions/gradle-8.5-bin.zip`.replaceAll(':', '\\:')
  const path = 'gradle/wrapper/gradle-wrapper.properties'
  const first = await record('gradle', path, `distributionUrl=${url}`)
  expect(first.notes).toEqual([
    expect.stringContaining('not recorded'),
    expect.stringContaining('sent no requests to this server'),
  ])
  await outside.json(...first.notes[0].replace(/.*: aether /, '').split(' '))
  expect(await record('gradle', path, `distributionUrl=${url}`)).toMatchObject({
    files: 1,
    notes: [expect.stringMatching(/distributionUrl=.*\/repository\/gradle\/gradle-8.5-bin.zip$/)],
  })
})
