/** The admin methods behind `aether delete` and `aether trash`. */
import type * as z from 'zod/mini'
import { describeDependents } from '../../../api-types/deletion-text.ts'
import {
  deleteArtifacts,
  listTrash,
  purgeTrash,
  restoreFromTrash,
} from '../../../api-types/lifecycle.ts'
import { bytesToFree } from '../../../base/disk-shortage.ts'
import { Plan } from '../../../base/plan.ts'
import { err, ok, type Result } from '../../../base/result.ts'
import {
  type Action,
  type AdminCall,
  type AdminMethod,
  defineAdminMethod,
  type Hosting,
  type Principal,
  type Target,
} from '../../../slice/index.ts'
import { forbidden, type Refusal, refusal } from '../../model/refusal.ts'
import { otherModulesOf, type Release } from '../../model/release.ts'
import { isPattern, parseSelector } from '../../model/selector.ts'
import { artifactAt, groupIdOfDirectory } from '../../policy/access/group-id.ts'
import { describeAmount } from '../../store/entry-move.ts'
import { checkNotRestoring } from '../../store/restore-state.ts'
import type { Withdrawals } from '../../store/withdrawals.ts'
import { clientActor } from '../entry-points.ts'
import type { Outbox } from '../outbox.ts'
import { addRemoved, NOTHING_REMOVED, newRemovalCause } from '../removal.ts'
import { previewDelete } from './delete-preview.ts'
import { type DeleteParts, type DeleteTarget, findTarget } from './delete-target.ts'
import type { Remover } from './remover.ts'
import { type NeedsRestore, restoreNeeds } from './restore-needs.ts'
import { type ItemFilter, isSelected, type Restored, type Trash } from './trash.ts'
import { expiryMsOf, itemName, type TrashItem } from './trash-index.ts'

type TrashAdminParts = DeleteParts & {
  readonly remover: Remover
  readonly withdrawals: Withdrawals
  readonly trash: Trash
  readonly outbox: Outbox
  readonly hosting: Hosting
}

type Filter = z.output<typeof restoreFromTrash.input>

type Needed = { readonly artifact: string; readonly reason: string }

/** Functions that read POMs. They are injected because they belong to a higher layer. */
type PomReaders = {
  /** Resolves a request with a pattern or `--modules`. */
  readonly findModules: typeof findTarget
  readonly findTrashedRelease: (
    parts: DeleteParts,
    target: string,
    visible: ItemFilter,
  ) => Promise<Result<Release | undefined, Refusal>>
  readonly findTrashedNeeds: NeedsRestore['findNeeds']
  readonly findDependents: (
    target: DeleteTarget,
    call: AdminCall,
  ) => Promise<Result<readonly Needed[], Refusal>>
}

const LOW_SPACE = 'Disk space is low, so the trash may be purged early.'

export function trashMethods(
  parts: () => TrashAdminParts,
  poms: PomReaders,
): readonly AdminMethod[] {
  return [
    defineAdminMethod(deleteArtifacts, (input, call) => remove(parts(), poms, input, call)),
    defineAdminMethod(listTrash, (input, call) => list(parts(), input, call)),
    defineAdminMethod(restoreFromTrash, (input, call) => restore(parts(), poms, input, call)),
    defineAdminMethod(purgeTrash, (input, call) => purge(parts(), input, call)),
  ]
}

