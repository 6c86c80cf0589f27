/** The tests that need a real Nexus. They share one, because its start takes a minute. */
import { afterAll, beforeAll, describe } from 'vitest'
import { type Nexus, startNexus } from '../../../support/fixture/nexus.ts'
import { testImport } from '../import/from-nexus.ts'
import { testSameBuilds } from './same-builds.ts'
import { testSameRights } from './same-rights.ts'

let nexus: Nexus

beforeAll(async () => {
  nexus = await startNexus()
}, 12 * 60_000)

afterAll(() => nexus?.stop())

/** Removes the repositories, users and roles that earlier tests have added. */
async function emptyNexus(): Promise<Nexus> {
  for (const { name } of await nexus.api('GET', '/v1/repositories')) {
    await nexus.api('DELETE', `/v1/repositories/${name}`)
  }
  for (const user of await nexus.api('GET', '/v1/security/users')) {
    const path = `/v1/security/users/${user.userId}`
    if (user.userId === 'anonymous')
      await nexus.api('PUT', path, { ...user, roles: ['nx-anonymous'] })
    else if (user.userId !== 'admin') await nexus.api('DELETE', path)
  }
  for (const { id } of await nexus.api('GET', '/v1/security/roles')) {
    if (!id.startsWith('nx-')) await nexus.api('DELETE', `/v1/security/roles/${id}`)
  }
  return nexus
}

// The first replays the whole request log, and the last stops Nexus.
describe('a real Nexus', { shuffle: false }, () => {
  describe('that is untidy', () => testSameBuilds(emptyNexus))
  describe('as the source of an import', () => testImport(emptyNexus))
  describe('of a company', () => testSameRights(emptyNexus))
})
