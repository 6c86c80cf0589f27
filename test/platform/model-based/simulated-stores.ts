/** What lies below the platform in the simulation: a repository of probes, blobs and the map. */
import { existsSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { buffer } from 'node:stream/consumers'
import { sha256Hex } from '../../../src/base/hash.ts'
import { ok } from '../../../src/base/result.ts'
import { jarOf } from '../../support/fixture/jar.ts'

/** Has a jar for any coordinates, in `directory`. */
export function simulatedStores(directory) {
  let references = 0
  const retain = async (digest) => ok({ digest, sizeBytes: 1, reference: `${++references}` })
  const pathOf = (digest) => join(directory, `${digest}.jar`)
  /** The blobs without a file, which are the dependency lists of thin jars. */
  const lists = new Map()
  const blobs = {
    retain,
    async put(bytes, { digest } = {}) {
      if (digest !== undefined) return retain(digest)
      const list = await buffer(bytes)
      lists.set(sha256Hex(list), list)
      return retain(sha256Hex(list))
    },
    async get(digest) {
      const pieces = [lists.get(digest)]
      return ok({ next: async () => ok(pieces.shift()), close() {} })
    },
    release: async () => ok(),
  }
  const entries = new Map()
  const space = {
    async write(_partition, operations) {
      for (const { kind, sortKey, value } of operations) {
        if (kind === 'put') entries.set(sortKey, { sortKey, value })
        else entries.delete(sortKey)
      }
      return ok({})
    },
    get: async (_partition, sortKey) => ok(entries.get(sortKey)),
    scan: async () => ok({ entries: [...entries.values()] }),
  }
  return {
    /** Stores `jar`, by default that of a JavaScript slice. */
    async publish(artifact, jar) {
      const path = pathOf(sha256Hex(artifact))
      if (existsSync(path)) return
      const manifest = [`Slice-Artifact: ${artifact}`, 'Slice-Main: main.mjs']
      writeFileSync(path, jar ?? (await jarOf(manifest, [['main.mjs', '']])))
    },
    artifacts: {
      open: async (artifact) => ok({ sha256: sha256Hex(artifact) }),
      classPath: async () => ok({ jars: [], warnings: [] }),
      advisoryWarnings: async () => [],
    },
    blobs,
    jars: { path: async (digest) => ok(pathOf(digest)) },
    map: { space: () => space },
  }
}
