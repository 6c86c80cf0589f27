import {
  browseBucket,
  getAccessKey,
  getFileStats,
  listBuckets,
  publishBucket,
  purgeFiles,
  unpublishBucket,
} from '../api-types/files.ts'
import { err, ok } from '../base/result.ts'
import { shellWord } from '../base/shell-word.ts'
import { type AdminMethod, defineAdminMethod } from '../slice/index.ts'
import { browse } from './browse.ts'
import type { FileService } from './file-service.ts'
import { REGION } from './operations/buckets.ts'
import { BUCKET_NAME_RULE, isBucketName } from './protocol/request.ts'
import { type Refusal, refuse } from './refusal.ts'
import type { OwnedBucket, PublicName } from './store/public-names.ts'
import { chargedBytes } from './store/quota.ts'
import { addUsage, type BucketUsage, NO_USAGE, readUsage } from './store/usage.ts'

export type RunningService = {
  readonly service: FileService
  /** Returns the URL at which clients reach this node. */
  endpoint(): string
}

const STARTING = err({ kind: 'unavailable', detail: 'The files service is starting.' })

const STOPPED = refuse('ServiceUnavailable', 'The purge was stopped. Run it again.')

/**
 * Defines the admin methods that `aether files` and the console call. `current` returns undefined
 * while the service is starting.
 */
export function adminMethods(current: () => RunningService | undefined): AdminMethod[] {
  return [
    defineAdminMethod(listBuckets, async () => {
      const service = current()?.service
      if (service === undefined) return STARTING
      const all = await readUsageByBlueprint(service)
      if (!all.ok) return all
      const published = await service.publicNames.list()
      if (!published.ok) return unavailable(published.error)
      const buckets = [...all.value].flatMap(([blueprint, bucketUsages]) =>
        bucketUsages.map(({ name, createdMs, ...usage }) => {
          const createdAt = new Date(createdMs).toISOString()
          const publicNames = publicNamesOf(published.value, { blueprint, bucket: name })
          return { blueprint, bucket: name, createdAt, publicNames, ...usage }
        }),
      )
      return ok({ buckets })
    }),

    defineAdminMethod(getFileStats, async ({ blueprint: requested }) => {
      const service = current()?.service
      const all = await readUsageByBlueprint(service)
      if (!all.ok) return all
      if (requested !== undefined && !all.value.has(requested))
        return unknownBlueprint(requested, all.value.keys())
      const shown = [...all.value].filter(([name]) => requested === undefined || name === requested)
      const blueprints = shown.map(([blueprint, bucketUsages]) => {
        const usage = bucketUsages.reduce(addUsage, NO_USAGE)
        const quotaBytes = service?.settingsOf(blueprint)?.quota
        const usedBytes = chargedBytes(usage)
        return { blueprint, buckets: bucketUsages.length, ...usage, usedBytes, quotaBytes }
      })
      return ok({ blueprints })
    }),

    defineAdminMethod(getAccessKey, async ({ blueprint }) => {
      const running = current()
      if (running === undefined) return STARTING
      const { service, endpoint } = running
      const secretAccessKey = service.secretOf(blueprint)
      if (secretAccessKey !== undefined) {
        return ok({ endpoint: endpoint(), region: REGION, accessKeyId: blueprint, secretAccessKey })
      }
      const names = await service.blueprints()
      if (!names.ok) return unavailable(names.error)
      const withKeys = names.value.filter((name) => service.secretOf(name) !== undefined)
      return unknownBlueprint(blueprint, withKeys)
    }),

    defineAdminMethod(browseBucket, async (position) => {
      const service = current()?.service
      if (service === undefined) return STARTING
      const found = await requireBucket(service, position)
      if (!found.ok) return found
      const page = await browse(service.storeOf(position.blueprint), position)
      if (page.ok) return page
      const { kind, detail } = page.error
      return kind === 'KeyTooLongError' ? err({ kind: 'invalid', detail }) : unavailable(page.error)
    }),

    defineAdminMethod(publishBucket, async ({ blueprint, bucket, name = bucket }) => {
      const running = current()
      if (running === undefined) return STARTING
      const { service, endpoint } = running
      if (service.secretOf(blueprint) === undefined)
        return unknownBlueprint(blueprint, service.served())
      const found = await requireBucket(service, { blueprint, bucket })
      if (!found.ok) return found
      if (!isBucketName(name)) return err({ kind: 'invalid', detail: BUCKET_NAME_RULE })
      const added = await service.publicNames.add({ name, blueprint, bucket })
      if (added.ok) return ok({ name, url: `${endpoint()}/${name}/` })
      if (added.error.kind !== 'BucketAlreadyExists') return unavailable(added.error)
      const next = `Choose another name: aether files publish ${shellWord(blueprint)} ${shellWord(bucket)} --as NAME`
      return err({ kind: 'conflict', detail: added.error.detail, next })
    }),

    defineAdminMethod(unpublishBucket, async (ownedBucket) => {
      const service = current()?.service
      if (service === undefined) return STARTING
      const found = await requireBucket(service, ownedBucket)
      if (!found.ok) return found
      const published = await service.publicNames.list()
      if (!published.ok) return unavailable(published.error)
      const names = publicNamesOf(published.value, ownedBucket)
      for (const name of names) {
        const removed = await service.publicNames.remove(name)
        if (!removed.ok) return unavailable(removed.error)
      }
      return ok({ names })
    }),

    defineAdminMethod(purgeFiles, async ({ blueprint }, { signal }) => {
      const service = current()?.service
      if (service === undefined) return STARTING
      const isRequired = () => service.secretOf(blueprint) !== undefined
      if (isRequired()) return stillRequired(blueprint)
      const mustStop = () => isRequired() || signal.aborted
      const mayDelete = () => (mustStop() ? STOPPED : ok(undefined))
      const purged = await service.storeOf(blueprint).purge(mayDelete)
      if (purged.ok) return ok({})
      return isRequired() ? stillRequired(blueprint) : unavailable(purged.error)
    }),
  ]
}

async function readUsageByBlueprint(service: FileService | undefined) {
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

async function requireBucket(service: FileService, { blueprint, bucket }: OwnedBucket) {
  const blueprints = await service.blueprints()
  if (!blueprints.ok) return unavailable(blueprints.error)
  if (!blueprints.value.includes(blueprint)) return unknownBlueprint(blueprint, blueprints.value)
  const found = await service.storeOf(blueprint).buckets.get(bucket)
  if (found.ok) return found
  if (found.error.kind !== 'NoSuchBucket') return unavailable(found.error)
  const detail = `${blueprint} has no bucket '${bucket}'.`
  return err({ kind: 'not-found', detail, next: 'List the buckets: aether files list' })
}

function publicNamesOf(
  published: readonly PublicName[],
  { blueprint, bucket }: OwnedBucket,
): string[] {
  return published
    .filter((each) => each.blueprint === blueprint && each.bucket === bucket)
    .map(({ name }) => name)
}

function unknownBlueprint(blueprint: string, existingNames: Iterable<string>) {
  return err({
    kind: 'not-found',
    detail: `No blueprint named '${blueprint}' uses the files service; blueprints that do: ${[...existingNames].join(', ')}.`,
    next: 'Add requires = ["files"] to the blueprint, and apply it.',
  })
}

function stillRequired(blueprint: string) {
  const next = `To delete the blueprint and its data: aether blueprint delete ${shellWord(blueprint)} --data`
  return err({ kind: 'conflict', detail: `${blueprint} still requires the files service.`, next })
}

function unavailable({ detail }: Refusal) {
  return err({ kind: 'unavailable', detail })
}
