/**
 * Does for one namespace what a machine of a Kubernetes cluster does: runs and probes the pods that
 * the controllers make, resolves their names, and forwards the connections of the Service.
 */
import { once } from 'node:events'
import { appendFileSync, mkdirSync, rmSync, writeFileSync } from 'node:fs'
import * as http from 'node:http'
import * as https from 'node:https'
import { connect, createServer, type Socket } from 'node:net'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import type { ControlPlane } from './control-plane.ts'
import { type PodLink, PodNetwork } from './pod-network.ts'
import { type PodLauncher, type PodProcess, preparePod } from './pod-process.ts'

/** A new name resolves late, and a known one keeps its old address as long as CoreDNS caches it. */
const NEW_NAME_MS = 3_000
const STALE_NAME_MS = 30_000

const POLL_MS = 500
const RESTART_MS = 5_000

type Pod = {
  readonly link: PodLink
  readonly launch: PodLauncher
  // As the API server has it.
  object
  process?: PodProcess
  ended?: Promise<void>
  isReady: boolean
  isStopping: boolean
}

export class Machine {
  /** Pods that are not started, as if they could not be scheduled. */
  readonly pending = new Set<string>()
  /** The ends of containers that nobody has asked for. */
  readonly crashes: string[] = []
  readonly network = new PodNetwork()
  readonly #plane: ControlPlane
  readonly #options: MachineOptions
  readonly #base: string
  readonly #pods = new Map<string, Pod>()
  readonly #logs = new Map<string, string>()
  readonly #names = new Map<string, string>()
  readonly #proxy = createServer({ allowHalfOpen: true }, (client) => this.#forward(client))
  readonly #closing = new AbortController()
  #services = []
  #turn = 0
  #running: Promise<void> | undefined

  constructor(plane: ControlPlane, options: MachineOptions) {
    this.#plane = plane
    this.#options = options
    this.#base = `/api/v1/namespaces/${options.namespace}`
  }

