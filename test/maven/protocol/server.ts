import { afterAll, beforeAll } from 'vitest'
import { type Server, type ServerOptions, startServer } from '../../support/fixture/server.ts'
import { Client } from './client.ts'

/**
 * A server for the tests of the file, or of the `describe`, that calls this, and a client without a token. Both are there at
 * once, to be used when the tests run.
 */
export function useServer(options: ServerOptions = {}): { server: Server; client: Client } {
  const server = {} as Server
  const client = new Client(server)
  beforeAll(async () => {
    Object.assign(server, await startServer(options))
  })
  afterAll(async () => {
    client.close()
    await server.stop()
  })
  return { server, client }
}
