/** Real nodes with a port for Kafka's clients, and a blueprint that requires `messaging`. */

import { Site, until } from '../../platform/cluster/site.ts'
import { freePort } from '../../support/fixture/port.ts'
import { takesLogins } from './apache-kafka.ts'
import type { Access } from './wire-client.ts'

export const BLUEPRINT = 'shop'

export class KafkaSite {
  readonly site = new Site()
  readonly #ports = new Map<string, number>()

  /** `settings` are lines of the blueprint's `[services.messaging]`. */
  async start(nodes: readonly string[], settings = ''): Promise<this> {
    await this.site.start(nodes, undefined, async (id) => {
      this.#ports.set(id, await freePort())
      return `[services.messaging]\nport = ${this.#ports.get(id)}\n`
    })
    await this.run('infra', 'install', 'messaging')
    await this.require(BLUEPRINT, settings)
    return this
  }

  /** Applies a blueprint without slices, and waits until every node serves it. */
  async require(blueprint: string, settings = ''): Promise<void> {
    const rest = `requires = ["messaging"]\n[slices]\n[services.messaging]\n${settings}`
    const { exitCode, stderr } = await this.site.apply(blueprint, rest)
    if (exitCode !== 0) throw new Error(stderr)
    await this.serving(blueprint)
  }

  async serving(blueprint = BLUEPRINT): Promise<void> {
    for (const id of this.#ports.keys()) await until(() => takesLogins(this.access(id, blueprint)))
  }

  /** With the administrator's token. */
  access(node = 'n1', username = BLUEPRINT): Access {
    const { host, credentials } = this.site.arena.cluster
    const password = credentials['Authorization'].replace('Bearer ', '')
    return { host, port: this.#ports.get(node), username, password }
  }

  /** A command of the administrator; gives what it prints, and rejects when it fails. */
  async run(...args: string[]): Promise<string> {
    const { exitCode, stdout, stderr } = await this.site.run(args)
    if (exitCode !== 0) throw new Error(stderr)
    return stdout
  }

  close(): Promise<void> {
    return this.site.close()
  }
}
