import type { Job, Jobs } from '../../base/jobs.ts'
import { isTooOld } from '../../base/previous-release.ts'
import { err, ok, type Result } from '../../base/result.ts'
import type { Report } from '../../cluster/index.ts'
import type { ServiceRecord } from '../state/records.ts'
import type { PlatformState } from '../state/state.driver.ts'
import { replacementFor } from './bundled-version.ts'
import type { Bundled, ServiceCatalog } from './catalog.driver.ts'
import { completeUpgrade } from './service-change.ts'
import type { ServiceStore } from './service-store.driver.ts'

type TooOldServicesOptions = {
  readonly store: ServiceStore
  readonly catalog: ServiceCatalog
  readonly state: PlatformState
  readonly jobs: Jobs
  readonly report: Report
}

type Outcome = Result<void, { readonly reason: string } | { readonly detail: string }>

/**
 * Moves each bundled service that is older than the previous release to the installed version, even
 * if it is pinned. All nodes switch at once, since the old version cannot run beside the new one.
 */
export class TooOldServices {
  readonly #options: TooOldServicesOptions
  readonly #job: Job

  constructor(options: TooOldServicesOptions) {
    const { jobs, state } = options
    this.#options = options
    const failure = 'a service could not be moved to the installed version'
    this.#job = jobs.add({ name: 'service-replacement', run: () => this.replace(), failure })
    // A restore brings back the versions of its backup.
    state.onChange(() => {
      const services = [...state.records.services.values()]
      if (services.some(({ record }) => isTooOld(record.current.version))) this.#job.start(0)
    })
  }

  async replace(): Promise<Outcome> {
    const { store, catalog } = this.#options
    const bundled = await catalog.bundled()
    for (const { name } of bundled) {
      const record = await store.read(name)
      if (!record.ok) return record
      const jar = record.value && replacementFor(name, record.value.current.version, bundled)
      const replaced = jar && (await this.#replaceWith(jar))
      if (replaced?.ok === false) return replaced
    }
    return ok(undefined)
  }

  close(): Promise<void> {
    return this.#job.close()
  }

  async #replaceWith({ name, version, descriptor, read }: Bundled): Promise<Outcome> {
    const { store, catalog, report } = this.#options
    const jar = await catalog.keep(name, version, read())
    if (!jar.ok) return jar
    const next = { version, jar: jar.value, descriptor, isPinned: false, nodes: [] }
    const change = (record: ServiceRecord | undefined) =>
      record && isTooOld(record.current.version) ? completeUpgrade({ ...record, next }) : record
    const written = await store.change(name, change)
    if (!written.ok) return err(written.error)
    const isOwnWrite = written.value?.current.jar.reference === jar.value.reference
    if (isOwnWrite) report('info', MOVED_MESSAGE, { service: name, version })
    else await catalog.release(jar.value)
    return ok(undefined)
  }
}

const MOVED_MESSAGE = 'moved a service that was too old to the installed version'
