/** The admin method behind `aether delete`. */
import type * as z from 'zod/mini'
import { describeDependents } from '../../../api-types/deletion-text.ts'
import type { deleteArtifacts } from '../../../api-types/lifecycle.ts'
import { bytesToFree } from '../../../base/disk-shortage.ts'
import { Plan } from '../../../base/plan.ts'
import { err, ok, type Result } from '../../../base/result.ts'
import { shellWord } from '../../../base/shell-word.ts'
import { type AdminCall, type Hosting, maySomewhere, type Principal } from '../../../slice/index.ts'
import { forbidden, type Refusal } from '../../model/refusal.ts'
import { isPattern, parseSelector } from '../../model/selector.ts'
import { isSnapshot } from '../../model/version.ts'
import { checkNotRestoring } from '../../store/restore-state.ts'
import { clientActor } from '../entry-points.ts'
import { addRemoved, NOTHING_REMOVED, newRemovalCause } from '../removal.ts'
import { previewDelete } from './delete-preview.ts'
import { type DeleteParts, type DeleteTarget, findTarget } from './delete-target.ts'
import type { RemoveOptions, Remover } from './remover.ts'
import { type NotTakenBack, notTakenBack, TakeBack, type TakeBackParts } from './take-back.ts'

export type DeleteAdminParts = DeleteParts &
  TakeBackParts & { readonly remover: Remover; readonly hosting: Hosting }

type Input = z.output<typeof deleteArtifacts.input>

type Needed = { readonly artifact: string; readonly reason: string }

/** Functions that read POMs. They are injected because they belong to a higher layer. */
export type DeletePomReaders = {
  /** Resolves a request with a pattern or `--modules`. */
  readonly findModules: typeof findTarget
  readonly findDependents: (
    target: DeleteTarget,
    call: AdminCall,
  ) => Promise<Result<readonly Needed[], Refusal>>
}

/** `takeBack` is set if the sender lacks the right to delete. */
type Resolved = DeleteTarget & { readonly takeBack?: TakeBack }

const LOW_SPACE =
  'Disk space is low, and files in the trash still take space. To free it: aether trash purge <target>'

export async function runDelete(
  parts: DeleteAdminParts,
  poms: DeletePomReaders,
  input: Input,
  call: AdminCall,
) {
  const { principal, progress, from } = call
  const found = await resolve(parts, poms, input, principal)
  if (!found.ok) return 'status' in found.error ? found : acknowledgeMissing(parts, found.error)
  const { repository, artifacts, remainingParent, takeBack } = found.value
  // Nobody should be asked to confirm a delete that cannot run.
  const allowed = input.dryRun ? ok(undefined) : checkNotRestoring(parts.hosting)
  if (!allowed.ok) return allowed
  const checked = await poms.findDependents(found.value, call)
  if (takeBack && !checked.ok) return checked
  const needed = checked.ok ? checked.value : []
  const unchecked = checked.ok ? undefined : checked.error.detail
  const objections = describeDependents({ needed, unchecked })
  const faults = objections.map((detail) => ({ detail }))
  if (faults.length > 0 && takeBack) return err({ ...notTakenBack('others need it'), faults })
  if (faults.length > 0 && !input.force && !input.dryRun) return err({ ...STILL_NEEDED, faults })
  const space = input.purge ? undefined : await parts.hosting.freeSpace()
  const isSpaceLow = space !== undefined && bytesToFree(space) > 0
  const target = {
    repository: repository.name,
    artifacts,
    remainingParent,
    needed: needed.length > 0 ? needed : undefined,
    unchecked,
    warnings: isSpaceLow ? [LOW_SPACE] : undefined,
    isTakeBack: takeBack && true,
  }
  const hasPlan = input.dryRun || input.plan !== undefined
  const plan = hasPlan ? Plan.of(repository.name, objections.toSorted()) : undefined
  if (plan !== undefined) {
    const counted = await previewDelete(parts, found.value, plan)
    if (!counted.ok) return acknowledgeMissing(parts, counted.error)
    const purgedFiles = input.purge ? counted.value.files : 0
    if (input.dryRun) return ok({ ...target, ...counted.value, purgedFiles, plan: plan.id })
    const confirmed = plan.confirm(input.plan)
    if (!confirmed.ok) return confirmed
  }
  const entryPoint = takeBack ? 'takeBack' : input.purge ? 'purge' : 'delete'
  const cause = newRemovalCause(parts.store, clientActor(entryPoint, principal, from))
  let done = 0
  const onRemoved = () => progress({ message: 'deleting versions', done: ++done })
  const remove = () => removeAll(parts, found.value, { cause, plan, onRemoved })
  const id = cause.deletion?.id
  const removed = await (takeBack ? takeBack.run(id ?? '', remove) : remove())
  if (!removed.ok) return removed
  const { files, purgedFiles } = removed.value
  return ok({ ...target, ...removed.value, deletion: purgedFiles < files ? id : undefined })
}

/** Finds what to delete or, if the principal may not delete that, the release to take back. */
async function resolve(
  parts: DeleteAdminParts,
  { findModules }: DeletePomReaders,
  input: Input,
  principal: Principal,
): Promise<Result<Resolved, Refusal | NotTakenBack>> {
  const find = input.modules === true || isPattern(input.target) ? findModules : findTarget
  const found = maySomewhere(principal, 'delete')
    ? await find(parts, principal, input)
    : err(forbidden({ action: 'delete', repository: input.repository }))
  if (found.ok || found.error.kind !== 'forbidden') return found
  // Anonymous publishers cannot be told apart.
  if (principal.isAnonymous || !isReleaseVersion(input.target)) return found
  const release = await findModules(parts, principal, { ...input, modules: true, action: 'deploy' })
  if (!release.ok) return release.error.kind === 'forbidden' ? found : release
  const { repository, selectors } = release.value
  const next = `To take back the whole release: aether delete ${shellWord(input.target)} --modules --repository ${shellWord(repository.name)}`
  const takeBack = new TakeBack(parts, release.value, principal)
  const checked = await takeBack.check()
  if (!checked.ok) return checked
  if (input.force || input.purge) {
    return err(notTakenBack('--force and --purge need the right to delete', next))
  }
  if (selectors.length > 1 && !input.modules) return err(notTakenBack('it has more modules', next))
  return ok({ ...release.value, takeBack })
}

function isReleaseVersion(target: string): boolean {
  const selector = isPattern(target) ? undefined : parseSelector(target)
  const version = selector?.ok && selector.value.kind === 'artifact' && selector.value.version
  return typeof version === 'string' && !isSnapshot(version)
}

async function removeAll(
  { remover }: DeleteAdminParts,
  { repository, selectors }: DeleteTarget,
  options: RemoveOptions,
) {
  let total = NOTHING_REMOVED
  for (const selector of selectors) {
    const removed = await remover.removeSelected(repository, selector, options)
    if (!removed.ok) return remover.acknowledge<never>(options.cause, removed)
    total = addRemoved(total, removed.value)
  }
  return remover.acknowledge(options.cause, ok(total))
}

/** "Not found" may answer the repetition of a delete, whose artifacts are no longer known. */
function acknowledgeMissing({ withdrawals }: DeleteAdminParts, error: Refusal) {
  return error.kind === 'not-found' ? withdrawals.acknowledge<never>(err(error), 'all') : err(error)
}

const STILL_NEEDED = {
  status: 409,
  title: 'Still needed',
  kind: 'needed',
  detail: 'Nothing was deleted, since builds or applications may need it:',
  next: 'To delete it anyway, add --force.',
}