async function remove(
  parts: TrashAdminParts,
  { findModules, findDependents }: PomReaders,
  input: z.output<typeof deleteArtifacts.input>,
  call: AdminCall,
) {
  const { principal, progress, from } = call
  const isMultiModule = input.modules === true || isPattern(input.target)
  const found = await (isMultiModule
    ? findModules(parts, principal, input)
    : findTarget(parts, principal, input))
  if (!found.ok) return acknowledgeMissing(parts, found)
  const { repository, selectors, artifacts, remainingParent } = found.value
  // Nobody should be asked to confirm a delete that cannot run.
  const allowed = input.dryRun ? ok(undefined) : checkNotRestoring(parts.hosting)
  if (!allowed.ok) return allowed
  const checked = await findDependents(found.value, call)
  const needed = checked.ok ? checked.value : []
  const unchecked = checked.ok ? undefined : checked.error.detail
  const objections = describeDependents({ needed, unchecked })
  if (objections.length > 0 && !input.force && !input.dryRun) return err(stillNeeded(objections))
  const space = input.purge ? undefined : await parts.hosting.freeSpace()
  const isTrashAtRisk = space !== undefined && bytesToFree(space) > 0
  const target = {
    repository: repository.name,
    artifacts,
    remainingParent,
    needed: needed.length > 0 ? needed : undefined,
    unchecked,
    warnings: isTrashAtRisk ? [LOW_SPACE] : undefined,
  }
  const hasPlan = input.dryRun || input.plan !== undefined
  const plan = hasPlan ? Plan.of(repository.name, objections.toSorted()) : undefined
  if (plan !== undefined) {
    const counted = await previewDelete(parts, found.value, plan)
    if (!counted.ok) return acknowledgeMissing(parts, counted)
    const purgedFiles = input.purge ? counted.value.files : 0
    if (input.dryRun) return ok({ ...target, ...counted.value, purgedFiles, plan: plan.id })
    const confirmed = plan.confirm(input.plan)
    if (!confirmed.ok) return confirmed
  }
  const cause = newRemovalCause(
    parts.store,
    clientActor(input.purge ? 'purge' : 'delete', principal, from),
  )
  const options = { cause, plan, onRemoved: progressCounter(progress, 'deleting versions') }
  let total = NOTHING_REMOVED
  for (const selector of selectors) {
    const removed = await parts.remover.removeSelected(repository, selector, options)
    if (!removed.ok) return parts.remover.acknowledge<never>(cause, removed)
    total = addRemoved(total, removed.value)
  }
  const deletion = total.purgedFiles < total.files ? cause.deletion?.id : undefined
  return parts.remover.acknowledge(cause, ok({ ...target, ...total, deletion }))
}

/** "Not found" may answer the repetition of a delete, whose artifacts are no longer known. */
function acknowledgeMissing({ withdrawals }: TrashAdminParts, failure: Result<never, Refusal>) {
  const isMissing = !failure.ok && failure.error.kind === 'not-found'
  return isMissing ? withdrawals.acknowledge<never>(failure, 'all') : failure
}

function stillNeeded(objections: readonly string[]) {
  return {
    status: 409,
    title: 'Still needed',
    kind: 'needed',
    detail: 'Nothing was deleted, since builds or applications may need it:',
    faults: objections.map((detail) => ({ detail })),
    next: 'To delete it anyway, add --force.',
  }
}

/** Returns a function that reports one more finished step on each call. */
function progressCounter(progress: AdminCall['progress'], message: string): () => void {
  let done = 0
  return () => {
    done += 1
    progress({ message, done })
  }
}

async function list(
  parts: TrashAdminParts,
  input: z.output<typeof listTrash.input>,
  call: AdminCall,
) {
  const plan = new Plan()
  const listed = await listInto(plan, parts, input, call.principal)
  if (!listed.ok) return listed
  const items = listed.value.latest.map((item) => {
    const { repository, files, bytes } = item
    const { id, cause, by, timeMs } = item.deletion
    const times = { deletedMs: timeMs, expiresMs: expiryMsOf(item.deletion) }
    return { name: itemName(item), repository, files, bytes, deletion: id, cause, by, ...times }
  })
  return ok({ items, total: listed.value.total, plan: plan.id })
}

/** Lists the items that the principal may see, and adds all of them to `plan`. */
async function listInto(
  plan: Plan,
  parts: TrashAdminParts,
  input: z.output<typeof listTrash.input>,
  principal: Principal,
) {
  const matches = buildItemFilter(parts, input, principal, 'read')
  if (!matches.ok) return matches
  return parts.trash.list((item) => matches.value(item) && admitItem(plan, item), input.limit)
}

