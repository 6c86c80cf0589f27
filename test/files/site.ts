/** Real nodes on which the blueprint `shop` requires `files`. */

import { NODES, Site, until } from '../platform/cluster/site.ts'
import { freePort } from '../support/fixture/port.ts'
import { outcomeOf, s3Client } from './client.ts'

export class FilesSite extends Site {
  credentials: { accessKeyId: string; secretAccessKey: string }
  readonly #s3Ports = new Map<string, number>()

  /** `settings` are lines of `[services.files]` in the blueprint. */
  static async open(
    nodes: readonly string[] = NODES,
    settings = '',
    { requestLog = false } = {},
  ): Promise<FilesSite> {
    const site = await FilesSite.openEmpty(nodes, { requestLog })
    try {
      await site.succeed('infra install files')
      await site.store('idle', '1.0', 'export const fetch = () => new Response()')
      await site.require('shop', settings)
      await site.served()
      return site
    } catch (cause) {
      await site.close()
      throw cause
    }
  }

  /** Without the service and the blueprint. */
  static async openEmpty(
    nodes: readonly string[],
    { requestLog = false } = {},
  ): Promise<FilesSite> {
    const site = new FilesSite()
    site.requestLog = requestLog
    await site.start(nodes, undefined, async (id) => {
      site.#s3Ports.set(id, await freePort())
      return `[services.files]\nport = ${site.#s3Ports.get(id)}\n`
    })
    return site
  }

  async require(blueprint: string, settings = ''): Promise<void> {
    const slices = '[slices]\n"com.acme:idle:1.0" = 1'
    const rest = `requires = ["files"]\n${slices}\n[services.files]\n${settings}`
    const { exitCode, stderr } = await this.apply(blueprint, rest)
    if (exitCode !== 0) throw new Error(stderr)
  }

  /** Resolves when every node answers to the key of `shop`. */
  async served(): Promise<void> {
    await until(async () => (await this.run(['files', 'key', 'shop'])).exitCode === 0)
    this.credentials = await this.keyOf('shop')
    for (const id of this.#s3Ports.keys()) {
      const s3 = this.client(id)
      await until(async () => (await outcomeOf(s3.listBuckets())) === 'ok')
      s3.destroy()
    }
  }

  async keyOf(blueprint: string) {
    const key = JSON.parse(await this.succeed(`files key ${blueprint} --json`))
    return { accessKeyId: key.accessKeyId, secretAccessKey: key.secretAccessKey }
  }

  /** Resolves with the output of a command that has to succeed. */
  async succeed(command: string, at = 'n1'): Promise<string> {
    const { exitCode, stdout, stderr } = await this.run(command.split(' '), { at })
    if (exitCode !== 0) throw new Error(`aether ${command}: ${stderr}`)
    return stdout
  }

  endpoint(id: string): string {
    return `http://127.0.0.1:${this.#s3Ports.get(id)}`
  }

  client(id: string, options = {}) {
    return s3Client(this.endpoint(id), this.credentials, options)
  }
}