  async start(): Promise<void> {
    writeFileSync(join(this.#options.directory, 'nsswitch.conf'), 'hosts: files\n')
    this.#resolve(`aether.${this.#options.namespace}.svc`, this.network.gateway)
    await once(this.#proxy.listen(8080, this.network.gateway), 'listening')
    this.#running = this.#follow()
  }

  /** The addresses of the pods that are ready, by their names. */
  ready(): Record<string, string> {
    const ready = [...this.#pods.values()].filter((pod) => pod.isReady && !pod.isStopping)
    return Object.fromEntries(ready.map((pod) => [pod.object.metadata.name, pod.link.address]))
  }

  /** Of all pods that have had this name. */
  log(name: string): string {
    return this.#logs.get(name) ?? ''
  }

  /** As `kubectl exec <name> -- aether <args>`; rejects unless the command succeeds. */
  async exec(name: string, ...args: string[]): Promise<string> {
    const pod = [...this.#pods.values()].findLast((it) => it.object.metadata.name === name)
    let output = ''
    const command = await pod.launch(args, (text) => {
      output += text
    })
    if ((await command.exited) !== 0) throw new Error(`aether ${args.join(' ')}: ${output}`)
    return output
  }

  /** Resolves when the pod is gone. Its controller makes another one. */
  async deletePod(name: string, { withVolume } = { withVolume: false }): Promise<void> {
    const { metadata } = await this.#plane.call('DELETE', `${this.#base}/pods/${name}`)
    const wasPending = this.pending.has(name)
    this.pending.add(name)
    while (this.#pods.has(metadata.uid)) await sleep(POLL_MS)
    const volume = join(this.#options.directory, 'volumes', `data-${name}`)
    if (withVolume) rmSync(volume, { recursive: true })
    if (!wasPending) this.pending.delete(name)
  }

  async close(): Promise<void> {
    this.#closing.abort()
    this.#proxy.close()
    const [followed] = await Promise.allSettled([this.#running])
    for (const pod of this.#pods.values()) {
      pod.isStopping = true
      pod.process?.signal('SIGKILL')
      await pod.ended
      this.network.detach(pod.link)
    }
    this.network.close()
    if (followed.status === 'rejected') throw followed.reason
  }

  async #follow(): Promise<void> {
    while (!this.#closing.signal.aborted) {
      this.#services = (await this.#plane.call('GET', `${this.#base}/services`)).items
      for (const object of (await this.#plane.call('GET', `${this.#base}/pods`)).items) {
        const { uid, name, deletionTimestamp } = object.metadata
        const pod = this.#pods.get(uid)
        if (pod !== undefined && deletionTimestamp !== undefined) void this.#stop(pod)
        const isNew = object.spec.nodeName === undefined && deletionTimestamp === undefined
        if (isNew && !this.pending.has(name)) await this.#begin(object)
      }
      await sleep(POLL_MS)
    }
  }

  async #begin(object): Promise<void> {
    const { directory, images } = this.#options
    const { name, uid } = object.metadata
    const binding = { metadata: { name }, target: { name: 'machine' } }
    await this.#plane.call('POST', `${this.#base}/pods/${name}/binding`, binding)
    const link = this.network.attach()
    mkdirSync(join(directory, uid))
    const launch = await preparePod(object, {
      directory: join(directory, uid),
      volumes: join(directory, 'volumes'),
      names: directory,
      images,
      link,
      read: (kind, name) => this.#read(kind, name),
    })
    const pod: Pod = { object, link, launch, isReady: false, isStopping: false }
    this.#pods.set(uid, pod)
    this.#publishName(pod)
    pod.ended = this.#run(pod)
  }

  async #run(pod: Pod): Promise<void> {
    const { metadata, spec } = pod.object
    const write = (text: string) => {
      this.#logs.set(metadata.name, this.log(metadata.name) + text)
      appendFileSync(join(this.#options.directory, `${metadata.name}.log`), text)
    }
    while (!pod.isStopping) {
      pod.process = await pod.launch(spec.containers[0].args, write)
      if (pod.isStopping) pod.process.signal('SIGKILL')
      await this.#report(pod, 'Running', false)
      const probing = new AbortController()
      if (spec.containers[0].readinessProbe) void this.#probe(pod, probing.signal)
      const code = await pod.process.exited
      probing.abort()
      if (spec.restartPolicy === 'Never') {
        return this.#report(pod, code === 0 ? 'Succeeded' : 'Failed', false)
      }
      if (pod.isStopping) return
      this.crashes.push(`${metadata.name} has ended with ${code}`)
      await this.#report(pod, 'Running', false)
      await sleep(RESTART_MS)
    }
  }

  async #probe(pod: Pod, signal: AbortSignal): Promise<void> {
    const { startupProbe, readinessProbe, ports } = pod.object.spec.containers[0]
    const passes = ({ httpGet: { scheme, path, port: name }, timeoutSeconds }) =>
      new Promise((resolve) => {
        const port = ports.find((it) => it.name === name).containerPort
        const signal = AbortSignal.timeout(timeoutSeconds * 1_000)
        // Kubernetes does not check the certificate in a probe either.
        const options = { port, path, signal, agent: false, rejectUnauthorized: false }
        const client = scheme === 'HTTPS' ? https : http
        client
          .get({ ...options, host: pod.link.address }, (it) =>
            resolve(it.resume().statusCode < 400),
          )
          .on('error', () => resolve(false))
      })
    while (!signal.aborted && !(await passes(startupProbe))) {
      await sleep(startupProbe.periodSeconds * 1_000)
    }
    for (let failures = 0; !signal.aborted; await sleep(readinessProbe.periodSeconds * 1_000)) {
      failures = (await passes(readinessProbe)) ? 0 : failures + 1
      const isReady = failures === 0 || (pod.isReady && failures < readinessProbe.failureThreshold)
      if (isReady !== pod.isReady && !signal.aborted) await this.#report(pod, 'Running', isReady)
    }
  }

  async #report(pod: Pod, phase: string, isReady: boolean): Promise<void> {
    pod.isReady = isReady
    const lastTransitionTime = new Date().toISOString()
    const conditions = [{ type: 'Ready', status: isReady ? 'True' : 'False', lastTransitionTime }]
    const path = `${this.#base}/pods/${pod.object.metadata.name}/status`
    await this.#plane.call('PATCH', path, { status: { phase, conditions } })
  }

  async #stop(pod: Pod): Promise<void> {
    if (pod.isStopping) return
    pod.isStopping = true
    const { metadata, spec } = pod.object
    pod.process?.signal('SIGTERM')
    const kill = () => {
      this.crashes.push(`${metadata.name} has not ended within its grace period`)
      pod.process?.signal('SIGKILL')
    }
    const deadline = setTimeout(kill, spec.terminationGracePeriodSeconds * 1_000)
    await pod.ended
    clearTimeout(deadline)
    if (this.#closing.signal.aborted) return
    this.#pods.delete(metadata.uid)
    this.network.detach(pod.link)
    const options = { gracePeriodSeconds: 0, preconditions: { uid: metadata.uid } }
    // The API server removes the pod of a finished Job by itself.
    await this.#plane.call('DELETE', `${this.#base}/pods/${metadata.name}`, options).catch(() => {})
  }

  #publishName({ object: { spec }, link }: Pod): void {
    const service = this.#services.find(({ metadata }) => metadata.name === spec.subdomain)
    if (!service?.spec.publishNotReadyAddresses) return
    const name = `${spec.hostname}.${spec.subdomain}.${this.#options.namespace}.svc`
    const delayMs = this.#names.has(name) ? STALE_NAME_MS : NEW_NAME_MS
    const { signal } = this.#closing
    sleep(delayMs, undefined, { signal }).then(
      () => this.#resolve(name, link.address),
      () => {},
    )
  }

  #resolve(name: string, address: string): void {
    this.#names.set(name, address)
    const lines = [...this.#names].map(([name, address]) => `${address} ${name}\n`)
    writeFileSync(join(this.#options.directory, 'hosts'), lines.join(''))
  }

  /** As kube-proxy: a connection goes to one ready pod, stays there, and is never tried again. */
  #forward(client: Socket): void {
    const { selector } = this.#services.find(({ metadata }) => metadata.name === 'aether').spec
    const isSelected = ({ object: { metadata } }: Pod) =>
      Object.entries(selector).every(([label, value]) => metadata.labels[label] === value)
    const pods = [...this.#pods.values()].filter(
      (pod) => pod.isReady && !pod.isStopping && isSelected(pod),
    )
    const host = pods[this.#turn++ % pods.length]?.link.address
    if (host === undefined) {
      client.resetAndDestroy()
      return
    }
    const server = connect({ host, port: 8080, allowHalfOpen: true })
    client.on('error', () => server.destroy()).pipe(server)
    server.on('error', () => client.destroy()).pipe(client)
  }

  async #read(kind: string, name: string): Promise<Record<string, string>> {
    const { data } = await this.#plane.call('GET', `${this.#base}/${kind}/${name}`)
    if (kind !== 'secrets') return data
    return Object.fromEntries(Object.entries(data).map(([key, value]) => [key, atob(value)]))
  }
}

type MachineOptions = {
  readonly namespace: string
  readonly directory: string
  /** The directory of the program, by the name of its image. */
  readonly images: Readonly<Record<string, string>>
}
