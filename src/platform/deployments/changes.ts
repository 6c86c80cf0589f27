import type { SliceChange } from '../../api-types/blueprints.ts'
import { describeChanges } from '../../base/field-changes.ts'
import { type Deployment, javaOf } from '../state/records.ts'

/** Returns how each slice changes from the current deployment to `next`. */
export function changesOf(
  current: Deployment | undefined,
  next: Pick<Deployment, 'slices'>,
): readonly SliceChange[] {
  const before = new Map((current?.slices ?? []).map((slice) => [slice.name, slice]))
  const changes = next.slices.map((slice): SliceChange => {
    const { name, build, instances, artifact } = slice
    const old = before.get(name)

    const change = {
      slice: name,
      instances,
      from: old?.artifact,
      to: artifact,
      java: javaOf(slice),
    }
    if (old === undefined) return { ...change, kind: 'new' }
    if (old.build !== build) return { ...change, kind: 'replaced' }
    return { ...change, kind: old.instances === instances ? 'unchanged' : 'scaled' }
  })
  const nextNames = new Set(next.slices.map(({ name }) => name))
  const removed = [...before.values()]
    .filter(({ name }) => !nextNames.has(name))
    .map(({ name, artifact }): SliceChange => {
      return { slice: name, kind: 'removed', instances: 0, from: artifact }
    })
  return [...changes, ...removed]
}

/** Describes a revision for the audit log, with the artifacts and counts that it has replaced. */
export function auditDetail(
  before: Deployment | undefined,
  after: Deployment,
  summary = after.slices.map(({ artifact }) => artifact).join(', '),
): string {
  const fieldsOf = ({ slices }: Deployment) =>
    Object.fromEntries(slices.map((it) => [it.name, `${it.instances} x ${it.artifact}`]))
  const changes = before && describeChanges(fieldsOf(before), fieldsOf(after))
  return changes === undefined ? summary : `${summary}; ${changes}`
}
