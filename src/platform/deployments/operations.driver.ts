import { err, ok, type Result } from '../../base/result.ts'
import type { StatusReports } from '../agent/status-reports.driver.ts'
import { scaledSlices } from '../autoscaler/scaled.ts'
import type { PlatformRefusal } from '../refusal.ts'
import type { BlueprintRecord, Deployment } from '../state/records.ts'
import { BlueprintStore, type BlueprintStoreOptions } from './blueprint-store.driver.ts'
import { canarySlices } from './canary.ts'
import { capacityProblem } from './checks.ts'
import { javaContextOf, missingJavaOf } from './java-versions.ts'
import { withRestart, withScale } from './operations.ts'

type OperationsOptions = BlueprintStoreOptions & {
  readonly statusReports: StatusReports
  readonly unknown: (name: string) => PlatformRefusal
}

type Committed = Promise<Result<Deployment, PlatformRefusal>>

/**
 * Commits the changes of `aether blueprint restart` and `aether blueprint scale`. The reconciler
 * carries them out.
 */
export class Operations {
  readonly #options: OperationsOptions
  readonly #store: BlueprintStore

  constructor(options: OperationsOptions) {
    this.#options = options
    this.#store = new BlueprintStore(options)
  }

  async restart(name: string, slice: string | undefined): Committed {
    const { state, statusReports } = this.#options
    await statusReports.ask()
    return this.#commit(name, (record) => {
      const context = javaContextOf(name, state.records, statusReports.hosts())
      const [missingJava] = record.desired.slices
        .filter((it) => slice === undefined || it.name === slice)
        .flatMap((it) => missingJavaOf(it, context) ?? [])
      if (missingJava !== undefined) return err({ kind: 'conflict', detail: missingJava })
      return withRestart(record, slice)
    })
  }

  async scale(name: string, slice: string, instances: number): Committed {
    await this.#options.statusReports.ask()
    return this.#commit(name, (record) => {
      const scaled = withScale(record, slice, instances)
      const isScaleUp = record.desired.slices.some(
        (it) => it.name === slice && it.instances < instances,
      )
      if (!scaled.ok || !isScaleUp) return scaled
      const problem = this.#capacityProblem(scaled.value)
      if (problem === undefined) return scaled
      return err({
        kind: 'invalid',
        detail: `${slice} cannot be scaled to ${instances}: ${problem}`,
      })
    })
  }

  #capacityProblem(record: BlueprintRecord): string | undefined {
    const { state, statusReports } = this.#options
    const { desired, scaled } = record
    const running = [...scaledSlices(desired.slices, scaled), ...canarySlices(record)]
    return capacityProblem(desired, running, state.records, statusReports.hosts())
  }

  async #commit(
    name: string,
    change: (record: BlueprintRecord) => Result<BlueprintRecord, PlatformRefusal>,
  ): Committed {
    const written = await this.#store.change(name, (record) =>
      record === undefined ? err(this.#options.unknown(name)) : change(record),
    )
    if (!written.ok) return written
    const { desired } = written.value.after as BlueprintRecord
    return ok(desired)
  }
}
