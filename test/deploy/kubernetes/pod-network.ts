/** A bridge, and a network namespace on it for each pod. No pod has a route to anywhere else. */
import { execFileSync } from 'node:child_process'
import { randomInt } from 'node:crypto'

export type PodLink = { readonly namespace: string; readonly address: string }

export class PodNetwork {
  /** The address of the test itself. */
  readonly gateway: string
  /** In the range that RFC 2544 sets aside for tests. */
  readonly #subnet = `198.18.${randomInt(256)}`
  readonly #bridge = `ae${randomInt(1e6)}`
  #lastHost = 1

  constructor() {
    this.gateway = `${this.#subnet}.1`
    ip(`link add ${this.#bridge} up type bridge`)
    ip(`address add ${this.gateway}/24 dev ${this.#bridge}`)
  }

  /** No address is given twice, so a pod that is replaced has another one. */
  attach(): PodLink {
    const host = ++this.#lastHost
    const namespace = `${this.#bridge}-${host}`
    const address = `${this.#subnet}.${host}`
    ip(`netns add ${namespace}`)
    ip(`link add ${namespace} up master ${this.#bridge} type veth peer eth0 netns ${namespace}`)
    ip(`-n ${namespace} address add ${address}/24 dev eth0`)
    for (const link of ['eth0', 'lo']) ip(`-n ${namespace} link set ${link} up`)
    return { namespace, address }
  }

  detach({ namespace }: PodLink): void {
    ip(`netns delete ${namespace}`)
  }

  close(): void {
    ip(`link delete ${this.#bridge}`)
  }
}

function ip(command: string): void {
  execFileSync('ip', command.split(' '))
}
