/**
 * Three nodes in virtual time, with the real code from `apply` to the launch of an instance, and
 * real directories. A process is simulated from the environment that it is launched with.
 */
import fs from 'node:fs'
import { join } from 'node:path'
import { expect } from 'vitest'
import { ok } from '../../../src/base/result.ts'
import { planControl } from '../../../src/node/backup/control-keys.ts'
import { Preparation } from '../../../src/platform/agent/preparation.driver.ts'
import { SliceMaps } from '../../../src/platform/calls/slice-maps.driver.ts'
import { Deployments } from '../../../src/platform/deployments/deployments.driver.ts'
import { PlatformHistory } from '../../../src/platform/deployments/history.driver.ts'
import { Operations } from '../../../src/platform/deployments/operations.driver.ts'
import { statusesOf } from '../../../src/platform/deployments/overview.ts'
import { routesOf } from '../../../src/platform/routes/routes.ts'
import { clientsOf } from '../../../src/platform/services/service-view.ts'
import { sliceOf } from '../../../src/platform/state/records.ts'
import { Tasks } from '../../../src/platform/tasks/tasks.driver.ts'
import { RouteFinder } from '../../../src/slice/route-table/index.ts'
import { bundledDescriptor } from '../../support/fixture/descriptor.ts'
import { temporaryDirectory } from '../../support/fixture/server.ts'
import { NODES, VirtualCluster } from '../virtual/cluster.ts'
import { newRequestId } from '../virtual/platform.ts'
import { BACK_NAMES, blueprintOf, INTERNAL_STOCK } from './model.ts'
import { cacheOptionsOf, isBroken, isWrongPassword, visit } from './probe.ts'
import { SimulatedCache } from './simulated-cache.ts'
import { simulatedStores } from './simulated-stores.ts'

const AUTHOR = { by: 'admin', from: '127.0.0.1' }
const DESCRIPTORS = {
  'http-routing': bundledDescriptor('routing'),
  caching: bundledDescriptor('cache'),
  messaging: bundledDescriptor('messaging'),
}
const REQUEST_INTERVAL_MS = 100

export class SimulatedPlatform {
  /** The times at which a public port has served `/stock/*`. */
  publicStockSightings = []
  #directory = temporaryDirectory()
  #stores = simulatedStores(this.#directory)
  #cache = new SimulatedCache()
  #cluster
  #clock
  #violations = []
  /** The latest records that any node has read. */
  #records
  /** By `launch.env`, the slice that was prepared, and whether its revision requires messaging. */
  #launches = new WeakMap()

