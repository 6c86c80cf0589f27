/**
 * A bridge, and a network namespace on it for each pod. No pod has a route to anywhere else. The
 * bridge has a namespace too: on a machine where Docker has run, a bridge forwards nothing by default.
 */
import { execFileSync } from 'node:child_process'
import { randomInt } from 'node:crypto'

export type PodLink = { readonly namespace: string; readonly address: string }

export class PodNetwork {
  /** The address of the test itself. */
  readonly gateway: string
  /** In the range that RFC 2544 sets aside for tests. */
  readonly #subnet = `198.18.${randomInt(256)}`
  /** Of the bridge's namespace, and of the test's link to it. */
  readonly #name = `ae${randomInt(1e6)}`
  #lastHost = 1

  constructor() {
    this.gateway = `${this.#subnet}.1`
    const name = this.#name
    ip(`netns add ${name}`)
    ip(`-n ${name} link add pods up type bridge`)
    ip(`link add ${name} up type veth peer test netns ${name}`)
    ip(`-n ${name} link set test up master pods`)
    ip(`address add ${this.gateway}/24 dev ${name}`)
  }

  /** No address is given twice, so a pod that is replaced has another one. */
  attach(): PodLink {
    const host = ++this.#lastHost
    const namespace = `${this.#name}-${host}`
    const address = `${this.#subnet}.${host}`
    ip(`netns add ${namespace}`)
    ip(`-n ${this.#name} link add pod${host} up master pods type veth peer eth0 netns ${namespace}`)
    ip(`-n ${namespace} address add ${address}/24 dev eth0`)
    for (const link of ['eth0', 'lo']) ip(`-n ${namespace} link set ${link} up`)
    return { namespace, address }
  }

  detach({ namespace }: PodLink): void {
    ip(`netns delete ${namespace}`)
  }

  close(): void {
    ip(`link delete ${this.#name}`)
    ip(`netns delete ${this.#name}`)
  }
}

function ip(command: string): void {
  execFileSync('ip', command.split(' '))
}
