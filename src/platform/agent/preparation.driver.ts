import { chmodSync, existsSync, mkdirSync } from 'node:fs'
import { dirname, join } from 'node:path'
import type { Digest, NodeId } from '../../base/ids.ts'
import { Mutex } from '../../base/mutex.ts'
import type { PieceStore } from '../../base/piece-store.ts'
import { err, ok, type Result } from '../../base/result.ts'
import { shellWord } from '../../base/shell-word.ts'
import { dataPath } from '../data/directories.disk.ts'
import { directoriesOf, isSamePlace } from '../data/directories.ts'
import { restoreDirectory } from '../data/directory-copy.process.ts'
import { resolveInstanceSettings, resolveSliceConfig } from '../deployments/instance-settings.ts'
import { secretsFor } from '../deployments/secret-versions.ts'
import { prepareLaunch } from '../launch/launch.driver.ts'
import { internalUrlVariable } from '../routes/internal-routes.ts'
import { descriptorOf } from '../services/descriptors.ts'
import type { ServiceHost } from '../services/service-host.ts'
import { clientKeyOf, variablesFor } from '../services/service-view.ts'
import { credentialKeyOf } from '../state/generations.ts'
import { javaOf, versionsIn } from '../state/records.ts'
import type { PlatformState } from '../state/state.driver.ts'
import { isFinished } from '../state/task-record.ts'
import type { Launch } from './agent.driver.ts'
import { makeDataDirectory } from './data-directory.disk.ts'
import { makeInstanceToken, serviceOwner } from './instance-token.ts'
import type { JarFiles } from './jars.disk.ts'
import type { Isolation } from './os-users.process.ts'
import { makeTemporaryDirectory, removeTemporaryDirectories } from './temporary-directories.disk.ts'
import type { Workload } from './workloads.ts'

export type PreparationOptions = {
  readonly self: NodeId
  /** The node's data directory. */
  readonly directory: string
  readonly state: PlatformState
  readonly jars: JarFiles
  readonly pieces: PieceStore
  readonly isolation: Isolation
  readonly host: ServiceHost
  /** Returns the URL at which instances reach this node. */
  readonly url: () => string
}

type Refusal = { readonly detail: string }

/** The launch settings that are computed differently for applications and services. */
type Setup = {
  readonly env: Readonly<Record<string, string>>
  readonly config: Readonly<Record<string, unknown>>
  readonly listen?: Launch['listen']
  /** Off-heap memory, added to the slice's memory limit. */
  readonly extraBytes?: number
}

/** Prepares slices for launch on this node: their jars, OS users, directories and environment. */
export class Preparation {
  readonly #options: PreparationOptions
  readonly #restores = new Mutex()

  constructor(options: PreparationOptions) {
    this.#options = options
  }

  /**
   * Creates the shared directories. A slice's separate user can list `jars`, but can only pass
   * through the node's data directory and `instances`.
   */
  #createDirectories(): void {
    const { directory } = this.#options
    const modes = [
      [directory, 0o711],
      [join(directory, 'instances'), 0o711],
      [join(directory, 'jars'), 0o755],
    ] as const
    for (const [path, mode] of modes) {
      mkdirSync(path, { recursive: true })
      if (this.#options.isolation.hasUsers) chmodSync(path, mode)
    }
  }