  /** `programs` replaces the probes with other simulated programs; see `VirtualCluster`. */
  constructor(programs = {}) {
    this.#cluster = new VirtualCluster({
      prepare: (node, state, task) => this.#prepare(node, state, task),
      start: (run, spec) => this.#start(run, spec),
      onRecords: (records) => this.#feed(records),
      ...programs,
    })
    this.#clock = this.#cluster.clock
  }

  get cluster() {
    return this.#cluster
  }

  get stores() {
    return this.#stores
  }

  async open() {
    this.#cluster.heal()
    await this.sleep(1_000)
  }

  sleep(ms) {
    return this.#clock.advance(ms)
  }

  setSecret(value) {
    return this.#finish(this.#node.secrets.set('db', Buffer.from(value)))
  }

  async apply(release, percent) {
    for (const { name, version } of [release.front, release.back]) {
      await this.#stores.publish(`com.acme:${name}:${version}`)
    }
    return (await this.applyFile(blueprintOf(release), percent)).revision
  }

  applyFile(text, percent, author = AUTHOR) {
    return this.#deploy((it) => it.apply(Buffer.from(text), author, { percent }))
  }

  promote(author = AUTHOR) {
    return this.#deploy((it) => it.promote('shop', author))
  }

  rollBack(revision, author = AUTHOR) {
    return this.#deploy((it) => it.rollback('shop', { revision }, author))
  }

  scale(slice, instances) {
    const operations = new Operations(this.#parts)
    return this.#finish(operations.scale('shop', slice, instances))
  }

  restart() {
    return this.#finish(new Operations(this.#parts).restart('shop'))
  }

  /** Returns the status that a waiting command receives. */
  status() {
    const { state, statusReports } = this.#node
    const [status] = statusesOf({
      ...state.records,
      reports: statusReports.instances(),
      hosts: statusReports.hosts(),
      isActive: () => true,
      hasFailed: () => false,
      isLost: (node) => !statusReports.isReachable(node),
    })
    return { ...status, ...this.#tasks.statusOf('shop') }
  }

  history() {
    return this.#finish(this.#parts.history.versions('shop'))
  }

  runTask(args) {
    return this.#finish(this.#tasks.run('shop', { args }, AUTHOR))
  }

  /** Requests that a task stops, and ignores that it may have finished already. */
  stopTask(id) {
    return this.#finish(this.#tasks.stop('shop', id, AUTHOR).then(ok))
  }

  /** Returns the control state, which is all that a backup has of the platform's decisions. */
  backUp() {
    return this.#finish(this.#node.control.list(''))
  }

  /** Replaces the cluster with an empty one, and restores a backup there. */
  async restore(saved) {
    this.#cluster.wipe()
    await this.open()
    for (const write of planControl(saved, []).writes) {
      await this.#finish(this.#node.control.write(write, { requestId: newRequestId() }))
      await this.sleep(100)
    }
  }

  async restartNode(node) {
    this.#cluster.kill(node)
    await this.sleep(1_000)
    await this.open()
  }

  async reboot() {
    for (const node of NODES) this.#cluster.switchOff(node)
    await this.open()
  }

  /** Waits until the blueprint is healthy, and all its processes are, twice in a row. */
  async settle(timeoutMs = 120_000) {
    for (let waitedMs = 0, calm = 0; calm < 2; waitedMs += 500) {
      if (waitedMs > timeoutMs) throw new Error(`no end: ${JSON.stringify(this.#instances())}`)
      await this.sleep(500)
      calm = this.#isSettled() ? calm + 1 : 0
    }
    expect(this.#violations.slice(0, 3)).toEqual([])
  }

  probes() {
    return this.#running().map(({ slice, env, version }) => ({
      slice: slice.name,
      visit: (mark) => {
        if (env.PASSWORD !== undefined) this.#cache.put(mark)
        return visit(fs, env, version, mark)
      },
    }))
  }

  expectCache(expected) {
    expect(this.#cache.stats(), 'the cache').toEqual(expected)
  }

  canaryShare() {
    return this.#finderOn('n1').find('GET', '/').route.canary?.percent
  }

  stockRoutes() {
    const finder = this.#finderOn('n1')
    return {
      isPublic: servesStockPublicly(finder),
      isInternal: find(finder, INTERNAL_STOCK) !== undefined,
    }
  }

  async oldSecretCount() {
    return (await this.#finish(this.#node.control.list('platform/old-secret/'))).length
  }

  /** Checks the route tables of the nodes in turn: each path must lead to a live process. */
  sendRequests(paths) {
    const failures = []
    let turn = 0
    const timer = this.#clock.every(REQUEST_INTERVAL_MS, () => {
      if (paths.length === 0) return
      const node = NODES[turn++ % NODES.length]
      const finder = this.#finderOn(node)
      if (servesStockPublicly(finder)) this.publicStockSightings.push(this.#clock.nowMs())
      const live = this.#running().filter((run) => run.terminatedMs === undefined)
      for (const path of paths) {
        const { targets = [] } = find(finder, path)?.route ?? {}
        const isServed = targets.some(({ instance }) => live.some(({ id }) => id === instance))
        if (!isServed) failures.push(`${path} on ${node} at ${this.#clock.nowMs()} ms`)
      }
    })
    return {
      end() {
        timer.cancel()
        return failures
      },
    }
  }

  get #node() {
    return this.#cluster.platform('n1')
  }

  get #tasks() {
    const audit = { record: async () => {} }
    return new Tasks({ ...this.#parts, audit, isActive: () => true })
  }

  get #parts() {
    const { control, state, statusReports } = this.#node
    const history = new PlatformHistory(this.#stores.map, newRequestId)
    return { control, state, statusReports, history, newRequestId }
  }

  /** Holds the clock from the first read of a jar until the plan is made, for repeatable runs. */
  #deploy(change) {
    const { artifacts, blobs, jars, map } = this.#stores
    const planned = Promise.withResolvers()
    const deployments = new Deployments({
      maps: new SliceMaps(map, newRequestId),
      ...this.#parts,
      blobs,
      jars: {
        path: (digest) => {
          this.#clock.waitFor(planned.promise)
          return jars.path(digest)
        },
      },
      artifacts: {
        open: artifacts.open,
        advisoryWarnings: () => artifacts.advisoryWarnings().finally(planned.resolve),
      },
      services: {
        ensure: async (all) => ok(new Map(all.map((it) => [it.service, DESCRIPTORS[it.service]]))),
      },
      audit: { record: async () => {} },
      supportsGenerations: async () => true,
      report: (_level, message) => this.#violations.push(message),
    })
    return this.#finish(change(deployments).finally(planned.resolve))
  }

  async #finish(request) {
    let result: { value?: unknown; error?: unknown } | undefined
    const ended = request
      .catch((error) => ({ error }))
      .then((it) => {
        result = it
      })
    await this.#clock.until(() => result !== undefined)
    await ended
    expect(result.error).toBeUndefined()
    return result.value
  }

  async #prepare(self, state, task) {
    const preparation = new Preparation({
      self,
      state,
      directory: join(this.#directory, self),
      jars: this.#stores.jars,
      isolation: { hasUsers: false, userOf: async () => undefined },
      host: { portsOf: () => ok({}) },
      url: () => 'http://127.0.0.1',
    })
    const { desired, good, canary } = state.records.blueprints.get('shop').record
    const { requires } = [desired, canary?.version, good].find((it) =>
      it?.slices.some(({ build }) => build === task.slice.build),
    )
    const prepared = preparation.prepare(task)
    this.#clock.waitFor(prepared)
    await this.#clock.sleep(10)
    const launch = await prepared
    if (launch.ok) this.#launches.set(launch.value.env, { slice: task.slice, requires })
    return launch
  }

  /** Does what the probe does at its start, and returns whether it crashes. */
  #start(run, { env }) {
    const { artifact, digest } = JSON.parse(env.AETHER_SLICE).identity
    const [group, name, version] = artifact.split(':')
    Object.assign(run, this.#launches.get(env), { env, version })
    for (const other of this.#running()) {
      if (mustNotOverlap(run, other)) this.#violations.push(`${run.id} starts beside ${other.id}`)
    }
    const error =
      env.PASSWORD && this.#cache.open(cacheOptionsOf(version), `${group}:${name}`, digest)
    if (error) this.#violations.push(error)
    this.#checkCredentials(run)
    return isBroken(version) || isWrongPassword(env.PASSWORD)
  }

  #feed(records) {
    if (this.#records !== undefined && revisionOf(records) <= revisionOf(this.#records)) return
    this.#records = records
    this.#cache.use(clientsOf('caching', DESCRIPTORS.caching, records))
    for (const run of this.#running()) this.#checkCredentials(run)
  }

  /** The services of a process accept it for as long as it is assigned. */
  #checkCredentials({ id, slice, requires }) {
    const { instances } = this.#records.assignments.get('shop').record
    if (!instances.some((it) => it.id === id && it.build === slice.build)) return
    for (const { service } of requires) {
      const clients = clientsOf(service, DESCRIPTORS[service], this.#records)
      if (clients.shop === undefined) this.#violations.push(`${service} rejects ${id}`)
    }
  }

  #running() {
    return this.#cluster.runs.filter(({ endedMs }) => endedMs === undefined)
  }

  #instances() {
    return this.#node.state.records.assignments.get('shop')?.record.instances ?? []
  }

  #isSettled() {
    const record = this.#cluster.blueprint()
    if (record?.state !== 'healthy' || record.canary?.hasStarted === false) return false
    const healthy = this.#node.statusReports.instances().filter((it) => it.state === 'healthy')
    return this.#instances().every(
      ({ id, build, isLeaving }) =>
        !isLeaving && sliceOf(record, build) && healthy.some((it) => it.id === id),
    )
  }

  #finderOn(self) {
    const { state, statusReports } = this.#cluster.platform(self)
    const routes = routesOf({
      self,
      records: state.records,
      instances: statusReports.instances(),
      routerOf: (node) => `http://${node}`,
    })
    return new RouteFinder(routes)
  }
}

function find(finder, path) {
  if (path !== INTERNAL_STOCK) return finder.find('GET', path)
  return finder.restrictedTo('internal:default').find('GET', '/stock/')
}

function servesStockPublicly(finder) {
  const hosts = ['', 'internal', 'internal:default']
  return hosts.some((host) => finder.find('GET', '/stock/', host)?.route.path === '/stock/*')
}

function revisionOf({ blueprints, assignments }) {
  return Math.max(...[blueprints, assignments].map((all) => all.get('shop')?.revision ?? 0))
}

/** Singletons and instances with data stop before their replacement starts, under any name. */
function mustNotOverlap({ slice, env }, other) {
  if (![slice, other.slice].every(({ name }) => BACK_NAMES.includes(name))) return false
  if (slice.isSingleton && other.slice.isSingleton) return true
  if (!slice.hasData || !other.slice.hasData) return false
  return slice.name !== other.slice.name || env.DATA_DIR === other.env.DATA_DIR
}
