import type { Immutable } from '../slice/index.ts'
import type { Infer } from './endpoint.ts'
import type { deleteArtifacts } from './lifecycle.ts'

type Dependents = Immutable<Pick<Infer<typeof deleteArtifacts.output>, 'needed' | 'unchecked'>>

/** Number of dependents that are named. More would push the rest of the message out of view. */
const NAMED_MAX = 20

/** Returns a line for each reason why a delete needs `force`. */
export function describeDependents({ needed = [], unchecked }: Dependents): string[] {
  const lines = needed.slice(0, NAMED_MAX).map(({ artifact, reason }) => `${artifact}: ${reason}`)
  if (needed.length > NAMED_MAX) lines.push(`and at least ${needed.length - NAMED_MAX} more`)
  if (unchecked !== undefined) lines.push(`Not everything could be checked. ${unchecked}`)
  return lines
}
