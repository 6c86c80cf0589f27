import { generateKeyPairSync } from 'node:crypto'
import { readFile } from 'node:fs/promises'
import { assert } from '../../base/assert.ts'
import type { AdminMethod, InlineContext } from '../../slice/index.ts'
import type { Backend } from './backend.ts'
import { BundleKeys } from './bundle-keys.ts'
import { migrationRecordMethods } from './migration-record.ts'
import { keyMethods, siteMethods } from './mirror-methods.ts'
import { partMethods } from './part-methods.ts'
import type { AdminParts } from './parts.ts'
import { artifactMethods, repositoryMethods } from './repository-methods.ts'
import { registerUpstreamMetrics } from './upstream-metrics.ts'

/**
 * The admin methods for repositories, upstreams, bundles and migrations. They may be called only
 * between `open` and `close`.
 */
export class RepositoryAdmin {
  #parts: AdminParts | undefined

  readonly methods: readonly AdminMethod[] = [
    repositoryMethods,
    artifactMethods,
    siteMethods,
    partMethods,
    keyMethods,
    migrationRecordMethods,
  ].flatMap((define) => define(() => this.#requireOpen()))

  get backend(): Backend {
    return this.#requireOpen().backend
  }

  open(context: InlineContext, backend: Backend, confirmRules: AdminParts['confirmRules']): void {
    const keys = new BundleKeys({
      context,
      readFile: (path) => readFile(path, 'utf8'),
      generateKey: () =>
        generateKeyPairSync('ed25519')
          .privateKey.export({ type: 'pkcs8', format: 'pem' })
          .toString(),
    })
    this.#parts = { context, backend, keys, confirmRules }
    registerUpstreamMetrics(context.metrics, async () => {
      const upstreams = await this.#parts?.backend.remotes()
      return upstreams?.ok ? upstreams.value : []
    })
  }

  close(): void {
    this.#parts = undefined
  }

  #requireOpen(): AdminParts {
    assert(this.#parts !== undefined, 'artifact-repo was called while it was not ACTIVE')
    return this.#parts
  }
}