function admitItem(plan: Plan | undefined, { deletion, repository, path }: TrashItem): boolean {
  return plan?.admit(deletion.id, repository, path) ?? true
}

async function restore(
  parts: TrashAdminParts,
  poms: PomReaders,
  input: Filter,
  { principal, progress, from }: AdminCall,
) {
  if (!hasSelection(input)) {
    return err(refusal('invalid', 'Specify what to restore, or a deletion ID. See aether trash.'))
  }
  const visible = buildItemFilter(parts, { ...input, target: undefined }, principal, 'delete')
  if (!visible.ok) return visible
  const found = await poms.findTrashedRelease(parts, input.target ?? '', visible.value)
  if (!found.ok && input.modules) return found
  const release = found.ok ? found.value : undefined
  if (input.modules && release === undefined) {
    return err(refusal('invalid', '--modules needs a version, such as com.acme:parent:1.0.'))
  }
  const modules = input.modules ? release : undefined
  const targets = [...new Set([input.target, ...(modules ?? [])])]
  const filters: ItemFilter[] = []
  for (const target of targets) {
    const matches = buildItemFilter(parts, { ...input, target }, principal, 'delete')
    if (!matches.ok) return matches
    filters.push(matches.value)
  }
  const restoredItems: TrashItem[] = []
  const restoreItems = (selected: readonly ItemFilter[], isNamed?: ItemFilter) => {
    const onRestored = (item: TrashItem) =>
      progress({ message: 'restoring', done: restoredItems.push(item) })
    return parts.trash.restore(
      selected,
      clientActor('restore', principal, from),
      onRestored,
      isNamed,
    )
  }
  const named = await restoreItems(filters, (item) => isRestoredByName(item, input.target))
  const withNeeds = (first: Restored | undefined) =>
    first === undefined
      ? err(notInTrash(input))
      : restoreNeeds(first, {
          findNeeds: poms.findTrashedNeeds,
          restore: restoreItems,
          restoredItems,
          mayRestore: permittedItems(parts, principal, 'delete'),
          maySee: permittedItems(parts, principal, 'read'),
        })
  const restored = named.ok ? await withNeeds(named.value) : named
  await parts.outbox.confirm()
  if (!restored.ok) return restored
  const { deletionId, cause, skipped, needed, ...rest } = restored.value
  if (rest.items === 0) {
    const [firstSkipped] = skipped
    return err(firstSkipped ? refusal('exists', firstSkipped.reason) : notInTrash(input))
  }
  const listed = skipped.map(({ item, reason }) => {
    return { name: itemName(item), repository: item.repository, reason }
  })
  const afterCleanup = input.target === undefined ? RULES_STILL_APPLY : KEPT_BY_NAME
  const note = cause === 'clean-up' ? afterCleanup : undefined
  const covered = new Set([...targets, ...needed.map(({ artifact }) => artifact)])
  const others = release?.filter((each) => !covered.has(each))
  return ok({
    deletion: deletionId,
    ...rest,
    skipped: listed,
    note,
    modules,
    otherModules: otherModulesOf(others?.[0], others),
    needed: needed.length > 0 ? needed.slice(0, NEEDED_MAX) : undefined,
  })
}

/** Maximum number of restored needs in a result, since nobody reads a longer list. */
const NEEDED_MAX = 1_000

const RULES_STILL_APPLY =
  'The cleanup rules still apply, and will remove these again unless you change the rules.'

const KEPT_BY_NAME = 'Cleanup keeps what was restored by name, until someone deletes it.'

/**
 * Reports whether a restore exempts the item from cleanup. Undoing the mistaken delete of a whole
 * artifact or group does not, since that says nothing about each of its versions.
 */
function isRestoredByName(item: TrashItem, target: string | undefined): boolean {
  if (target === undefined) return false
  if (item.deletion.cause === 'clean-up') return true
  const selector = parseSelector(target)
  if (!selector.ok) return false
  const { value } = selector
  if (value.kind === 'artifact') return value.version !== undefined
  const directory = `${item.artifactDirectory}/${item.version}/`
  return value.path === item.path || `${value.path}/`.startsWith(directory)
}

