/** The requests of administrators. One that returns nothing is `done`. */
import { blockTargetOf } from '../universe.ts'
import type { Server } from './server.ts'
import { replaceToken } from './world.ts'

const METHODS = 'services/artifact-repo'

export const ADMINISTRATION = {
  async block(server: Server, step) {
    await server.api('POST', `${METHODS}/block`, { target: blockTargetOf(step), reason: 'a flaw' })
  },

  async unblockAll(server: Server) {
    const { blocks } = await server.api('GET', `${METHODS}/blocks`)
    for (const { target } of blocks) await server.api('POST', `${METHODS}/unblock`, { target })
  },

  async removeClaim(server: Server, { target }) {
    const { ok, status } = await server.call('admin', 'remove-claim', { target })
    return ok ? 'done' : status
  },

  async grant(server: Server, { grant }) {
    await server.api('POST', 'grants', grant)
  },

  async revokeGrants(server: Server, { subject }) {
    const { grants, artifactGrants = [] } = await server.api('GET', 'grants')
    for (const grant of [...grants, ...artifactGrants]) {
      if (grant.subject === subject)
        await server.api('DELETE', `grants?${new URLSearchParams(grant)}`)
    }
  },

  replaceToken: (server: Server, { name }) => replaceToken(server, name),

  async set(server: Server, { repository, settings }) {
    await server.api('PATCH', `repositories/${repository}`, settings)
  },

  async addRepository(server: Server, { name, joinsPublic }) {
    const { ok, status } = await server.call('admin', 'add-repository', {
      name,
      joinsPublic,
      type: 'hosted',
    })
    return ok ? 'done' : status
  },

  restart: (server: Server, { how, privateGroups }) => server.restart(how, privateGroups),

  backUpAndRestore: (server: Server) => server.backUpAndRestore(),
}
