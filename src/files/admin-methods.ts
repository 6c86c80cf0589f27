import { getAccessKey, getFileStats, listBuckets, purgeFiles } from '../api-types/files.ts'
import { err, ok } from '../base/result.ts'
import { type AdminMethod, defineAdminMethod } from '../slice/index.ts'
import type { FileService } from './file-service.ts'
import { REGION } from './operations/buckets.ts'
import { type Refusal, refuse } from './refusal.ts'
import { chargedBytes } from './store/quota.ts'
import { addUsage, type BucketUsage, NO_USAGE, readUsage } from './store/usage.ts'

export type Administered = {
  readonly service: FileService
  /** Where clients reach this node. */
  endpoint(): string
}

const STARTING = err({ kind: 'unavailable', detail: 'The service files is starting.' })

const STOPPED = refuse('ServiceUnavailable', 'The purge was stopped. Run it again.')

/** What `aether files` and the console call. `current` is undefined while the service starts. */
export function adminMethods(current: () => Administered | undefined): AdminMethod[] {
  return [
    defineAdminMethod(listBuckets, async () => {
      const all = await usageByBlueprint(current()?.service)
      if (!all.ok) return all
      const buckets = [...all.value].flatMap(([blueprint, own]) =>
        own.map(({ name, createdMs, ...usage }) => {
          return { blueprint, bucket: name, createdAt: new Date(createdMs).toISOString(), ...usage }
        }),
      )
      return ok({ buckets })
    }),

    defineAdminMethod(getFileStats, async ({ blueprint: wanted }) => {
      const service = current()?.service
      const all = await usageByBlueprint(service)
      if (!all.ok) return all
      if (wanted !== undefined && !all.value.has(wanted)) return unknown(wanted, all.value.keys())
      const shown = [...all.value].filter(([blueprint]) => blueprint === (wanted ?? blueprint))
      const blueprints = shown.map(([blueprint, own]) => {
        const usage = own.reduce(addUsage, NO_USAGE)
        const quotaBytes = service?.settingsOf(blueprint)?.quota
        const usedBytes = chargedBytes(usage)
        return { blueprint, buckets: own.length, ...usage, usedBytes, quotaBytes }
      })
      return ok({ blueprints })
    }),

    defineAdminMethod(getAccessKey, async ({ blueprint }) => {
      const administered = current()
      if (administered === undefined) return STARTING
      const { service, endpoint } = administered
      const secretAccessKey = service.secretOf(blueprint)
      if (secretAccessKey !== undefined) {
        return ok({ endpoint: endpoint(), region: REGION, accessKeyId: blueprint, secretAccessKey })
      }
      const names = await service.blueprints()
      if (!names.ok) return unavailable(names.error)
      const withKeys = names.value.filter((name) => service.secretOf(name) !== undefined)
      return unknown(blueprint, withKeys)
    }),

    defineAdminMethod(purgeFiles, async ({ blueprint }, { signal }) => {
      const service = current()?.service
      if (service === undefined) return STARTING
      const isRequired = () => service.secretOf(blueprint) !== undefined
      if (isRequired()) return stillRequired(blueprint)
      const mayDelete = () => (isRequired() || signal.aborted ? STOPPED : ok(undefined))
      const purged = await service.storeOf(blueprint).purge(mayDelete)
      if (purged.ok) return ok({})
      return isRequired() ? stillRequired(blueprint) : unavailable(purged.error)
    }),
  ]
}

async function usageByBlueprint(service: FileService | undefined) {
  if (service === undefined) return STARTING
  const blueprints = await service.blueprints()
  if (!blueprints.ok) return unavailable(blueprints.error)
  const all = new Map<string, readonly BucketUsage[]>()
  for (const blueprint of blueprints.value) {
    const buckets = await readUsage(service.storeOf(blueprint).partition)
    if (!buckets.ok) return unavailable(buckets.error)
    all.set(blueprint, buckets.value)
  }
  return ok(all)
}

function unknown(blueprint: string, known: Iterable<string>) {
  return err({
    kind: 'not-found',
    detail: `No blueprint '${blueprint}' requires files; these do: ${[...known].join(', ')}.`,
    next: 'Add requires = ["files"] to the blueprint, and apply it.',
  })
}

function stillRequired(blueprint: string) {
  const next = `To delete it with its data: aether blueprint delete ${blueprint} --data`
  return err({ kind: 'conflict', detail: `${blueprint} still requires files.`, next })
}

function unavailable({ detail }: Refusal) {
  return err({ kind: 'unavailable', detail })
}
