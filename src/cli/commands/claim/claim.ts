import * as api from '../../../api-types/claims.ts'
import { ok } from '../../../base/result.ts'
import { shellWord } from '../../../base/shell-word.ts'
import { formatUtcMinute } from '../../../base/timestamp.ts'
import { callRepository } from '../../../client/api.ts'
import { plain } from '../../../client/plain.ts'
import type { Server } from '../../../client/server.ts'
import { collectClaims } from '../../../safeguards/doctor/facts.ts'
import { plainTable } from '../../output/table.ts'
import { warn } from '../../output/warn.ts'
import type { CommandOutcome, Session } from '../../session/session.ts'

/** Reads pages of claims until there are at least `countMax` claims, or no more pages. */
export function readClaims(server: Server, target?: string, countMax = Infinity) {
  return collectClaims(
    (after) => callRepository(server, api.listClaims, { target, after }),
    countMax,
  )
}

const CHECK_LABELS = { unanswered: 'no answer', published: 'yes', absent: 'no', decided: '' }

/** Runs `aether claim list`. */
export async function list(target: string | undefined, session: Session): CommandOutcome {
  const listed = await readClaims(session.server, target)
  if (!listed.ok) return listed
  if (!listed.value.isComplete) {
    warn(
      session,
      'the list may be incomplete, because earlier deploys are still being scanned. All claims are enforced, even those missing from the list',
    )
  }
  const rows = listed.value.claims.map((claim) => [
    claim.isClaimed ? claim.target : `${claim.target} (only shared)`,
    claim.repository,
    formatUtcMinute(claim.timeMs),
    claim.by,
    claim.isClaimed ? CHECK_LABELS[claim.check ?? 'decided'] : '',
    [...claim.sharedWith, ...(claim.suppliedBy ?? []).map((it) => `${it} (other artifacts)`)].join(
      ', ',
    ),
    claim.hides.join(', '),
  ])
  const headings = [
    'target',
    'deployed to',
    'since (UTC)',
    'by',
    'on Central',
    'shared with',
    'hides',
  ]
  const text = rows.length === 0 ? 'Nothing is claimed.' : plainTable(headings, rows)
  return ok({ data: listed.value, text })
}

/** Runs `aether claim add`. */
export async function add(organisation: string, session: Session): CommandOutcome {
  const added = await callRepository(session.server, api.addClaim, { target: organisation })
  if (!added.ok) return added
  const { target, suppliers, sharedWith = [] } = added.value
  for (const upstream of sharedWith) {
    warn(
      session,
      `${target} stays shared with ${upstream}. To end that: aether claim unshare ${shellWord(target)} --with ${shellWord(upstream)}`,
    )
  }
  for (const upstream of suppliers) {
    warn(
      session,
      `${upstream} has supplied files of ${target}, and is no longer asked for others. To allow a public groupId: aether claim share <groupId> --with ${shellWord(upstream)}`,
    )
  }
  const text = `Claimed ${target}. To undo it: aether claim remove ${shellWord(target)}`
  return ok({ data: added.value, text: plain(text) })
}

/** Runs `aether claim share`, which lets an upstream supply a claimed artifact or groupId. */
export async function share(target: string, upstream: string, { server }: Session): CommandOutcome {
  const shared = await callRepository(server, api.shareClaim, { target, upstream })
  if (!shared.ok) return shared
  const scope = target.includes(':')
    ? target
    : `all artifacts of ${target}, including artifacts deployed to this server`
  const lines = [
    `${upstream} may now supply versions of ${scope}. Run Maven with -U, because it caches failed lookups.`,
    `To undo it: aether claim unshare ${shellWord(target)} --with ${shellWord(upstream)}`,
  ]
  return ok({ data: shared.value, text: lines.map(plain).join('\n') })
}

/** Runs `aether claim unshare`. */
export async function unshare(
  target: string,
  upstream: string,
  { server }: Session,
): CommandOutcome {
  const unshared = await callRepository(server, api.unshareClaim, { target, upstream })
  if (!unshared.ok) return unshared
  const text = `Aether no longer fetches versions of ${target} from ${upstream}. Builds can still download versions that are already cached, unless you block those versions.`
  return ok({ data: unshared.value, text: plain(text) })
}

/** Runs `aether claim remove`. */
export async function remove(target: string, { server }: Session): CommandOutcome {
  const removed = await callRepository(server, api.removeClaim, { target })
  if (!removed.ok) return removed
  const { claimedGroup, privateGroup } = removed.value
  const lines = [
    target.endsWith('.*')
      ? `${target} is not claimed now. Only aether claim add claims it again.`
      : `Removed the claim on ${target}. The next deploy can recreate the claim.`,
  ]
  if (!target.includes(':')) {
    lines.push(
      `Claims on its artifacts and subgroups were not removed. To list them: aether claim list ${shellWord(target.replace(/\.\*$/, ''))}`,
    )
  }
  if (claimedGroup !== undefined) {
    lines.push(
      `The claim on the group ${claimedGroup} still applies. To remove that claim too: aether claim remove ${shellWord(claimedGroup)}`,
    )
  }
  if (privateGroup !== undefined) {
    lines.push(
      `${target} is not requested from upstreams while ${privateGroup} is in private_groups.`,
    )
  }
  return ok({ data: removed.value, text: lines.map(plain).join('\n') })
}

/** Runs `aether claim copies`, which lists the cached files that `private_groups` blocks. */
export async function copies(session: Session): CommandOutcome {
  const listed = await callRepository(session.server, api.listStoppedCopies, {})
  if (!listed.ok) return listed
  const rows = listed.value.copies.map((copy) => [
    copy.repository,
    copy.path,
    formatUtcMinute(copy.timeMs),
  ])
  if (!listed.value.isComplete) warn(session, `showing only the first ${rows.length}`)
  const table = plainTable(['repository', 'path', 'fetched (UTC)'], rows)
  const text = rows.length === 0 ? 'No cached files match private_groups.' : table
  return ok({ data: listed.value, text })
}
