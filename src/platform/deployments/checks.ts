import { utf8 } from '../../base/bytes.ts'
import { unreachableQuorum } from '../../base/cache-rules.ts'
import { shellWord } from '../../base/shell-word.ts'
import { type Principal, readSettings } from '../../slice/index.ts'
import { type ServiceDescriptor, schemaOfSettings } from '../../slice/service/index.ts'
import {
  type Blueprint,
  type Fault,
  type Host,
  keyOf,
  type SliceSpec,
  secretsBelow,
} from '../blueprint/index.ts'
import { Placer } from '../scheduler/placer.ts'
import { wantedOf } from '../scheduler/scheduler.ts'
import type { DeployedSlice, Deployment, Records } from '../state/records.ts'

/** The author of a change. */
export type Author = {
  readonly by: string
  readonly from: string
  /** The principal whose permissions are used to read the dependencies of thin jars. */
  readonly reader: Principal
  /**
   * Set for a release token: the only blueprint that the author may change. `releaseTokenViolation`
   * decides which changes are allowed.
   */
  readonly releases?: string | undefined
}

/**
 * Returns the secrets that a slice uses, each with the path of its setting. Secrets in `env` come
 * first.
 */
export function secretsIn(slice: SliceSpec) {
  const { env, files, config, hasConfigSecrets } = slice
  const settings = { env, files, config: hasConfigSecrets ? config : undefined }
  return Object.entries(settings).flatMap(([setting, values]) => {
    const uses = secretsBelow(values, ['slices', keyOf(slice), setting])
    return uses.map((use) => ({ ...use, setting }))
  })
}

/** Returns the secrets in a task's own variables, in the format of `secretsIn`. */
export function taskSecretsIn(env: SliceSpec['env'] | undefined) {
  return secretsBelow(env, ['before_rollout', 'env']).map((use) => ({ ...use, setting: 'env' }))
}

/** Returns the secrets that a blueprint's slices and its task use. */
export function blueprintSecretsIn({
  slices,
  beforeRollout,
}: Pick<Blueprint, 'slices' | 'beforeRollout'>) {
  return [...slices.flatMap(secretsIn), ...taskSecretsIn(beforeRollout?.env)]
}

/** Returns warnings for `secret:<name>` references in settings where secrets are not expanded. */
export function unreplacedSecrets({
  slices,
  services,
  beforeRollout,
}: Blueprint): readonly string[] {
  const task = { name: '[before_rollout]', args: beforeRollout?.args ?? [] }
  const inArgs = [...slices, task].flatMap(({ name, args }) =>
    args.flatMap((arg) => {
      const [, text] = /(?:^|=)(secret:.+)$/.exec(arg) ?? []
      if (text === undefined) return []
      return `${name}: "${text}" in args is passed as literal text. Secrets are not expanded in args, because every user on a machine can read process arguments. Put secrets in the "env", "files" or "config" setting`
    }),
  )
  const inServices = secretsBelow(services, ['services']).map(
    ({ secret, path }) =>
      `${path.join('.')} is treated as the literal text "secret:${secret}": only slices can use secrets`,
  )
  return [...inArgs, ...inServices]
}

/** Returns errors for secrets that do not exist, and for binary secrets that are used as text. */
export function unknownSecrets(
  blueprint: Pick<Blueprint, 'slices' | 'beforeRollout'>,
  records: Pick<Records, 'secrets'>,
): Fault[] {
  return unusableSecrets(blueprintSecretsIn(blueprint), records)
}

export function unusableSecrets(
  uses: ReturnType<typeof secretsIn>,
  { secrets }: Pick<Records, 'secrets'>,
): Fault[] {
  return uses.flatMap(({ secret, setting, path }) => {
    const found = secrets.get(secret)
    if (found === undefined) {
      const detail = `there is no secret "${secret}"; create it with: aether secret set ${shellWord(secret)}`
      return [{ path, detail }]
    }
    const isBinary = found.record.base64 !== undefined
    return isBinary && setting !== 'files' ? [{ path, detail: binarySecretMessage(secret) }] : []
  })
}

/** Validates the blueprint's `[services.<name>]` tables against the service descriptors. */
export function invalidServiceSettings(
  { services = {} }: Pick<Blueprint, 'services'>,
  descriptors: ReadonlyMap<string, ServiceDescriptor>,
): Fault[] {
  return Object.entries(services).flatMap(([service, table]) => {
    const declared = descriptors.get(service)?.blueprintSettings
    if (declared === undefined) return []
    const { issues = [] } = readSettings(schemaOfSettings(declared), table)
    return issues.map(({ path = [], message }) => ({
      path: ['services', service, ...path.map(String)],
      detail: `[services.${service}] ${message}`,
    }))
  })
}

