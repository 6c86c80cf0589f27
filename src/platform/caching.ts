import { createHash } from 'node:crypto'
import { bytesOfHex } from '../base/bytes.ts'
import type { CacheServiceConfig, ClusterView, KnownToken } from '../cache/index.ts'
import { makeInstanceToken, serviceOwner } from './agent/instance-token.ts'
import type { Read } from './scheduler/scheduler.ts'
import type { BlueprintRecord } from './state/records.ts'

type Records = {
  readonly blueprints: ReadonlyMap<string, Read<BlueprintRecord>>
  readonly key: string | undefined
}

/** The service that keeps the caches. */
export const CACHING = 'caching'

/** Whether the instances of a blueprint get the address of their caches. */
export function usesCaches({ requires }: Pick<BlueprintRecord['desired'], 'requires'>): boolean {
  return requires.some(({ service }) => service === CACHING)
}

/** What the process of the caches on each node is told. `tokens` are those that people have made. */
export function cacheServiceConfig(
  { blueprints, key: secret = '' }: Records,
  tokens: readonly KnownToken[],
  cluster?: ClusterView,
): CacheServiceConfig {
  const key = bytesOfHex(secret)
  const users = [...blueprints].filter(([, { record }]) => usesCaches(record.desired))
  const instances = users.map(([blueprint]) => {
    const digest = sha256(makeInstanceToken(key, blueprint))
    return { digest, name: `instance of ${blueprint}`, blueprint, isOfInstances: true }
  })
  const table = {
    tokens: [...tokens, ...instances],
    declared: Object.fromEntries(
      users.map(([name, { record }]) => [name, record.desired.caches ?? {}]),
    ),
    cluster,
    key: makeInstanceToken(key, serviceOwner(`${CACHING}.administration`)),
  }
  return { ...table, version: sha256(JSON.stringify(table)).slice(0, 16) }
}

/** Variables in which programs look for the address of Redis, as frameworks document them. */
export function redisVariables(url: string): Readonly<Record<string, string>> {
  return { REDIS_URL: url, SPRING_DATA_REDIS_URL: url }
}

function sha256(text: string): string {
  return createHash('sha256').update(text).digest('hex')
}