async function purge(
  parts: TrashAdminParts,
  input: z.output<typeof purgeTrash.input>,
  { principal, progress, audit }: AdminCall,
) {
  // Exactly one of a selection and `--all` is required.
  const purgesAll = input.all === true
  if (hasSelection(input) === purgesAll) {
    return err(refusal('invalid', 'Specify what to purge, or pass --all to empty the trash.'))
  }
  const matches = buildItemFilter(parts, input, principal, 'delete')
  if (!matches.ok) return matches
  const plan = input.plan === undefined ? undefined : new Plan()
  if (plan !== undefined) {
    const listed = await listInto(plan, parts, { ...input, limit: 1 }, principal)
    const confirmed = listed.ok ? plan.confirm(input.plan) : listed
    if (!confirmed.ok) return confirmed
  }
  const isPurged = (item: TrashItem) => matches.value(item) && admitItem(plan, item)
  const done = { files: 0, bytes: 0 }
  const purged = await parts.trash.purge(isPurged, ({ files, bytes }) => {
    done.files += files
    done.bytes += bytes
    progress({ message: 'purging files', done: done.files })
  })
  if (done.files > 0) await audit(`trash: ${subjectOf(input)}`, { detail: describeAmount(done) })
  if (purged.ok && done.files === 0 && !purgesAll) return err(notInTrash(input))
  return purged
}

function hasSelection({ target, deletion }: Filter): boolean {
  return target !== undefined || deletion !== undefined
}

/**
 * Builds a filter for the items that match the input and on which the principal may perform
 * `action`.
 */
function buildItemFilter(
  parts: TrashAdminParts,
  { target, repository, deletion, text }: Filter & { readonly text?: string | undefined },
  principal: Principal,
  action: Action,
): Result<ItemFilter, Refusal> {
  const selector = target === undefined ? ok(undefined) : parseSelector(target)
  if (!selector.ok) return selector
  if (repository !== undefined && closedRepositories(parts, principal, action).has(repository)) {
    return err(forbidden())
  }
  const isPermitted = permittedItems(parts, principal, action)
  return ok((item) => {
    if (repository !== undefined && item.repository !== repository) return false
    if (deletion !== undefined && item.deletion.id !== deletion) return false
    if (selector.value !== undefined && !isSelected(item, selector.value)) return false
    if (text !== undefined && !itemName(item).includes(text)) return false
    return isPermitted(item)
  })
}

function permittedItems(parts: TrashAdminParts, principal: Principal, action: Action): ItemFilter {
  const closed = closedRepositories(parts, principal, action)
  return (item) =>
    !closed.has(item.repository) &&
    principal.may(action, { repository: item.repository, ...targetOf(item) })
}

/** Returns the repositories that only administrators may change, unless that does not matter. */
function closedRepositories(parts: TrashAdminParts, principal: Principal, action: Action) {
  const isExempt = action === 'read' || principal.may('administer')
  const closed = parts.repositories.hosted().filter(({ adminOnly }) => adminOnly && !isExempt)
  return new Set(closed.map(({ name }) => name))
}

function targetOf({ artifactDirectory, version }: TrashItem): Target {
  return version === undefined
    ? { groupId: groupIdOfDirectory(artifactDirectory) }
    : artifactAt(artifactDirectory)
}

function subjectOf({ target, repository, deletion }: Filter): string {
  const parts = [target, deletion && `deletion ${deletion}`].filter(Boolean)
  const subject = parts.join(' of ') || 'everything'
  return repository ? `${subject} in ${repository}` : subject
}

function notInTrash(input: Filter): Refusal {
  const detail = `Nothing in the trash matches ${subjectOf(input)}, or you do not have permission to change the matching files. See aether trash.`
  return refusal('not-found', detail)
}
