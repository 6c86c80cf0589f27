import { once } from 'node:events'
import { createServer, type IncomingMessage, type Server, type ServerResponse } from 'node:http'
import { CallError, defineAdminMethod, defineSlice, type SliceContext } from 'aether/slice'
import * as z from 'zod'
import { FlagStore } from './flags.ts'

const Name = z.string().regex(/^[a-z][a-z0-9-]{0,62}$/)

let context: SliceContext
let store: FlagStore
const servers: Server[] = []

const list = defineAdminMethod(
  {
    name: 'list',
    description: 'Show the flags of a blueprint',
    readOnly: true,
    input: z.object({ blueprint: z.string() }),
  },
  async ({ blueprint }) => ({ flags: await store.read(blueprint) }),
)

const set = defineAdminMethod(
  {
    name: 'set',
    description: 'Switch a flag on or off',
    audit: { action: 'set', subject: 'flag {flag} of {blueprint}' },
    input: z.object({ blueprint: z.string(), flag: Name, on: z.boolean() }),
  },
  async ({ blueprint, flag, on }, { principal }) => {
    const maxFlags = context.configuration['maxFlags'] as number
    const flags = await store.update(blueprint, (before) => {
      const isRoom = Object.hasOwn(before, flag) || Object.keys(before).length < maxFlags
      if (isRoom) return { ...before, [flag]: on }
      throw new CallError('refused-input', `A blueprint has at most ${maxFlags} flags (max_flags).`)
    })
    context.log.info({ blueprint, flag, on, by: principal.name }, 'a flag was set')
    return { flags }
  },
)

const clear = defineAdminMethod(
  {
    name: 'clear',
    description: 'Remove all flags of a blueprint',
    audit: { action: 'clear', subject: 'flags of {blueprint}' },
    input: z.object({ blueprint: z.string() }),
  },
  async ({ blueprint }) => ({ flags: await store.update(blueprint, () => ({})) }),
)

export const slice = defineSlice({
  admin: [list, set, clear],

  async start(given) {
    context = given
    store = new FlagStore(context)
    // From here on `identify` knows the tokens of applications.
    await context.feed.watch(() => {})
    for (const address of context.environment.listeners['api']?.bind ?? []) {
      const server = createServer(answer).listen(address)
      servers.push(server)
      await once(server, 'listening')
    }
  },

  async stop() {
    await Promise.all(servers.map((server) => once(server.close(), 'close')))
  },
})

/** Gives an application the flags of its own blueprint. */
async function answer(request: IncomingMessage, response: ServerResponse): Promise<void> {
  const token = request.headers.authorization?.replace(/^Bearer /i, '') ?? ''
  const owner = context.feed.identify(token)
  if (owner?.kind !== 'application') {
    response.writeHead(401, { 'WWW-Authenticate': 'Bearer' }).end()
    return
  }
  const flags = await store.read(owner.blueprint).catch(() => undefined)
  if (flags === undefined) response.writeHead(503).end()
  else response.writeHead(200, { 'Content-Type': 'application/json' }).end(JSON.stringify(flags))
}
