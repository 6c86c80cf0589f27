/** The services `messaging` and `files` on the nodes of an arena, for the blueprint `nemesis`. */
import { appendFileSync, chmodSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { S3 } from '@aws-sdk/client-s3'
import { killRunner } from '../../../src/platform/runner/start.process.ts'
import { aether } from '../../cli/fixture.ts'
import { s3Client } from '../../files/client.ts'
import { sendRequest } from '../../support/fixture/cluster.ts'
import { freePort } from '../../support/fixture/port.ts'
import type { Arena } from './arena.ts'

const BLUEPRINT = 'nemesis'

/** A node that does not answer for that long is left for another one. */
const TIMEOUT_MS = 15_000

export class Services {
  readonly #arena: Arena
  readonly #ports = new Map<string, { readonly messaging: number; readonly files: number }>()
  readonly #clients = new Map<string, S3>()

  constructor(arena: Arena) {
    this.#arena = arena
  }

  get nodes(): readonly string[] {
    return [...this.#ports.keys()]
  }

  /** Before the nodes start. */
  async configure(): Promise<void> {
    // So that services have users of their own, if this user may start programs as others.
    chmodSync(this.#arena.directory, 0o755)
    for (const { id, config } of this.#arena.nodes()) {
      const ports = { messaging: await freePort(), files: await freePort() }
      this.#ports.set(id, ports)
      for (const [service, port] of Object.entries(ports)) {
        appendFileSync(config, `[services.${service}]\nport = ${port}\n`)
      }
    }
  }

  /** Resolves when both serve on all nodes. */
  async install(): Promise<void> {
    const file = join(this.#arena.directory, `${BLUEPRINT}.toml`)
    const requires = 'requires = ["messaging", "files"]'
    writeFileSync(file, `[blueprint]\nname = "${BLUEPRINT}"\n${requires}\n[slices]\n`)
    await this.#run('infra', 'install', 'messaging')
    await this.#run('infra', 'install', 'files')
    await this.#run('blueprint', 'apply', file)
    await this.untilServing()
    const key = JSON.parse(await this.#run('files', 'key', BLUEPRINT, '--json'))
    const credentials = { accessKeyId: key.accessKeyId, secretAccessKey: key.secretAccessKey }
    const requestHandler = { requestTimeout: TIMEOUT_MS, throwOnRequestTimeout: true }
    for (const [id, { files }] of this.#ports) {
      const options = { maxAttempts: 1, requestHandler }
      this.#clients.set(id, s3Client(`http://127.0.0.1:${files}`, credentials, options))
    }
  }

  /** Resolves when no node's status names an outage. */
  async untilServing(): Promise<void> {
    for (const id of this.nodes) {
      await this.#arena.until(id, (status) => status.serviceOutages.length === 0, SERVING_MS)
    }
  }

  s3(node: string): S3 {
    return this.#clients.get(node)!
  }

  /** An operation of `messaging`, with `path` below `/v1`. The status is 0 without an answer. */
  async post(node: string, path: string, body: object) {
    const url = `http://127.0.0.1:${this.#ports.get(node)!.messaging}/v1${path}`
    const answer = await sendRequest(url, {
      method: 'POST',
      headers: { Authorization: `Basic ${btoa(`${BLUEPRINT}:${this.#token}`)}` },
      body: JSON.stringify(body),
      timeoutMs: TIMEOUT_MS,
    }).catch(() => undefined)
    return answer === undefined
      ? { status: 0 }
      : { ...JSON.parse(answer.body), status: answer.status }
  }

  /** The processes of services outlive their nodes, so these end first. */
  async close(): Promise<void> {
    for (const client of this.#clients.values()) client.destroy()
    for (const node of this.#arena.nodes()) {
      await node.close()
      await killRunner(node.data)
    }
  }

  get #token(): string {
    return this.#arena.cluster.credentials['Authorization']!.replace('Bearer ', '')
  }

  async #run(...args: string[]): Promise<string> {
    const env = { AETHER_SERVER: this.#arena.nodes()[0]!.origin, AETHER_TOKEN: this.#token }
    const { exitCode, stdout, stderr } = await aether(args, { env, cwd: this.#arena.directory })
    if (exitCode !== 0) throw new Error(`aether ${args.join(' ')}: ${stderr}`)
    return stdout
  }
}

/** A service that has crashed several times is tried again after a minute. */
const SERVING_MS = 120_000
