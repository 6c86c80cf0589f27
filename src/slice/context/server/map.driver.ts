import { assert } from '../../../base/assert.ts'
import type { DistributedMap, MapOperation, MapSpace } from '../../../base/port.ts'
import { ok } from '../../../base/result.ts'
import { valueReader } from '../protocol.ts'
import type { Request } from '../requests.ts'
import type { Handlers } from './handlers.driver.ts'
import type { Namespace } from './namespace.ts'

/**
 * Limit of spaces per service, since the node keeps an object for each. Topics and buckets are
 * partition keys, so they do not count.
 */
const SPACES_MAX = 64

/** Returns the handlers for one connection's map requests, limited to its service's spaces. */
export function mapHandlers(map: DistributedMap, namespace: Namespace): Handlers<'map.'> {
  const openNames = new Set<string>()

  function openSpace({ space, isEventual }: Request<'map.version'>): MapSpace {
    const name = namespace.space(space, isEventual)
    assert(
      openNames.has(name) || openNames.size < SPACES_MAX,
      `a service can open at most ${SPACES_MAX} namespaces in the map`,
    )
    const opened = map.space(name, { consistency: isEventual ? 'eventual' : 'strong' })
    openNames.add(name)
    return opened
  }

  return {
    async 'map.get'(request) {
      const found = await openSpace(request).get(request.partitionKey, request.sortKey)
      if (!found.ok) return { json: found }
      if (found.value === undefined) return { json: ok(undefined) }
      const { value, version } = found.value
      return { json: ok({ version, sizeBytes: value.length }), bytes: [value] }
    },

    async 'map.scan'(request) {
      const { partitionKey, prefix, options } = request
      const page = await openSpace(request).scan(partitionKey, prefix, options)
      if (!page.ok) return { json: page }
      const { entries, next, version } = page.value
      const entryHeads = entries.map(({ sortKey, version, value }) => {
        return { sortKey, version, sizeBytes: value.length }
      })
      const bytes = entries.map(({ value }) => value)
      return { json: ok({ entries: entryHeads, next, version }), bytes }
    },

    async 'map.version'(request) {
      return { json: await openSpace(request).version(request.partitionKey) }
    },

    async 'map.write'(request, bytes) {
      const { partitionKey, requestId } = request
      const nextValue = valueReader(bytes)
      const operations = request.operations.map((operation): MapOperation => {
        if (operation.kind !== 'put') return operation
        const { sizeBytes, ...put } = operation
        return { ...put, value: nextValue(sizeBytes) }
      })
      return { json: await openSpace(request).write(partitionKey, operations, { requestId }) }
    },
  }
}
