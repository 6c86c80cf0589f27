import type { SliceSummary } from '../../../api-types/blueprints.ts'

/** Formats the count of healthy instances. A rollout runs more than are wanted. */
export function showHealthy({ healthy, wanted }: Pick<SliceSummary, 'healthy' | 'wanted'>): string {
  return healthy > wanted
    ? `${wanted} of ${wanted}, and ${healthy - wanted} extra`
    : `${healthy} of ${wanted}`
}