  /** Prepares a workload, and resolves with its launch parameters or why it cannot start. */
  async prepare(workload: Workload): Promise<Result<Launch, Refusal>> {
    const { directory, url } = this.#options
    const { slice, blueprint, id, service } = workload
    const { records } = this.#options.state
    this.#createDirectories()
    const jar = await this.#options.jars.path(slice.jar.digest)
    if (!jar.ok) return jar
    const { dependencies } = slice
    const libraries = dependencies && (await this.#options.jars.classPath(dependencies.list.digest))
    if (libraries?.ok === false) return libraries
    const instanceSettings = resolveInstanceSettings(slice, secretsFor(slice, records))
    if (!instanceSettings.ok) return instanceSettings
    const setup = service
      ? await this.#setUpService(slice.name, service)
      : this.#setUpApplication(workload)
    if (!setup.ok) return setup
    const { env, config, listen, extraBytes = 0 } = setup.value
    const owner = service ? serviceOwner(slice.name) : blueprint
    const user = await this.#options.isolation.userOf(`${owner}.${slice.name}`)
    const data = slice.hasData ? dataPath(directory, id) : undefined
    if (data !== undefined) {
      const { onDisk, isRestored, copy } = this.#directoryOf(workload) ?? {}
      if (isRestored && copy) await this.#restores.run(() => this.#restore(id, copy.digest, data))
      if (onDisk !== undefined && !existsSync(data))
        return err(this.#handleMissingDirectory(id, data))
      await makeDataDirectory(data, user)
    }
    const key = credentialKeyOf(owner, records)
    const launch = await prepareLaunch({
      jar: jar.value,
      digest: slice.jar.digest,
      classPath: dependencies && {
        name: slice.name,
        fingerprint: dependencies.fingerprint,
        libraries: libraries?.value ?? [],
      },
      directory: join(directory, 'jars'),
      user,
      data,
      memoryBytes: slice.memoryBytes,
      temporary: service ? undefined : await makeTemporaryDirectory(directory, id, user),
      java: javaOf(slice),
      name: slice.isNamed && slice.name,
      stopTimeoutMs: slice.stopTimeoutMs,
      args: slice.args,
      env: { ...env, ...instanceSettings.value.env },
      files: slice.files,
      instance: service ? undefined : { id, isAssigned: (other) => this.#isAssigned(other) },
      config,
      platform: { url: url(), token: makeInstanceToken(Buffer.from(key, 'hex'), owner) },
    })
    if (!launch.ok) return launch
    const { directories, ...start } = launch.value
    return ok({
      ...start,
      ...(user?.isInNamespace
        ? { isolation: { uid: user.uid, gid: user.gid, directories } }
        : { user }),
      memoryBytes: slice.memoryBytes + extraBytes,
      listen,
      files: instanceSettings.value.files,
      // These variables carry the slice's `config`, in which placeholders are not expanded.
      verbatimEnv: [...instanceSettings.value.verbatimEnv, 'AETHER_SLICE', 'AETHER_SERVICE'],
    })
  }

  /** Removes the temporary directories of instances that are neither assigned nor `running`. */
  removeUnused(running: readonly string[]): Promise<void> {
    const isInUse = (id: string) => running.includes(id) || this.#isAssigned(id)
    return removeTemporaryDirectories(this.#options.directory, isInUse)
  }

  /**
   * Builds an application's setup, with the variables of the services that its blueprint requires.
   */
  #setUpApplication({ blueprint, slice }: Workload): Result<Setup, Refusal> {
    const { host, state } = this.#options
    const { blueprints, services, clientKeys } = state.records
    const key = credentialKeyOf(blueprint, state.records)
    const record = blueprints.get(blueprint)?.record
    const versions = record === undefined ? [] : versionsIn(record)
    const version = versions.find(({ slices }) => slices.some(({ build }) => build === slice.build))
    const env = internalUrlVariable(blueprint, host.internalPort)
    for (const { service } of version?.requires ?? []) {
      const descriptor = descriptorOf(services.get(service)?.record.current ?? {})
      const ports = host.portsOf(service, descriptor)
      if (!ports.ok) return ports
      const { salt } = clientKeyOf(clientKeys, service, blueprint)
      const credentials = { key, salt, ports: ports.value }
      Object.assign(env, variablesFor(blueprint, service, descriptor, credentials))
    }
    return ok({ env, config: resolveSliceConfig(slice, secretsFor(slice, state.records)) })
  }

  async #setUpService(
    name: string,
    { descriptor, isDeclared }: NonNullable<Workload['service']>,
  ): Promise<Result<Setup, Refusal>> {
    const { host, self } = this.#options
    const setup = await host.setUp(name, descriptor)
    if (!setup.ok) return setup
    const { settings, environment, listen } = setup.value
    const { memorySetting } = descriptor
    const extraBytes = memorySetting === undefined ? 0 : Number(settings[memorySetting] ?? 0)
    if (!isDeclared) return ok({ env: {}, config: {}, listen, extraBytes })
    const env = { AETHER_SERVICE: JSON.stringify({ node: self, ...environment }) }
    return ok({ env, config: settings, listen, extraBytes })
  }

  async #restore(id: string, copy: Digest, path: string): Promise<void> {
    if (existsSync(path)) return
    await restoreDirectory(this.#options.pieces, copy, path).catch((cause: Error) => {
      const { detail } = this.#handleMissingDirectory(id, path)
      throw new Error(`its backup cannot be unpacked (${cause.message}), so ${detail}`)
    })
  }

  #directoryOf({ id, blueprint }: Workload) {
    const { self: node, state } = this.#options
    return directoriesOf(blueprint, state.records).find((it) => isSamePlace(it, { id, node }))
  }

  /**
   * Creates the parent of a missing data directory, and returns an error that explains how to
   * restore or discard the data.
   */
  #handleMissingDirectory(id: string, path: string): Refusal {
    const { self } = this.#options
    mkdirSync(dirname(path), { recursive: true })
    const restore = `mv <old data directory>/instances/${id}/data ${shellWord(path)}`
    const discard = `aether blueprint delete-data ${shellWord(`${id}@${self}`)}`
    return {
      detail: `it waits for its data directory, which is missing. To put the data back, run this on ${self}: \`${restore}\`. To give up the data and start empty: \`${discard}\``,
    }
  }

  /** Reports whether `id` is an unfinished task, or an instance that is assigned to any node. */
  #isAssigned(id: string): boolean {
    const { assignments, tasks } = this.#options.state.records
    const task = tasks.get(id)?.record
    if (task !== undefined) return !isFinished(task)
    return [...assignments.values()].some(({ record }) =>
      record.instances.some((instance) => instance.id === id),
    )
  }
}
