/** Says which claims Central has to be asked about. Claims are given narrowest first. */

import { RUN_GROUP } from '../../../api-types/claims.ts'
import { SERVICE_GROUP } from '../../../slice/index.ts'
import { isSameOrganisation } from '../../model/organisation.ts'
import { isClaimed } from './claim-store.ts'
import { type ClaimTarget, groupIdOf } from './claim-target.ts'
import type { FoundClaim } from './claims.ts'

/**
 * Returns the widest claim that has no answer yet. Claims within one that stands need none, so that
 * what appears on Central later opens nothing.
 */
export function firstUnanswered(found: readonly FoundClaim[]): FoundClaim | undefined {
  const deciding = widestUnpublished(found)
  return deciding && !stands(deciding) ? deciding : undefined
}

/** Returns what is known about the narrowest claim, given the claims that enclose it. */
export function checkOf(found: readonly FoundClaim[]) {
  const deciding = widestUnpublished(found)
  if (deciding === undefined) return 'published'
  if (!stands(deciding)) return 'unanswered'
  return deciding.entry.check === 'absent' ? 'absent' : 'decided'
}

/** Reports whether no answer can change the claim, or any claim within it. */
export function stands({ target, entry }: FoundClaim): boolean {
  if (!isClaimed(entry)) return false
  const isDecided = entry.check === 'decided' || entry.repository === ''
  return entry.check === 'absent' || isDecided || isAethers(target)
}

/** Reports whether the target names Aether's services, its library, or a jar of `aether run`. */
export function isAethers(target: ClaimTarget): boolean {
  const groupId = groupIdOf(target)
  return groupId === RUN_GROUP || isSameOrganisation(groupId, SERVICE_GROUP)
}

function widestUnpublished(found: readonly FoundClaim[]): FoundClaim | undefined {
  return found.findLast(({ entry }) => isClaimed(entry) && entry.check !== 'published')
}
