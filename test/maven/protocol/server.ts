import { afterAll, beforeAll } from 'vitest'
import { type Server, type ServerOptions, startServer } from '../../support/fixture/server.ts'
import { FAST_QUIET } from '../fast-quiet.ts'
import { Client } from './client.ts'

/**
 * A server for the tests of the file, or of the `describe`, that calls this, and a client without a token. Both are there at
 * once, to be used when the tests run.
 */
export function useServer(options: ServerOptions = {}): { server: Server; client: Client } {
  const server = {} as Server
  const client = new Client(server)
  beforeAll(async () => {
    const env = { NODE_OPTIONS: FAST_QUIET, ...options.env }
    Object.assign(server, await startServer({ ...options, env }))
  })
  afterAll(async () => {
    client.close()
    await server.stop()
  })
  return { server, client }
}
