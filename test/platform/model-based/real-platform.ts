/** The steps of a `Sequence` as commands to real nodes, with real routers, caches and probes. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect } from 'vitest'
import { until } from '../cluster/site.ts'
import { Traffic } from '../cluster/traffic.ts'
import { blueprintOf, INTERNAL_STOCK } from './model.ts'
import { probeSource } from './probe.ts'

export class RealPlatform {
  #site
  #internalUrl
  #published = new Set()

  /** `internalUrl` is the `AETHER_INTERNAL_URL` of the blueprint on `n1`. */
  constructor(site, internalUrl) {
    this.#internalUrl = internalUrl
    this.#site = site
  }

  open() {
    return this.command(['infra', 'install', 'caching'])
  }

  /** Runs a command that has to succeed, and returns its JSON. */
  async command(args, options) {
    const { exitCode, stdout, stderr } = await this.#site.run([...args, '--json'], options)
    expect(exitCode, stdout + stderr).toBe(0)
    return JSON.parse(stdout)
  }

  setSecret(stdin) {
    return this.command(['secret', 'set', 'db'], { stdin })
  }

  async apply(release, percent) {
    for (const { name, version } of [release.front, release.back]) {
      if (this.#published.has(`${name}:${version}`)) continue
      this.#published.add(`${name}:${version}`)
      await this.#site.store(name, version, probeSource(version))
    }
    writeFileSync(join(this.#site.directory, 'shop.toml'), blueprintOf(release))
    const canary = percent === undefined ? [] : ['--canary', `${percent}%`]
    return (await this.command(['blueprint', 'apply', 'shop.toml', '--no-wait', ...canary]))
      .revision
  }

  promote() {
    return this.command(['blueprint', 'promote', 'shop'])
  }

  rollBack(revision) {
    const chosen = revision === undefined ? [] : ['--revision', `${revision}`]
    return this.command(['blueprint', 'rollback', 'shop', ...chosen])
  }

  scale(slice, instances) {
    return this.command(['blueprint', 'scale', 'shop', slice, `${instances}`])
  }

  async reboot() {
    for (const node of this.#site.arena.members) await this.#site.switchOff(node)
    await this.#site.restore()
  }

  async settle() {
    await until(async () => {
      const { state, canary, instances, waitingFor } = await this.#site.status('shop')
      if (state !== 'healthy' || canary?.hasStarted === false || waitingFor.length > 0) return false
      return instances.every((it) => it.state === 'healthy')
    })
    await this.#site.routed('/')
  }

  async probes() {
    return (await this.#site.instances('shop')).map(({ slice, port }) => ({
      slice,
      visit: async (mark) => (await fetch(`http://127.0.0.1:${port}/?mark=${mark}`)).json(),
    }))
  }

  async expectCache(expected) {
    const stats = async () => {
      const { entries, settings } = await this.command(['cache', 'stats', 'shop/orders'])
      return { entries, settings }
    }
    await expect.poll(stats, { interval: 200 }).toEqual(expected)
  }

  async canaryShare() {
    const { routes } = await this.command(['route', 'list'])
    return routes.find((it) => it.path === '/*' && !it.isSuperseded).canary?.percent
  }

  async stockRoutes() {
    const { routes } = await this.command(['route', 'list'])
    const hosts = routes.filter(({ path }) => path === '/stock/*').map(({ host }) => host)
    return { isPublic: hosts.includes(undefined), isInternal: hosts.includes('internal:default') }
  }

  async oldSecretCount() {
    const [{ oldValues = [] }] = (await this.command(['secret', 'list'])).secrets
    return new Set(oldValues.map(({ changedMs }) => changedMs)).size
  }

  sendRequests(paths) {
    const urlOf = (path) =>
      path === INTERNAL_STOCK ? `${this.#internalUrl}/stock/` : this.#site.router('n1') + path
    return new Traffic(paths.map(urlOf))
  }
}
