/** The commands that change Maven's settings or flags, with each supported Maven. */
import { dirname } from 'node:path'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { findCentral } from '../../../src/build-tools/maven-central.ts'
import { pomOf } from '../../maven/dependencies/poms.ts'
import { type Actor, pomPath, startCompany } from '../../node/access/fixture.ts'
import { temporaryDirectory } from '../../support/fixture/server.ts'
import { Developer } from './developer.ts'
import { TESTED_MAVENS } from './maven.ts'
import { AETHER, installMaven, isSkipped, maven } from './parallel-fixture.ts'

describe.skipIf(isSkipped).each(TESTED_MAVENS)('Maven %s', (version) => {
  let company: Awaited<ReturnType<typeof startCompany>>
  let admin: Actor
  let validate: string

  beforeAll(async () => {
    company = await startCompany()
    admin = company.admin
    await admin.deploy('com.acme:parent:1')
    validate = `${await installMaven(version)} -B validate`
  }, 600_000)
  afterAll(() => company?.server.stop())

  /** A parent is resolved without any plugin. */
  const childOf = (parent: string) =>
    maven.project({ 'pom.xml': pomOf('org.user:app:1', { packaging: 'pom', parent }) })

  test("has a URL for Central that 'repo add central' finds", async () => {
    const env = { HOME: temporaryDirectory(), PATH: dirname(await installMaven(version)) }
    expect((await findCentral(env, admin.url)).value.url).toMatch(/^https:.*\/maven2$/)
  })

  test('resolves with the settings of setup --write', async () => {
    const user = new Developer(await admin.createToken('dev --role read'))
    await user.setUp('maven --write')
    const output = await user.succeed(childOf('com.acme:parent:1'), validate)
    expect(output).toMatch(/Downloaded from aether.*parent-1.pom/)
  })

  test('resolves from the stage under stage test', async () => {
    const { id } = await admin.json('stage open')
    await admin.deploy('com.acme:staged:1', `stage-${id}`)
    const command = `${AETHER} stage test ${id} -- ${validate}`
    const output = await new Developer(admin).succeed(childOf('com.acme:staged:1'), command)
    expect(output).toContain(`${id}:\n  com.acme:staged:1`)
  })

  test('resolves through the server under mirror record', async () => {
    const command = `${AETHER} mirror record site -- ${validate}`
    const output = await new Developer(admin).succeed(childOf('com.acme:parent:1'), command)
    expect(output).toContain(`${admin.url}/repository/public/${pomPath('com.acme:parent:1')}`)
  })
})
