import { chmodSync, chownSync, mkdirSync } from 'node:fs'
import { readdir, rm } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { err, ok, type Result } from '../../base/result.ts'
import { folderOf } from '../../cache/index.ts'
import { prepareLaunch } from '../../launch/launch.driver.ts'
import type { InstanceSpec } from '../../runner/index.ts'
import { CACHING, redisVariables, usesCaches } from '../caching.ts'
import { usesProgramSettings } from '../deployments/checks.ts'
import { settingsOf } from '../deployments/instance-settings.ts'
import type { PlatformState } from '../state/state.driver.ts'
import type { Launch } from './agent.driver.ts'
import { makeInstanceToken, serviceOwner } from './instance-token.ts'
import type { JarFiles } from './jars.disk.ts'
import { SERVICE_OWNER, type Task } from './tasks.ts'
import { SliceUsers, type User } from './users.disk.ts'

/**
 * What a service finds as its configuration on this node; with `listen` it takes connections from outside, and with `memoryBytes` it may
 * use so much more than other services.
 */
export type ServiceSettings = Readonly<Record<string, unknown>> &
  Pick<InstanceSpec, 'listen'> & { readonly memoryBytes?: number }

export type PreparationOptions = {
  /** The data directory. */
  readonly directory: string
  readonly state: PlatformState
  readonly jars: JarFiles
  /** Whether each slice runs as a user of its own. */
  readonly hasUsers: boolean
  readonly configurationOf: (service: string) => ServiceSettings
  readonly url: () => string
  readonly cachingPort: () => number
}

/** Prepares slices on this node: their jars, users, directories and environment. */
export class Preparation {
  readonly #options: PreparationOptions
  readonly #users: SliceUsers

  constructor(options: PreparationOptions) {
    this.#options = options
    this.#users = new SliceUsers(join(options.directory, 'instances'))
  }

  /** Lets instances pass through the data directory to their own files, without seeing others. */
  #openDirectories(): void {
    const { directory } = this.#options
    const rights = [
      [directory, 0o711],
      [join(directory, 'instances'), 0o711],
      [join(directory, 'jars'), 0o755],
    ] as const
    for (const [path, mode] of rights) {
      mkdirSync(path, { recursive: true })
      if (this.#options.hasUsers) chmodSync(path, mode)
    }
  }

  /** Resolves when the task can be started, or with the reason why not. */
  async prepare(
    task: Task,
    isRunnerOutdated: boolean,
  ): Promise<Result<Launch, { readonly detail: string }>> {
    const { directory, url } = this.#options
    const { slice, blueprint, id } = task
    const { secrets, blueprints, key = '' } = this.#options.state.records
    if (usesProgramSettings(slice) && isRunnerOutdated) return err(OUTDATED_RUNNER)
    this.#openDirectories()
    const jar = await this.#options.jars.path(slice.jar.digest)
    if (!jar.ok) return jar
    const isService = blueprint === SERVICE_OWNER
    const owner = isService ? serviceOwner(slice.name) : blueprint
    const token = makeInstanceToken(Buffer.from(key, 'hex'), owner)
    const desired = blueprints.get(blueprint)?.record.desired
    const redis = `redis://default:${token}@127.0.0.1:${this.#options.cachingPort()}`
    const given = settingsOf(slice, secrets)
    if (!given.ok) return given
    const { files, verbatimEnv } = given.value
    const caches = desired !== undefined && usesCaches(desired) ? redisVariables(redis) : {}
    const user = this.#options.hasUsers ? this.#users.of(`${owner}.${slice.name}`) : undefined
    const data = slice.hasData ? join(directory, 'instances', id, 'data') : undefined
    if (data !== undefined) makeDataDirectory(data, user)
    const settings = isService ? this.#options.configurationOf(slice.name) : undefined
    const launch = await prepareLaunch({
      jar: jar.value,
      digest: slice.jar.digest,
      directory: join(directory, 'jars'),
      user,
      data,
      memoryBytes: slice.memoryBytes,
      java: slice.java,
      args: slice.args,
      env: { ...caches, ...given.value.env },
      files: slice.files,
      instance: isService ? undefined : { id, isAssigned: (other) => this.#isAssigned(other) },
      config: settings ?? slice.config,
      platform: { url: url(), token },
    })
    if (!launch.ok) return launch
    const memoryBytes = slice.memoryBytes + (settings?.memoryBytes ?? 0)
    return ok({
      ...launch.value,
      user,
      memoryBytes,
      listen: settings?.listen,
      files,
      // A module's `config` has no placeholders.
      verbatimEnv: [...verbatimEnv, 'AETHER_SLICE'],
    })
  }

  #isAssigned(id: string): boolean {
    const { assignments } = this.#options.state.records
    return [...assignments.values()].some(({ record }) =>
      record.instances.some((it) => it.id === id),
    )
  }
}

const OUTDATED_RUNNER = {
  detail:
    'its node still runs instances with the runner of an older Aether, which knows neither files nor ports nor port = false: run aether stop there, and start it again',
}

/** For its user alone. */
function makeDataDirectory(path: string, user: User | undefined): void {
  mkdirSync(path, { recursive: true, mode: 0o700 })
  if (user === undefined) return
  chownSync(path, user.uid, user.gid)
  // The way there is the node's, whose log of the instance lies beside it.
  chmodSync(dirname(path), 0o711)
}

/** Removes what the instances and the caches of a blueprint have kept on this node. */
export async function deleteDataOf(blueprint: string, directory: string): Promise<void> {
  const instances = join(directory, 'instances')
  const ids = await readdir(instances).catch(() => [])
  const paths = ids.flatMap((id) => {
    const [owner, ...rest] = id.split('.')
    // Those of services have only the node after their name.
    if (rest.length > 1) return owner === blueprint ? join(instances, id, 'data') : []
    return owner === CACHING ? join(instances, id, 'data', folderOf(blueprint)) : []
  })
  for (const path of paths) await rm(path, { recursive: true, force: true })
}