/** Returns the error message for a binary secret in `env` or `config`. */
export function binarySecretMessage(secret: string): string {
  return `the secret "${secret}" is not UTF-8 text, so it cannot be an environment variable: use it in the "files" setting instead`
}

/**
 * Returns an error message if the blueprint's records would exceed the size limit of a control
 * state value, given the slices in `running`. The limits allow for two versions, a log excerpt, and
 * a third more instances during a rollout.
 */
export function sizeLimitViolation(
  desired: Pick<Deployment, 'name' | 'slices'>,
  running = desired.slices,
): string | undefined {
  const bytes = utf8(JSON.stringify(desired)).length
  if (bytes > DEPLOYMENT_BYTES_MAX) {
    const sizes = `${Math.ceil(bytes / 1_024)} KB, but the limit is ${DEPLOYMENT_BYTES_MAX / 1_024} KB`
    return `the blueprint is too large. Its ${desired.slices.length} slice definitions total ${sizes}: split it into several blueprints`
  }
  const maxInstancesOf = (slice: DeployedSlice) => slice.autoscaling?.max ?? slice.instances
  const instances = running.reduce((sum, slice) => sum + maxInstancesOf(slice), 0)
  let entriesBytes = 0
  for (const slice of running) {
    // An entry has the slice name twice: as its `slice`, and in its id with the blueprint name.
    const namesBytes = desired.name.length + 2 * slice.name.length
    entriesBytes += maxInstancesOf(slice) * (namesBytes + ENTRY_BYTES)
  }
  if (entriesBytes <= ENTRIES_BYTES_MAX) return undefined
  return `${instances} instances exceed the limit for one blueprint: split it into several blueprints`
}

/** Returns why the cluster cannot run these slices of a blueprint, if it cannot. */
export function capacityProblem(
  desired: Pick<Deployment, 'name' | 'slices'>,
  running: readonly DeployedSlice[],
  records: Records,
  hosts: readonly Host[],
): string | undefined {
  const [placementFault] = placementFaults(desired.name, running, records, hosts)
  return placementFault?.detail ?? sizeLimitViolation(desired, running)
}

const DEPLOYMENT_BYTES_MAX = 22 * 1_024
/**
 * Size of an instance entry in an assignment, excluding the blueprint and slice names. It allows
 * for a node name of 63 characters.
 */
const ENTRY_BYTES = 170
const ENTRIES_BYTES_MAX = 48 * 1_024

/** Returns an error for each cache whose write quorum exceeds the size of the cluster. */
export function unreachableQuorums({ caches = {} }: Blueprint, clusterSize: number): Fault[] {
  return Object.entries(caches).flatMap(([name, { writeQuorum = 1 }]) => {
    const detail = unreachableQuorum(writeQuorum, clusterSize)
    const table = name === '*' ? ['caches'] : ['caches', name]
    return detail === undefined ? [] : { path: [...table, 'write_quorum'], detail }
  })
}

/**
 * Returns an error for each slice that cannot be placed alongside the instances of other
 * blueprints.
 */
export function placementFaults(
  name: string,
  slices: readonly DeployedSlice[],
  { assignments, blueprints }: Records,
  hosts: readonly Host[],
): Fault[] {
  const others = [...assignments].filter(([other]) => other !== name)
  const occupants = others.flatMap(([other, { record }]) =>
    record.instances.map(({ slice, build, node }) => {
      const deployed = blueprints.get(other)?.record.desired.slices.find((it) => it.name === slice)
      return { slice, build, node, memoryBytes: deployed?.memoryBytes ?? 0 }
    }),
  )
  const placer = new Placer(hosts, occupants)
  return slices.flatMap((slice) => {
    const wanted = wantedOf(slice)
    for (let count = 0; count < slice.instances; count++) {
      if (placer.reserve(wanted) !== undefined) continue
      const prefix =
        slice.instances === 1
          ? ''
          : `instance ${count + 1} of ${slice.instances} cannot be placed: `
      return [{ path: ['slices', keyOf(slice)], detail: prefix + placer.explain(wanted) }]
    }
    return []
  })
}
