/** What the tests of backups do with real servers: commands, files, and a proxy that can stall. */
import { createCipheriv, createHash } from 'node:crypto'
import { once } from 'node:events'
import { readdirSync } from 'node:fs'
import { createServer, request } from 'node:http'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { expect, onTestFinished } from 'vitest'
import { aether } from '../cli/fixture.ts'
import { SEED } from '../support/fixture/seed.ts'
import { type ServerOptions, startServer, temporaryDirectory } from '../support/fixture/server.ts'

export const MiB = 1_024 * 1_024

/** A server as its administrator uses it. `home` is where the default key is kept. */
export class Admin {
  readonly url: string
  readonly token: string
  readonly home: string

  constructor(url: string, token: string, home: string) {
    this.url = url
    this.token = token
    this.home = home
  }

  get env() {
    return { AETHER_SERVER: this.url, AETHER_TOKEN: this.token, HOME: this.home }
  }

  run(...args: string[]) {
    return aether(args, { env: this.env, cwd: this.home })
  }

  /** The JSON of a command that has to succeed. */
  async json(...args: string[]) {
    const { exitCode, stdout, stderr } = await this.run(...args, '--json')
    expect(exitCode, `${stdout}${stderr}`).toBe(0)
    return JSON.parse(stdout)
  }

  send(method: string, path: string, body?: Uint8Array | string) {
    const headers = { Authorization: `Bearer ${this.token}` }
    return fetch(this.url + path, { method, headers, body: (body ?? null) as string | null })
  }

  async text(path: string) {
    return (await this.send('GET', path)).text()
  }

  async deploy(path: string, bytes: Uint8Array) {
    const answer = await this.send('PUT', path, bytes)
    expect(answer.status, await answer.text()).toBe(201)
  }

  /** The SHA-256 of what it serves, or the status. */
  async digest(path: string) {
    const answer = await this.send('GET', path)
    const bytes = await answer.bytes()
    return answer.status === 200 ? sha256(bytes) : answer.status
  }

  /** Waits until a new node has stored its own services, which a later backup would otherwise add. */
  async untilServicesAreStored() {
    const directories = ['artifact-repo', 'http-routing'].map(
      (name) => `/repository/infra/dev/aether/infra/${name}/`,
    )
    for (const path of directories) await expect.poll(() => this.digest(path)).not.toBe(404)
  }

  /** Waits until all nodes have announced that they know backups. */
  async untilBackupsWork() {
    const status = async () => {
      const answer = await this.send('GET', '/api/v1/backup/page?group=blobs&partition=0')
      await answer.bytes()
      return answer.status
    }
    // The mutants call this outside of a test, where `expect.poll` does not work.
    const deadlineMs = performance.now() + 20_000
    for (let found = await status(); found !== 200; found = await status()) {
      if (performance.now() > deadlineMs) throw new Error(`backups still answer ${found}`)
      await sleep(50)
    }
  }
}

/** A single node that is ended with the test. */
export async function startNode(home = temporaryDirectory(), options: ServerOptions = {}) {
  const server = await startServer(options)
  onTestFinished(async () => void (await server.kill()))
  const admin = new Admin(server.url, server.token ?? '', home)
  if (server.token !== undefined) await admin.untilBackupsWork()
  return Object.assign(admin, { server })
}

export function jarPath(artifact: string, version = '1', group = 'com/acme') {
  return `/repository/releases/${group}/${artifact}/${version}/${artifact}-${version}.jar`
}

/** The same bytes for the same name and seed. */
export function bytesOf(name: string, sizeBytes: number): Buffer {
  const key = createHash('sha256').update(`${SEED} ${name}`).digest()
  return createCipheriv('aes-256-ctr', key, Buffer.alloc(16)).update(Buffer.alloc(sizeBytes))
}

export function sha256(bytes: Uint8Array): string {
  return createHash('sha256').update(bytes).digest('hex')
}

/** Where a directory of backups, or the `chunks` of a node, has these bytes. */
export function fileOf(folder: string, bytes: Uint8Array): string {
  const digest = sha256(bytes)
  return join(folder, digest.slice(0, 2), digest)
}

export function filesIn(directory: string): string[] {
  const entries = readdirSync(directory, { recursive: true, withFileTypes: true })
  return entries.filter((it) => it.isFile()).map((it) => join(it.parentPath, it.name))
}

/**
 * A proxy in front of `admin`'s server. `gate` sees each request first, as `GET /path`: the request
 * waits for its promise, and is cut if that resolves with 'cut'.
 */
export async function through(admin: Admin, gate: (line: string) => unknown): Promise<Admin> {
  const proxy = createServer(async (incoming, response) => {
    const { method = '', url = '' } = incoming
    if ((await gate(`${method} ${url}`)) === 'cut') return void response.destroy()
    const { host: _host, expect: _expect, ...headers } = incoming.headers
    const outgoing = request(admin.url + url, { method, headers }, (answer) => {
      answer.pipe(response.writeHead(answer.statusCode ?? 502, answer.headers))
    })
    outgoing.on('error', () => response.destroy())
    response.on('close', () => outgoing.destroy())
    incoming.pipe(outgoing)
  })
  await once(proxy.listen(0, '127.0.0.1'), 'listening')
  onTestFinished(() => {
    proxy.close().closeAllConnections()
  })
  const { port } = proxy.address() as AddressInfo
  return new Admin(`http://127.0.0.1:${port}`, admin.token, admin.home)
}
