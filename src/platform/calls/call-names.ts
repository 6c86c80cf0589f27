import type { NodeId } from '../../base/ids.ts'
import { nearest } from '../../base/nearest.ts'
import { err, ok, type Result } from '../../base/result.ts'
import type { CallFailure } from '../../slice/calls/index.ts'
import { SERVICE_OWNER } from '../agent/tasks.ts'
import { canarySlices } from '../deployments/canary.ts'
import type { Assignment, BlueprintRecord, Read } from '../state/records.ts'
import type { InstanceReport, NodeReport } from '../state/report.ts'

/** A slice that can be called, with the healthy instances that take its calls. */
export type Callee = {
  readonly blueprint: string
  readonly slice: string
  readonly instances: readonly Placed[]
  /**
   * The instances of the slice's canary, while there is one, and their share of the calls in
   * percent.
   */
  readonly canary?: { readonly percent: number; readonly instances: readonly Placed[] }
}

type Placed = InstanceReport & { readonly node: NodeId }

export type CallView = {
  readonly records: {
    readonly blueprints: ReadonlyMap<string, Read<BlueprintRecord>>
    readonly assignments: ReadonlyMap<string, Read<Assignment>>
    readonly services: ReadonlyMap<string, unknown>
  }
  readonly reports: readonly Pick<NodeReport, 'node' | 'instances'>[]
}

/** One version alone gets all calls. */
function splitOf(instances: readonly Placed[], record: BlueprintRecord | undefined) {
  const tried = new Set(canarySlices(record).map(({ build }) => build))
  const others = instances.filter(({ build }) => !tried.has(build))
  if (others.length === 0 || others.length === instances.length) return { instances }
  const percent = record?.canary?.percent ?? 0
  const canary = { percent, instances: instances.filter(({ build }) => tried.has(build)) }
  return { instances: others, canary }
}

/** Resolves the names of slices and services to instances, at one moment. */
export class CallNames {
  /** By `blueprint/slice`. */
  readonly #callees: ReadonlyMap<string, Callee>

  constructor({ records, reports }: CallView) {
    const { blueprints, assignments, services } = records
    const instances = reports.flatMap(({ node, instances }) =>
      instances.filter(({ state }) => state === 'healthy').map((it) => ({ ...it, node })),
    )
    const staying = new Set(
      [...assignments.values()].flatMap(({ record }) =>
        record.instances.flatMap(({ id, build, isLeaving }) => (isLeaving ? [] : `${id} ${build}`)),
      ),
    )
    const slices = [...blueprints].flatMap(([blueprint, { record }]) =>
      [...record.desired.slices, ...canarySlices(record)].map(
        ({ name }) => [blueprint, name] as const,
      ),
    )
    const owned = [...services.keys()].map((name) => [SERVICE_OWNER, name] as const)
    this.#callees = new Map(
      [...slices, ...owned].map(([blueprint, slice]) => {
        const healthy = instances.filter((it) => it.blueprint === blueprint && it.slice === slice)
        const lasting = healthy.filter(
          ({ id, build }) => blueprint === SERVICE_OWNER || staying.has(`${id} ${build}`),
        )
        // What is about to leave answers until others do.
        const taken = lasting.length > 0 ? lasting : healthy
        const { record } = blueprints.get(blueprint) ?? {}
        return [`${blueprint}/${slice}`, { blueprint, slice, ...splitOf(taken, record) }]
      }),
    )
  }

  /** `name` as an instance of the blueprint `from` means it, or an administrator. */
  find(name: string, from: string | undefined): Result<Callee, CallFailure> {
    const exact = this.#callees.get(name)
    if (exact !== undefined) return ok(exact)
    const own =
      this.#callees.get(`${from}/${name}`) ?? this.#callees.get(`${SERVICE_OWNER}/${name}`)
    if (own !== undefined) return ok(own)
    const [first, ...others] = [...this.#callees.values()].filter(({ slice }) => slice === name)
    if (first === undefined) return err(this.#unknown(name))
    if (others.length === 0) return ok(first)
    const names = [first, ...others].map(({ blueprint, slice }) => `${blueprint}/${slice}`)
    return err({
      kind: 'unknown',
      detail: `several blueprints have a slice '${name}'; name one of ${names.join(', ')}`,
    })
  }

  /** All names that an instance of `from` can use, each with what it means. */
  *all(from: string | undefined): Iterable<readonly [string, Callee]> {
    for (const [name, callee] of this.#callees) {
      yield [name, callee]
      const meant = this.find(callee.slice, from)
      if (meant.ok && meant.value === callee) yield [callee.slice, callee]
    }
  }

  #unknown(name: string): CallFailure {
    const known = [...this.#callees.values()].map(({ slice }) => slice)
    const names = [...new Set(known)].sort()
    const meant = nearest(name, names)
    const hint = meant === undefined ? `there are ${names.join(', ')}` : `did you mean '${meant}'?`
    return { kind: 'unknown', detail: `there is no slice or service '${name}'; ${hint}` }
  }
}
